// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

/** Sleeps while waiting for the operating system. */
final class Pause {
  private Pause() {}

  /** Sleeps, or returns at once on a thread that is interrupted, and leaves it so. */
  static void millis(long millis) {
    try {
      Thread.sleep(millis);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
