// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Coalesces the wake-ups of an agent, lock-free. Any thread raises the signal; the agent lowers it
 * at the start of a turn. Many hand-offs in one turn cost one wake-up. None is lost: the turn sees
 * earlier work, and later work raises the signal again.
 */
final class AgentSignal {
  private final AtomicBoolean raised = new AtomicBoolean();
  private final Waker waker;

  AgentSignal(Waker waker) {
    this.waker = waker;
  }

  /** There is work. Call after it was made visible. */
  void raise() {
    if (!raised.get() && raised.compareAndSet(false, true)) {
      waker.wake();
    }
  }

  /** Agent only: what is handed over from now on needs a new wake-up. */
  void lower() {
    raised.set(false);
  }
}
