// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.link.PeerLinks;
import dev.almadia.raft.store.LogStore;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * The dependencies of a {@link RaftNode}.
 *
 * @param environment clock and random numbers; called by all agents
 * @param store where logs are kept
 * @param links connections to other brokers
 * @param readExecutor runs reads of the store, which may block. It may refuse by {@code
 *     RejectedExecutionException}; at most {@link ShardLimits#loadsMax} are given to it at once
 * @param statePieces how large states travel
 * @param callbacks what the node tells the broker
 */
public record RaftNodeServices(
    ShardEnvironment environment,
    LogStore store,
    PeerLinks links,
    Executor readExecutor,
    StatePieces statePieces,
    Callbacks callbacks) {
  /**
   * The node's callbacks into the broker.
   *
   * @param wakers wakes the agent of a name, see {@link RaftAgent#name}
   * @param fatalHandler stops the process
   * @param leadershipListener receives the leadership announcements of other brokers
   */
  public record Callbacks(
      Function<String, Waker> wakers,
      FatalHandler fatalHandler,
      LeadershipListener leadershipListener) {}
}
