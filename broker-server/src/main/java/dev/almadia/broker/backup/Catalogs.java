// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.backup;

import com.google.common.primitives.Longs;
import dev.almadia.broker.config.ObjectStoreConfig;
import dev.almadia.broker.coordinator.GroupCalls;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.metadata.core.topics.Topics;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.tier.Backups;
import dev.almadia.broker.partition.tier.Bucket;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.internal.v1.CatalogGroup;
import dev.almadia.internal.v1.CatalogTopic;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStore.Item;
import dev.almadia.storage.objects.ObjectStoreException;
import io.grpc.Deadline;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves the topics, access rules and consumer offsets in the object store, and deletes the objects
 * of deleted topics. Only the metadata leader does it, and only once the store has the marker. One
 * turn at a time, on any thread.
 */
public final class Catalogs {
  private static final Logger LOG = LoggerFactory.getLogger(Catalogs.class);
  private static final long TURN_MS_MIN = 1000;

  /**
   * Changed topics are saved this many times as often as manifests: after ten seconds by default.
   */
  private static final int TURNS_PER_MANIFEST = 6;

  private final BrokerContext broker;
  private final Bucket bucket;
  private final GroupCalls groups;
  private final ObjectStoreConfig config;

  /** The state of a term in which this broker leads; null while it does not. */
  private @Nullable Term leading;

  public Catalogs(BrokerContext broker, Bucket bucket, GroupCalls groups) {
    this.broker = broker;
    this.bucket = bucket;
    this.groups = groups;
    this.config = bucket.config();
  }

  /** Begins to take turns, until the broker ends. */
  public void start() {
    if (!broker.isStopping()) {
      Async.schedule(
          broker,
          () ->
              Async.whenDone(
                  CompletableFuture.completedFuture(Ok.OK).thenCompose(ok -> turn()),
                  (ok, thrown) -> ended(thrown)),
          Math.max(TURN_MS_MIN, config.manifestMs() / TURNS_PER_MANIFEST));
    }
  }

  /** The bucket has logged a failure of its own. */
  private void ended(@Nullable Throwable thrown) {
    if (thrown != null
        && !(Statuses.unwrap(thrown) instanceof BrokerException)
        && !broker.isStopping()) {
      LOG.warn("the catalog is not saved: {}", Statuses.unwrap(thrown).toString());
    }
    start();
  }

  private CompletableFuture<Ok> turn() {
    GroupView view = broker.raft().view(MetadataImage.METADATA_GROUP);
    if (view == null
        || !view.leads()
        || view.appliedIndex() < view.commitIndex()
        || !Features.isUsed(Feature.OBJECT_STORE, broker.image())) {
      return CompletableFuture.completedFuture(Ok.OK);
    }
    Term term = leading == null || leading.number != view.term() ? new Term(view.term()) : leading;
    leading = term;
    return term.turn(broker.image());
  }

  private final class Term {
    private final long number;
    private final ObjectKeys keys = bucket.keys();

    /** The newest catalog; null until the store is known to have the marker. */
    private @Nullable Catalog saved;

    private long written;
    private long revision;
    private Deadline offsetsDue = broker.deadlineAfter(0);
    private Deadline sweepDue = broker.deadlineAfter(0);

    Term(long number) {
      this.number = number;
    }

    CompletableFuture<Ok> turn(MetadataImage image) {
      Catalog before = saved;
      if (image.revision() == revision && !offsetsDue.isExpired()) {
        return CompletableFuture.completedFuture(Ok.OK);
      }
      if (before == null) {
        return load(image);
      }
      boolean readsOffsets = offsetsDue.isExpired();
      return (readsOffsets
              ? readOffsets(before)
              : CompletableFuture.completedFuture(before.getGroupsList()))
          .thenCompose(
              offsets -> save(before, catalogOf(image, before).addAllGroups(offsets).build()))
          .thenCompose(
              catalog -> {
                saved = catalog;
                revision = image.revision();
                offsetsDue = readsOffsets ? broker.deadlineAfter(config.catalogMs()) : offsetsDue;
                return sweepDue.isExpired()
                    ? sweep(image, catalog)
                    : CompletableFuture.completedFuture(Ok.OK);
              });
    }

    private CompletableFuture<Ok> load(MetadataImage image) {
      return bucket
          .callUnchecked(
              Lane.UPKEEP,
              store ->
                  Bucket.has(store, keys.marker())
                      ? Optional.of(newestIntact(store))
                      : Optional.<Catalog>empty())
          .thenCompose(
              found -> {
                saved = found.orElse(null);
                revision = saved == null ? image.revision() : 0;
                offsetsDue = broker.deadlineAfter(saved == null ? config.catalogMs() : 0);
                return saved == null ? CompletableFuture.completedFuture(Ok.OK) : turn(image);
              });
    }

    /**
     * A damaged catalog must not stop new ones. It may have named deleted topics, so those wait
     * once more.
     */
    private Catalog newestIntact(ObjectStore store) {
      try {
        return Backups.newestCatalog(store, keys);
      } catch (ObjectStoreException e) {
        if (e.reason() != ObjectStoreException.Reason.DAMAGED) {
          throw e;
        }
        LOG.warn("a new catalog is written, because {}", e.getMessage());
        sweepDue = broker.deadlineAfter(config.keepDeletedMs());
        return Catalog.getDefaultInstance();
      }
    }

