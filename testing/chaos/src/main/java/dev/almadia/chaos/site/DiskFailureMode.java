// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

/** Disk failures that can be switched on and off while a broker runs. */
public enum DiskFailureMode {
  /** There is no space left. */
  FULL,
  /** Writes and syncs wait for the end of the trouble. */
  STALLED,
  /** Reads wait too, as on a device that does not answer. */
  HUNG,
  /** Each write and sync takes 20 ms longer. */
  SLOW,
  /**
   * Syncs fail with an input/output error, and have synced nothing. What they should have written
   * can be read until the power is cut, and no later sync writes it.
   */
  SYNCS_FAIL,
  /** One read in fifty gives a wrong bit. */
  WRONG_READS,
  /** Reads fail with an input/output error. The stored bytes stay intact. */
  READS_FAIL
}
