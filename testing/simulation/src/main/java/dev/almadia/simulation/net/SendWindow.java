// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.net;

/** Counts the bytes that one side of a call has sent and the other has not consumed. */
final class SendWindow {
  private final int windowBytes;
  private long outstandingBytes;

  SendWindow(int windowBytes) {
    this.windowBytes = windowBytes;
  }

  void sent(int bytes) {
    outstandingBytes += bytes;
  }

  boolean isReady() {
    return outstandingBytes < windowBytes;
  }

  /** Returns whether the sender became ready by it. */
  boolean credit(int bytes) {
    boolean was = isReady();
    outstandingBytes -= bytes;
    return !was && isReady();
  }
}
