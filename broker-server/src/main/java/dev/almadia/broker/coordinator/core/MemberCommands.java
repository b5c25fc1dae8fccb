// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.internal.v1.CommitGroupOffsets;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.OffsetResult;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.ReleasePartitions;
import dev.almadia.v1.Failure;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Queues a session's commands to its coordinator: commits and releases of partitions. One command
 * is in flight at a time, so a release is applied after the partition's last commit. Waiting
 * requests of the same kind are merged. One thread at a time.
 *
 * <pre>
 * in flight   waiting                                       next command
 * commit a    commit p1:10, commit p1:20 p2:5, release p1   commit p1:20 p2:5, answers both
 * </pre>
 */
public final class MemberCommands {
  /** Longest note of an offset, in characters. */
  public static final int NOTE_CHARS_MAX = FrozenLimits.NOTE_CHARS_MAX;

  /** Offsets in one command, unless a single commit has more. */
  static final int OFFSETS_MAX = 1_000;

  private sealed interface Request {}

  private record Commit(List<OffsetToCommit> offsets, Consumer<List<OffsetResult>> answer)
      implements Request {}

  private record Release(long sessionId, Consumer<GroupResult> answer) implements Request {}

  private record Transaction(Runnable start) implements Request {}

  private final String group;
  private final String memberId;
  private final long memberEpoch;
  private final Deque<Request> waiting = new ArrayDeque<>();
  private List<Request> inFlight = List.of();
  private List<OffsetToCommit> committing = List.of();

  public MemberCommands(String group, String memberId, long memberEpoch) {
    this.group = group;
    this.memberId = memberId;
    this.memberEpoch = memberEpoch;
  }

  /**
   * Asks for a commit.
   *
   * @param offsets of different partition sessions, at least one
   * @param answer gets a result for each, in that order
   */
  public void commit(List<OffsetToCommit> offsets, Consumer<List<OffsetResult>> answer) {
    waiting.add(new Commit(offsets, answer));
  }

  /**
   * Queues a transaction, which is never merged. {@link #next} runs its start when its turn has
   * come, and nothing else leaves until {@link #done}.
   */
  public void transaction(Runnable start) {
    waiting.add(new Transaction(start));
  }

  /** Queues the release of a partition after all queued commits. */
  public void letGo(long sessionId, Consumer<GroupResult> answer) {
    waiting.add(new Release(sessionId, answer));
  }

  /** Whether nothing is under way and nothing waits. */
  public boolean isEmpty() {
    return inFlight.isEmpty() && waiting.isEmpty();
  }

  /** The next command, which is under way from now on; null if there is none to be sent now. */
  public @Nullable GroupCommand next() {
    if (!inFlight.isEmpty() || waiting.isEmpty()) {
      return null;
    }
    inFlight = new ArrayList<>();
    if (waiting.element() instanceof Transaction transaction) {
      inFlight.add(waiting.remove());
      transaction.start().run();
      return null;
    }
    GroupCommand.Builder command = GroupCommand.newBuilder().setGroup(group);
    return waiting.element() instanceof Commit
        ? command.setCommit(takeCommits()).build()
        : command.setRelease(takeReleases()).build();
  }

  private CommitGroupOffsets takeCommits() {
    Map<Long, OffsetToCommit> offsets = new LinkedHashMap<>();
    while (waiting.peek() instanceof Commit commit
        && (inFlight.isEmpty() || offsets.size() + commit.offsets().size() <= OFFSETS_MAX)) {
      inFlight.add(waiting.remove());
      merge(offsets, commit);
    }
    committing = List.copyOf(offsets.values());
    return commitOf(committing);
  }

  private static void merge(Map<Long, OffsetToCommit> offsets, Commit commit) {
    for (OffsetToCommit offset : commit.offsets()) {
      offsets.merge(offset.getPartitionSessionId(), offset, MemberCommands::merged);
    }
  }

  /** A give-back cancels the commits before it. Otherwise the higher offset wins. */
  private static OffsetToCommit merged(OffsetToCommit before, OffsetToCommit now) {
    if (now.getGivesBack()) {
      return before.getGivesBack() && before.getOffset() < now.getOffset() ? before : now;
    }
    return now.getOffset() >= before.getOffset() ? behind(before, now) : before;
  }

  private static OffsetToCommit behind(OffsetToCommit before, OffsetToCommit now) {
    return now.getKeepsNote()
        ? now.toBuilder().setNote(before.getNote()).setKeepsNote(before.getKeepsNote()).build()
        : now;
  }

  private CommitGroupOffsets commitOf(Iterable<OffsetToCommit> offsets) {
    return CommitGroupOffsets.newBuilder()
        .setMemberId(memberId)
        .setMemberEpoch(memberEpoch)
        .addAllOffsets(offsets)
        .build();
  }

  /** All commits that wait, for a session that ends and hears no answer; null if there are none. */
  public @Nullable GroupCommand rest() {
    Map<Long, OffsetToCommit> offsets = new LinkedHashMap<>();
    for (Request request : waiting) {
      if (request instanceof Commit commit) {
        merge(offsets, commit);
      }
    }
    waiting.clear();
    return offsets.isEmpty()
        ? null
        : GroupCommand.newBuilder().setGroup(group).setCommit(commitOf(offsets.values())).build();
  }

  private ReleasePartitions.Builder takeReleases() {
    ReleasePartitions.Builder release = ReleasePartitions.newBuilder().setMemberId(memberId);
    while (waiting.peek() instanceof Release letGo) {
      inFlight.add(waiting.remove());
      release.addPartitionSessionIds(letGo.sessionId());
    }
    return release;
  }

  /** Completes the command in flight, and runs the callbacks in request order. */
  public void done(GroupResult result) {
    List<Request> done = inFlight;
    Map<Long, OffsetResult> results = results(result);
    inFlight = List.of();
    committing = List.of();
    for (Request request : done) {
      if (request instanceof Commit commit) {
        commit
            .answer()
            .accept(
                commit.offsets().stream()
                    .map(offset -> resultOf(results, offset.getPartitionSessionId()))
                    .toList());
      } else if (request instanceof Release letGo) {
        letGo.answer().accept(result);
      }
    }
  }

  /** Fails the command in flight permanently. */
  public void failed(Failure failure) {
    done(GroupResult.newBuilder().setFailure(failure).build());
  }

  private Map<Long, OffsetResult> results(GroupResult result) {
    Map<Long, OffsetResult> results = new LinkedHashMap<>();
    for (int item = 0; item < committing.size(); item++) {
      OffsetResult one =
          result.hasFailure()
              ? OffsetResult.newBuilder().setFailure(result.getFailure()).build()
              : result.getOffsets(item);
      results.put(committing.get(item).getPartitionSessionId(), one);
    }
    return results;
  }

  private static OffsetResult resultOf(Map<Long, OffsetResult> results, long sessionId) {
    OffsetResult result = results.get(sessionId);
    if (result == null) {
      throw new IllegalStateException("no result for partition session " + sessionId);
    }
    return result;
  }
}
