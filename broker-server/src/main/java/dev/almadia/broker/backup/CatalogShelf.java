// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.backup;

import com.google.common.collect.Lists;
import com.google.common.collect.Sets;
import com.google.common.primitives.Longs;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.segment.ListedSources;
import dev.almadia.broker.partition.tier.Bucket;
import dev.almadia.broker.partition.tier.Document;
import dev.almadia.broker.partition.tier.Documents;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.broker.partition.tier.References;
import dev.almadia.broker.partition.tier.StoreMarker;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.internal.v1.DiscardObjectsResponse;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStore.Item;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The catalogs and the partitions' folders in the store, as one metadata leader sees them. It tells
 * its own from those of other histories, and deletes what is provably unneeded. Any thread; nothing
 * blocks.
 */
final class CatalogShelf {
  private static final long BARRIER_MS = 10_000;

  /**
   * What a listing shows.
   *
   * @param own oldest first
   * @param folders of partitions, by Raft group
   * @param foreignFolders those of them for which this history has never had a tiered partition
   * @param registries the saved schema registries of this history, oldest first
   */
  record Found(
      List<Document> own,
      List<Document> foreign,
      List<Long> folders,
      List<Long> foreignFolders,
      List<Document> registries,
      List<Document> foreignRegistries) {
    int foreignCount() {
      return foreign.size() + foreignFolders.size();
    }
  }

  private record Listing(List<Document> catalogs, List<Long> folders, List<Document> registries) {}

  private final BrokerContext broker;
  private final Bucket bucket;
  private final ListedSources sources;
  private final ObjectKeys keys;
  private final long term;

  /** The catalogs without an epoch that are known to be of this history. */
  private final Set<String> trusted = ConcurrentHashMap.newKeySet();

  CatalogShelf(BrokerContext broker, Bucket bucket, ListedSources sources, long term) {
    this.broker = broker;
    this.bucket = bucket;
    this.sources = sources;
    this.keys = bucket.keys();
    this.term = term;
  }

  /** Notes a catalog that this leader writes. */
  void trust(String key) {
    trusted.add(key);
  }

  /** Lists the store, and repairs the marker. The metadata is newer than the listing afterwards. */
  CompletableFuture<Found> inspect() {
    // A sweep may delete and forget a catalog that the listing still shows.
    Set<String> trustedBefore = Set.copyOf(trusted);
    return bucket
        .call(
            Lane.UPKEEP,
            store -> {
              StoreMarker.repair(store, keys);
              List<Document> catalogs = Documents.list(store, keys.catalogs());
              List<Item> top = store.list(keys.top());
              boolean hasRegistries =
                  top.stream().anyMatch(item -> keys.registries().equals(keys.top() + item.name()));
              return new Listing(
                  catalogs,
                  top.stream()
                      .filter(item -> item.name().endsWith("/"))
                      .map(item -> Longs.tryParse(item.name().replace("/", "")))
                      .filter(Objects::nonNull)
                      .toList(),
                  hasRegistries ? Documents.list(store, keys.registries()) : List.of());
            })
        .thenCompose(listing ->
            confirmLeadership()
                .thenCompose(ok ->
                    bucket.call(
                        Lane.UPKEEP,
                        store -> sort(store, listing, Sets.union(trustedBefore, trusted)))));
  }

  /**
   * Fails unless this broker still leads. A deposed leader would take its successor's objects for
   * foreign ones.
   */
  private CompletableFuture<Ok> confirmLeadership() {
    return broker
        .metadataBarrier(broker.deadlineAfter(BARRIER_MS))
        .thenApply(ok -> {
          GroupView view = broker.raft().view(MetadataImage.METADATA_GROUP);
          if (view == null || !view.leadsIn(term)) {
            throw new BrokerException(LeaderReads.noLeader(broker, MetadataImage.METADATA_GROUP));
          }
          return ok;
        });
  }

  private Found sort(ObjectStore store, Listing listing, Set<String> known) {
    MetadataImage image = broker.image();
    List<Document> own = new ArrayList<>();
    List<Document> foreign = new ArrayList<>();
    boolean readsContent = true;
    for (Document catalog : Lists.reverse(listing.catalogs())) {
      boolean isForeign = catalog.isForeignTo(image.catalogs());
      if (!isForeign && !catalog.parsed().hasEpoch() && !known.contains(catalog.key())) {
        // An untrusted catalog of this term or a later one is foreign, since only this leader
        // writes now. The catalogs before an own one are not read.
        isForeign =
            catalog.parsed().term() >= term
                || (readsContent && namesOtherTopics(store, catalog, image));
        if (isForeign) {
          Documents.note(store, catalog);
        }
      }
      readsContent &= isForeign;
      (isForeign ? foreign : own).add(catalog);
    }
    List<Long> foreignFolders =
        listing.folders().stream().filter(id -> !mayHaveObjects(id, image)).toList();
    Predicate<Document> isOwn = registry -> registry.parsed().isIn(image.catalogs());
    return new Found(
        Lists.reverse(own),
        foreign,
        listing.folders(),
        foreignFolders,
        listing.registries().stream().filter(isOwn).toList(),
        listing.registries().stream().filter(isOwn.negate()).toList());
  }

