// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault;

/**
 * Bounds for the number of faults. Each seed draws its values within them.
 *
 * @param kindsMax maximum number of fault kinds per seed
 * @param perMinuteMin faults per minute at least; 0 with no maximum: none
 * @param perMinuteMax faults per minute at most
 * @param atElections whether a due fault waits for the next leader change in any Raft group
 */
public record Intensity(int kindsMax, int perMinuteMin, int perMinuteMax, boolean atElections) {
  /** A few kinds, from now and then to nearly always. */
  public static final Intensity USUAL = new Intensity(6, 2, 40, false);

  /** Nothing goes wrong. */
  public static final Intensity NONE = new Intensity(0, 0, 0, false);
}
