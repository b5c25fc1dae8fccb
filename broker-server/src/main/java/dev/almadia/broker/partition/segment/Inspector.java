// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.partition.core.segment.DocumentName;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.core.segment.Ownership;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.Stamp;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.tier.Bucket;
import dev.almadia.broker.partition.tier.Document;
import dev.almadia.broker.partition.tier.Documents;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.internal.v1.Segment;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStore.Item;
import dev.almadia.storage.objects.ObjectStoreException;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Compares a partition's folder of the store with its list, in one term of its leader. It finds the
 * objects of other histories, and those that are missing. Thread of the segments only.
 */
final class Inspector {
  private record Listing(List<Document> manifests, List<Document> pages, Map<String, Long> sizes) {}

  private final SegmentWork work;
  private final Bucket bucket;
  private final Partition partition;
  private final long term;

  /** The manifests without an epoch that are known to be of this history. */
  private final Set<String> own = new HashSet<>();

  /** Those that this leader has noted as foreign. A listing may be older than the note. */
  private final Set<String> noted = new HashSet<>();

  private int foreignCount;

  Inspector(SegmentWork work, Partition partition, long term) {
    this.work = work;
    this.bucket = work.bucket;
    this.partition = partition;
    this.term = term;
  }

  private SegmentList list() {
    return partition.segments().list();
  }

  /** The objects of other histories that the last inspection has found. */
  int foreignCount() {
    return foreignCount;
  }

  /** Notes a manifest that this leader writes. */
  void trust(String name) {
    if (!DocumentName.of(name).hasEpoch()) {
      own.add(name);
    }
  }

  void forget(List<Document> deleted) {
    deleted.forEach(manifest -> own.remove(manifest.name()));
  }

  CompletableFuture<Inspection> inspect() {
    SegmentList before = list();
    String folder = bucket.keys().folder(partition.raftGroupId());
    String manifests = bucket.keys().manifests(partition.raftGroupId());
    return work.onThread(bucket.call(Lane.UPKEEP, store -> listing(store, folder, manifests)))
        .thenCompose(listing -> {
          noteMissing(before, folder, listing.sizes());
          return judgeByContent(listing.manifests()).thenCompose(ok -> sort(listing));
        });
  }

  private static Listing listing(ObjectStore store, String folder, String manifestsFolder) {
    List<Document> manifests = Documents.list(store, manifestsFolder);
    List<Item> items = store.list(folder);
    boolean hasPages = items.stream().anyMatch(item -> item.name().equals(ObjectKeys.PAGES));
    return new Listing(
        manifests,
        hasPages ? Documents.list(store, folder + ObjectKeys.PAGES) : List.of(),
        sizesOf(items));
  }

  static Map<String, Long> sizesIn(ObjectStore store, String folder) {
    return sizesOf(store.list(folder));
  }

  private static Map<String, Long> sizesOf(List<Item> items) {
    Map<String, Long> sizes = new LinkedHashMap<>();
    items.stream()
        .filter(item -> item.name().endsWith(ObjectKeys.SEGMENT))
        .forEach(item -> sizes.put(item.name(), item.bytes()));
    return sizes;
  }

  /**
   * Records the uploaded segments that the listing lacks as lost. The list must be the older one.
   */
  private void noteMissing(SegmentList list, String folder, Map<String, Long> sizes) {
    for (Segment segment : list.uploadedPart().segments()) {
      if (segment.getSource().isEmpty()) {
        String name = segment.getName() + ObjectKeys.SEGMENT;
        noteSize(partition, segment, folder + name, sizes.get(name));
      }
    }
  }

  /** Notes an object as lost unless it has its segment's size, and says whether it is. */
  static boolean noteSize(Partition partition, Segment segment, String key, @Nullable Long bytes) {
    boolean isLost = bytes == null || bytes != segment.getFileBytes();
    if (isLost) {
      RuntimeException loss =
          bytes == null
              ? ObjectStoreException.notFound(key)
              : ObjectStoreException.damaged(
                  key, "it has " + bytes + " bytes, not " + segment.getFileBytes());
      partition.segments().lostObjects().add(segment, String.valueOf(loss.getMessage()));
    }
    return isLost;
  }

  /** A manifest without an epoch is read, and gets a note if the list cannot have come from it. */
  private CompletableFuture<Ok> judgeByContent(List<Document> manifests) {
    Iterator<Document> left =
        manifests.stream()
            .filter(one -> !one.parsed().hasEpoch() && !one.isNoted() && !own.contains(one.name()))
            .toList()
            .iterator();
    return work.repeat(() ->
        left.hasNext()
            ? judgeByContent(left.next()).thenApply(ok -> true)
            : CompletableFuture.completedFuture(false));
  }

  private CompletableFuture<Ok> judgeByContent(Document manifest) {
    // A manifest that cannot be read is judged by the numbers in its name.
    DocumentName name = manifest.parsed();
    return work.onThread(
            bucket.call(
                Lane.UPKEEP, store -> Optional.ofNullable(Documents.readManifest(store, manifest))))
        .thenCompose(found -> {
          if (found
              .map(list -> Ownership.canFollow(list, list()))
              .orElse(name.position() <= list().version() && name.term() <= term)) {
            own.add(manifest.name());
            return CompletableFuture.completedFuture(Ok.OK);
          }
          return confirmLeadership()
              .thenCompose(ok -> {
                noted.add(manifest.name());
                return bucket.run(Lane.UPKEEP, store -> Documents.note(store, manifest));
              });
        });
  }

  /**
   * Whether a manifest without an epoch is this history's. Any without a note is, because a sweep
   * may have deleted it, and removed it from {@link #own}, since the listing.
   */
  private boolean isOwnWithoutEpoch(Document manifest) {
    return own.contains(manifest.name())
        || (!manifest.isNoted() && !noted.contains(manifest.name()));
  }

  private CompletableFuture<Inspection> sort(Listing listing) {
    SegmentList list = list();
    Map<Boolean, List<Document>> isOwn =
        listing.manifests().stream()
            .collect(
                Collectors.partitioningBy(one ->
                    one.parsed().hasEpoch()
                        ? one.parsed().isIn(list.lineage())
                        : isOwnWithoutEpoch(one)));
    Set<String> listed =
        list.segments().stream()
            .map(segment -> segment.getName() + ObjectKeys.SEGMENT)
            .collect(Collectors.toSet());
    List<String> foreign =
        listing.sizes().keySet().stream()
            .filter(name -> {
              Stamp stamp = Stamp.of(name);
              return stamp != null
                  && !listed.contains(name)
                  && (Ownership.isForeign(stamp, list) || Ownership.isAhead(stamp, list, term));
            })
            .toList();
    var found =
        new Inspection(
            Objects.requireNonNull(isOwn.get(true)),
            Objects.requireNonNull(isOwn.get(false)),
            listing.pages(),
            listing.sizes(),
            foreign);
    return (found.foreignCount() == 0
            ? CompletableFuture.completedFuture(Ok.OK)
            : confirmLeadership())
        .thenApply(ok -> {
          foreignCount = found.foreignCount();
          return found;
        });
  }

  /**
   * Fails unless this broker still leads. A deposed leader would take its successor's objects for
   * foreign ones.
   */
  private CompletableFuture<Ok> confirmLeadership() {
    return work.onThread(
        LeaderReads.read(
            work.broker,
            partition.raftGroupId(),
            view -> {
              if (view.term() != term) {
                throw new BrokerException(LeaderReads.noLeader(work.broker, view.groupId()));
              }
              return Ok.OK;
            }));
  }
}
