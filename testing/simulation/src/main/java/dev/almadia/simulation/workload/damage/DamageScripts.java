// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.damage;

import com.google.protobuf.ByteString;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.SetClusterConfig;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.simulation.cluster.DamagedStart;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.disk.SimDisk;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.Calls;
import dev.almadia.simulation.workload.damage.KnownPartition.Piece;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.DataLoss;
import dev.almadia.v1.GiveUpBatchesRequest;
import dev.almadia.v1.GiveUpBatchesResponse;
import dev.almadia.v1.UnsafeRecoverRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Consumer;

/** Damage that random faults must not cause, or seldom do. One script runs on a healed cluster. */
final class DamageScripts {
  private static final int BATCHES = 8;
  private static final long CATCH_UP_MILLIS = 5_000;
  private static final long RECOVER_PAUSE_MILLIS = 4_000;

  /** Longer than a broker waits before it gets its leaderships back. */
  private static final long REST_MILLIS = 80_000;

  /** The leadership may try each of three replicas, and return to the preferred one. */
  private static final int TERMS_MAX = 4;

  private final SimCluster cluster;
  private final Caller caller;
  private final SimRandom random;
  private final Calls calls;
  private final CopyChecks copies;

  DamageScripts(SimCluster cluster, Caller caller, Calls calls, CopyChecks copies) {
    this.cluster = cluster;
    this.caller = caller;
    this.random = caller.random();
    this.calls = calls;
    this.copies = copies;
  }

  void runOne() {
    cluster.propose(
        MetadataCommand.newBuilder()
            .setSetClusterConfig(SetClusterConfig.newBuilder().setLeaderBalancing(true)));
    if (random.chance(0.2)) {
      run("repaired disks", 3, this::recoverRepaired);
    } else if (random.chance(0.15)) {
      run("damaged survivor", 3, this::recoverDamaged);
    } else if (random.chance(0.5)) {
      run("one copy of each", random.pick(List.of(2, 3, 3)), this::leaveOneCopy);
    } else {
      run("no copy", random.between(1, 3), this::leaveNoCopy);
    }
  }

  private void run(String name, int replicas, Consumer<KnownPartition> script) {
    List<Integer> left = new ArrayList<>(cluster.deployed());
    List<Integer> brokers = new ArrayList<>();
    while (brokers.size() < replicas) {
      brokers.add(left.remove(/* index */ random.below(left.size())));
    }
    cluster.world().trace().note(0, "script:", name + " on " + brokers);
    KnownPartition partition = new KnownPartition(cluster, random, calls, brokers);
    partition.write(BATCHES);
    partition.rest();
    script.accept(partition);
    caller.world().counts().add(name, "ok");
  }

  /** Each replica has the only intact copy of some records. One of three may be away, and lag. */
  private void leaveOneCopy(KnownPartition partition) {
    List<Integer> before = replicaIds(partition);
    List<Integer> up =
        partition.brokers().size() == 3 && random.chance(0.5)
            ? leaveBehind(partition)
            : partition.brokers();
    emptyCaches(partition);
    damageAllButOne(partition, up);
    restartSome(up);
    checkRead(partition, 0, Long.MAX_VALUE, List.of());
    partition.write(1);
    partition.brokers().forEach(id -> cluster.broker(id).bringUp());
    heal(partition);
    calls.check(
        replicaIds(partition).equals(before),
        "G11",
        "a repair copies only what is damaged",
        "the replicas " + before + " became " + replicaIds(partition));
  }

  private List<Integer> replicaIds(KnownPartition partition) {
    return partition.brokers().stream()
        .map(id -> cluster.broker(id).diskReplica(partition.groupId()))
        .toList();
  }

  private void damageAllButOne(KnownPartition partition, List<Integer> brokers) {
    List<Piece> pieces = partition.pieces(brokers.get(0));
    for (int keeper = 0; keeper < Math.min(brokers.size(), pieces.size()); keeper++) {
      for (int broker : brokers) {
        if (broker != brokers.get(keeper)) {
          partition.damage(broker, pieces.get(keeper));
        }
      }
    }
  }

