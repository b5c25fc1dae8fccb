// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import com.google.common.collect.Iterables;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.partition.core.segment.DocumentName;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.core.segment.PageName;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.TieringRules;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.tier.Bucket;
import dev.almadia.broker.partition.tier.Document;
import dev.almadia.broker.partition.tier.Documents;
import dev.almadia.broker.partition.tier.ManifestPages;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentListState;
import dev.almadia.storage.objects.ObjectStore;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the newest manifest of a partition intact and up to date, in one term of its leader. One
 * call at a time; thread of the segments only.
 */
final class Manifests {
  private record Checked(
      @Nullable SegmentList saved, Set<String> storedPages, boolean lacksPages) {}

  private final SegmentWork work;
  private final Bucket bucket;
  private final Partition partition;
  private final Inspector inspector;

  /** The list of the newest manifest; null if there is no intact one. */
  private @Nullable SegmentList saved;

  private long copyBytes;

  /** The name of the newest manifest at the last check; empty if there was none. */
  private String checkedName = "";

  /** The last list that was written or found needless. */
  private @Nullable SegmentList described;

  /** The pages of which the store has both copies. */
  private Set<String> storedPages = Set.of();

  /** Whether the list had other pages than those at the last check. */
  private boolean lacksPages;

  /** The first offsets of the pages that the next check reads. */
  private final Set<Long> scrubbedCuts = new HashSet<>();

  Manifests(SegmentWork work, Partition partition, Inspector inspector) {
    this.work = work;
    this.bucket = work.bucket;
    this.partition = partition;
    this.inspector = inspector;
  }

  /** Whether the partition has an intact manifest. */
  boolean isSaved() {
    return saved != null;
  }

  /** The end of what a restore would bring back. */
  long savedEnd() {
    return saved == null ? 0 : TieringRules.restoredEnd(saved);
  }

  /** The size of the segments that a restore of this partition would still read at their source. */
  long copyBytes(SegmentList list) {
    return saved == null && list.state().hasRestore() ? TieringRules.copyBytes(list) : copyBytes;
  }

  /** Has the next check read the page that begins with this segment, which the scrub has read. */
  void noteScrubbed(Segment segment) {
    if (ManifestPages.isCut(segment.getFirstOffset(), work.limits)) {
      scrubbedCuts.add(segment.getFirstOffset());
    }
  }

  /**
   * Reads both copies of the newest manifest, and repairs one from the other. A page is judged by
   * its listed sizes, unless the scrub has come to it. One that the store lacks makes a manifest
   * due, which writes it again.
   */
  CompletableFuture<Ok> check(Inspection found, boolean readsAllPages) {
    Document newest = Iterables.getLast(found.manifests(), null);
    SegmentList list = partition.segments().list();
    Set<Long> cuts = Set.copyOf(scrubbedCuts);
    // Damage that the last check has found may not be repaired yet, and no listing shows it.
    boolean readsAll = readsAllPages || lacksPages;
    Predicate<PageName> isRead = page -> readsAll || cuts.contains(page.firstOffset());
    return work.onThread(
            newest == null
                ? CompletableFuture.completedFuture(new Checked(null, Set.of(), false))
                : bucket.call(
                    Lane.UPKEEP,
                    store ->
                        check(
                            store,
                            newest,
                            list,
                            ManifestPages.stored(store, found.pages(), isRead))))
        .thenApply(checked -> {
          setSaved(checked.saved());
          storedPages = checked.storedPages();
          lacksPages = checked.lacksPages();
          scrubbedCuts.removeAll(cuts);
          checkedName = newest == null ? "" : newest.name();
          described = null;
          return Ok.OK;
        });
  }

  private Checked check(ObjectStore store, Document newest, SegmentList list, Set<String> stored) {
    // The read below does not see a copy that the repair adds, but the listed copies suffice.
    boolean _ = Documents.repair(store, newest);
    ManifestPages own = pagesOf(list);
    return new Checked(
        Documents.readManifest(
            store, newest, name -> stored.contains(name) ? own.page(name) : null),
        stored,
        !stored.containsAll(own.manifest().getPagesList()));
  }

  private ManifestPages pagesOf(SegmentList list) {
    return new ManifestPages(list, work.limits);
  }

  /**
   * Whether a restore would bring back something else than this list has uploaded, or a page must
   * be written.
   */
  boolean isDue(SegmentList list) {
    if (lacksPages || list.equals(described)) {
      return lacksPages;
    }
    boolean isNeedless =
        saved == null
            ? list.uploadedCount() == 0 && !isTrimmedOrRestored(list)
            : restoresAlike(list, saved);
    described = isNeedless ? list : described;
    return !isNeedless;
  }

  /** Whether the list needs a manifest before its first upload, since objects show neither fact. */
  static boolean isTrimmedOrRestored(SegmentList list) {
    return list.state().getStartOffset() > 0 || list.state().hasRestore();
  }

  private static boolean restoresAlike(SegmentList one, SegmentList other) {
    return one.state().getStartOffset() == other.state().getStartOffset()
        && one.compaction().equals(other.compaction())
        && one.uploadedPart().segments().equals(other.uploadedPart().segments());
  }

  CompletableFuture<Ok> write(SegmentList list) {
    ManifestPages pages = pagesOf(list);
    Set<String> stored = storedPages;
    String name = nameOf(list, pages.manifest());
    String key = bucket.keys().manifests(partition.raftGroupId()) + name;
    inspector.trust(name);
    return work.onThread(bucket.run(Lane.UPKEEP, store -> pages.write(store, key, stored)))
        .thenApply(ok -> {
          setSaved(list);
          described = list;
          storedPages = Set.copyOf(pages.manifest().getPagesList());
          lacksPages = false;
          return ok;
        });
  }

  /**
   * The name for a list's manifest. If the last check saw the same list, its catalog epoch is
   * reused: a new name might sort before that of the damaged manifest.
   */
  private String nameOf(SegmentList list, SegmentListState manifest) {
    if (!checkedName.isEmpty()) {
      int epoch = DocumentName.of(checkedName).catalogEpoch();
      String name = ObjectKeys.manifestName(manifest, epoch);
      if (checkedName.equals(name) || checkedName.equals(ObjectKeys.manifestName(list, epoch))) {
        return name;
      }
    }
    return ObjectKeys.manifestName(manifest, work.broker.image().catalogs().last());
  }

  private void setSaved(@Nullable SegmentList list) {
    saved = list;
    copyBytes = list == null ? 0 : TieringRules.copyBytes(list);
  }
}
