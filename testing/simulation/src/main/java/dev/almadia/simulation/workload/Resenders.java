// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload;

import dev.almadia.simulation.kernel.SimRandom;

/**
 * Numbers of clients that resend and rely on deduplication.
 *
 * @param numbered idempotent producers
 * @param identified clients with record ids; if there are any, most topics have a deduplication
 *     window
 */
public record Resenders(int numbered, int identified) {
  public static final Resenders NONE = new Resenders(0, 0);

  /** At least one and at most so many of each kind that there is here. */
  public Resenders draw(SimRandom random) {
    return new Resenders(
        numbered == 0 ? 0 : random.split("numbered").between(1, numbered),
        identified == 0 ? 0 : random.split("identified").between(1, identified));
  }
}