  /** All copies of one piece are damaged. Another one is left on one replica, and must stay. */
  private void leaveNoCopy(KnownPartition partition) {
    List<Integer> all = partition.brokers();
    // After a roll, a replica that was away would hold the same records in another place.
    boolean lags = all.size() == 3 && !cluster.world().options().rolls() && random.chance(0.6);
    List<Integer> up = lags ? leaveBehind(partition) : all;
    emptyCaches(partition);
    List<Piece> pieces = partition.pieces(up.get(0));
    Piece lost = pieces.get(0);
    copies.expectLoss(partition.groupId());
    all.forEach(id -> partition.damage(id, lost));
    up.stream().skip(1).forEach(id -> partition.damage(id, pieces.get(1)));
    all.forEach(id -> cluster.broker(id).bringUp());
    if (lags && hasCopyFromMemory(partition, lost)) {
      heal(partition);
      checkRead(partition, 0, Long.MAX_VALUE, List.of());
      return;
    }
    if (random.chance(0.4)) {
      checkLeaderRests(partition);
      checkRead(partition, 0, lost.fromOffset(), List.of());
      checkRead(partition, lost.toOffset(), Long.MAX_VALUE, List.of());
    }
    restartSome(all);
    giveUp(partition, lost);
  }

  /**
   * A leader's start loads its newest entries, so the replica that was away may still get this one.
   */
  private boolean hasCopyFromMemory(KnownPartition partition, Piece piece) {
    cluster.runFor(CATCH_UP_MILLIS);
    return partition.brokers().stream()
        .map(partition::log)
        .anyMatch(log -> log.holds(piece.place()) && !log.isEntryBad(piece.place()));
  }

  private void giveUp(KnownPartition partition, Piece lost) {
    partition.verify();
    cluster
        .world()
        .invariants()
        .segments()
        .of(partition.groupId())
        .mayLose(lost.fromOffset(), lost.toOffset());
    calls.await("a batch without a copy can be given up", () -> maybeGiveUp(lost));
    partition.values().subMap(lost.fromOffset(), lost.toOffset()).clear();
    List<DataLoss> told =
        List.of(
            DataLoss.newBuilder()
                .setFromOffset(lost.fromOffset())
                .setNextOffset(lost.toOffset())
                .setLostRecords(lost.toOffset() - lost.fromOffset())
                .build());
    partition.write(1);
    checkRead(partition, 0, Long.MAX_VALUE, told);
    // The loss must outlive restarts and rolls.
    restartSome(partition.brokers());
    partition.write(BATCHES);
    heal(partition);
    checkRead(partition, 0, Long.MAX_VALUE, told);
  }

  private boolean maybeGiveUp(Piece lost) {
    var method = ClusterServiceGrpc.getGiveUpBatchesMethod();
    GiveUpBatchesRequest.Builder request =
        GiveUpBatchesRequest.newBuilder().setTopic(KnownPartition.TOPIC);
    GiveUpBatchesResponse plan =
        calls.answer("a loss can be planned", method, request.setValidateOnly(true).build());
    if (plan.getRangesCount() == 0) {
      return false;
    }
    calls.check(
        plan.getRecords() == lost.toOffset() - lost.fromOffset()
            && plan.getRanges(0).getFromOffset() == lost.fromOffset(),
        "G1",
        "only what no replica has is given up",
        "for "
            + lost
            + " the plan has "
            + plan.getRecords()
            + " records from "
            + plan.getRanges(0).getFromOffset());
    return calls
        .once(method, request.setValidateOnly(false).setConfirm(plan.getConfirm()).build())
        .isPresent();
  }

  /** The intact replica lags. Of the two repaired ones, at least one has every record. */
  private void recoverRepaired(KnownPartition partition) {
    List<Integer> repaired = leaveBehind(partition);
    int shorter = random.pick(partition.brokers());
    SimDisk.Backup earlier = cluster.broker(shorter).disk().backup();
    partition.write(2);
    partition.rest();
    cluster.world().invariants().end();
    repaired.forEach(id -> cluster.broker(id).keepDown());
    repaired.forEach(id ->
        DamagedStart.repair(
            cluster, id, id == shorter ? earlier : cluster.broker(id).disk().backup()));
    partition.brokers().forEach(id -> cluster.broker(id).bringUp());
    recover(partition, repaired);
    partition.write(1);
    checkRead(partition, 0, Long.MAX_VALUE, List.of());
  }

