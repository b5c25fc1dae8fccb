// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

/**
 * Reacts to a failed write or a broken invariant, after it was logged. The broker must send no
 * response from then on.
 */
public interface FatalHandler {
  /**
   * The exit code. The process halts without shutdown hooks, because nothing more may be written.
   */
  int EXIT_CODE = 70;

  /** Called once, on the thread that failed; must not wait for the broker to stop. */
  void onFatal(Broker broker, Throwable cause);

  /** Ends the process at once. The default. */
  static FatalHandler haltProcess() {
    return (broker, cause) -> Runtime.getRuntime().halt(EXIT_CODE);
  }
}
