// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.session;

import dev.almadia.broker.coordinator.transaction.TransactionRequests;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.partition.core.transaction.TransactionErrors;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.DecideResponse;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.OpaqueConsumeResponse;
import dev.almadia.internal.v1.TransactionCommit;
import dev.almadia.v1.CommitTransactionRequest;
import dev.almadia.v1.ConsumeCommit;
import dev.almadia.v1.ConsumeCommitted;
import dev.almadia.v1.SessionOffset;
import io.grpc.Context;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The commits of a member with DELIVERY_MODE_EXACTLY_ONCE. Runs in the session's executor.
 *
 * <p>Transactions are decided one after the other. The next one does not wait for the releases of
 * the last, but answers keep their order. A commit that fails ends the stream, and none after it is
 * sent: it would set the offsets past records whose results were not committed.
 */
final class TransactionCommits {
  /** A commit without an answer. */
  private static final class Pending {
    private final ConsumeCommit sent;

    /** Null until the records are readable or the commit has failed. */
    private @Nullable Decision<ConsumeCommitted.Builder> outcome;

    Pending(ConsumeCommit sent) {
      this.sent = sent;
    }
  }

  private final SessionContext context;
  private final Membership membership;
  private final MemberAssignment assignment;
  private final CommitHandler offsets;
  private final Member.Stream stream;
  private final Deque<Pending> pending = new ArrayDeque<>();
  private long waitingBytes;

  TransactionCommits(
      SessionContext context,
      Membership membership,
      MemberAssignment assignment,
      CommitHandler offsets,
      Member.Stream stream) {
    this.context = context;
    this.membership = membership;
    this.assignment = assignment;
    this.offsets = offsets;
    this.stream = stream;
  }

  /** Bytes of the commits that have no answer yet. */
  long waitingBytes() {
    return waitingBytes;
  }

  void handle(ConsumeCommit sent) {
    Pending commit = new Pending(sent);
    pending.add(commit);
    waitingBytes += sent.getSerializedSize();
    Decision<TransactionCommit.Builder> checked =
        TransactionRequests.commitOf(
                CommitTransactionRequest.newBuilder()
                    .setTransaction(sent.getTransaction())
                    .addAllReceipts(sent.getReceiptsList())
                    .setRecordCount(sent.getRecordCount())
                    .build())
            .then(records -> withOffsets(records, sent));
    membership.transaction(() -> {
      if (checked.isRefused()) {
        endLater(commit, Decision.refuse(checked.error()));
      } else {
        decide(commit, fromCommitted(checked.value()));
      }
    });
  }

  private Decision<TransactionCommit.Builder> withOffsets(
      TransactionCommit.Builder commit, ConsumeCommit sent) {
    String group = context.options().getGroup();
    if (!commit.getHandle().getGroup().equals(group)) {
      return Decision.refuse(
          Errors.invalid(
              "commit.transaction",
              commit.getHandle().getId(),
              "must have been begun with group '" + group + "'"));
    }
    commit
        .getOffsetsBuilder()
        .setMemberId(context.options().getMemberId())
        .setMemberEpoch(membership.epoch());
    Set<Long> named = new HashSet<>();
    for (SessionOffset offset : sent.getOffsetsList()) {
      Decision<OffsetToCommit> valid =
          offsets.offsetOf(offset, named.add(offset.getPartitionSessionId()));
      if (valid.isRefused()) {
        return Decision.refuse(valid.error());
      }
      OwnedPartition partition = assignment.find(offset.getPartitionSessionId());
      commit
          .getOffsetsBuilder()
          .addOffsets(
              valid.value().toBuilder()
                  .setFromOffset(partition == null ? -1 : partition.takeSeekTarget()));
    }
    return Decision.accept(
        commit.setFingerprint(
            TransactionRequests.fingerprint(sent.toBuilder().clearCommitId().build())));
  }

  /**
   * Each offset continues where the commit before it ended. After a seek back to committed records,
   * the coordinator refuses: they have counted already.
   */
  private TransactionCommit fromCommitted(TransactionCommit.Builder commit) {
    for (OffsetToCommit.Builder offset : commit.getOffsetsBuilder().getOffsetsBuilderList()) {
      OwnedPartition partition = assignment.find(offset.getPartitionSessionId());
      offset.setFromOffset(partition == null ? -1 : partition.readFrom(offset.getFromOffset()));
    }
    return commit.build();
  }

  private void decide(Pending commit, TransactionCommit command) {
    Async.whenDone(
        context.decisions().decide(command, ownCall()),
        decided -> context.executor().handOff(() -> committed(commit, command, decided)),
        error -> endLater(commit, Decision.refuse(error)));
  }

  /** The stream's deadline may be hours away, and must not be that of one commit. */
  private CallContext ownCall() {
    return CallContext.detached(context.call().caller(), Context.ROOT);
  }

  private void committed(Pending commit, TransactionCommit command, DecideResponse decided) {
    ConsumeCommitted.Builder answer = ConsumeCommitted.newBuilder();
    for (OffsetToCommit offset : command.getOffsets().getOffsetsList()) {
      answer
          .addResultsBuilder()
          .setPartitionSessionId(offset.getPartitionSessionId())
          .setCommittedOffset(Math.max(offset.getOffset(), offset.getFromOffset()));
      OwnedPartition partition = assignment.find(offset.getPartitionSessionId());
      if (partition != null) {
        partition.committed(offset.getOffset());
      }
    }
    for (SessionOffset named : commit.sent.getOffsetsList()) {
      OwnedPartition partition = assignment.find(named.getPartitionSessionId());
      if (partition != null) {
        partition.counted(named.getNextOffset());
      }
    }
    membership.transactionCommitted();
    Async.whenDone(
        context.decisions().released(command, decided, ownCall()),
        released ->
            endLater(
                commit,
                Decision.accept(
                    answer
                        .setNextTransaction(released.getNextTransaction())
                        .addAllRecords(released.getRecordsList())
                        .addAllPending(released.getPendingList()))),
        error ->
            endLater(
                commit,
                Decision.refuse(TransactionErrors.unanswered(command.getHandle().getId(), error))));
  }

  private void endLater(Pending commit, Decision<ConsumeCommitted.Builder> outcome) {
    context
        .executor()
        .handOff(() -> {
          commit.outcome = outcome;
          answerInOrder();
        });
  }

  private void answerInOrder() {
    for (Pending first = pending.peek();
        first != null && first.outcome != null;
        first = pending.peek()) {
      Decision<ConsumeCommitted.Builder> outcome = first.outcome;
      pending.remove();
      waitingBytes -= first.sent.getSerializedSize();
      if (!outcome.isRefused()) {
        send(first, outcome.value());
        continue;
      }
      if (Failures.isNotApplied(outcome.error())) {
        send(first, ConsumeCommitted.newBuilder().setFailure(Failures.of(outcome.error())));
      }
      stream.fail(outcome.error());
    }
    stream.answered();
  }

  private void send(Pending commit, ConsumeCommitted.Builder answer) {
    context
        .outbox()
        .send(
            OpaqueConsumeResponse.newBuilder()
                .setCommitted(answer.setCommitId(commit.sent.getCommitId()))
                .build());
  }
}
