// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.producer.ProducerErrors;
import dev.almadia.broker.partition.core.transaction.Outcomes;
import dev.almadia.broker.partition.core.transaction.ReleasePlan;
import dev.almadia.broker.partition.core.transaction.StagedTable;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.internal.v1.CloseTransactions;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.DeliverRequest;
import dev.almadia.internal.v1.DeliverResponse;
import dev.almadia.internal.v1.DropStaged;
import dev.almadia.internal.v1.PartitionControl;
import dev.almadia.internal.v1.Release;
import dev.almadia.internal.v1.ReleasedPart;
import dev.almadia.internal.v1.TransactionCommit;
import dev.almadia.raft.shard.Proposal;
import io.micrometer.core.instrument.Counter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends releases, drops and decisions to the partitions that this broker leads. Any thread may
 * call; futures complete on a shard's thread.
 */
public final class PartitionTransactions {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionTransactions.class);

  /** A partition that cannot commit delays the others of its call no longer than this. */
  private static final long RELEASE_WAIT_MS = 2_000;

  private final LocalPartitions shared;
  private final BrokerContext broker;
  private final Counter lostRecords;

  PartitionTransactions(LocalPartitions shared) {
    this.shared = shared;
    this.broker = shared.broker;
    this.lostRecords = Metric.TRANSACTION_LOST_RECORDS.counter(broker.meters());
  }

  /** Reads a partition's table; linearizable. */
  public <R> CompletableFuture<R> read(long partition, Function<StagedTable, R> step) {
    return LeaderReads.read(
        broker,
        partition,
        view -> {
          PartitionMachine machine = shared.machineOf(partition);
          if (machine != null) {
            return step.apply(machine.staged());
          }
          throw new BrokerException(LeaderReads.noLeader(broker, partition));
        });
  }

  public StagedTable.Summary summary(long partition) {
    PartitionMachine machine = shared.machineOf(partition);
    return machine != null ? machine.staged().summary() : StagedTable.Summary.UNUSED;
  }

  /**
   * Releases decisions in several partitions. The answer leaves out those that failed or are slow.
   */
  public CompletableFuture<DeliverResponse> release(DeliverRequest request) {
    Map<Long, List<DecisionPart>> byPartition =
        request.getPartsList().stream()
            .collect(
                Collectors.groupingBy(
                    DecisionPart::getParticipant, TreeMap::new, Collectors.toList()));
    DeliverResponse none = DeliverResponse.getDefaultInstance();
    List<CompletableFuture<DeliverResponse>> each = new ArrayList<>();
    byPartition.forEach(
        (partition, parts) ->
            each.add(
                release(partition, parts)
                    .handle(
                        (released, thrown) ->
                            released == null
                                ? none
                                : DeliverResponse.newBuilder()
                                    .addConfirmed(partition)
                                    .addAllReleased(released)
                                    .build())));
    Async.schedule(broker, () -> each.forEach(one -> one.complete(none)), RELEASE_WAIT_MS);
    return Async.all(each)
        .thenApply(
            all -> {
              DeliverResponse.Builder response = DeliverResponse.newBuilder();
              all.forEach(response::mergeFrom);
              return response.build();
            });
  }

  /**
   * Releases decisions of one coordinator, each at most once.
   *
   * @param parts the oldest ones that the partition has not confirmed, in order
   * @return where the records stand that this call released
   */
  private CompletableFuture<List<ReleasedPart>> release(long partition, List<DecisionPart> parts) {
    long coordinator = TransactionId.of(parts.get(0).getId()).log();
    int bytes = parts.stream().mapToInt(DecisionPart::getSerializedSize).sum();
    return propose(
        partition,
        List.of(coordinator),
        bytes,
        (proposal, place, machine) -> {
          List<DecisionPart> fresh =
              parts.stream().filter(part -> !machine.staged().isReleased(part)).toList();
          ReleasePlan plan = new ReleasePlan(machine.staged(), fresh, place.nextOffset());
          if (!fresh.isEmpty()) {
            proposal.release(place, machine, plan.release(), plan.batch());
          }
          return () -> reportingLosses(plan.released());
        });
  }

  /**
   * A commit that passed.
   *
   * @param released where its records stand; empty if it was committed before
   * @param timeMs the log's time
   */
  public record Committed(List<ReleasedPart> released, long timeMs) {}

  /** Commits a transaction that the partition decides itself: one entry decides and releases. */
  public CompletableFuture<Decision<Committed>> commit(long partition, TransactionCommit commit) {
    String name = commit.getHandle().getId();
    List<String> subjects =
        commit.getAfterId().isEmpty() ? List.of(name) : List.of(name, commit.getAfterId());
    return propose(
        partition,
        subjects,
        commit.getSerializedSize(),
        (proposal, place, machine) -> draftCommit(commit, proposal, place, machine));
  }

  private Supplier<Decision<Committed>> draftCommit(
      TransactionCommit commit,
      TransactionProposal<?> proposal,
      Proposal.Place place,
      PartitionMachine machine) {
    String name = commit.getHandle().getId();
    TransactionId id = TransactionId.of(name);
    Outcomes outcomes = machine.staged().outcomes();
    // Pending entries carry no later time, so none of them closes what is open now.
    long nowMs = outcomes.leaderTimeMs(place.nowMs(), broker.nanoTime());
    if (!outcomes.isOpen(id) || id.deadlineMs() <= nowMs) {
      proposal.control(place, closeEntry(nowMs, List.of()));
      return () ->
          machine
              .staged()
              .outcomes()
              .checkRepeated(id, commit.getFingerprint())
              .map(ok -> new Committed(List.of(), nowMs));
    }
    Decision<Decision.Ok> ready = outcomes.checkReady(commit);
    if (ready.isRefused()) {
      proposal.control(place, closeEntry(nowMs, List.of()));
      return () -> Decision.refuse(ready.error());
    }
    Decision<Decision.Ok> verdict =
        outcomes.checkAfter(commit).then(ok -> checkOffset(commit, place));
    if (verdict.isRefused()) {
      // A refusal is final only when the abort is in the log.
      proposal.control(place, closeEntry(nowMs, List.of(name)));
      return () ->
          Decision.refuse(
              machine.staged().outcomes().isOpen(id) ? Outcomes.full() : verdict.error());
    }
    DecisionPart part =
        commit.getPartsCount() == 0 ? DecisionPart.getDefaultInstance() : commit.getParts(0);
    ReleasePlan plan =
        new ReleasePlan(
            machine.staged(), List.of(part.toBuilder().setId(name).build()), place.nextOffset());
    Release release =
        plan.release().toBuilder().setFingerprint(commit.getFingerprint()).setTimeMs(nowMs).build();
    proposal.release(place, machine, release, plan.batch());
    return () -> Decision.accept(new Committed(reportingLosses(plan.released()), nowMs));
  }

  private static Decision<Decision.Ok> checkOffset(TransactionCommit commit, Proposal.Place place) {
    long expected = commit.getExpectedNextOffset();
    return !commit.hasExpectedNextOffset() || expected == place.nextOffset()
        ? Decision.ok()
        : Decision.refuse(ProducerErrors.offsetMismatch(expected, place.nextOffset()));
  }

  /** Moves the time of the transactions that the partition decides itself, and aborts these. */
  public CompletableFuture<Decision.Ok> close(long partition, List<String> abortIds) {
    return propose(
        partition,
        abortIds,
        closeEntry(0, abortIds).build().getSerializedSize(),
        (proposal, place, machine) -> {
          long nowMs = machine.staged().outcomes().leaderTimeMs(place.nowMs(), broker.nanoTime());
          proposal.control(place, closeEntry(nowMs, abortIds));
          return () -> Decision.Ok.OK;
        });
  }

  private static PartitionControl.Builder closeEntry(long timeMs, List<String> abortIds) {
    return PartitionControl.newBuilder()
        .setClose(CloseTransactions.newBuilder().setTimeMs(timeMs).addAllAbortIds(abortIds));
  }

  /**
   * Drops staged entries. Their deciding log must have said that it will never release them here.
   */
  public CompletableFuture<Decision.Ok> drop(long partition, List<String> ids) {
    return control(
        partition, PartitionControl.newBuilder().setDrop(DropStaged.newBuilder().addAllIds(ids)));
  }

  /** Makes the records before an offset unreadable, so that their entries can go. */
  public CompletableFuture<Decision.Ok> readFrom(long partition, long offset) {
    return control(partition, PartitionControl.newBuilder().setReadFrom(offset));
  }

  private CompletableFuture<Decision.Ok> control(long partition, PartitionControl.Builder control) {
    return propose(
        partition,
        List.of(),
        control.build().getSerializedSize(),
        (proposal, place, machine) -> {
          proposal.control(place, control);
          return () -> Decision.Ok.OK;
        });
  }

  private <R> CompletableFuture<R> propose(
      long partition, Collection<?> subjects, int bytes, TransactionProposal.Step<R> step) {
    return new TransactionProposal<>(shared, partition, subjects, bytes, step).start();
  }

  private List<ReleasedPart> reportingLosses(List<ReleasedPart> released) {
    for (ReleasedPart part : released) {
      if (part.getLostRecords() > 0) {
        lostRecords.increment(part.getLostRecords());
        LOG.error(
            "Transaction {} is committed, but Raft group {} has lost {} of its staged records",
            part.getId(),
            part.getParticipant(),
            part.getLostRecords());
      }
    }
    return released;
  }
}
