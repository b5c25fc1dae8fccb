// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.transaction;

import com.google.protobuf.ByteString;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.transaction.Handles;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.history.Outcome;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Recorder;
import dev.almadia.history.Transaction;
import dev.almadia.history.Transaction.Content;
import dev.almadia.history.Transaction.Identity;
import dev.almadia.history.Transaction.Step;
import dev.almadia.history.Transaction.Verdict;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Countdown;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.v1.AbortTransactionRequest;
import dev.almadia.v1.CommitTransactionRequest;
import dev.almadia.v1.GetTransactionRequest;
import dev.almadia.v1.ProduceAtomicRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.ReleasedRecords;
import dev.almadia.v1.TopicPartition;
import dev.almadia.v1.TransactionServiceGrpc;
import dev.almadia.v1.TransactionState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;

/** One transaction of a client. It makes the calls and records them in the history. */
final class ClientTransaction {
  private static final int STAGE_ROUNDS_MAX = 3;
  private static final int LATE_MILLIS_MAX = 4_000;

  /** These reasons of a commit say that the transaction will never be committed. */
  private static final List<String> FINAL_REASONS =
      List.of(
          "TRANSACTION_EXPIRED",
          "TRANSACTION_FENCED",
          "TRANSACTION_OVER",
          "COMMIT_STALE",
          "EXPECTED_OFFSET_MISMATCH",
          "OFFSET_OUT_OF_RANGE",
          "GROUP_LIMIT");

  private final TransactionCaller caller;
  private final String kind;
  private final ByteString handle;
  private final Identity identity;
  private final CommitTransactionRequest.Builder request = CommitTransactionRequest.newBuilder();
  private final List<StagedWrite> writes = new ArrayList<>();
  private final List<Step> steps = new ArrayList<>();
  private Verdict verdict = Verdict.UNKNOWN;
  private ByteString nextHandle = ByteString.EMPTY;
  private boolean isStaged;

  /**
   * A transaction without content.
   *
   * @param kind its name in the counts of operations
   * @param handle empty for a ProduceAtomic without a handle
   */
  ClientTransaction(TransactionCaller caller, String kind, ByteString handle) {
    this.caller = caller;
    this.kind = kind;
    this.handle = handle;
    this.identity =
        handle.isEmpty()
            ? new Identity("atomic-" + caller.world().newSession(), 0, "", 0)
            : identityOf(handle);
    request.setTransaction(handle);
  }

  /** Only the checks look into a handle. */
  private static Identity identityOf(ByteString handle) {
    TransactionHandle known = Handles.decode(handle).value();
    return new Identity(
        known.getId(),
        TransactionId.of(known.getId()).log(),
        known.getGroup() + known.getProducerId(),
        known.getProducerEpoch());
  }

  /** The commit request. It must not change after the first commit. */
  CommitTransactionRequest.Builder request() {
    return request;
  }

  Verdict verdict() {
    return verdict;
  }

  /** The handle that a commit returned; else empty. */
  ByteString nextHandle() {
    return nextHandle;
  }

  void write(KnownTopic topic, int partition, long amount) {
    writes.add(
        new StagedWrite(
            caller, handle.isEmpty() ? "" : identity.transactionId(), topic, partition, amount));
  }

  /** Makes this transaction commit after another one, and write to the same partitions. */
  void follow(ClientTransaction first) {
    request.setAfter(first.handle);
    first.writes.forEach(other -> write(other.topic, other.partition, 0));
  }

  void covers(Step step) {
    steps.add(step);
  }

  /** Stages all writes in parallel, and puts their receipts into the request in a random order. */
  void stage(boolean leavesOneOut, Runnable staged, Runnable failed) {
    caller.record(Transaction.Kind.STAGE, identity, content()).complete(same -> same);
    stageMissing(
        STAGE_ROUNDS_MAX,
        () -> {
          Collections.rotate(writes, caller.random().between(0, writes.size()));
          if (leavesOneOut) {
            writes.remove(0);
          }
          writes.forEach(write -> request.addAllReceipts(write.receipts()));
          request.setRecordCount(
              caller.random().chance(0.5)
                  ? 0
                  : writes.stream().mapToInt(StagedWrite::recordCount).sum());
          isStaged = true;
          staged.run();
        },
        failed);
  }

