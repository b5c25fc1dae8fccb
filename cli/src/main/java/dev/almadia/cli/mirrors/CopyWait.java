// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.mirrors;

import dev.almadia.client.MirrorAdmin;
import dev.almadia.v1.DescribeMirrorRequest;
import dev.almadia.v1.DescribeMirrorResponse;
import dev.almadia.v1.MirrorGap;
import dev.almadia.v1.MirrorGapKind;
import dev.almadia.v1.MirrorNote;
import dev.almadia.v1.MirrorTopic;
import dev.almadia.v1.MirrorTopicState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;

/**
 * Waits until the brokers call a copy complete, and it has what the source had when the wait began.
 */
final class CopyWait {
  private static final long POLL_MS = 300;

  /** As often as the brokers compare by themselves. */
  private static final long FRESH_POLL_MS_MAX = 5_000;

  /** Once a topic has caught up, these gaps concern records from after the wait began. */
  private static final Set<String> LAGS =
      Set.of("RECORDS_NOT_COPIED", "OPEN_TRANSACTION", "SOURCE_THROTTLED");

  /** The last answer, and the gaps that keep the copy from being complete. */
  record Result(DescribeMirrorResponse described, List<MirrorGap> gaps) {
    private Set<String> blocked() {
      return gaps.stream()
          .filter(gap -> gap.getKind() == MirrorGapKind.MIRROR_GAP_KIND_BLOCKED)
          .map(MirrorGap::getTopic)
          .collect(Collectors.toSet());
    }

    /** The gaps that end when a comparison of the records finds no difference. */
    List<MirrorGap> doubts() {
      return gaps.stream()
          .filter(gap -> gap.getNote().getCode().equals("TOMBSTONES_AT_RISK"))
          .toList();
    }

    Result withoutDoubts() {
      List<MirrorGap> others = new ArrayList<>(gaps);
      others.removeAll(doubts());
      return new Result(described, others);
    }

    boolean isBlocked() {
      return !blocked().isEmpty();
    }

    /** Whether waiting can make one more topic complete. */
    boolean mayImprove() {
      Set<String> blocked = blocked();
      return !blocked.contains("")
          && gaps.stream().anyMatch(gap -> !blocked.contains(gap.getTopic()));
    }
  }

  private CopyWait() {}

  /** After each incomplete answer, it asks whether to give up, with the time that has passed. */
  static Result until(
      MirrorAdmin mirrors, DescribeMirrorRequest request, BiPredicate<Result, Duration> givesUp)
      throws InterruptedException {
    long startNanos = System.nanoTime();
    while (true) {
      Duration waited = Duration.ofNanos(System.nanoTime() - startNanos);
      // A fresh comparison loads the source, so it waits until the records are here.
      Result result = resultOf(mirrors.describe(request), waited);
      if (result.described.getTopicsList().stream().allMatch(topic -> isCaughtUp(topic, waited))
          || givesUp.test(result, waited)) {
        result = resultOf(mirrors.describe(request.toBuilder().setFresh(true).build()), waited);
        if (result.gaps.isEmpty() || givesUp.test(result, waited)) {
          return result;
        }
        Thread.sleep(Math.min(waited.toMillis() / 4, FRESH_POLL_MS_MAX));
      }
      Thread.sleep(POLL_MS);
    }
  }

  /** A topic has caught up when it has the records from before the start of the wait. */
  static Result resultOf(DescribeMirrorResponse described, Duration waited) {
    List<MirrorGap> gaps = new ArrayList<>(described.getCompleteness().getGapsList());
    gaps.removeIf(gap -> gap.getKind() == MirrorGapKind.MIRROR_GAP_KIND_LEFT_OUT);
    Set<String> caughtUp = new HashSet<>();
    for (MirrorTopic topic : described.getTopicsList()) {
      if (isCaughtUp(topic, waited)) {
        caughtUp.add(topic.getTopic());
      } else {
        boolean isStuck =
            MirrorView.isSkipped(topic)
                || topic.getState() == MirrorTopicState.MIRROR_TOPIC_STATE_STOPPED;
        gaps.add(
            gap(
                isStuck
                    ? MirrorGapKind.MIRROR_GAP_KIND_BLOCKED
                    : MirrorGapKind.MIRROR_GAP_KIND_BEHIND,
                topic.getTopic(),
                "it has not caught up, and is " + MirrorView.state(topic)));
      }
    }
    if (gaps.isEmpty() && !described.getCompleteness().getComplete()) {
      gaps.add(
          gap(
              MirrorGapKind.MIRROR_GAP_KIND_BLOCKED,
              "",
              "no topic matches, or you may not describe what is lacking"));
    }
    if (described.getCompleteness().getOmitted() == 0) {
      gaps.removeIf(
          gap -> caughtUp.contains(gap.getTopic()) && LAGS.contains(gap.getNote().getCode()));
    }
    return new Result(described, gaps);
  }

  private static MirrorGap gap(MirrorGapKind kind, String topic, String message) {
    return MirrorGap.newBuilder()
        .setKind(kind)
        .setTopic(topic)
        .setNote(MirrorNote.newBuilder().setCode("NOT_COMPARED").setMessage(message))
        .build();
  }

  private static boolean isCaughtUp(MirrorTopic topic, Duration waited) {
    return MirrorView.isPromoted(topic)
        || (topic.hasLagMs() && topic.getLagMs() < waited.toMillis());
  }
}
