// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.session;

import dev.almadia.broker.coordinator.core.MemberCommands;
import dev.almadia.broker.coordinator.session.OwnedPartition.Phase;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.OffsetResult;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.OpaqueConsumeResponse;
import dev.almadia.v1.CommitResult;
import dev.almadia.v1.ConsumeCommit;
import dev.almadia.v1.ConsumeCommitted;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.SessionOffset;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Handles a member's commits: checks each offset, sends the valid ones to the coordinator, and
 * answers when they are durable. It also commits ranges that hold no records for the client. Stream
 * executor only.
 */
final class CommitHandler {
  /** Most partitions in one commit; the response may take a few hundred bytes for each. */
  private static final int OFFSETS_MAX = 5_000;

  /** Shortest interval between commits of skipped ranges. */
  private static final long SKIPPED_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final SessionContext context;
  private final Membership membership;
  private final MemberAssignment assignment;
  private long waitingBytes;
  private boolean committingSkipped;
  private long skippedNanos;

  CommitHandler(SessionContext context, Membership membership, MemberAssignment assignment) {
    this.context = context;
    this.membership = membership;
    this.assignment = assignment;
    this.skippedNanos = context.nanoTime();
  }

  /** Bytes of commits that are not answered. */
  long waitingBytes() {
    return waitingBytes;
  }

  /** Checks the size of a commit. Its offsets are checked one by one later. */
  Decision<Ok> check(ConsumeCommit commit) {
    if (!context.isExactlyOnce()
        && (!commit.getTransaction().isEmpty() || commit.getReceiptsCount() > 0)) {
      return Decision.refuse(
          Errors.invalid(
              "commit.transaction", "set", "needs a stream with DELIVERY_MODE_EXACTLY_ONCE"));
    }
    if (commit.getGivesBack() && !context.isAtMostOnce()) {
      return Decision.refuse(
          Errors.invalid(
              "commit.gives_back", "set", "needs a stream with DELIVERY_MODE_AT_MOST_ONCE"));
    }
    int count = commit.getOffsetsCount();
    return count >= 1 && count <= OFFSETS_MAX
        ? Decision.ok()
        : Decision.refuse(
            Errors.invalid(
                "commit.offsets", count + " offsets", "must be from 1 to " + OFFSETS_MAX));
  }

  /** Queues a commit; {@link Membership#flush} sends it. */
  void handle(ConsumeCommit commit) {
    List<CommitResult.Builder> results = new ArrayList<>();
    List<CommitResult.Builder> open = new ArrayList<>();
    List<OffsetToCommit> accepted = new ArrayList<>();
    Set<Long> named = new HashSet<>();
    for (SessionOffset offset : commit.getOffsetsList()) {
      long sessionId = offset.getPartitionSessionId();
      CommitResult.Builder result = CommitResult.newBuilder().setPartitionSessionId(sessionId);
      results.add(result);
      Decision<OffsetToCommit> valid =
          checkMode(commit)
              .then(ok -> offsetOf(offset, named.add(sessionId)))
              .map(one -> commit.getGivesBack() ? giveBack(one) : one);
      if (valid.isRefused()) {
        result.setFailure(Statuses.toFailure(valid.error()));
        continue;
      }
      open.add(result);
      accepted.add(valid.value());
    }
    if (accepted.isEmpty()) {
      answer(commit.getCommitId(), results);
      return;
    }
    long bytes = commit.getSerializedSize();
    waitingBytes += bytes;
    membership.commit(
        accepted,
        done -> {
          waitingBytes -= bytes;
          fill(open, done);
          answer(commit.getCommitId(), results);
        });
  }

  private Decision<Ok> checkMode(ConsumeCommit commit) {
    return context.isAtMostOnce() && !commit.getGivesBack()
        ? Decision.refuse(
            Errors.invalid(
                "commit",
                "a commit",
                "must not be sent with DELIVERY_MODE_AT_MOST_ONCE:"
                    + " the broker commits before it sends"))
        : Decision.ok();
  }

