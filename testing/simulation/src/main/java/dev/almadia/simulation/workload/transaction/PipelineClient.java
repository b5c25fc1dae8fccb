// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.transaction;

import com.google.protobuf.ByteString;
import dev.almadia.history.Recorder;
import dev.almadia.history.Transaction;
import dev.almadia.history.Transaction.Step;
import dev.almadia.history.Transaction.Verdict;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.simulation.workload.Records;
import dev.almadia.simulation.workload.group.ConsumeCall;
import dev.almadia.v1.BeginTransactionRequest;
import dev.almadia.v1.ConsumeAssigned;
import dev.almadia.v1.ConsumeCommit;
import dev.almadia.v1.ConsumeCommitted;
import dev.almadia.v1.ConsumeCredit;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.ConsumeRecords;
import dev.almadia.v1.ConsumeResponse;
import dev.almadia.v1.DeliveryMode;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.OnDataLoss;
import dev.almadia.v1.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A member of an EXACTLY_ONCE group that reads, writes and commits. It pipelines its commits, dies
 * at any moment, and sometimes leaves its old stream running as a zombie.
 */
final class PipelineClient {
  private static final int LIFE_MILLIS_MAX = 6_000;
  private static final int ZOMBIE_MILLIS = 1_000;
  private static final int COMMITS_IN_FLIGHT_MAX = 3;

  /** A commit takes several steps. They must fit into a member's life, even in a slow workload. */
  private static final int STEP_MILLIS_MAX = LIFE_MILLIS_MAX / 15;

  private record SentCommit(ClientTransaction transaction, Recorder.Begun<Transaction> begun) {}

  private final TransactionCaller caller;
  private final SimRandom random;
  private final long pauseMillis;
  private final long stepMillis;
  private int identities;

  /** A member that rejoins with another topic keeps its old partitions until they are revoked. */
  private final Map<String, KnownTopic> inputs = new TreeMap<>();

  PipelineClient(TransactionCaller caller, long pauseMillis) {
    this.caller = caller;
    this.random = caller.random();
    this.pauseMillis = pauseMillis;
    this.stepMillis = Math.min(pauseMillis, STEP_MILLIS_MAX);
  }

  /** Joins the group after a pause. */
  void next() {
    if (!caller.world().isStopping()) {
      identities += random.chance(0.2) ? 1 : 0;
      caller.afterPause(random.between(1, pauseMillis), () -> new Session().open());
    }
  }

  /** One Consume stream. */
  private final class Session implements ConsumeCall.Listener {

    private final ConsumeCall call =
        new ConsumeCall(caller.caller(), caller.caller().broker(), 0, this);
    private final Recorder.Begun<Transaction> resume = caller.resume(caller.shared().pipeline);
    private final List<Step> starts = new ArrayList<>();

    /** The records that were received and not processed, by partition session. */
    private final Map<Long, Step> unprocessed = new TreeMap<>();

    private final NavigableMap<Long, SentCommit> commits = new TreeMap<>();
    private ByteString handle = ByteString.EMPTY;
    private long commitId;
    private boolean isOver;
    private boolean isReplaced;

    void open() {
      KnownTopic input = caller.shared().input();
      inputs.put(input.name(), input);
      caller.shared().underWay++;
      call.open(
          ConsumeOpen.newBuilder()
              .setGroup(caller.shared().pipeline)
              .setMemberId("worker-" + caller.caller().client() + "-" + identities)
              .addTopics(input.name())
              .setInitialPosition(Position.newBuilder().setEarliest(Earliest.getDefaultInstance()))
              .setDelivery(DeliveryMode.DELIVERY_MODE_EXACTLY_ONCE)
              .setOnDataLoss(OnDataLoss.ON_DATA_LOSS_SKIP)
              .setResumeWindowMs(random.pick(List.of(0, 500)))
              .setRevokeTimeoutMs(random.pick(List.of(100, 1_000)))
              .build());
      call.grant(ConsumeCredit.newBuilder().setRecords(Integer.MAX_VALUE));
      caller.caller().process().afterMillis(random.between(1, LIFE_MILLIS_MAX), this::die);
      pause();
    }

    private void die() {
      if (!isOver) {
        replace();
        caller.later(random.chance(0.3) ? ZOMBIE_MILLIS : 0, () -> call.cancel("the member dies"));
      }
    }

    private void replace() {
      if (!isReplaced) {
        isReplaced = true;
        next();
      }
    }

    private void pause() {
      if (caller.world().isStopping()) {
        call.cancel("the run ends");
      } else if (!isOver) {
        caller.later(random.chance(0.3) ? 1 : random.between(1, 2 * stepMillis), this::work);
      }
    }

