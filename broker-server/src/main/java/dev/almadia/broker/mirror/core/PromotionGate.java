// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror.core;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.mirror.SourceRange;
import dev.almadia.v1.PromoteTopicsRequest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Watches whether the source stands still, which a planned promotion needs besides {@link
 * Completeness}. One promotion, on one thread.
 */
public final class PromotionGate {
  /** The source's ends must stand still for this long. */
  public static final long QUIET_MS = Completeness.RECENT_MS;

  /**
   * After a promotion has given up, writers are told to retry for this long. A final error would
   * make moved producers drop what they hold, although the next promotion may pass.
   */
  public static final long GRACE_MS = TimeUnit.MINUTES.toMillis(15);

  private static final long WAIT_MS_DEFAULT = TimeUnit.MINUTES.toMillis(1);
  private static final long WAIT_MS_MIN = QUIET_MS + 1_000;

  public static final long WAIT_MS_MAX = TimeUnit.HOURS.toMillis(1);

  private static final long SKIP_MAX = 1_000_000_000_000_000L;

  private static final int NAMED_TOPICS_MAX = 4;

  private record Seen(long end, long sinceMs, boolean hasMoved) {}

  /** By Raft group. */
  private final Map<Long, Seen> ends = new HashMap<>();

  /** Checks a request, and returns how long it waits. */
  public static Decision<Long> waitMsOf(PromoteTopicsRequest request) {
    long waitMs = request.getWaitMs() == 0 ? WAIT_MS_DEFAULT : request.getWaitMs();
    long skip = request.getSkipOffsets();
    if (request.getAll() == (request.getTopicsCount() > 0)) {
      return Decision.refuse(
          Errors.invalid(
              "all", String.valueOf(request.getAll()), "or else topics must be set, and not both"));
    }
    if (skip < 0 || skip > (request.getForce() ? SKIP_MAX : 0)) {
      return Decision.refuse(
          Errors.invalid(
              "skip_offsets",
              String.valueOf(skip),
              "needs force, and must be from 0 to " + SKIP_MAX));
    }
    return waitMs >= WAIT_MS_MIN && waitMs <= WAIT_MS_MAX
        ? Decision.accept(waitMs)
        : Decision.refuse(
            Errors.invalid(
                "wait_ms",
                String.valueOf(waitMs),
                "must be from 6 s to an hour, because the source must be quiet for 5 s"));
  }

  /**
   * Takes the newest facts, and says why the source is not quiet; null if it is.
   *
   * @param nowMs monotonic
   */
  public @Nullable String obstacle(List<TopicImage> topics, Completeness.Facts facts, long nowMs) {
    Set<String> written = new TreeSet<>();
    boolean isQuiet = true;
    for (TopicImage topic : topics) {
      SourceTopic source = facts.source().get(topic.name());
      for (PartitionImage partition : topic.partitions()) {
        SourceRange range =
            source == null ? null : facts.ranges().get(source.partition(partition.partition()));
        Seen seen =
            range == null
                ? new Seen(0, nowMs, false)
                : ends.merge(
                    partition.raftGroupId(),
                    new Seen(range.end(), nowMs, false),
                    (old, now) -> old.end == now.end ? old : new Seen(now.end, nowMs, true));
        if (nowMs - seen.sinceMs < QUIET_MS) {
          isQuiet = false;
          if (seen.hasMoved) {
            written.add(topic.name());
          }
        }
      }
    }
    if (!written.isEmpty()) {
      return MirrorStatus.listOf(written, NAMED_TOPICS_MAX, ", ")
          + ": the source still takes writes; stop or move its producers";
    }
    return isQuiet ? null : "the source has not been quiet for 5 s yet";
  }
}