  private static boolean namesOtherTopics(
      ObjectStore store, Document document, MetadataImage image) {
    Catalog catalog = Documents.read(store, document, Catalog.parser());
    return catalog != null
        && catalog.getTopicsList().stream()
            .anyMatch(topic -> {
              PartitionOfTopic placed = image.partitionOf(topic.getGroupIds(0));
              return placed == null
                  ? !image.isDeletedHere(topic.getGroupIds(0))
                  : !placed.topic().name().equals(topic.getTopic().getTopic());
            });
  }

  private static boolean mayHaveObjects(long raftGroupId, MetadataImage image) {
    PartitionOfTopic placed = image.partitionOf(raftGroupId);
    return placed == null
        ? image.isDeletedHere(raftGroupId)
        : TopicTiering.wasEverOn(placed.topic().config());
  }

  /**
   * Deletes the old catalogs, and the folders of the deleted topics that the newest one no longer
   * names. It deletes nothing while the store shows another history, which may need any of them.
   *
   * @param newest is intact in the store
   * @param isOnlyHistory says whether the later inspections have found no other history either
   */
  CompletableFuture<Ok> sweep(Found found, Catalog newest, BooleanSupplier isOnlyHistory) {
    if (found.foreignCount() > 0) {
      return CompletableFuture.completedFuture(Ok.OK);
    }
    long keepMs = bucket.config().keepDeletedMs();
    long oldMs = broker.agingMillis(keepMs) - keepMs;
    MetadataImage image = broker.image();
    Set<Long> named =
        newest.getTopicsList().stream()
            .flatMap(topic -> topic.getGroupIdsList().stream())
            .collect(Collectors.toSet());
    List<Long> deleted =
        found.folders().stream()
            .filter(id -> image.isDeletedHere(id) && !named.contains(id))
            .toList();
    List<Document> old =
        found.own().subList(0, Math.max(0, found.own().size() - 1)).stream()
            .filter(catalog -> catalog.writtenMs() <= oldMs)
            .toList();
    return deleteOwn(old)
        .thenCompose(ok ->
            remove(removalOf(deleted), isOnlyHistory, sources::recent, bucket.references()::read));
  }

  private CompletableFuture<Ok> deleteOwn(List<Document> catalogs) {
    if (catalogs.isEmpty()) {
      return CompletableFuture.completedFuture(Ok.OK);
    }
    return bucket
        .run(Lane.SWEEPS, store -> catalogs.forEach(catalog -> Documents.delete(store, catalog)))
        .thenApply(ok -> {
          // They are forgotten only now, when the marker has shown that the right store
          // deleted them.
          catalogs.forEach(catalog -> trusted.remove(catalog.key()));
          return ok;
        });
  }

  /** Deletes the catalogs and folders of other histories, as an operator has decided. */
  CompletableFuture<DiscardObjectsResponse> discard() {
    return inspect()
        .thenCompose(found -> {
          FolderRemoval removal = removalOf(found.foreignFolders());
          return remove(removal, () -> true, sources::now, bucket.references()::readNow)
              .thenCompose(ok -> bucket.run(Lane.SWEEPS, store -> deleteForeign(store, found)))
              .thenApply(ok ->
                  DiscardObjectsResponse.newBuilder()
                      .setDiscarded(found.foreignCount() - removal.kept())
                      .setKept(removal.kept())
                      .build());
        });
  }

  private static void deleteForeign(ObjectStore store, Found found) {
    found.foreignRegistries().forEach(one -> Documents.delete(store, one));
    for (Document catalog : found.foreign()) {
      Documents.delete(store, catalog);
      // The note is always deleted, because it may have been written after the listing.
      store.delete(catalog.key() + ObjectKeys.NOTE);
    }
  }

  private FolderRemoval removalOf(List<Long> raftGroupIds) {
    return new FolderRemoval(raftGroupIds.stream().map(keys::folder).toList());
  }

  /**
   * Takes the steps of a removal, which may last for hours. So each step first confirms the
   * leadership, and asks again what the restored partitions read.
   */
  private CompletableFuture<Ok> remove(
      FolderRemoval removal,
      BooleanSupplier mayGoOn,
      Supplier<CompletableFuture<Map<Long, Set<String>>>> listedSources,
      BiFunction<ObjectStore, Map<Long, Set<String>>, References.Needed> needed) {
    if (removal.isDone() || !mayGoOn.getAsBoolean()) {
      return CompletableFuture.completedFuture(Ok.OK);
    }
    return confirmLeadership()
        .thenCompose(ok -> listedSources.get())
        .thenCompose(listed ->
            bucket.run(Lane.SWEEPS, store -> removal.step(store, needed.apply(store, listed))))
        .thenCompose(ok -> remove(removal, mayGoOn, listedSources, needed));
  }
}
