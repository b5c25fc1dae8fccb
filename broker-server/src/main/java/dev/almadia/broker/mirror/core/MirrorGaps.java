// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror.core;

import com.google.common.collect.Sets;
import com.google.protobuf.MessageLite;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.SafeText;
import dev.almadia.v1.MirrorCompleteness;
import dev.almadia.v1.MirrorGap;
import dev.almadia.v1.MirrorGapKind;
import dev.almadia.v1.MirrorGroupState;
import dev.almadia.v1.MirrorNote;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Ranks the gaps of a copy, and shows them to a caller. */
public final class MirrorGaps {
  /** The gaps of an answer get this much room, and so do its groups. Clients take 4 MiB in all. */
  private static final int LIST_BYTES_MAX = 512 << 10;

  static final Comparator<MirrorGap> MOST_SERIOUS_FIRST =
      Comparator.comparingInt(gap -> isBlocked(gap) ? 0 : counts(gap) ? 1 : 2);

  private MirrorGaps() {}

  /** The gap that a note stands for. */
  static MirrorGap of(String topic, MirrorNote note) {
    MirrorGapKind kind = MirrorGapKind.MIRROR_GAP_KIND_BEHIND;
    if (MirrorCode.stops(note) || MirrorCode.START_MISSING.isOf(note)) {
      kind = MirrorGapKind.MIRROR_GAP_KIND_BLOCKED;
    } else if (MirrorCode.isLoss(note)) {
      kind = MirrorGapKind.MIRROR_GAP_KIND_LEFT_OUT;
    }
    return MirrorGap.newBuilder().setKind(kind).setTopic(topic).setNote(note).build();
  }

  public static MirrorCompleteness sumOf(List<MirrorGap> gaps) {
    return MirrorCompleteness.newBuilder()
        .setComplete(gaps.stream().noneMatch(MirrorGaps::counts))
        .addAllGaps(gaps)
        .build();
  }

  /** Whether the gap keeps the copy from being complete. */
  public static boolean counts(MirrorGap gap) {
    return gap.getKind() != MirrorGapKind.MIRROR_GAP_KIND_LEFT_OUT;
  }

  /** Whether only the newest records are lacking, which the lag measures. */
  public static boolean isLag(MirrorGap gap) {
    return Stream.of(
            MirrorCode.RECORDS_NOT_COPIED, MirrorCode.OPEN_TRANSACTION, MirrorCode.SOURCE_THROTTLED)
        .anyMatch(code -> code.isOf(gap.getNote()));
  }

  public static boolean isBlocked(MirrorGap gap) {
    return gap.getKind() == MirrorGapKind.MIRROR_GAP_KIND_BLOCKED;
  }

  public static String sentenceOf(MirrorGap gap) {
    return (gap.getTopic().isEmpty() ? "" : SafeText.of(gap.getTopic()) + ": ")
        + gap.getNote().getMessage();
  }

  /** A gap as a promotion's warning. Advice on how to reach the source comes too late then. */
  public static String warningOf(MirrorGap gap) {
    return MirrorCode.SOURCE_UNREACHABLE.isOf(gap.getNote())
        ? "the source did not answer, so the copy may lack its newest records, positions and settings"
        : sentenceOf(gap);
  }

  /** The topics of the groups that cannot be copied, or have moved and go on at the source. */
  public static Stream<String> detachedTopics(Compared part) {
    Set<String> leftOut =
        part.gaps().stream()
            .filter(gap -> !counts(gap) && !MirrorCode.SETTINGS_NOT_COPIED.isOf(gap.getNote()))
            .map(MirrorGap::getGroup)
            .collect(Collectors.toSet());
    return part.groups().stream()
        .filter(group ->
            group.getState() == MirrorGroupState.MIRROR_GROUP_STATE_NOT_COPIED
                || (group.getState() == MirrorGroupState.MIRROR_GROUP_STATE_MOVED
                    && leftOut.contains(group.getGroup())))
        .flatMap(group -> group.getTopicsList().stream());
  }

  /**
   * What is known after a comparison has failed. A failover must still learn what was left out
   * before, and no group is known to be ready.
   */
  public static Compared afterFailure(Compared before, MirrorNote why) {
    return new Compared(
        Set.of(),
        Stream.concat(
                Stream.of(of("", why)),
                before.gaps().stream().filter(gap -> isBlocked(gap) || !counts(gap)))
            .toList(),
        before.groups().stream()
            .map(group ->
                group.getState() != MirrorGroupState.MIRROR_GROUP_STATE_READY
                    ? group
                    : group.toBuilder()
                        .setState(MirrorGroupState.MIRROR_GROUP_STATE_WAITING)
                        .setReason("its position on the source cannot be read now")
                        .build())
            .toList());
  }

  /** What is known after a comparison that has passed over topics which were complete before. */
  public static Compared afterPartOf(Compared before, Compared part) {
    Stream<MirrorGap> kept =
        before.gaps().stream()
            .filter(gap -> !counts(gap) && !part.topics().contains(gap.getTopic()));
    return new Compared(
        Sets.union(before.topics(), part.topics()).immutableCopy(),
        Stream.concat(part.gaps().stream(), kept).distinct().toList(),
        part.groups());
  }

  /** A gap that the caller may not see still counts, without its names. */
  public static List<MirrorGap> visible(List<MirrorGap> gaps, Predicate<MirrorGap> isSeen) {
    return gaps.stream()
        .map(gap ->
            isSeen.test(gap)
                ? gap
                : MirrorCode.NOT_SHOWN.gap(
                    gap.getKind(), "", "the copy lacks something that you may not describe"))
        .distinct()
        .toList();
  }

  /** The first items that fit into an answer. */
  public static <T extends MessageLite> List<T> bounded(List<T> items) {
    long bytes = 0;
    for (int count = 0; count < items.size(); count++) {
      bytes += items.get(count).getSerializedSize();
      if (bytes > LIST_BYTES_MAX) {
        return items.subList(0, count);
      }
    }
    return items;
  }
}
