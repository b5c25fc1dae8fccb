// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.raft.shard.RaftAgent;
import io.netty.channel.EventLoop;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * Runs a shard on the event loop of its links. A message then reaches the shard, and its answer the
 * socket, without waking another thread. Any thread may call.
 *
 * <p>Turns are scheduled tasks, because the loop reads its sockets before it takes newly scheduled
 * tasks. It would run ordinary tasks back to back, so a busy shard would not hear its peers.
 */
final class LoopAgent implements AgentThreads.Runner {
  private final RaftAgent agent;
  private final EventLoop loop;
  private final BiConsumer<String, Throwable> onFailure;

  // Event loop only.
  private boolean hasTurnQueued;
  private boolean hasTimer;

  // Set once by any thread, read before each turn.
  private volatile boolean stopped;

  LoopAgent(RaftAgent agent, EventLoop loop, BiConsumer<String, Throwable> onFailure) {
    this.agent = agent;
    this.loop = loop;
    this.onFailure = onFailure;
  }

  @Override
  public void start() {
    wake();
  }

  @Override
  public void wake() {
    try {
      if (loop.inEventLoop()) {
        queueTurn();
      } else {
        loop.execute(this::queueTurn);
      }
    } catch (RejectedExecutionException e) {
      // The loop ends only after its agent.
      stopped = true;
    }
  }

  private void queueTurn() {
    if (!hasTurnQueued && !stopped) {
      hasTurnQueued = true;
      var _ = loop.schedule(this::turn, 0, TimeUnit.NANOSECONDS);
    }
  }

  private void turn() {
    hasTurnQueued = false;
    if (stopped) {
      return;
    }
    try {
      if (agent.doWork() > 0) {
        queueTurn();
      } else if (!hasTimer) {
        // A running timer is never too late, because it waits for the next tick.
        hasTimer = true;
        var _ = loop.schedule(this::onTimer, agent.idleNanos(), TimeUnit.NANOSECONDS);
      }
    } catch (RuntimeException | Error e) {
      stopped = true;
      onFailure.accept(agent.name(), e);
    }
  }

  private void onTimer() {
    hasTimer = false;
    if (!hasTurnQueued) {
      turn();
    }
  }

  @Override
  public void stop() {
    stopped = true;
    if (!loop.inEventLoop() && !loop.isShuttingDown()) {
      loop.submit(() -> {}).awaitUninterruptibly();
    }
  }
}
