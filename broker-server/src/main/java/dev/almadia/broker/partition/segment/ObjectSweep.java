// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.core.Lineage;
import dev.almadia.broker.partition.core.segment.Ownership;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.TieringRules;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.tier.Bucket;
import dev.almadia.broker.partition.tier.Document;
import dev.almadia.broker.partition.tier.Documents;
import dev.almadia.broker.partition.tier.ManifestPages;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.broker.partition.tier.References;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.DiscardObjectsResponse;
import dev.almadia.internal.v1.Segment;
import dev.almadia.storage.objects.ObjectStore;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * Deletes the objects in one partition's folder that are provably its own and unneeded, in one term
 * of its leader. Thread of the segments only.
 *
 * <p>It goes by the newest manifest that is {@code object-keep-ms} old. It deletes nothing:
 *
 * <ul>
 *   <li>while the folder or the catalogs show another history, which may need any older object
 *   <li>that a restored partition reads
 *   <li>while a rewrite that may have replaced the garbage is lost
 * </ul>
 */
final class ObjectSweep {
  private static final long BARRIER_MS = 10_000;

  /** What a sweep would delete. The rewrites must be intact for that. */
  private record Plan(
      List<String> garbage, List<Document> older, List<Document> pages, List<Segment> rewrites) {}

  private final SegmentWork work;
  private final BrokerContext broker;
  private final Bucket bucket;
  private final Partition partition;
  private final Inspector inspector;
  private final ListedSources sources;

  /** When the oldest manifest was written that no sweep has used as its basis yet. */
  private long unsweptMs = Long.MAX_VALUE;

  private boolean isWaiting;

  ObjectSweep(SegmentWork work, Partition partition, Inspector inspector, ListedSources sources) {
    this.work = work;
    this.broker = work.broker;
    this.bucket = work.bucket;
    this.partition = partition;
    this.inspector = inspector;
    this.sources = sources;
  }

  void noteManifest(long writtenMs) {
    unsweptMs = Math.min(unsweptMs, writtenMs);
  }

  boolean isDue() {
    return unsweptMs <= oldMs();
  }

  /** Whether the last sweep has left garbage for a restored partition. */
  boolean isWaiting() {
    return isWaiting;
  }

  private long oldMs() {
    return broker.agingMillis(bucket.config().keepMs()) - bucket.config().keepMs();
  }

  private String folder() {
    return bucket.keys().folder(partition.raftGroupId());
  }

  /** Sweeps once, and says whether no garbage is left. Otherwise the sweep stays due. */
  CompletableFuture<Boolean> run(Supplier<CompletableFuture<Inspection>> inspection) {
    long oldMs = oldMs();
    long dueMs = unsweptMs;
    unsweptMs = Long.MAX_VALUE;
    isWaiting = false;
    return work.onThread(inspection.get().thenCompose(found -> sweep(found, oldMs)))
        .whenComplete((isClean, thrown) ->
            noteManifest(Boolean.TRUE.equals(isClean) ? Long.MAX_VALUE : dueMs));
  }

  private CompletableFuture<Boolean> sweep(Inspection found, long oldMs) {
    List<Document> old =
        found.manifests().stream().takeWhile(one -> one.writtenMs() <= oldMs).toList();
    found.manifests().stream().skip(old.size()).forEach(one -> noteManifest(one.writtenMs()));
    if (found.foreignCount() > 0 || old.isEmpty()) {
      return CompletableFuture.completedFuture(found.foreignCount() == 0);
    }
    SegmentList own = partition.segments().list();
    return work.onThread(bucket.call(Lane.SWEEPS, store -> plan(store, found, old, own)))
        .thenCompose(plan ->
            plan.garbage().isEmpty() && plan.older().isEmpty() && plan.pages().isEmpty()
                ? CompletableFuture.completedFuture(true)
                : areIntact(plan.rewrites())
                    .thenCompose(intact ->
                        intact ? delete(plan) : CompletableFuture.completedFuture(false)));
  }

