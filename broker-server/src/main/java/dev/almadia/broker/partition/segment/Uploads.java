// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.TieringRules;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.tier.Backups;
import dev.almadia.broker.partition.tier.Bucket;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.SegmentFiles;
import dev.almadia.storage.objects.Content;
import dev.almadia.storage.objects.ObjectStore.Item;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.RestoreSource;
import dev.almadia.v1.TopicConfig;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the object store in line with one partition's list, in one term of its leader: it uploads
 * segments in order, writes manifests, and sweeps. These run beside the partition's jobs, so a slow
 * store holds up no roll. Thread of the segments only.
 */
final class Uploads {

  private final SegmentWork work;
  private final BrokerContext broker;
  private final Bucket bucket;
  private final Partition partition;
  private final long term;
  private final Runnable onUploaded;
  private final Duty uploading = new Duty();
  private final Duty describing = new Duty();
  private final Duty sweeping = new Duty();

  /** The segments that are in the partition's folder, and not marked yet. */
  private final Set<String> stored = new HashSet<>();

  /**
   * The partition's manifests, oldest first; null until they are listed, and while one is ahead.
   */
  private @Nullable List<Item> manifests;

  /** The list of the last manifest that was written or found needless. */
  private SegmentList described = SegmentList.EMPTY;

  /** The manifest of the last sweep in this term. */
  private String swept = "";

  /**
   * No segment before this offset waits for an upload or a copy, unless the list has changed since.
   */
  private long checkedBefore;

  private long checkedVersion;

  /** When no segment was waiting last. */
  private long idleNanos;

  Uploads(SegmentWork work, Partition partition, long term, Runnable onUploaded) {
    this.work = work;
    this.broker = work.broker;
    this.bucket = work.bucket;
    this.partition = partition;
    this.term = term;
    this.onUploaded = onUploaded;
    this.idleNanos = broker.nanoTime();
  }

  /** One request at a time, with a pause after each. */
  private final class Duty {
    private boolean isBusy;
    private long nextNanos;
    private boolean isPaused;
    private String problem = "";

    boolean isFree() {
      return !isBusy && (!isPaused || broker.nanoTime() - nextNanos >= 0);
    }

    <T> void start(CompletableFuture<T> request, long pauseMs, Consumer<T> done) {
      isBusy = true;
      Async.whenDone(
          work.onThread(request).thenAccept(done),
          (ok, thrown) -> {
            isBusy = false;
            isPaused = true;
            nextNanos =
                broker.nanoTime()
                    + TimeUnit.MILLISECONDS.toNanos(
                        thrown == null ? pauseMs : work.limits.retryMs());
            problem = thrown == null ? "" : String.valueOf(work.causeOf(thrown).getMessage());
            advance();
          });
    }
  }

  private SegmentList list() {
    return partition.segments().list();
  }

  private @Nullable TopicConfig config() {
    PartitionOfTopic placed = broker.image().partitionOf(partition.raftGroupId());
    return placed == null || !TopicTiering.wasEverOn(placed.topic().config())
        ? null
        : placed.topic().config();
  }

  /** Starts what is due. */
  void advance() {
    TopicConfig config = config();
    GroupView view = partition.view();
    boolean leads =
        view != null && view.leadsIn(term) && partition.segments().appliedTerm() == term;
    if (config == null
        || !leads
        || list().version() == 0
        || partition.restoring() != null
        || broker.isShuttingDown()) {
      return;
    }
    List<Item> known = manifests;
    if (known == null) {
      if (describing.isFree()) {
        describing.start(listManifests(), 0, found -> {});
      }
      return;
    }
    if (describing.isFree()) {
      describe(known);
    }
    long oldMs = broker.wallMillis() - bucket.config().keepMs();
    String newestOld =
        known.stream()
            .takeWhile(item -> item.writtenMs() <= oldMs)
            .map(Item::name)
            .reduce(swept, (older, newer) -> newer);
    if (sweeping.isFree() && !newestOld.equals(swept) && !broker.isCutOff()) {
      sweeping.start(sweep(oldMs), bucket.config().keepMs(), ok -> {});
    }
    Segment next = firstWaiting();
    if (next == null || (!next.getUploaded() && !TopicTiering.isOn(config))) {
      uploading.problem = "";
    } else if (uploading.isFree()
        && (next.getUploaded() || partition.segments().shelf().holds(next))) {
      uploading.start(
          store(next),
          0,
          ok -> {
            stored.add(next.getName());
            onUploaded.run();
          });
    }
  }

