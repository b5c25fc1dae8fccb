// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.repair;

import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.repair.CopyChoice;
import dev.almadia.broker.partition.log.DamagedLogs;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.ReadPool;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.shard.RaftGroups;
import dev.almadia.raft.store.Damage;
import dev.almadia.raft.store.Probe;
import dev.almadia.raft.store.Repair;
import io.micrometer.core.instrument.Counter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Goes through the damage of one replica once. Each step probes some entries, stores copies of the
 * unreadable ones, and probes those again. One thread at a time.
 */
final class RepairPass {
  private static final Logger LOG = LoggerFactory.getLogger(RepairPass.class);

  /** At further ranges, readers go on retrying. */
  private static final long LAST_COPIES_MAX = 1000;

  /**
   * What all passes share.
   *
   * @param lane runs one probe at a time, so that a slow drive cannot fill the read pool
   */
  record Shared(
      BrokerContext broker,
      LocalPartitions partitions,
      Donors donors,
      ReadPool lane,
      BooleanSupplier hasRoom,
      RepairMeters meters) {}

  /** The counters of what was repaired. */
  record RepairMeters(Counter entries, Counter bytes) {}

  private final Shared shared;
  private final RaftGroups raft;
  private final DamagedLogs logs;
  private final long raftGroupId;
  private final int replicaId;
  private final List<Integer> donors;
  private final CompletableFuture<Ok> done = new CompletableFuture<>();
  private final List<Damage> lastCopies = new ArrayList<>();
  private long nextIndex = 1;
  private long probeNanos;
  private long repairedEntries;
  private long repairedBytes;
  private String cause = "";

  RepairPass(Shared shared, long raftGroupId, List<Integer> donors) {
    this.shared = shared;
    this.raft = shared.broker().raft();
    this.logs = shared.partitions().damage();
    this.raftGroupId = raftGroupId;
    this.replicaId = raft.replicaId(raftGroupId);
    this.donors = donors;
  }

  /** Never fails: what a step has left undone waits for the next pass. */
  CompletableFuture<Ok> run() {
    step();
    return done;
  }

  long probeNanos() {
    return probeNanos;
  }

  boolean hasRepaired() {
    return repairedEntries > 0;
  }

  private void step() {
    Damage range =
        raft.damage(raftGroupId).stream()
            .filter(one -> one.toIndex() >= nextIndex)
            .findFirst()
            .orElse(null);
    if (range == null || shared.broker().isStopping()) {
      end();
      return;
    }
    Async.onTimer(
        shared.broker(),
        shared
            .lane()
            .supply(() -> examine(range))
            .thenCompose(choice -> choice.map(this::repair).orElseGet(RepairPass::nothing)),
        outcome -> {
          if (outcome.isRefused()) {
            end();
          } else {
            step();
          }
        });
  }

  /** Probes the next entries of a range, and prepares the repair of the first unreadable ones. */
  private Optional<CopyChoice> examine(Damage range) {
    long beganNanos = shared.broker().nanoTime();
    Probe probe = logs.probe(raftGroupId, Math.max(nextIndex, range.fromIndex()), range.toIndex());
    probeNanos += shared.broker().nanoTime() - beganNanos;
    nextIndex = probe.nextIndex();
    // Without the metadata, nothing could be deleted to free space.
    boolean hasRoom =
        raftGroupId == MetadataImage.METADATA_GROUP || shared.hasRoom().getAsBoolean();
    if (probe.damage().isEmpty() || replicaId == 0 || !hasRoom) {
      return Optional.empty();
    }
    Damage first = probe.damage().get(0);
    cause = first.cause();
    return Optional.of(logs.newChoice(first));
  }

  private CompletableFuture<Ok> repair(CopyChoice empty) {
    return shared
        .donors()
        .ask(donors, empty)
        .thenCompose(choice -> {
          nextIndex = choice.nextIndex();
          choice.withoutCopy().stream()
              .limit(LAST_COPIES_MAX - lastCopies.size())
              .forEach(lastCopies::add);
          List<Entry> copies = choice.chosen();
          return copies.isEmpty()
              ? nothing()
              : raft.repair(new Repair(raftGroupId, replicaId, copies))
                  .thenCompose(synced -> shared.lane().supply(() -> confirm(copies)));
        });
  }

  /** Only a read proves that the store has taken a copy. */
  private Ok confirm(List<Entry> copies) {
    Probe probe = new Probe(0, List.of());
    for (Entry copy : copies) {
      if (copy.index() >= probe.nextIndex()) {
        probe = logs.probe(raftGroupId, copy.index(), copies.get(copies.size() - 1).index());
      }
      if (probe.damage().stream()
          .noneMatch(one -> one.fromIndex() <= copy.index() && copy.index() <= one.toIndex())) {
        repairedEntries++;
        repairedBytes += copy.header().payloadBytes();
      }
    }
    return Ok.OK;
  }

  private void end() {
    if (donors.size() > 1) {
      shared.partitions().get(raftGroupId).unreadable().setLastCopies(lastCopies);
    }
    if (hasRepaired()) {
      shared.meters().entries().increment((double) repairedEntries);
      shared.meters().bytes().increment((double) repairedBytes);
      LOG.warn(
          "repaired {} entries with {} bytes in Raft group {}; replace the disk if this recurs: {}",
          repairedEntries,
          repairedBytes,
          raftGroupId,
          cause);
    }
    done.complete(Ok.OK);
  }

  private static CompletableFuture<Ok> nothing() {
    return CompletableFuture.completedFuture(Ok.OK);
  }
}