  /**
   * Finds the garbage by the newest old manifest. If that cannot be read, nothing is deleted until
   * a later manifest is old enough.
   */
  private Plan plan(ObjectStore store, Inspection found, List<Document> old, SegmentList own) {
    List<Document> older = old.subList(0, old.size() - 1);
    ManifestPages ownPages = new ManifestPages(own, work.limits);
    SegmentList kept = Documents.readManifest(store, old.get(older.size()), ownPages::page);
    if (kept == null) {
      return new Plan(List.of(), List.of(), List.of(), List.of());
    }
    List<String> garbage = TieringRules.garbage(List.copyOf(found.sizes().keySet()), kept, own);
    SegmentList oldest =
        garbage.isEmpty() || older.isEmpty()
            ? kept
            : Documents.readManifest(store, older.get(0), ownPages::page);
    return new Plan(
        garbage,
        older,
        new ManifestPages(kept, work.limits).garbage(found.pages(), ownPages),
        Ownership.successors(garbage, oldest == null ? SegmentList.EMPTY : oldest, own));
  }

  private CompletableFuture<Boolean> areIntact(List<Segment> segments) {
    Iterator<Segment> left = segments.iterator();
    boolean[] isIntact = {true};
    return work.repeat(() ->
            left.hasNext()
                ? work.objects
                    .check(partition, left.next())
                    .thenApply(intact -> isIntact[0] = intact)
                : CompletableFuture.completedFuture(false))
        .thenApply(ok -> isIntact[0]);
  }

  /** Deletes the manifests first, so that none names a deleted object. */
  private CompletableFuture<Boolean> delete(Plan plan) {
    String folder = folder();
    return afterBarrier(
            sources.recent(),
            (store, listed) -> {
              if (hasForeignCatalog(store)) {
                return Outcome.OTHER_HISTORY;
              }
              References.Needed needed = bucket.references().read(store, listed);
              if (needed.folders().contains(folder)) {
                return Outcome.REFERENCED;
              }
              plan.older().forEach(manifest -> Documents.delete(store, manifest));
              plan.pages().forEach(page -> Documents.delete(store, page));
              return deleteUnneeded(store, needed, plan.garbage()) == 0
                  ? Outcome.CLEAN
                  : Outcome.REFERENCED;
            })
        .thenApply(outcome -> {
          isWaiting = outcome == Outcome.REFERENCED;
          if (outcome == Outcome.CLEAN) {
            inspector.forget(plan.older());
          }
          return outcome == Outcome.CLEAN;
        });
  }

  private enum Outcome {
    CLEAN,
    REFERENCED,
    OTHER_HISTORY
  }

  private boolean hasForeignCatalog(ObjectStore store) {
    List<Document> catalogs = Documents.list(store, bucket.keys().catalogs());
    Lineage own = broker.image().catalogs();
    return catalogs.stream().anyMatch(catalog -> catalog.isForeignTo(own));
  }

  /** Returns how many of the segments stay. */
  private int deleteUnneeded(ObjectStore store, References.Needed needed, List<String> names) {
    List<String> keys =
        names.stream().map(name -> folder() + name).filter(key -> !needed.has(key)).toList();
    keys.forEach(store::delete);
    return names.size() - keys.size();
  }

  private <T> CompletableFuture<T> afterBarrier(
      CompletableFuture<Map<Long, Set<String>>> asked,
      BiFunction<ObjectStore, Map<Long, Set<String>>, T> request) {
    return work.onThread(
        asked.thenCompose(listed ->
            broker
                .metadataBarrier(broker.deadlineAfter(BARRIER_MS))
                .thenCompose(
                    ok -> bucket.call(Lane.SWEEPS, store -> request.apply(store, listed)))));
  }

  /**
   * Deletes the objects of other histories, as an operator has decided. Their pages may be this
   * history's too, so those that are not ahead of its list are left to a sweep.
   */
  CompletableFuture<DiscardObjectsResponse> discard() {
    return inspector
        .inspect()
        .thenCompose(found ->
            found.foreignCount() == 0
                ? CompletableFuture.completedFuture(DiscardObjectsResponse.getDefaultInstance())
                : afterBarrier(
                    sources.now(),
                    (store, listed) ->
                        discard(store, bucket.references().readNow(store, listed), found)))
        .whenComplete((response, thrown) -> noteManifest(oldMs()));
  }

  private DiscardObjectsResponse discard(
      ObjectStore store, References.Needed needed, Inspection found) {
    int kept = found.foreignCount();
    if (!needed.folders().contains(folder())) {
      found.foreignManifests().forEach(manifest -> Documents.delete(store, manifest));
      found.pages().stream()
          .filter(page -> ManifestPages.isAhead(page, partition.segments().list().version()))
          .forEach(page -> Documents.delete(store, page));
      kept = deleteUnneeded(store, needed, found.foreignSegments());
    }
    return DiscardObjectsResponse.newBuilder()
        .setDiscarded(found.foreignCount() - kept)
        .setKept(kept)
        .build();
  }
}