  /** The first segment that is not in the partition's folder; null if there is none. */
  private @Nullable Segment firstWaiting() {
    SegmentList list = list();
    for (int number = list.version() == checkedVersion ? list.numberOf(checkedBefore) : 0;
        number < list.segments().size();
        number++) {
      Segment segment = list.segments().get(number);
      checkedVersion = list.version();
      checkedBefore = segment.getFirstOffset();
      if (isUnmarked(segment) && !stored.contains(segment.getName())) {
        return segment;
      }
    }
    return null;
  }

  private static boolean isUnmarked(Segment segment) {
    return !segment.getUploaded() || !segment.getSource().isEmpty();
  }

  /** The end of the finished uploads that the list does not show yet; 0 if there are none. */
  long unmarkedEnd() {
    if (stored.isEmpty()) {
      return 0;
    }
    List<Segment> unmarked = list().segments().stream().filter(Uploads::isUnmarked).toList();
    stored.retainAll(unmarked.stream().map(Segment::getName).collect(Collectors.toSet()));
    return unmarked.stream()
        .takeWhile(segment -> stored.contains(segment.getName()))
        .mapToLong(Segment::getEndOffset)
        .max()
        .orElse(0);
  }

  /**
   * Uploads a segment from the disk, or copies it from its source. A file with a wrong checksum is
   * not uploaded.
   */
  CompletableFuture<Ok> store(Segment segment) {
    long raftGroupId = partition.raftGroupId();
    String key = bucket.keys().segment(raftGroupId, segment);
    if (manifests == null) {
      return listManifests().thenCompose(found -> store(segment));
    }
    SegmentFiles files = work.partitions.segments().files();
    return work.onThread(
        bucket
            .run(
                Lane.UPLOADS,
                store -> {
                  if (!segment.getSource().isEmpty()) {
                    store.copy(segment.getSource(), key);
                    return;
                  }
                  Content content =
                      new Content(
                          (position, length) ->
                              files.read(raftGroupId, segment.getName(), position, length),
                          segment.getFileBytes());
                  if (content.crc32c() != segment.getCrc32C()) {
                    throw new StoreException(
                        StoreException.Reason.CORRUPT,
                        "the file of segment " + segment.getName() + " has a wrong checksum");
                  }
                  store.put(key, content);
                })
            .exceptionally(
                thrown -> {
                  if (segment.getSource().isEmpty()
                      && Statuses.unwrap(thrown) instanceof StoreException e
                      && e.reason() != StoreException.Reason.EXHAUSTED) {
                    partition
                        .segments()
                        .markDamaged(segment.getName(), String.valueOf(e.getMessage()));
                  }
                  throw new CompletionException(Statuses.unwrap(thrown));
                }));
  }

  /** A copy of the cluster's directories has its id too, and would delete its objects. */
  private CompletableFuture<List<Item>> listManifests() {
    String folder = bucket.keys().manifests(partition.raftGroupId());
    return work.onThread(bucket.call(Lane.UPKEEP, store -> Backups.list(store, folder)))
        .thenApply(
            found -> {
              String newest = found.isEmpty() ? "" : found.get(found.size() - 1).name();
              if (!newest.isEmpty() && TieringRules.isAhead(newest, list())) {
                manifests = null;
                throw new BrokerException(
                    BrokerError.of(
                        ErrorReason.ERROR_REASON_OBJECT_STORE_UNAVAILABLE,
                        "The manifest "
                            + folder
                            + newest
                            + " is ahead of this partition, which therefore uploads and deletes nothing",
                        "broker_id",
                        broker.brokerId()));
              }
              manifests = new ArrayList<>(found);
              return found;
            });
  }