    /** Returns the catalog that counts afterwards. */
    private CompletableFuture<Catalog> save(Catalog before, Catalog now) {
      if (now.toBuilder().setTimeMs(before.getTimeMs()).build().equals(before)) {
        return CompletableFuture.completedFuture(before);
      }
      String key = keys.catalog(number, ++written);
      return bucket.run(Lane.UPKEEP, store -> Backups.write(store, key, now)).thenApply(ok -> now);
    }

    private CompletableFuture<Ok> sweep(MetadataImage image, Catalog catalog) {
      sweepDue = broker.deadlineAfter(config.keepMs());
      long oldMs = broker.wallMillis() - config.keepDeletedMs();
      return bucket.run(
          Lane.UPKEEP,
          store -> {
            Set<Long> kept =
                catalog.getTopicsList().stream()
                    .flatMap(topic -> topic.getGroupIdsList().stream())
                    .collect(Collectors.toSet());
            List<Long> deleted =
                store.list(keys.top()).stream()
                    .map(item -> Longs.tryParse(item.name().replace("/", "")))
                    .filter(id -> id != null && image.isDeleted(id) && !kept.contains(id))
                    .toList();
            if (!deleted.isEmpty() && !isRestoreUnfinished(store, image)) {
              deleted.forEach(id -> deleteAll(store, keys.folder(id)));
            }
            List<Item> catalogs = Backups.list(store, keys.catalogs());
            catalogs.subList(0, Math.max(0, catalogs.size() - 1)).stream()
                .filter(item -> item.writtenMs() <= oldMs)
                .forEach(item -> store.delete(keys.catalogs() + item.name()));
          });
    }

    /** Whether a partition may still read the objects of its source. */
    private boolean isRestoreUnfinished(ObjectStore store, MetadataImage image) {
      return image.topics().values().stream()
          .flatMap(
              topic ->
                  topic.partitions().stream()
                      .limit(topic.config().getRestoredFrom().getGroupIdsCount()))
          .anyMatch(partition -> Backups.needsSource(store, keys, partition.raftGroupId()));
    }
  }

  private static void deleteAll(ObjectStore store, String folder) {
    // Manifests go first, so that none names a deleted object.
    List<Item> items = store.list(folder);
    items.stream()
        .filter(item -> item.name().endsWith("/"))
        .forEach(inner -> deleteAll(store, folder + inner.name()));
    items.stream()
        .filter(item -> !item.name().endsWith("/"))
        .forEach(item -> store.delete(folder + item.name()));
  }

  /** A deleted topic that may have objects stays in the catalog for a while. */
  private Catalog.Builder catalogOf(MetadataImage image, Catalog before) {
    long nowMs = broker.wallMillis();
    Catalog.Builder catalog =
        Catalog.newBuilder().setTimeMs(nowMs).setAccess(image.access().asChange());
    for (TopicImage topic : image.topics().values()) {
      if (!TopicNames.isInternal(topic.name())) {
        catalog
            .addTopicsBuilder()
            .setTopic(Topics.toProto(topic))
            .addAllGroupIds(topic.partitions().stream().map(PartitionImage::raftGroupId).toList());
      }
    }
    long oldMs = broker.agingMillis(config.keepDeletedMs()) - config.keepDeletedMs();
    for (CatalogTopic topic : before.getTopicsList()) {
      long deletedMs = topic.getDeletedMs() == 0 ? nowMs : topic.getDeletedMs();
      if (image.isDeleted(topic.getGroupIds(0))
          && TopicTiering.wasEverOn(topic.getTopic().getConfig())
          && deletedMs > oldMs) {
        catalog.addTopics(topic.toBuilder().setDeletedMs(deletedMs));
      }
    }
    return catalog;
  }

  /** Reads the groups one by one. While a coordinator is down, the last offsets stay. */
  private CompletableFuture<List<CatalogGroup>> readOffsets(Catalog before) {
    if (broker.image().topic(TopicNames.GROUPS) == null) {
      return CompletableFuture.completedFuture(List.of());
    }
    List<CatalogGroup> found = new ArrayList<>();
    return groups
        .readAll(0, null)
        .thenCompose(
            all ->
                Async.inTurn(
                    broker,
                    all.stream()
                        .flatMap(one -> one.getGroupsList().stream())
                        .map(GroupRecord::getGroup)
                        .sorted()
                        .toList(),
                    name ->
                        groups
                            .read(name, null)
                            .thenAccept(
                                read ->
                                    read.getGroupsList().stream()
                                        .map(Catalogs::offsetsOf)
                                        .filter(group -> group.getOffsetsCount() > 0)
                                        .forEach(found::add))))
        .handle((ok, thrown) -> thrown == null ? found : before.getGroupsList());
  }

  private static CatalogGroup offsetsOf(GroupRecord group) {
    CatalogGroup.Builder saved = CatalogGroup.newBuilder().setGroup(group.getGroup());
    group.getPartitionsList().stream()
        .filter(PartitionRecord::hasCommittedOffset)
        .forEach(
            one ->
                saved
                    .addOffsetsBuilder()
                    .setSource(one.getSource())
                    .setOffset(one.getCommittedOffset())
                    .setNote(one.getNote()));
    return saved.build();
  }
}
