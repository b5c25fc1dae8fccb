// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.raft.shard.RaftAgent;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;

/**
 * Runs a Raft agent on its own thread. An idle agent spins briefly, because the next message is
 * often microseconds away. It then parks: on two cores, a spinning thread takes time from the
 * thread that it waits for. Any thread may call.
 */
final class ThreadAgent implements AgentThreads.Runner {
  private static final int SPINS = 20;

  private final RaftAgent agent;
  private final Thread thread;
  private final BiConsumer<String, Throwable> onFailure;

  // Set once by any thread, read before each turn.
  private volatile boolean stopped;

  ThreadAgent(RaftAgent agent, String threadName, BiConsumer<String, Throwable> onFailure) {
    this.agent = agent;
    this.onFailure = onFailure;
    thread = new Thread(this::run, threadName);
    thread.setUncaughtExceptionHandler(Defects.current());
    thread.setDaemon(false);
  }

  @Override
  public void start() {
    thread.start();
  }

  @Override
  public void wake() {
    LockSupport.unpark(thread);
  }

  private void run() {
    int idle = 0;
    while (!stopped) {
      int done;
      try {
        done = agent.doWork();
      } catch (RuntimeException | Error e) {
        onFailure.accept(agent.name(), e);
        return;
      }
      if (done > 0) {
        idle = 0;
      } else if (idle < SPINS) {
        idle++;
        Thread.onSpinWait();
      } else {
        LockSupport.parkNanos(agent.idleNanos());
      }
    }
  }

  @Override
  public void stop() {
    stopped = true;
    if (thread != Thread.currentThread()) {
      wake();
      Uninterruptibles.joinUninterruptibly(thread);
    }
  }
}
