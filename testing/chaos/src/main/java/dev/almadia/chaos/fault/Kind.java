// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.fault;

import dev.almadia.chaos.site.Site;
import java.time.Duration;
import java.util.Optional;
import java.util.SplittableRandom;

/** One row of a fault table. */
record Kind(
    String name,
    String text,
    Need need,
    Drawing drawing,
    boolean mayCostDisk,
    Optional<Duration> length)
    implements FaultKind {
  Kind(String name, String text, Need need, Drawing drawing) {
    this(name, text, need, drawing, false, Optional.empty());
  }

  /** Marks a fault after which a broker may need an empty disk. */
  Kind withDiskAtRisk() {
    return new Kind(name, text, need, drawing, true, length);
  }

  Kind withLength(Duration fixed) {
    return new Kind(name, text, need, drawing, mayCostDisk, Optional.of(fixed));
  }

  /** Checks that a site supports the fault. */
  interface Need {
    /** Anything will do. */
    Need NONE = site -> Optional.empty();

    /** Why it does not have it. */
    Optional<String> missing(Site site);

    static Need brokers(int least) {
      return site ->
          site.brokers().size() >= least
              ? Optional.empty()
              : Optional.of("needs at least " + least + " brokers");
    }

    default Need and(Need other) {
      return site -> missing(site).or(() -> other.missing(site));
    }
  }

  /** Makes a case. */
  interface Drawing {
    Fault draw(SplittableRandom random, FaultContext context);
  }

  @Override
  public Optional<String> missing(Site site) {
    return need.missing(site);
  }

  @Override
  public Fault draw(SplittableRandom random, FaultContext context) {
    return drawing.draw(random, context);
  }
}