  private void stageMissing(int rounds, Runnable staged, Runnable failed) {
    List<StagedWrite> missing =
        writes.stream().filter(write -> write.receipts().isEmpty()).toList();
    if (missing.isEmpty() || rounds == 0) {
      (missing.isEmpty() ? staged : failed).run();
      return;
    }
    Countdown round = new Countdown(() -> stageMissing(rounds - 1, staged, failed));
    for (KnownTopic topic : missing.stream().map(write -> write.topic).distinct().toList()) {
      List<StagedWrite> some = missing.stream().filter(write -> write.topic.equals(topic)).toList();
      if (some.size() > 1 && caller.random().chance(0.6)) {
        new StagingStream(caller, round.add()).send(handle, some);
      } else {
        some.forEach(write -> send(write, round.add()));
      }
    }
    round.start();
  }

  private void send(StagedWrite write, Runnable done) {
    SimRandom random = caller.random();
    if (random.chance(0.1) && !caller.world().isStopping()) {
      caller.later(
          random.chance(0.5) ? 0 : random.below(LATE_MILLIS_MAX), () -> send(write, () -> {}));
    }
    caller.call(
        ProducerServiceGrpc.getProduceMethod(),
        write.unary(handle),
        answer -> {
          write.answered(answer.getResultsList());
          caller.world().counts().addRead("stage", true);
          done.run();
        },
        problem -> {
          caller.world().counts().addRead("stage", false);
          done.run();
        });
  }

  private Content content() {
    return new Content(
        StagedWrite.partsOf(writes),
        steps,
        request.getAfter().isEmpty() ? "" : identityOf(request.getAfter()).transactionId());
  }

  /** Records that a commit is sent. */
  Recorder.Begun<Transaction> committing() {
    if (verdict == Verdict.UNKNOWN && !handle.isEmpty()) {
      caller.shared().inDoubt.add(this);
    }
    return caller.record(Transaction.Kind.COMMIT, identity, content());
  }

  /** Sends one commit, or one ProduceAtomic if the writes were not staged. */
  void commit(Runnable done) {
    Recorder.Begun<Transaction> begun = committing();
    Consumer<CallError> failed =
        problem -> {
          ended(begun, Transaction.Answer.of(verdictOf(problem)));
          done.run();
        };
    if (isStaged) {
      caller.call(
          TransactionServiceGrpc.getCommitTransactionMethod(),
          request.build(),
          answer -> {
            committed(
                begun,
                answer.getRecordsList(),
                answer.getPendingList(),
                answer.getNextTransaction());
            done.run();
          },
          failed);
      return;
    }
    ProduceAtomicRequest.Builder atomic =
        ProduceAtomicRequest.newBuilder()
            .setTransaction(handle)
            .addAllOffsets(request.getOffsetsList())
            .setNote(request.getNote());
    writes.forEach(write -> atomic.addParts(write.atomic()));
    caller.call(
        TransactionServiceGrpc.getProduceAtomicMethod(),
        atomic.build(),
        answer -> {
          caller.world().counts().add("produce atomic", Outcome.APPLIED);
          committed(
              begun, answer.getRecordsList(), answer.getPendingList(), answer.getNextTransaction());
          done.run();
        },
        failed);
  }

  private Verdict verdictOf(CallError problem) {
    if (hasState(problem, "committed")) {
      caller.broken("a commit can be repeated", problem.toString());
    }
    boolean isFinal;
    if (problem.is("TOPIC_NOT_FOUND")) {
      // A deleted partition takes its own outcomes with it, and ProduceAtomic may fail while it
      // stages.
      isFinal = isStaged && MetadataImage.isCoordinator(identity.decider());
    } else {
      isFinal =
          handle.isEmpty()
              ? problem.outcome() == Outcome.NOT_APPLIED
              : FINAL_REASONS.contains(problem.reason());
    }
    return isFinal ? Verdict.ABORTED : Verdict.UNKNOWN;
  }

  private static boolean hasState(CallError problem, String state) {
    return state.equals(problem.metadata().get("state"));
  }

