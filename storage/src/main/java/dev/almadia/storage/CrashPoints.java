// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

/**
 * A test hook around each durable step. Tests kill the process at each step in turn and check what
 * remains. Production has no way to install one.
 *
 * <p>The thread that performs the step calls it; for {@link DurableStep#FLUSH} that is a RocksDB
 * thread, and for {@link DurableStep#PAYLOAD_DELETE} a background thread.
 */
@FunctionalInterface
interface CrashPoints {
  CrashPoints NONE = (step, done) -> {};

  /** The step is about to be done, or is done. */
  void reached(DurableStep step, boolean done);

  /** The step is about to be done. */
  default void before(DurableStep step) {
    reached(step, false);
  }

  default void after(DurableStep step) {
    reached(step, true);
  }
}
