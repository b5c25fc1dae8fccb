// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.core.producer.KafkaProducers;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.producer.ProducerErrors;
import dev.almadia.broker.partition.core.producer.ProducerState;
import dev.almadia.broker.partition.core.transaction.Outcomes;
import dev.almadia.broker.partition.core.transaction.ReleasePlan;
import dev.almadia.broker.partition.core.transaction.StagedTable;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.internal.v1.CloseTransactions;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.DropStaged;
import dev.almadia.internal.v1.KafkaProducerInfo;
import dev.almadia.internal.v1.OpenKafkaTransaction;
import dev.almadia.internal.v1.PartitionControl;
import dev.almadia.internal.v1.Release;
import dev.almadia.internal.v1.ReleasedPart;
import dev.almadia.internal.v1.TransactionCommit;
import dev.almadia.raft.shard.Proposal;
import io.micrometer.core.instrument.Counter;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends releases, markers, drops and decisions to the partitions that this broker leads. Any
 * thread may call; futures complete on a shard's thread.
 */
public final class PartitionTransactions {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionTransactions.class);

  private static final int MARKER_BYTES = 80;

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
    return readMachine(partition, machine -> step.apply(machine.staged()));
  }

  /** The Kafka transactions that are open in a partition; linearizable. */
  public CompletableFuture<List<OpenKafkaTransaction>> openKafka(long partition) {
    return readMachine(partition, machine -> List.copyOf(machine.kafka().open()));
  }

  public boolean hasOpenKafka(long partition) {
    PartitionMachine machine = shared.machineOf(partition);
    return machine != null && machine.kafka().firstOpenOffset() != Long.MAX_VALUE;
  }

  /** The age of a partition's oldest open Kafka transaction; 0 if none is open. */
  public long oldestKafkaAgeMs(long partition) {
    PartitionMachine machine = shared.machineOf(partition);
    long beginMs = machine == null ? Long.MAX_VALUE : machine.kafka().oldestBeginMs();
    // The time of a coordinator's log may be ahead of the clocks.
    return beginMs == Long.MAX_VALUE ? 0 : Math.max(0, broker.wallMillis() - beginMs);
  }

  /** The Kafka producers that a partition remembers; linearizable. */
  public CompletableFuture<List<KafkaProducerInfo>> kafkaProducers(long partition) {
    return readMachine(
        partition,
        machine ->
            machine.producers().kafka().entrySet().stream()
                .map(one -> infoOf(KafkaProducers.numberOf(one.getKey()), one.getValue(), machine))
                .toList());
  }

  private static KafkaProducerInfo infoOf(
      long producerId, ProducerState state, PartitionMachine machine) {
    KafkaProducerInfo.Builder info =
        KafkaProducerInfo.newBuilder()
            .setProducerId(producerId)
            .setEpoch((int) state.epoch())
            .setLastSequence(
                state.lastSequence() == 0
                    ? -1
                    : (int) (state.lastSequence() - 1) & Integer.MAX_VALUE)
            .setLastAppendMs(state.lastAppendMs());
    OpenKafkaTransaction open = machine.kafka().openOf(producerId);
    return (open == null ? info : info.setOpen(open)).build();
  }

  private <R> CompletableFuture<R> readMachine(long partition, Function<PartitionMachine, R> step) {
    return LeaderReads.read(
        broker,
        partition,
        view -> {
          PartitionMachine machine = shared.machineOf(partition);
          if (machine != null) {
            return step.apply(machine);
          }
          throw new BrokerException(LeaderReads.noLeader(broker, partition));
        });
  }

  public StagedTable.Summary summary(long partition) {
    PartitionMachine machine = shared.machineOf(partition);
    return machine != null ? machine.staged().summary() : StagedTable.Summary.UNUSED;
  }

  /**
   * Releases decisions of one coordinator, each at most once.
   *
   * @param parts the oldest ones that the partition has not confirmed, in order; all or none are
   *     markers
   * @return where the records stand that this call released
   */
  public CompletableFuture<List<ReleasedPart>> release(long partition, List<DecisionPart> parts) {
    long coordinator = TransactionId.of(parts.get(0).getId()).log();
    int bytes = parts.stream().mapToInt(DecisionPart::getSerializedSize).sum();
    if (parts.get(0).hasMarker()) {
      return mark(partition, coordinator, parts, bytes);
    }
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

  private CompletableFuture<List<ReleasedPart>> mark(
      long partition, long coordinator, List<DecisionPart> parts, int bytes) {
    Set<Object> subjects = new HashSet<>(List.of(coordinator));
    parts.forEach(part -> subjects.add(KafkaProducers.nameOf(part.getMarker().getProducerId())));
    return propose(
        partition,
        subjects,
        bytes + parts.size() * MARKER_BYTES,
        (proposal, place, machine) -> {
          // A transaction whose writes a mirrored partition has refused must take no offset there.
          boolean takesWrites = machine.mirror().takesWrites(broker.image().originOf(partition));
          List<DecisionPart> due =
              parts.stream()
                  .filter(part -> isDue(part, machine))
                  .filter(part ->
                      takesWrites
                          || machine.kafka().openOf(part.getMarker().getProducerId()) != null)
                  .toList();
          if (!due.isEmpty()) {
            proposal.markers(place, machine, due);
          }
          return List::of;
        });
  }

  private static boolean isDue(DecisionPart part, PartitionMachine machine) {
    OpenKafkaTransaction open = machine.kafka().openOf(part.getMarker().getProducerId());
    return part.getDecisionTerm() > 0
        ? !machine.staged().isReleased(part)
        : open != null && open.getId().equals(part.getId());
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
        (proposal, place, machine) ->
            draftCommit(shared.get(partition).memory(), commit, proposal, place, machine));
  }

  private Supplier<Decision<Committed>> draftCommit(
      PartitionMemory memory,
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
    Decision<Decision.Ok> ready =
        outcomes.checkReady(commit).then(ok -> memory.checkEnd(machine.staged(), name));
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
    PartitionMemory memory = shared.get(partition).memory();
    return this.<Decision<Decision.Ok>>propose(
            partition,
            abortIds,
            closeEntry(0, abortIds).build().getSerializedSize(),
            (proposal, place, machine) -> {
              long nowMs =
                  machine.staged().outcomes().leaderTimeMs(place.nowMs(), broker.nanoTime());
              Decision<Decision.Ok> room =
                  abortIds.stream()
                      .map(id -> memory.checkEnd(machine.staged(), id))
                      .filter(Decision::isRefused)
                      .findFirst()
                      .orElse(Decision.ok());
              proposal.control(place, closeEntry(nowMs, room.isRefused() ? List.of() : abortIds));
              return () -> room;
            })
        .thenCompose(room -> Async.ifAccepted(room, CompletableFuture::completedFuture));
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