  /** Checks and records the answer of a commit that passed. */
  void committed(
      Recorder.Begun<Transaction> begun,
      List<ReleasedRecords> records,
      List<TopicPartition> pending,
      ByteString next) {
    nextHandle = next;
    List<Transaction.Released> released = new ArrayList<>();
    for (Transaction.Part part : StagedWrite.partsOf(writes)) {
      PartitionId partition = part.partition();
      ReleasedRecords told =
          records.stream()
              .filter(one ->
                  one.getTopic().equals(partition.topic())
                      && one.getPartition() == partition.partition())
              .findFirst()
              .orElse(null);
      if (told != null) {
        check(told, part);
        released.add(new Transaction.Released(partition, told.getFirstOffset()));
      } else if (!pending.contains(TransactionCaller.nameOf(partition))
          && writes.stream().allMatch(write -> write.topic.isOpen())) {
        caller.broken("an answer names each partition", identity + " lacks " + partition);
      }
    }
    ended(begun, new Transaction.Answer(Verdict.COMMITTED, released));
    if (MetadataImage.isCoordinator(identity.decider())) {
      caller.shared().lastCommitted = handle;
    }
    if (!released.isEmpty() && caller.random().chance(0.3)) {
      caller.later(1, () -> caller.latest(caller.random().pick(released).partition(), end -> {}));
    }
  }

  private void check(ReleasedRecords told, Transaction.Part part) {
    if (told.getLostRecords() != 0 || told.getRecordCount() != part.values().size()) {
      caller.broken(
          "a commit releases the records that it names",
          identity
              + " has "
              + part
              + ", but "
              + told.getRecordCount()
              + " are counted and "
              + told.getLostRecords()
              + " lost");
    }
    if (isStaged
        && request.hasExpectedNextOffset()
        && told.getFirstOffset() >= 0
        && told.getFirstOffset() != request.getExpectedNextOffset()) {
      caller.broken("an expected offset is compared", identity + " got " + told.getFirstOffset());
    }
  }

  /** Records the end of a call. */
  void ended(Recorder.Begun<Transaction> begun, Transaction.Answer answer) {
    begun.complete(call -> call.answered(answer));
    if (verdict == Verdict.UNKNOWN && answer.verdict() != Verdict.UNKNOWN) {
      verdict = answer.verdict();
      caller.shared().inDoubt.remove(this);
      caller
          .world()
          .counts()
          .add(
              "transaction " + kind,
              verdict == Verdict.COMMITTED ? Outcome.APPLIED : Outcome.NOT_APPLIED);
    }
  }

  /** Aborts. The answer also tells the outcome of earlier commits. */
  void abort(Runnable done) {
    Recorder.Begun<Transaction> begun =
        caller.record(Transaction.Kind.SETTLE, identity, Content.NONE);
    caller.call(
        TransactionServiceGrpc.getAbortTransactionMethod(),
        AbortTransactionRequest.newBuilder().setTransaction(handle).build(),
        answer -> {
          ended(begun, Transaction.Answer.of(Verdict.ABORTED));
          done.run();
        },
        problem -> {
          ended(
              begun,
              Transaction.Answer.of(
                  hasState(problem, "committed") ? Verdict.COMMITTED : Verdict.UNKNOWN));
          if (hasState(problem, "forgotten") || problem.is("TOPIC_NOT_FOUND")) {
            caller.shared().inDoubt.remove(this);
          }
          done.run();
        });
  }

  /** Asks for the state, which must agree with all other answers. */
  void describe() {
    Recorder.Begun<Transaction> begun =
        caller.record(Transaction.Kind.SETTLE, identity, Content.NONE);
    caller.call(
        TransactionServiceGrpc.getGetTransactionMethod(),
        GetTransactionRequest.newBuilder().setTransactionId(identity.transactionId()).build(),
        answer ->
            ended(begun, Transaction.Answer.of(verdictIn(answer.getTransaction().getState()))),
        problem -> begun.complete(same -> same));
  }

  private static Verdict verdictIn(TransactionState state) {
    return switch (state) {
      case TRANSACTION_STATE_COMMITTED, TRANSACTION_STATE_RELEASED -> Verdict.COMMITTED;
      case TRANSACTION_STATE_ABORTED, TRANSACTION_STATE_EXPIRED -> Verdict.ABORTED;
      case TRANSACTION_STATE_OPEN,
          TRANSACTION_STATE_FORGOTTEN,
          TRANSACTION_STATE_UNSPECIFIED,
          UNRECOGNIZED ->
          Verdict.UNKNOWN;
    };
  }

  /** Commits a transaction that is over with other receipts, which must fail. */
  void commitOtherReceipts() {
    if (verdict != Verdict.UNKNOWN && request.getReceiptsCount() > 0) {
      caller.call(
          TransactionServiceGrpc.getCommitTransactionMethod(),
          request.clone().clearReceipts().clearRecordCount().build(),
          answer ->
              caller.broken(
                  "a transaction ends once",
                  identity + " was " + verdict + ", and took other receipts"),
          problem -> {});
    }
  }
}
