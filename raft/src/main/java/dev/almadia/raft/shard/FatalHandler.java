// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

/**
 * Is called when a write failed or an invariant is broken. The broker must stop the process; the
 * calling agent does no more work.
 */
@FunctionalInterface
public interface FatalHandler {
  /**
   * Stop the process.
   *
   * @param agent name of the agent that failed
   * @param cause why: a failed write, a broken invariant (an Error), or an unexpected exception
   */
  void onFatal(String agent, Throwable cause);
}
