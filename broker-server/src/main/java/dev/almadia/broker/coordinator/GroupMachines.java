// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.coordinator.core.GroupListener;
import dev.almadia.broker.coordinator.core.GroupMachine;
import dev.almadia.raft.shard.GroupView;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The state machines of this broker's coordinator replicas. Any thread may look one up, but only
 * its shard thread may use it.
 */
public final class GroupMachines {
  /** Hears of changes, each on the thread of the coordinator's shard. */
  public interface Events {
    /** A group has other members or partitions, or is paused or gone. */
    void groupChanged(long coordinator, String group);

    /** The replica of a coordinator has another role, term or commit index. */
    void viewChanged(GroupView view);
  }

  private final Consumer<GroupView> views;
  private final Map<Long, GroupMachine> machines = new ConcurrentHashMap<>();

  // Set once, before the first group is opened; read by shards.
  private volatile @Nullable Events events;

  public GroupMachines(Consumer<GroupView> views) {
    this.views = views;
  }

  /** Says who hears of changes; before the broker starts. */
  public void listen(Events listener) {
    events = listener;
  }

  /** The state of a coordinator, null if this broker has no replica of it. */
  public @Nullable GroupMachine machineOf(long coordinator) {
    return machines.get(coordinator);
  }

  /** For a replica that is opened. */
  public GroupMachine open(long coordinator) {
    GroupMachine machine =
        new GroupMachine(
            new GroupListener() {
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
            });
    machines.put(coordinator, machine);
    return machine;
  }

  public void closed(long coordinator) {
    machines.remove(coordinator);
  }
}
