// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import dev.almadia.broker.core.Lineage;
import dev.almadia.internal.v1.Segment;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Tells the objects of a partition's history from those of another history. Histories diverge when
 * data directories are copied or restored, or after an unsafe recovery. The list that is passed as
 * {@code own} must be that of a confirmed leader, and newer than the listing of the objects.
 */
public final class Ownership {
  private Ownership() {}

  /**
   * Whether a segment's name proves that this history has never listed it. A name without an epoch
   * proves nothing, so a foreign manifest or segment stops the whole sweep.
   */
  public static boolean isForeign(Stamp stamp, SegmentList own) {
    return stamp.epoch() != Lineage.NONE
        && !own.lineage().contains(stamp.epoch(), stamp.version() + 1);
  }

  /** Whether a segment was made for a later list than any that this history has had. */
  public static boolean isAhead(Stamp stamp, SegmentList own, long term) {
    return stamp.term() > term || stamp.version() > own.version();
  }

  /**
   * Whether the leader's own list can descend from a manifest without an epoch. A segment is in
   * every list from the change that adds it to the one that replaces it. Later rewrites and trims
   * can remove this evidence, so the leader leaves a note beside a manifest that fails this test.
   */
  public static boolean canFollow(SegmentList manifest, SegmentList own) {
    long term = manifest.state().getTerm();
    if (manifest.version() > own.version()
        || term > own.state().getTerm()
        || (manifest.version() == own.version() && term != own.state().getTerm())
        || manifest.endOffset() > Math.max(own.endOffset(), own.state().getStartOffset())) {
      return false;
    }
    return own.segments().stream()
        .filter(segment -> Stamp.versionOf(segment) < manifest.version())
        .filter(segment -> segment.getEndOffset() > manifest.state().getStartOffset())
        .allMatch(manifest::contains);
  }

  /**
   * The listed rewrites that may have replaced some of these garbage objects. A sweep checks them
   * first: if a rewrite is lost, the garbage has the last copy of its records.
   *
   * @param oldest the oldest manifest. The segments that it names were replaced only after its
   *     version
   */
  public static List<Segment> successors(
      List<String> garbage, SegmentList oldest, SegmentList own) {
    Set<String> named =
        oldest.segments().stream()
            .map(segment -> segment.getName() + ObjectKeys.SEGMENT)
            .collect(Collectors.toSet());
    long fromVersion =
        garbage.stream()
            .mapToLong(name ->
                named.contains(name)
                    ? oldest.version()
                    : Objects.requireNonNull(Stamp.of(name)).version())
            .min()
            .orElse(Long.MAX_VALUE);
    return own.uploadedPart().segments().stream()
        .filter(segment -> {
          Stamp stamp = Stamp.of(segment.getName());
          return stamp != null && stamp.epoch() == Lineage.NONE && stamp.version() >= fromVersion;
        })
        .toList();
  }
}
