// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.internal.v1.CommitGroupOffsets;
import dev.almadia.internal.v1.DeliveryReport;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.MemberPartition;
import dev.almadia.internal.v1.OffsetResult;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.ReadGroupsRequest;
import dev.almadia.internal.v1.ReadGroupsResponse;
import dev.almadia.internal.v1.WatchMemberRequest;
import dev.almadia.internal.v1.WatchMemberResponse;
import dev.almadia.v1.ErrorReason;
import io.grpc.Deadline;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The coordinator of one group with one member, which does what a test says: gives and takes
 * partitions, is silent, loses answers. Nothing of it is replicated.
 */
final class ScriptedGroup implements GroupCalls {
  private static final BrokerError STALE =
      BrokerError.of(ErrorReason.ERROR_REASON_COMMIT_STALE, "It is another member's");

  private final Map<Long, MemberPartition> given = new TreeMap<>();
  private final List<GroupCommand> commands = new ArrayList<>();
  private final List<Runnable> heldAnswers = new ArrayList<>();
  private CompletableFuture<WatchMemberResponse> watching = new CompletableFuture<>();
  private List<DeliveryReport> reports = List.of();
  private long revision = 1;
  private long lastSessionId;
  private boolean paused;
  private boolean silent;
  private boolean holdsAnswers;
  private int lostAnswers;

  /** Gives the member a partition of which nothing is committed; the partition session id. */
  synchronized long give(TopicImage topic, int partition) {
    return give(topic, partition, -1);
  }

  /** Gives the member a partition. */
  synchronized long give(TopicImage topic, int partition, long committedOffset) {
    MemberPartition.Builder one =
        MemberPartition.newBuilder()
            .setPartitionSessionId(++lastSessionId)
            .setSource(
                GroupSource.newBuilder()
                    .setTopicId(topic.topicId())
                    .setTopic(topic.name())
                    .setPartition(partition));
    if (committedOffset >= 0) {
      one.setCommittedOffset(committedOffset);
    }
    given.put(lastSessionId, one.build());
    changed();
    return lastSessionId;
  }

  /** Gives a partition anew, from another place; the new partition session id. */
  synchronized long reset(long sessionId, long offset) {
    MemberPartition before = given.remove(sessionId);
    given.put(
        ++lastSessionId,
        before.toBuilder().setPartitionSessionId(lastSessionId).setCommittedOffset(offset).build());
    changed();
    return lastSessionId;
  }

  synchronized void take(long sessionId) {
    given.remove(sessionId);
    changed();
  }

  synchronized void revoke(long sessionId) {
    given.computeIfPresent(sessionId, (id, one) -> one.toBuilder().setRevoking(true).build());
    changed();
  }

  synchronized void pause(boolean now) {
    paused = now;
    changed();
  }

  /** Answers no watch until it is heard again. */
  synchronized void silence(boolean now) {
    silent = now;
    changed();
  }

  /** Does what it is told, and answers when this ends. */
  synchronized void holdAnswers(boolean now) {
    holdsAnswers = now;
    if (!now) {
      heldAnswers.forEach(Runnable::run);
      heldAnswers.clear();
    }
  }

  /** The next answers to commands get lost: nobody knows what became of them. */
  synchronized void loseAnswers(int count) {
    lostAnswers = count;
  }

  /** All commands that came, repetitions too. */
  synchronized List<GroupCommand> commands() {
    return List.copyOf(commands);
  }

  /** How far the member's session said that it is. */
  synchronized List<DeliveryReport> reports() {
    return reports;
  }

  private void changed() {
    revision++;
    if (!silent) {
      watching.complete(view());
    }
  }

  private WatchMemberResponse view() {
    return WatchMemberResponse.newBuilder()
        .setRevision(revision)
        .addAllPartitions(given.values())
        .setPaused(paused)
        .build();
  }

  @Override
  public synchronized CompletableFuture<WatchMemberResponse> watch(WatchMemberRequest request) {
    if (request.getReportsCount() > 0) {
      reports = request.getReportsList();
    }
    watching = new CompletableFuture<>();
    if (!silent && request.getKnownRevision() != revision) {
      watching.complete(view());
    } else if (!silent) {
      watching.completeOnTimeout(view(), 50, TimeUnit.MILLISECONDS);
    }
    return watching;
  }

  @Override
  public synchronized CompletableFuture<GroupResult> change(
      GroupCommand command, @Nullable Deadline deadline) {
    commands.add(command);
    GroupResult result = apply(command);
    if (lostAnswers > 0) {
      lostAnswers--;
      return CompletableFuture.failedFuture(new BrokerException(Errors.noLeader(".groups", 0)));
    }
    CompletableFuture<GroupResult> answer = new CompletableFuture<>();
    if (holdsAnswers) {
      heldAnswers.add(() -> answer.complete(result));
    } else {
      answer.complete(result);
    }
    return answer;
  }

  private GroupResult apply(GroupCommand command) {
    if (command.hasRelease()) {
      command.getRelease().getPartitionSessionIdsList().forEach(this::take);
    }
    return switch (command.getCommandCase()) {
      case JOIN -> GroupResult.newBuilder().setMemberEpoch(7).setGroupRevision(1 << 20).build();
      case COMMIT -> commit(command.getCommit());
      default -> GroupResult.getDefaultInstance();
    };
  }

  private GroupResult commit(CommitGroupOffsets commit) {
    GroupResult.Builder results = GroupResult.newBuilder();
    for (OffsetToCommit offset : commit.getOffsetsList()) {
      MemberPartition one = given.get(offset.getPartitionSessionId());
      if (one == null) {
        results.addOffsets(OffsetResult.newBuilder().setFailure(Failures.of(STALE)));
        continue;
      }
      long committed = Math.max(one.getCommittedOffset(), offset.getOffset());
      given.put(one.getPartitionSessionId(), one.toBuilder().setCommittedOffset(committed).build());
      results.addOffsets(OffsetResult.newBuilder().setCommittedOffset(committed));
    }
    return results.build();
  }

  @Override
  public CompletableFuture<ReadGroupsResponse> read(String group, @Nullable Deadline deadline) {
    throw new UnsupportedOperationException("sessions do not ask");
  }

  @Override
  public CompletableFuture<List<ReadGroupsResponse>> readAll(
      ReadGroupsRequest listing, @Nullable Deadline deadline) {
    throw new UnsupportedOperationException("sessions do not ask");
  }

  @Override
  public int coordinatorOf(String group) {
    return 1;
  }
}
