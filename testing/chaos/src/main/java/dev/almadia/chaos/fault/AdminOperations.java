// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.fault;

import dev.almadia.chaos.site.Site;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.MoveReplicasRequest;
import dev.almadia.v1.Partition;
import dev.almadia.v1.ReplicaMove;
import dev.almadia.v1.ReplicaState;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;

/** Administrative operations under load: leader transfers, replica moves and drains. */
final class AdminOperations {
  private final Site site;
  private final Admin admin;
  private final SplittableRandom random;
  private final Set<Integer> drained = new TreeSet<>();
  private final AtomicInteger done = new AtomicInteger();
  private final AtomicInteger refused = new AtomicInteger();

  private AdminOperations(FaultContext context, SplittableRandom random) {
    this.site = context.site();
    this.admin = context.admin();
    this.random = random;
  }

  static List<FaultKind> all() {
    return List.of(
        new Kind(
            "changes",
            "leaders and replicas are moved, brokers drained and undrained",
            Kind.Need.brokers(2),
            (random, context) -> new AdminOperations(context, random.split()).fault()));
  }

  private Fault fault() {
    return ScriptedFault.of(site, "leaders, replicas and drains are changed", this::change)
        .then(down -> {
          List.copyOf(drained).forEach(this::undrain);
          return ": "
              + done
              + " operations, and "
              + refused
              + " that were refused or have no answer";
        });
  }

  private long change() {
    try {
      switch (random.nextInt(4)) {
        case 0 -> drain(ProcessFaults.pick(random, site.brokers()));
        case 1 -> List.copyOf(drained).forEach(this::undrain);
        case 2 -> transfer();
        default -> move();
      }
      done.incrementAndGet();
    } catch (AlmadiaException e) {
      // Other faults may be at work, and some orders exclude each other.
      refused.incrementAndGet();
    }
    return random.nextInt(100, 1_000);
  }

  private void transfer() {
    List<Partition> partitions = admin.listPartitions("");
    if (!partitions.isEmpty()) {
      Partition partition = partitions.get(random.nextInt(partitions.size()));
      var _ = admin.transferLeadership(partition.getTopic(), partition.getPartition(), 0);
    }
  }

  /**
   * Puts the replicas of a partition on as many brokers, drawn anew; with no broker to spare, in
   * another order.
   */
  private void move() {
    List<Partition> partitions = admin.listPartitions("");
    if (partitions.isEmpty()) {
      return;
    }
    Partition partition = partitions.get(random.nextInt(partitions.size()));
    List<Integer> left = new ArrayList<>(site.brokers());
    ReplicaMove.Builder move =
        ReplicaMove.newBuilder()
            .setTopic(partition.getTopic())
            .setPartition(partition.getPartition());
    for (ReplicaState replica : partition.getReplicasList()) {
      if (!left.isEmpty() && replica.getBrokerId() > 0) {
        move.addBrokerIds(left.remove(/* index */ random.nextInt(left.size())));
      }
    }
    var _ = admin.moveReplicas(MoveReplicasRequest.newBuilder().addMoves(move).build());
  }

  private void drain(int broker) {
    // Before it is ordered: without an answer it may still have been done.
    drained.add(broker);
    var _ = admin.drainBroker(broker, false);
  }

  private void undrain(int broker) {
    var _ = admin.undrainBroker(broker);
    drained.remove(broker);
  }
}
