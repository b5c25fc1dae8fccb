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
import java.util.List;
import java.util.function.BiPredicate;

/**
 * Waits until the brokers call a copy complete, and it has what the source had when the wait began.
 */
final class CopyWait {
  private static final long POLL_MS = 300;

  /** The last answer, and the gaps that keep the copy from being complete. */
  record Result(DescribeMirrorResponse described, List<MirrorGap> gaps) {
    boolean isBlocked() {
      return gaps.stream().anyMatch(gap -> gap.getKind() == MirrorGapKind.MIRROR_GAP_KIND_BLOCKED);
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
      }
      Thread.sleep(POLL_MS);
    }
  }

  /** Brokers before 0.5.0 report only the topics' states and lags. */
  private static Result resultOf(DescribeMirrorResponse described, Duration waited) {
    List<MirrorGap> gaps = new ArrayList<>(described.getCompleteness().getGapsList());
    gaps.removeIf(gap -> gap.getKind() == MirrorGapKind.MIRROR_GAP_KIND_LEFT_OUT);
    for (MirrorTopic topic : described.getTopicsList()) {
      if (!isCaughtUp(topic, waited)) {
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
    boolean isComplete =
        described.hasCompleteness()
            ? described.getCompleteness().getComplete()
            : described.getTopicsCount() > 0;
    if (gaps.isEmpty() && !isComplete) {
      gaps.add(
          gap(
              MirrorGapKind.MIRROR_GAP_KIND_BLOCKED,
              "",
              "no topic matches, or you may not describe what is lacking"));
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
