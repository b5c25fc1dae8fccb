// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.internal.v1.ReplicaReport;
import org.jspecify.annotations.Nullable;

/**
 * How well a replica could lead, from best to worst. Damage moves a leadership only to a fitter
 * replica, and the balance never moves it to a less fit one. So it comes to rest. Pure.
 */
public enum Fitness {
  INTACT,
  /** It serves all but some records. */
  DAMAGED,
  /** It could serve nothing. */
  UNABLE;

  /** Why a leader would hand over. */
  public enum Motive {
    /** Its own replica is damaged. */
    DAMAGE,
    /** The balance or an operator prefers another broker. */
    PREFERENCE,
    /** Its broker is drained or full. */
    LEAVING
  }

  /** Judges a report; null stands for a broker that has no such replica, or did not answer. */
  public static Fitness of(@Nullable ReplicaReport report) {
    if (report == null || !report.getProblem().isEmpty() || report.getBlocked()) {
      return UNABLE;
    }
    return report.getDamageCount() > 0 ? DAMAGED : INTACT;
  }

  /** Whether a replica of this fitness may take over from that leader. */
  public boolean maySucceed(Fitness leader, Motive motive) {
    return this != UNABLE
        && switch (motive) {
          case DAMAGE -> compareTo(leader) < 0;
          case PREFERENCE -> compareTo(leader) <= 0;
          case LEAVING -> true;
        };
  }
}
