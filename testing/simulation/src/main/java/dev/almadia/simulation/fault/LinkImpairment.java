// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault;

import dev.almadia.simulation.net.SimNetwork;

/**
 * The impairments of one direction between two hosts. Immutable.
 *
 * @param cut nothing arrives
 * @param minNanos minimum delay; 0 without jitter keeps the default
 * @param jitterNanos mean additional delay
 * @param clogs share of messages that hit a stall
 * @param clogNanosMax maximum length of a stall
 * @param loss share that is lost
 * @param duplicates share of datagrams that arrive twice
 * @param reorder share of datagrams that others overtake
 * @param flips share of frames of which a bit flips
 */
public record LinkImpairment(
    boolean cut,
    long minNanos,
    long jitterNanos,
    double clogs,
    long clogNanosMax,
    double loss,
    double duplicates,
    double reorder,
    double flips) {
  /** Nothing is wrong. */
  public static final LinkImpairment NONE = new LinkImpairment(false, 0, 0, 0, 0, 0, 0, 0, 0);

  public static final LinkImpairment CUT = new LinkImpairment(true, 0, 0, 0, 0, 0, 0, 0, 0);

  public static LinkImpairment slow(long minNanos, long jitterNanos) {
    return new LinkImpairment(false, minNanos, jitterNanos, 0, 0, 0, 0, 0, 0);
  }

  /** It stands still again and again. */
  public static LinkImpairment clogs(double share, long nanosMax) {
    return new LinkImpairment(false, 0, 0, share, nanosMax, 0, 0, 0, 0);
  }

  public static LinkImpairment loss(double share) {
    return new LinkImpairment(false, 0, 0, 0, 0, share, 0, 0, 0);
  }

  public static LinkImpairment duplicates(double share) {
    return new LinkImpairment(false, 0, 0, 0, 0, 0, share, 0, 0);
  }

  public static LinkImpairment reorder(double share) {
    return new LinkImpairment(false, 0, 0, 0, 0, 0, 0, share, 0);
  }

  public static LinkImpairment flips(double share) {
    return new LinkImpairment(false, 0, 0, 0, 0, 0, 0, 0, share);
  }

  /** Both at once: the worst of each. */
  public LinkImpairment and(LinkImpairment other) {
    return new LinkImpairment(
        cut || other.cut,
        Math.max(minNanos, other.minNanos),
        Math.max(jitterNanos, other.jitterNanos),
        Math.max(clogs, other.clogs),
        Math.max(clogNanosMax, other.clogNanosMax),
        Math.max(loss, other.loss),
        Math.max(duplicates, other.duplicates),
        Math.max(reorder, other.reorder),
        Math.max(flips, other.flips));
  }

  private LinkImpairment withoutCut() {
    return new LinkImpairment(
        false, minNanos, jitterNanos, clogs, clogNanosMax, loss, duplicates, reorder, flips);
  }

  /** Makes a way be so that was in another state. */
  void replace(LinkImpairment before, SimNetwork network, int from, int to) {
    if (!withoutCut().equals(before.withoutCut())) {
      network.calm(from, to);
      apply(network, from, to);
    }
    if (cut) {
      network.cut(from, to);
    } else {
      network.open(from, to);
    }
  }

  private void apply(SimNetwork network, int from, int to) {
    if (minNanos > 0 || jitterNanos > 0) {
      network.delay(from, to, minNanos, jitterNanos);
    }
    if (clogs > 0) {
      network.clogs(from, to, clogs, clogNanosMax);
    }
    if (loss > 0) {
      network.loss(from, to, loss);
    }
    if (duplicates > 0) {
      network.duplicates(from, to, duplicates);
    }
    if (reorder > 0) {
      network.reorder(from, to, reorder);
    }
    if (flips > 0) {
      network.flips(from, to, flips);
    }
  }
}
