// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.check;

import java.util.Map;
import java.util.TreeMap;

/** The ledgers of all partitions' records and segments. */
public final class SegmentChecks {
  private final Violations violations;
  private final Map<Long, SegmentLedger> ledgers = new TreeMap<>();

  SegmentChecks(Violations violations) {
    this.violations = violations;
  }

  void clear() {
    ledgers.clear();
  }

  public SegmentLedger of(long groupId) {
    return ledgers.computeIfAbsent(groupId, unused -> new SegmentLedger(violations, groupId));
  }
}
