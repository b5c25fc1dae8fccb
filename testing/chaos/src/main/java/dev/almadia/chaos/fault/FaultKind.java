// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.fault;

import dev.almadia.chaos.site.Site;
import java.time.Duration;
import java.util.Optional;
import java.util.SplittableRandom;

/** A kind of fault, from which each run draws its own occurrences. */
public interface FaultKind {
  /** Its name in plans: lower case, with hyphens. */
  String name();

  String text();

  /** The reason and remedy if the site does not support this fault; otherwise empty. */
  Optional<String> missing(Site site);

  /**
   * Whether the target may need an empty disk afterwards. Two such faults at once could destroy a
   * majority, which no guarantee covers.
   */
  boolean mayCostDisk();

  /**
   * How long the fault lasts, if that is longer than the usual seconds. Such a fault is never
   * combined with another one, which would then last as long.
   */
  Optional<Duration> length();

  /**
   * Draws the target and severity.
   *
   * @param random the only source of randomness, so that a seed gives the same plan
   */
  Fault draw(SplittableRandom random, FaultContext context);
}
