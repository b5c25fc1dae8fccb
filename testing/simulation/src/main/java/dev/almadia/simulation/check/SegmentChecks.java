// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.check;

import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The ledgers of all partitions' records and segments. */
public final class SegmentChecks {
  private final Violations violations;
  private final Map<Long, SegmentLedger> ledgers = new TreeMap<>();

  private @Nullable Restores restores;

  /** Tells the ledger of a restored partition what it adopts. */
  public interface Restores {
    SegmentLedger sourceOf(long groupId);

    byte[] object(String key);
  }

  SegmentChecks(Violations violations) {
    this.violations = violations;
  }

  void clear() {
    ledgers.clear();
  }

  public SegmentLedger of(long groupId) {
    return ledgers.computeIfAbsent(groupId, _ -> new SegmentLedger(violations, groupId, restores));
  }

  /** The ledgers of later partitions go on after a restore, instead of ending with it. */
  public void follow(Restores followed) {
    restores = followed;
  }
}
