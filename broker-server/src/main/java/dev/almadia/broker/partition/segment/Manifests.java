// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.partition.core.segment.DocumentName;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.TieringRules;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.tier.Bucket;
import dev.almadia.broker.partition.tier.Document;
import dev.almadia.broker.partition.tier.Documents;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.storage.objects.ObjectStore;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the newest manifest of a partition intact and up to date, in one term of its leader. One
 * call at a time; thread of the segments only.
 */
final class Manifests {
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

  /** Reads both copies of the newest manifest, and repairs one from the other. */
  CompletableFuture<Ok> check(List<Document> own) {
    return work.onThread(
            own.isEmpty()
                ? CompletableFuture.completedFuture(Optional.<SegmentList>empty())
                : bucket.call(Lane.UPKEEP, store -> repaired(store, own.get(own.size() - 1))))
        .thenApply(
            found -> {
              setSaved(found.orElse(null));
              checkedName = own.isEmpty() ? "" : own.get(own.size() - 1).name();
              described = null;
              return Ok.OK;
            });
  }

  private static Optional<SegmentList> repaired(ObjectStore store, Document manifest) {
    // The read below does not see a copy that the repair adds, but the listed copies suffice.
    boolean unused = Documents.repair(store, manifest);
    return Optional.ofNullable(Documents.readManifest(store, manifest));
  }

  /** Whether a restore would bring back something else than this list has uploaded. */
  boolean isDue(SegmentList list) {
    if (list.equals(described)) {
      return false;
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
    String name = nameOf(list);
    String key = bucket.keys().manifests(partition.raftGroupId()) + name;
    inspector.trust(name);
    return work.onThread(
            bucket.run(Lane.UPKEEP, store -> Documents.write(store, key, list.state())))
        .thenApply(
            ok -> {
              setSaved(list);
              described = list;
              return ok;
            });
  }

  /**
   * The name for a list's manifest. If the last check saw the same list, its name is reused: a new
   * name might sort before that of the damaged manifest.
   */
  private String nameOf(SegmentList list) {
    boolean isChecked =
        !checkedName.isEmpty()
            && checkedName.equals(
                ObjectKeys.manifestName(list, DocumentName.of(checkedName).catalogEpoch()));
    return isChecked
        ? checkedName
        : ObjectKeys.manifestName(list, work.broker.image().catalogs().last());
  }

  private void setSaved(@Nullable SegmentList list) {
    saved = list;
    copyBytes = list == null ? 0 : TieringRules.copyBytes(list);
  }
}
