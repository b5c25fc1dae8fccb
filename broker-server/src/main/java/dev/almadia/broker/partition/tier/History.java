// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import dev.almadia.broker.core.Lineage;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.storage.objects.ObjectStore;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One history of a cluster, as its catalogs show it.
 *
 * @param head its newest catalogs; null if it has none
 * @param isOwn it is that of the cluster that asks, so its lineage is complete
 * @param endedMs if a note marks it as foreign: when the other history began to write catalogs
 */
record History(@Nullable TimelineHead<Catalog> head, Lineage lineage, boolean isOwn, long endedMs) {

  /**
   * A cluster's histories by number; at least one. It blocks.
   *
   * @param ownLineage null unless that cluster itself asks. Its own history is then the first
   */
  static List<History> all(
      ObjectStore store, ObjectKeys keys, @Nullable Supplier<Lineage> ownLineage) {
    List<Document> catalogs = Documents.list(store, keys.catalogs());
    List<History> all = new ArrayList<>();
    List<Document> others = catalogs;
    if (ownLineage != null) {
      // The lineage is read after the listing. The metadata records each catalog before it is
      // written, so the lineage then covers all own catalogs in the listing.
      Lineage own = ownLineage.get();
      List<TimelineHead<Catalog>> heads =
          headsOf(store, catalogs.stream().filter(one -> !one.isForeignTo(own)).toList());
      all.add(new History(heads.isEmpty() ? null : heads.get(0), own, true, Long.MAX_VALUE));
      heads.stream().skip(1).forEach(head -> all.add(of(head, catalogs)));
      others = catalogs.stream().filter(one -> one.isForeignTo(own)).toList();
    }
    headsOf(store, others).forEach(head -> all.add(of(head, catalogs)));
    return all.isEmpty() ? List.of(new History(null, Lineage.EMPTY, false, Long.MAX_VALUE)) : all;
  }

  /** The heads of the histories among these catalogs. The one that was written last is first. */
  private static List<TimelineHead<Catalog>> headsOf(ObjectStore store, List<Document> catalogs) {
    return TimelineHead.<Catalog>of(
            catalogs,
            document -> {
              Catalog catalog = Documents.read(store, document, Catalog.parser());
              return catalog == null
                  ? null
                  : new TimelineHead.Intact<>(document, catalog, new Lineage(catalog.getLineage()));
            },
            (older, newer) -> older.getTimeMs() <= newer.getTimeMs())
        .stream()
        .sorted(Comparator.comparingLong(head -> -head.newest().writtenMs()))
        .toList();
  }

  private static History of(TimelineHead<Catalog> head, List<Document> catalogs) {
    Document newest = head.newest();
    TimelineHead.Intact<Catalog> intact = head.intact();
    return new History(
        head,
        (intact == null ? Lineage.EMPTY : intact.lineage())
            .with(newest.parsed().epoch(), newest.parsed().position()),
        false,
        catalogs.stream()
            .filter(
                one -> newest.isNoted() && !one.isNoted() && one.writtenMs() > newest.writtenMs())
            .mapToLong(Document::writtenMs)
            .min()
            .orElse(Long.MAX_VALUE));
  }

  /** Its newest readable catalog; an empty one, without a time, if it has none. */
  Catalog catalog() {
    TimelineHead.Intact<Catalog> intact = head == null ? null : head.intact();
    return intact == null ? Catalog.getDefaultInstance() : intact.content();
  }

  long lastWriteMs() {
    return head == null ? 0 : head.newest().writtenMs();
  }

  private boolean isNoted() {
    return head != null && head.newest().isNoted();
  }

  /** Whether this history can have written a manifest. */
  boolean mayHave(Document manifest, List<History> all) {
    int epoch = manifest.parsed().catalogEpoch();
    if (epoch == Lineage.NONE) {
      return manifest.isNoted() ? isNoted() : manifest.writtenMs() < endedMs;
    }
    return lineage.indexOf(epoch) >= 0
        || all.stream().noneMatch(other -> other.lineage.indexOf(epoch) >= 0);
  }

  /** Orders the manifests that it may have, the most likely first. */
  Comparator<Document> preference() {
    return Comparator.comparingInt(this::placeOf)
        .thenComparing(manifest -> manifest.isNoted() == isNoted())
        .thenComparingLong(Document::writtenMs)
        .reversed();
  }

  /**
   * The position of a manifest's catalog epoch in this lineage. Unless the lineage is complete, an
   * unknown epoch counts as the newest, because a lineage from a catalog lacks the epochs after it.
   */
  private int placeOf(Document manifest) {
    int epoch = manifest.parsed().catalogEpoch();
    int place = lineage.indexOf(epoch);
    return place >= 0 || isOwn || epoch == Lineage.NONE ? place : Integer.MAX_VALUE;
  }
}
