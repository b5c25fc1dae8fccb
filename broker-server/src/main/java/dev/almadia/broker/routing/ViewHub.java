// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.broker.metrics.Defects;
import dev.almadia.raft.shard.GroupView;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/**
 * Passes changed views of Raft groups to listeners. Shard threads publish; any thread may listen.
 */
public final class ViewHub {
  private final Map<Long, CopyOnWriteArrayList<Consumer<GroupView>>> listeners =
      new ConcurrentHashMap<>();

  public void publish(GroupView view) {
    CopyOnWriteArrayList<Consumer<GroupView>> list = listeners.get(view.groupId());
    if (list == null) {
      return;
    }
    for (Consumer<GroupView> listener : list) {
      try {
        listener.accept(view);
      } catch (RuntimeException e) {
        // One reader's defect must not stop the shard, which is everybody's.
        Defects.current().reportLost("a listener of a Raft group", e);
      }
    }
  }

  public AutoCloseable listen(long raftGroupId, Consumer<GroupView> listener) {
    listeners.compute(
        raftGroupId,
        (raftGroup, list) -> {
          CopyOnWriteArrayList<Consumer<GroupView>> some =
              list == null ? new CopyOnWriteArrayList<>() : list;
          some.add(listener);
          return some;
        });
    return () -> forget(raftGroupId, listener);
  }

  private void forget(long raftGroupId, Consumer<GroupView> listener) {
    listeners.computeIfPresent(
        raftGroupId,
        (raftGroup, list) -> {
          list.remove(listener);
          return list.isEmpty() ? null : list;
        });
  }

  public int size() {
    return listeners.size();
  }
}
