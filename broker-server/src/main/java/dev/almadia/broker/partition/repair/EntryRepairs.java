// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.repair;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.core.repair.RepairPace;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.BrokerIdentity;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.RaftGroups;
import dev.almadia.raft.store.Damage;
import dev.almadia.raft.store.LogStore;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Heals the damaged replicas of this broker, those of the metadata and of coordinators too. It
 * starts a {@link RepairPass} whenever one is due, and then tries to start a replica that does not
 * run. Timer thread only.
 */
public final class EntryRepairs {
  private static final Logger LOG = LoggerFactory.getLogger(EntryRepairs.class);

  /** Each pass holds a few batches in memory. */
  private static final int PASSES_MAX = 4;

  /**
   * The dependencies.
   *
   * @param knownBrokers all brokers that this one has heard of, even without metadata
   * @param hasRoom whether the disk can take copies
   */
  public record Parts(
      LogStore store,
      LocalPartitions partitions,
      Forwarder forwarder,
      Supplier<Set<Integer>> knownBrokers,
      BooleanSupplier hasRoom) {}

  private final BrokerContext broker;
  private final RaftGroups raft;
  private final Parts parts;
  private final SuspectsNote note;
  private final RepairPass.Shared shared;
  private final Map<Long, RepairPace> paces = new TreeMap<>();

  /** The Raft groups whose pass is due, in the order in which they get their turn. */
  private final ArrayDeque<Long> due = new ArrayDeque<>();

  /** Those that are due, and those whose pass runs. */
  private final Set<Long> busy = new TreeSet<>();

  private int metadataLife;

  /** Reads the note of suspects. Blocks. */
  public EntryRepairs(
      BrokerContext broker, Parts parts, BrokerIdentity identity, Executor noteThread) {
    this.broker = broker;
    this.raft = broker.raft();
    this.parts = parts;
    note = new SuspectsNote(broker, identity, noteThread);
    shared =
        new RepairPass.Shared(
            broker,
            parts.partitions(),
            new Donors(broker, parts),
            broker.readPool().newLane(),
            parts.hasRoom(),
            new RepairPass.RepairMeters(
                Metric.REPAIRED_ENTRIES.counter(broker.meters()),
                Metric.REPAIRED_BYTES.counter(broker.meters())));
    note.read().ranges().forEach(this::suspect);
  }

  private void suspect(Damage range) {
    raft.setDamage(range.groupId(), range.fromIndex(), range.toIndex(), List.of(range));
  }

  /**
   * Call it several times a second, once Raft runs.
   *
   * @param expectedLife of the metadata replica on this disk, as its leader says; 0 if unknown
   */
  public void turn(int expectedLife) {
    metadataLife = Math.max(metadataLife, expectedLife);
    if (broker.isStopping()) {
      return;
    }
    parts.store().takeDamage().forEach(this::suspect);
    long nowNanos = broker.nanoTime();
    Stream.concat(raft.withDamage().stream(), raft.withProblem().stream().filter(this::mayResume))
        .forEach(raftGroupId -> paces.computeIfAbsent(raftGroupId, id -> new RepairPace(nowNanos)));
    paces.forEach((raftGroupId, pace) -> {
      GroupView view = raft.view(raftGroupId);
      if (!busy.contains(raftGroupId)
          && pace.isDue(nowNanos, view == null ? List.of() : raft.damage(raftGroupId))) {
        busy.add(raftGroupId);
        boolean isUrgent =
            raftGroupId == MetadataImage.METADATA_GROUP
                || (view != null && view.role() == Role.LEADER && pace.isPromising());
        if (isUrgent) {
          due.addFirst(raftGroupId);
        } else {
          due.addLast(raftGroupId);
        }
      }
    });
    beginPasses();
    note.update();
  }

  /** Whether a replica that did not start may still be repaired, so that its rebuild must wait. */
  public boolean mayHeal(long raftGroupId) {
    RepairPace pace = paces.get(raftGroupId);
    return mayResume(raftGroupId)
        && (pace == null || pace.mayHeal(broker.nanoTime(), !raft.damage(raftGroupId).isEmpty()));
  }

  /** Two replicas of the metadata that a recovery has ended could elect a second leader. */
  private boolean mayResume(long raftGroupId) {
    return raft.view(raftGroupId) == null
        && raft.replicaId(raftGroupId) != 0
        && (raftGroupId != MetadataImage.METADATA_GROUP
            || ReplicaId.life(raft.replicaId(raftGroupId)) >= metadataLife);
  }

  private void beginPasses() {
    while (busy.size() - due.size() < PASSES_MAX && !due.isEmpty()) {
      long raftGroupId = due.removeFirst();
      if (raft.damage(raftGroupId).isEmpty() && !mayResume(raftGroupId)) {
        paces.remove(raftGroupId);
        busy.remove(raftGroupId);
        parts.partitions().damage().forget(raftGroupId);
      } else {
        begin(raftGroupId);
      }
    }
  }

  private void begin(long raftGroupId) {
    RepairPass pass = new RepairPass(shared, raftGroupId, shared.donors().of(raftGroupId));
    Async.onTimer(
        broker,
        pass.run()
            .thenCompose(ok ->
                mayResume(raftGroupId)
                    ? raft.resume(raftGroupId)
                    : CompletableFuture.completedFuture(false)),
        resumed -> ended(raftGroupId, pass));
  }

  private void ended(long raftGroupId, RepairPass pass) {
    busy.remove(raftGroupId);
    List<Damage> left = raft.damage(raftGroupId);
    Objects.requireNonNull(paces.get(raftGroupId))
        .passEnded(broker.nanoTime(), pass.probeNanos(), pass.hasRepaired(), left);
    if (left.isEmpty() && raft.problem(raftGroupId) == null) {
      LOG.info("Raft group {} can be read again on this broker", raftGroupId);
    }
    beginPasses();
  }
}
