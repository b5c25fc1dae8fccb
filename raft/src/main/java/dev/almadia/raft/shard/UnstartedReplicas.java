// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.store.NewReplica;
import dev.almadia.raft.store.RestoredGroup;
import dev.almadia.raft.store.StoreException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the replicas that the store could not restore, until they are replaced, destroyed or
 * restored after all. Shard thread only.
 *
 * <p>The store removes a damaged replica by other writes than an intact one. So nothing opens or
 * closes a group while the store tries to restore it.
 */
final class UnstartedReplicas {
  private final ShardContext context;
  private final GroupViews views;

  /** Replica ids by group: the stored id if readable, otherwise the one given to open. */
  private final Map<Long, Integer> ids = new HashMap<>();

  /** How to start those that may still be restored. */
  private final Map<Long, GroupSpec> specs = new HashMap<>();

  /** The tasks that wait, for each group that is being restored. */
  private final Map<Long, List<ShardTask>> restoring = new HashMap<>();

  /** The ids of those that have started late. Their owner may still take them for damaged. */
  private final Map<Long, Integer> resumed = new HashMap<>();

  UnstartedReplicas(ShardContext context) {
    this.context = context;
    this.views = context.parts.views();
  }

  void add(GroupSpec spec, RestoredGroup restored) {
    long groupId = spec.groupId();
    if (restored.newer() != null) {
      views.newer(groupId, restored.newer());
    } else {
      views.unstarted(
          groupId, restored.damage() == null ? "damaged" : restored.damage(), restored.selfId());
      specs.put(groupId, spec);
    }
    ids.put(groupId, restored.selfId() == 0 ? spec.selfId() : restored.selfId());
  }

  boolean mayResume(long groupId) {
    return specs.containsKey(groupId);
  }

  void setSynced(long groupId, boolean synced) {
    specs.computeIfPresent(
        groupId,
        (id, spec) ->
            new GroupSpec(id, spec.selfId(), spec.config(), synced, false, spec.machine()));
  }

  /** Only a later life may take the place of a damaged one; and then nothing is left of that. */
  boolean maybeMakeRoom(GroupSpec spec) {
    Integer former = ids.get(spec.groupId());
    if (former != null && !isLater(spec, former)) {
      return false;
    }
    ids.remove(spec.groupId());
    close(spec.groupId());
    return true;
  }

  /** Whether this is the successor of a replica that has started late. */
  boolean succeedsResumed(GroupSpec spec) {
    Integer former = resumed.get(spec.groupId());
    return former != null && isLater(spec, former);
  }

  private static boolean isLater(GroupSpec spec, int formerId) {
    return ReplicaId.life(spec.selfId()) > ReplicaId.life(formerId);
  }

  void close(long groupId) {
    specs.remove(groupId);
    resumed.remove(groupId);
  }

  void discard(RestoredGroup restored, int selfId) {
    ids.put(restored.groupId(), restored.selfId() == 0 ? selfId : restored.selfId());
    destroy(restored.groupId());
  }

  void destroy(long groupId) {
    Integer former = ids.remove(groupId);
    if (former != null) {
      // Also says which life it was, should the store not be able to read it.
      context.rounds.create(
          new DestroyedGroup(groupId), new NewReplica(former, GroupConfig.UNKNOWN), 0);
      context.rounds.destroy(new DestroyedGroup(groupId));
    }
  }

  /** Runs a task now, or when the store has tried to restore its group. */
  void runInOrder(RaftShard shard, long groupId, ShardTask task) {
    List<ShardTask> waiting = restoring.isEmpty() ? null : restoring.get(groupId);
    if (waiting == null) {
      task.run(shard);
    } else {
      waiting.add(task);
    }
  }

  void resume(long groupId, CompletableFuture<Boolean> answer) {
    if (!mayResume(groupId) || restoring.putIfAbsent(groupId, new ArrayList<>()) != null) {
      answer.complete(false);
      return;
    }
    try {
      context.parts.services().readExecutor().execute(() -> restore(groupId, answer));
    } catch (RejectedExecutionException e) {
      restoring.remove(groupId);
      answer.complete(false);
    }
  }

  /** Runs on the read executor. */
  private void restore(long groupId, CompletableFuture<Boolean> answer) {
    RestoredGroup restored = null;
    try {
      restored = context.parts.services().store().restore(groupId);
    } catch (StoreException e) {
      views.damage().report(groupId, e);
    } finally {
      RestoredGroup result = restored;
      context.mailbox.post(shard -> answer.complete(maybeStart(shard, groupId, result)));
    }
  }

  private boolean maybeStart(RaftShard shard, long groupId, @Nullable RestoredGroup restored) {
    GroupSpec spec = restored == null || restored.log() == null ? null : specs.remove(groupId);
    if (spec != null && restored != null) {
      ids.remove(groupId);
      resumed.put(groupId, restored.selfId());
      views.solved(groupId);
      shard.open(spec, restored);
    }
    List<ShardTask> waiting = restoring.remove(groupId);
    if (waiting != null) {
      waiting.forEach(task -> task.run(shard));
    }
    return spec != null;
  }
}
