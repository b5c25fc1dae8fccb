// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.coordinator.core.CoordinatorListener;
import dev.almadia.broker.coordinator.core.CoordinatorMachine;
import dev.almadia.broker.coordinator.core.TransactionTable;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.raft.shard.GroupView;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The state machines of this broker's coordinator replicas. Any thread may look one up, but only
 * its shard thread may use it.
 */
public final class CoordinatorMachines {
  /** Hears of changes, each on the thread of the coordinator's shard. */
  public interface Events {
    /** A group has other members or partitions, or is paused or gone. */
    void groupChanged(long coordinator, String group);

    /** The replica of a coordinator has another role, term or commit index. */
    void viewChanged(GroupView view);
  }

  /** Hears of transactions, on the thread of the coordinator's shard. */
  public interface DecisionEvents {
    /** The view of a coordinator's replica changed. */
    void viewChanged(GroupView view, TransactionTable transactions);

    /** A decision was applied. */
    void decided(long coordinator, List<DecisionPart> parts);

    /** The replica was closed. Any thread. */
    void closed(long coordinator);
  }

  private final Consumer<GroupView> views;
  private final CoordinatorCapacities capacities;
  private final Map<Long, CoordinatorMachine> machines = new ConcurrentHashMap<>();

  // Set once, before the first group is opened; read by shards.
  private volatile @Nullable Events events;
  private volatile @Nullable DecisionEvents decisions;

  public CoordinatorMachines(Consumer<GroupView> views, CoordinatorCapacities capacities) {
    this.capacities = capacities;
    this.views = views;
  }

  /** Sets the listener for changes. Call it before the broker starts. */
  public void listen(Events listener) {
    events = listener;
  }

  /** Sets the listener for transactions. Call it before the broker starts. */
  public void listenToDecisions(DecisionEvents listener) {
    decisions = listener;
  }

  /** The state of a coordinator, null if this broker has no replica of it. */
  public @Nullable CoordinatorMachine machineOf(long coordinator) {
    return machines.get(coordinator);
  }

  /** Creates the state machine of a replica that is being opened. */
  public CoordinatorMachine open(long coordinator) {
    CoordinatorMachine machine =
        new CoordinatorMachine(
            new CoordinatorListener() {
              @Override
              public void decided(List<DecisionPart> parts) {
                tell(hearing -> hearing.decided(coordinator, parts));
              }

              @Override
              public void transactionsAt(GroupView view, TransactionTable transactions) {
                tell(hearing -> hearing.viewChanged(view, transactions));
              }

              @Override
              public void groupChanged(String group) {
                Events hearing = events;
                if (hearing != null) {
                  hearing.groupChanged(coordinator, group);
                }
              }

              @Override
              public void viewChanged(GroupView view) {
                views.accept(view);
                Events hearing = events;
                if (hearing != null) {
                  hearing.viewChanged(view);
                }
              }
            },
            capacities.open(coordinator));
    machines.put(coordinator, machine);
    return machine;
  }

  public void closed(long coordinator) {
    machines.remove(coordinator);
    capacities.close(coordinator);
    tell(hearing -> hearing.closed(coordinator));
  }

  private void tell(Consumer<DecisionEvents> event) {
    DecisionEvents hearing = decisions;
    if (hearing != null) {
      event.accept(hearing);
    }
  }
}