  /** Writes a manifest if a restore would bring back something else. */
  private void describe(List<Item> known) {
    SegmentList list = list();
    String name = ObjectKeys.manifestName(list);
    if (list.equals(described)) {
      return;
    }
    boolean isNeedless =
        known.isEmpty()
            ? list.uploadedCount() == 0
                && list.state().getStartOffset() == 0
                && !list.state().hasRestore()
            : known.get(known.size() - 1).name().equals(name)
                || (described.version() > 0 && restoresAlike(list, described));
    if (isNeedless) {
      described = list;
      return;
    }
    String key = bucket.keys().manifests(partition.raftGroupId()) + name;
    describing.start(
        bucket.run(Lane.UPKEEP, store -> Backups.write(store, key, list.state())),
        bucket.config().manifestMs(),
        ok -> {
          described = list;
          if (manifests != null) {
            manifests.add(new Item(name, 0, broker.wallMillis()));
          }
        });
  }

  private static boolean restoresAlike(SegmentList one, SegmentList other) {
    return one.state().getStartOffset() == other.state().getStartOffset()
        && one.compaction().equals(other.compaction())
        && one.uploadedPart().segments().equals(other.uploadedPart().segments());
  }

  /**
   * Deletes what the newest manifest of a certain age no longer needs, and then the manifests
   * before it. A stale leader deletes less.
   */
  private CompletableFuture<Ok> sweep(long oldMs) {
    String folder = bucket.keys().folder(partition.raftGroupId());
    String manifestFolder = bucket.keys().manifests(partition.raftGroupId());
    List<Long> copies = copies();
    return work.onThread(
            bucket.call(
                Lane.UPKEEP,
                store ->
                    copies.stream().anyMatch(id -> Backups.needsSource(store, bucket.keys(), id))))
        .thenCompose(
            isNeeded ->
                isNeeded ? CompletableFuture.completedFuture(List.<Item>of()) : listManifests())
        .thenCompose(
            found -> {
              List<Item> old = found.stream().takeWhile(item -> item.writtenMs() <= oldMs).toList();
              if (old.isEmpty()) {
                return CompletableFuture.completedFuture(Ok.OK);
              }
              List<Item> older = old.subList(0, old.size() - 1);
              SegmentList own = list();
              return bucket
                  .call(
                      Lane.UPKEEP,
                      store ->
                          TieringRules.garbage(
                              store.list(folder).stream().map(Item::name).toList(),
                              Backups.readManifest(store, manifestFolder, old.get(older.size())),
                              own))
                  .thenCompose(
                      garbage ->
                          work.onThread(
                              bucket.run(
                                  Lane.UPKEEP,
                                  store -> {
                                    garbage.forEach(name -> store.delete(folder + name));
                                    older.forEach(
                                        item -> store.delete(manifestFolder + item.name()));
                                  })))
                  .thenApply(
                      ok -> {
                        swept = old.get(older.size()).name();
                        if (manifests != null) {
                          manifests.removeAll(older);
                        }
                        return ok;
                      });
            });
  }

  /** The Raft groups of this cluster that were restored from this partition. */
  private List<Long> copies() {
    MetadataImage image = broker.image();
    List<Long> found = new ArrayList<>();
    for (TopicImage topic : image.topics().values()) {
      RestoreSource source = topic.config().getRestoredFrom();
      int number =
          source.getClusterId().equals(image.clusterId())
              ? source.getGroupIdsList().indexOf(partition.raftGroupId())
              : -1;
      if (number >= 0) {
        found.add(topic.partitions().get(number).raftGroupId());
      }
    }
    return found;
  }

  /** Whether a request runs, or an upload or a manifest is due. */
  boolean hasWork() {
    return uploading.isBusy
        || describing.isBusy
        || !stored.isEmpty()
        || !problem().isEmpty()
        || (manifests != null && !list().equals(described));
  }

  String problem() {
    return Stream.of(uploading, describing, sweeping)
        .map(duty -> duty.problem)
        .filter(text -> !text.isEmpty())
        .findFirst()
        .orElse("");
  }

  /**
   * By how long the oldest waiting record exceeds tiering.lag. Records from before the switch count
   * from then.
   */
  long lateMs() {
    TopicConfig config = config();
    SegmentList list = list();
    if (config == null
        || !TopicTiering.isOn(config)
        || list.uploadedCount() == list.segments().size()) {
      idleNanos = broker.nanoTime();
      return 0;
    }
    long ageMs = broker.wallMillis() - list.segments().get(list.uploadedCount()).getFirstAppendMs();
    return Math.max(
        0,
        Math.min(
            ageMs - config.getTieringLagMs(),
            TimeUnit.NANOSECONDS.toMillis(broker.nanoTime() - idleNanos)));
  }
}
