// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.raft.shard.RaftAgent;
import dev.almadia.raft.shard.RaftShard;
import dev.almadia.raft.shard.Waker;
import io.netty.channel.EventLoop;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Gives each Raft agent a thread. If the broker has one shard and one event loop for its links, the
 * two share a thread. With more of either, most messages would cross threads anyway. Any thread.
 */
final class AgentThreads {
  /** Runs one agent. */
  interface Runner extends Waker {
    void start();

    /** Returns when the agent's last turn has ended, however late: the store closes next. */
    void stop();
  }

  /** By the agent's name; a waker may be made before its runner. */
  private final Map<String, AtomicReference<@Nullable Runner>> slots = new ConcurrentHashMap<>();

  private final List<Runner> started = new CopyOnWriteArrayList<>();
  private final String prefix;
  private final @Nullable EventLoop linkLoop;
  private final BiConsumer<String, Throwable> onFailure;

  /**
   * Creates no thread yet.
   *
   * @param linkLoop the event loop of all links; null if there are several
   * @param onFailure called if an agent throws, which is a defect; that agent does not run again
   */
  AgentThreads(
      String prefix, @Nullable EventLoop linkLoop, BiConsumer<String, Throwable> onFailure) {
    this.prefix = prefix;
    this.linkLoop = linkLoop;
    this.onFailure = onFailure;
  }

  /** Wakes the agent of this name. */
  Waker waker(String name) {
    AtomicReference<@Nullable Runner> slot = slot(name);
    return () -> {
      Runner runner = slot.get();
      if (runner != null) {
        runner.wake();
      }
    };
  }

  private AtomicReference<@Nullable Runner> slot(String name) {
    return slots.computeIfAbsent(name, _ -> new AtomicReference<>());
  }

  void start(List<RaftAgent> agents) {
    boolean hasOneShard = agents.stream().filter(RaftShard.class::isInstance).count() == 1;
    for (RaftAgent agent : agents) {
      Runner runner =
          agent instanceof RaftShard && hasOneShard && linkLoop != null
              ? new LoopAgent(agent, linkLoop, onFailure)
              : new ThreadAgent(agent, prefix + agent.name(), onFailure);
      slot(agent.name()).set(runner);
      started.add(runner);
      runner.start();
    }
  }

  /** Ends all agents after their present turn, and waits for them. */
  void stop() {
    started.forEach(Runner::stop);
  }
}