  /** Two disks are lost, and the third has damage, which may cost only its own records. */
  private void recoverDamaged(KnownPartition partition) {
    List<Integer> gone = new ArrayList<>(partition.brokers());
    int survivor = gone.remove(/* index */ random.below(gone.size()));
    emptyCaches(partition);
    Piece lost = partition.pieces(survivor).get(0);
    cluster.world().invariants().end();
    copies.expectLoss(partition.groupId());
    gone.forEach(id -> cluster.broker(id).loseDisk());
    gone.forEach(id -> cluster.broker(id).keepDown());
    partition.damage(survivor, lost);
    cluster.runFor(random.between(0, 25_000));
    recover(partition, gone);
    checkRead(partition, 0, lost.fromOffset(), List.of());
    checkRead(partition, lost.toOffset(), Long.MAX_VALUE, List.of());
  }

  private void recover(KnownPartition partition, List<Integer> named) {
    var method = ClusterServiceGrpc.getUnsafeRecoverMethod();
    UnsafeRecoverRequest request =
        UnsafeRecoverRequest.newBuilder().addAllLostBrokerIds(named).build();
    GroupView leader =
        calls.until(
            "an unsafe recovery brings back all partitions",
            () -> {
              cluster.runFor(RECOVER_PAUSE_MILLIS);
              var _ =
                  calls
                      .once(method, request.toBuilder().setValidateOnly(true).build())
                      .flatMap(plan ->
                          calls.once(
                              method, request.toBuilder().setConfirm(plan.getConfirm()).build()));
              return leaderOf(MetadataImage.METADATA_GROUP)
                  .flatMap(metadata -> leaderOf(partition.groupId()));
            });
    calls.check(
        leader.highWatermark() > partition.values().lastKey(),
        "G1",
        "a recovery keeps the best readable log",
        "a disk had offset " + partition.values().lastKey() + ", the leader has " + leader);
  }

  private Optional<GroupView> leaderOf(long groupId) {
    return cluster.brokers().stream()
        .flatMap(broker -> broker.views().stream())
        .filter(view -> view.groupId() == groupId && view.leads())
        .findFirst();
  }

  /** Writes more while one replica is down, and leaves it so. Returns the other brokers. */
  private List<Integer> leaveBehind(KnownPartition partition) {
    List<Integer> up = new ArrayList<>(partition.brokers());
    cluster.broker(up.remove(/* index */ random.below(up.size()))).keepDown();
    partition.write(BATCHES);
    partition.rest();
    return up;
  }

  /** Otherwise a broker would repair an entry from its own memory. */
  private void emptyCaches(KnownPartition partition) {
    for (int id : partition.brokers()) {
      cluster.broker(id).kill(false);
      cluster.broker(id).start();
    }
    partition.rest();
  }

  private void restartSome(List<Integer> brokers) {
    for (int id : brokers) {
      if (random.chance(0.4)) {
        cluster.broker(id).kill(false);
        cluster.broker(id).start();
      }
    }
  }

  private void heal(KnownPartition partition) {
    partition.verify();
    calls.awaitNone(DamageWorkload.HEALS, () -> copies.unhealed(cluster.deployed()));
    partition.rest();
  }

  private void checkLeaderRests(KnownPartition partition) {
    long before = partition.term();
    partition.verify();
    cluster.runFor(REST_MILLIS);
    calls.check(
        partition.term() <= before + TERMS_MAX,
        "G11",
        "the leadership of a damaged partition comes to rest",
        "group " + partition.groupId() + " went from term " + before + " to " + partition.term());
  }

  /** A reader must get all acknowledged records in this range, and be told of just these losses. */
  private void checkRead(
      KnownPartition partition, long fromOffset, long toOffset, List<DataLoss> losses) {
    SortedMap<Long, ByteString> wanted = partition.values().subMap(fromOffset, toOffset);
    if (wanted.isEmpty()) {
      return;
    }
    calls.awaitNone(
        "a record with an intact copy can be read",
        () -> {
          Reading read = Reading.of(cluster, caller, fromOffset, wanted.lastKey() + 1);
          if (read.failure == null) {
            calls.check(
                read.values.entrySet().containsAll(wanted.entrySet()),
                "G1",
                "a record with an intact copy is not lost",
                "read " + read.values.keySet() + " of " + wanted.keySet());
            calls.check(
                read.losses.equals(losses),
                "G10",
                "a reader is told exactly what is lost",
                ("told " + read.losses + " instead of " + losses).replace('\n', ' '));
          }
          return read.failure;
        });
  }
}
