// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.RaftGroups;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The part of {@link RaftGroups} that {@link LeaderDuties} reads. Any thread. */
interface Replicas {
  List<GroupView> views();

  List<Long> awake();

  @Nullable GroupView view(long raftGroupId);

  static Replicas of(RaftGroups raft) {
    return new Replicas() {
      @Override
      public List<GroupView> views() {
        return raft.views();
      }

      @Override
      public List<Long> awake() {
        return raft.awake();
      }

      @Override
      public @Nullable GroupView view(long raftGroupId) {
        return raft.view(raftGroupId);
      }
    };
  }
}
