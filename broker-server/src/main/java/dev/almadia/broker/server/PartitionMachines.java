// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.coordinator.GroupMachines;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.StateMachine;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Creates the state machines of this broker's replicas and sums their counts for metrics. Any
 * thread.
 */
final class PartitionMachines {
  private final Consumer<GroupView> views;
  private final GroupMachines coordinators;
  private final BooleanSupplier steadyTime;
  private final Map<Long, PartitionMachine> machines = new ConcurrentHashMap<>();

  PartitionMachines(
      Consumer<GroupView> views, GroupMachines coordinators, BooleanSupplier steadyTime) {
    this.views = views;
    this.steadyTime = steadyTime;
    this.coordinators = coordinators;
  }

  /** Creates the state machine of a replica that is being opened. */
  StateMachine open(long groupId) {
    if (MetadataImage.isCoordinator(groupId)) {
      return coordinators.open(groupId);
    }
    PartitionMachine machine = new PartitionMachine(views, steadyTime);
    machines.put(groupId, machine);
    return machine;
  }

  void closed(long groupId) {
    machines.remove(groupId);
    coordinators.closed(groupId);
  }

  /** Bytes of all batches that a replica has applied; 0 if it is not here. */
  long loggedBytes(long groupId) {
    PartitionMachine machine = machines.get(groupId);
    return machine == null ? 0 : machine.loggedBytes();
  }

  /** Remembered producers, counted once per partition. */
  long producers() {
    return machines.values().stream().mapToLong(PartitionMachine::producerCount).sum();
  }

  /** How many record ids all of them remember. */
  long recordIds() {
    return machines.values().stream().mapToLong(PartitionMachine::recordIdCount).sum();
  }

  /** The state of a replica; null if it is not here. */
  @Nullable StateMachine machineOf(long groupId) {
    return MetadataImage.isCoordinator(groupId)
        ? coordinators.machineOf(groupId)
        : machines.get(groupId);
  }
}