    private void work() {
      if (isOver
          || commits.size() >= COMMITS_IN_FLIGHT_MAX
          || unprocessed.values().stream().allMatch(step -> step.fromOffset() == step.toOffset())) {
        pause();
      } else if (handle.isEmpty()) {
        caller.begin(
            BeginTransactionRequest.newBuilder()
                .setGroup(caller.shared().pipeline)
                .setTimeoutMs(random.pick(List.of(300, 3_000))),
            begun -> process(begun.getTransaction()),
            this::pause);
      } else {
        process(handle);
        handle = ByteString.EMPTY;
      }
    }

    private void process(ByteString with) {
      ClientTransaction transaction = new ClientTransaction(caller, "pipeline", with);
      ConsumeCommit.Builder commit = ConsumeCommit.newBuilder().setTransaction(with);
      unprocessed.replaceAll((session, step) -> {
        if (step.fromOffset() == step.toOffset()) {
          return step;
        }
        long to =
            random.chance(0.5)
                ? step.toOffset()
                : random.between(step.fromOffset() + 1, step.toOffset());
        transaction.covers(new Step(step.source(), step.fromOffset(), to));
        commit.addOffsetsBuilder().setPartitionSessionId(session).setNextOffset(to);
        return new Step(step.source(), to, step.toOffset());
      });
      if (commit.getOffsetsCount() == 0) {
        pause();
        return;
      }
      transaction.write(caller.shared().ledger, StagedWrite.BY_KEY, 0);
      transaction.stage(
          false, () -> send(transaction, commit), () -> call.cancel("the output was not staged"));
    }

    private void send(ClientTransaction transaction, ConsumeCommit.Builder commit) {
      if (isOver) {
        return;
      }
      commits.put(++commitId, new SentCommit(transaction, transaction.committing()));
      call.commit(
          commit
              .setCommitId(commitId)
              .addAllReceipts(transaction.request().getReceiptsList())
              .setRecordCount(transaction.request().getRecordCount())
              .build());
      if (random.chance(0.05)) {
        die();
      }
      pause();
    }

    @Override
    public void received(ConsumeResponse message, String where) {
      switch (message.getMessageCase()) {
        case OPENED -> handle = message.getOpened().getTransaction();
        case ASSIGNED -> assigned(message.getAssigned());
        case RECORDS ->
            unprocessed.computeIfPresent(
                message.getRecords().getPartitionSessionId(),
                (session, step) -> read(step, message.getRecords()));
        case DATA_LOSS ->
            unprocessed.computeIfPresent(
                message.getDataLoss().getPartitionSessionId(),
                (session, step) ->
                    message.getDataLoss().getDeletesMissed()
                        ? step
                        : new Step(
                            step.source(),
                            message.getDataLoss().getToOffset(),
                            message.getDataLoss().getToOffset()));
        case COMMITTED -> answered(message.getCommitted(), where);
        case REVOKING ->
            caller.later(
                random.below(stepMillis),
                () -> letGo(message.getRevoking().getPartitionSessionId()));
        case REVOKED -> unprocessed.remove(message.getRevoked().getPartitionSessionId());
        default -> {}
      }
    }

    private void assigned(ConsumeAssigned assigned) {
      KnownTopic input = Objects.requireNonNull(inputs.get(assigned.getSource().getTopic()));
      Step start =
          new Step(
              input.partition(assigned.getSource().getPartition()),
              assigned.getStartOffset(),
              assigned.getStartOffset());
      if (input.isOpen()) {
        starts.add(start);
      }
      unprocessed.put(assigned.getPartitionSessionId(), start);
    }

    private Step read(Step step, ConsumeRecords records) {
      if (step.toOffset() + Records.seen(records.getBatchesList(), step.toOffset()).size()
          != records.getNextOffset()) {
        caller.broken(
            "a pipeline gets every record", step + " goes on to " + records.getNextOffset());
      }
      return new Step(step.source(), step.fromOffset(), records.getNextOffset());
    }

    private void letGo(long session) {
      if (unprocessed.remove(session) != null) {
        call.letGo(session);
      }
    }

    private void answered(ConsumeCommitted answer, String where) {
      if (commits.isEmpty() || commits.firstKey() != answer.getCommitId()) {
        caller.broken(
            "commits are answered in order",
            where + ": " + answer.getCommitId() + " of " + commits.keySet());
      } else if (answer.hasFailure()) {
        endCommits(Verdict.ABORTED);
      } else {
        SentCommit sent = commits.pollFirstEntry().getValue();
        handle = answer.getNextTransaction();
        sent.transaction()
            .committed(sent.begun(), answer.getRecordsList(), answer.getPendingList(), handle);
      }
    }

    private void endCommits(Verdict verdict) {
      commits
          .values()
          .forEach(sent -> sent.transaction().ended(sent.begun(), Transaction.Answer.of(verdict)));
      commits.clear();
    }

    @Override
    public void ended(@Nullable CallError problem) {
      isOver = true;
      caller.shared().underWay--;
      endCommits(Verdict.UNKNOWN);
      resume.complete(read -> read.resumed(0, starts));
      replace();
    }
  }
}
