// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload;

import java.util.Locale;

/** A feature that a topic of the combined scenario can have. */
public enum Trait {
  TRANSACTIONS,
  KAFKA_TRANSACTIONS,
  COMPACTION,
  TIERING,
  RESTORE,
  GROWTH,
  QUEUES,
  MIRROR,
  SCHEMAS,
  SLEEP,
  SECURITY,
  UPGRADE;

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