  /** Ends the partition's deliveries, and returns the commit that lowers its offset. */
  private OffsetToCommit giveBack(OffsetToCommit offset) {
    assignment.giveBack(Objects.requireNonNull(assignment.find(offset.getPartitionSessionId())));
    return offset.toBuilder().setGivesBack(true).build();
  }

  /**
   * Commits skipped ranges once everything before them is committed: records that the filter
   * dropped and, with at-most-once delivery, trimmed records. The client has nothing to commit
   * there, so the group would otherwise lag for ever. Called a few times a second.
   */
  void commitSkipped() {
    if (committingSkipped || context.nanoTime() - skippedNanos < SKIPPED_NANOS) {
      return;
    }
    List<OwnedPartition> skipped =
        assignment.partitions().values().stream().filter(OwnedPartition::canCommitSkipped).toList();
    skippedNanos = context.nanoTime();
    if (skipped.isEmpty()) {
      return;
    }
    committingSkipped = true;
    membership.commit(
        skipped.stream().map(this::skippedOffset).toList(),
        results -> {
          committingSkipped = false;
          for (int item = 0; item < skipped.size(); item++) {
            // A partition that is not the member's any more is no concern of this session.
            if (!results.get(item).hasFailure()) {
              skipped.get(item).committed(results.get(item).getCommittedOffset());
            }
          }
        });
    membership.flush();
  }

  /** Checks one offset of a client's commit, and converts it for the coordinator. */
  Decision<OffsetToCommit> offsetOf(SessionOffset offset, boolean isFirst) {
    long sessionId = offset.getPartitionSessionId();
    OwnedPartition partition = assignment.find(sessionId);
    if (partition == null || partition.is(Phase.STARTING) || partition.is(Phase.RELEASED)) {
      return Decision.refuse(stale(sessionId));
    }
    return check(offset, partition, isFirst)
        .map(ok ->
            partition
                .commitOf(partition.toCommit(offset.getNextOffset()), context.broker().image())
                .setNote(offset.getNote())
                .build());
  }

  private OffsetToCommit skippedOffset(OwnedPartition partition) {
    return partition
        .commitOf(partition.nextOffset(), context.broker().image())
        .setKeepsNote(true)
        .build();
  }

  private void fill(List<CommitResult.Builder> open, List<OffsetResult> done) {
    for (int item = 0; item < open.size(); item++) {
      CommitResult.Builder result = open.get(item);
      OffsetResult one = done.get(item);
      if (one.hasFailure()) {
        result.setFailure(one.getFailure());
        continue;
      }
      result.setCommittedOffset(one.getCommittedOffset());
      OwnedPartition partition = assignment.find(result.getPartitionSessionId());
      if (partition != null) {
        partition.committed(one.getCommittedOffset());
      }
    }
  }

  private void answer(long commitId, List<CommitResult.Builder> results) {
    ConsumeCommitted.Builder committed = ConsumeCommitted.newBuilder().setCommitId(commitId);
    results.forEach(committed::addResults);
    context.outbox().send(OpaqueConsumeResponse.newBuilder().setCommitted(committed).build());
  }

  private Decision<Ok> check(SessionOffset offset, OwnedPartition partition, boolean isFirst) {
    if (!isFirst) {
      return Decision.refuse(
          Errors.invalid(
              "commit.offsets.partition_session_id",
              String.valueOf(offset.getPartitionSessionId()),
              "must appear only once"));
    }
    if (offset.getNextOffset() < 0 || offset.getNextOffset() > partition.commitMax()) {
      return Decision.refuse(
          Errors.invalid(
              "commit.offsets.next_offset",
              String.valueOf(offset.getNextOffset()),
              "must be from 0 to "
                  + partition.commitMax()
                  + ", the offset after the last record sent"));
    }
    return offset.getNote().length() <= MemberCommands.NOTE_CHARS_MAX
        ? Decision.ok()
        : Decision.refuse(
            Errors.invalid(
                "commit.offsets.note",
                offset.getNote(),
                "must have at most " + MemberCommands.NOTE_CHARS_MAX + " characters"));
  }

  private BrokerError stale(long sessionId) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_COMMIT_STALE,
        "The member no longer owns the partition of session " + sessionId,
        "group",
        context.options().getGroup(),
        "partition_session_id",
        sessionId);
  }
}
