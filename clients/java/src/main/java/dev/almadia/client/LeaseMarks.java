// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.ReceiveResponse;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Remembers where in the {@link OutputLedger} the work on a lease began, for programs that receive
 * jobs without a worker. Thread-safe.
 */
final class LeaseMarks {
  private static final int LEASES_MAX = 20_000;

  private final OutputLedger output;

  /** The oldest first. A lease stays after its settlement, which may be repeated. */
  private final Map<String, Long> marks = new LinkedHashMap<>();

  LeaseMarks(OutputLedger output) {
    this.output = output;
  }

  OutputLedger output() {
    return output;
  }

  synchronized void remember(ReceiveResponse answer) {
    Long mark = output.mark();
    for (LeasedRecord record : answer.getRecordsList()) {
      marks.put(record.getLease(), mark);
      if (marks.size() > LEASES_MAX) {
        marks.remove(marks.keySet().iterator().next());
      }
    }
  }

  /** The mark at the lease's arrival. For an unknown lease, all unsettled records count. */
  synchronized long markOf(String lease) {
    Long mark = marks.get(lease);
    return mark == null ? output.markBeforeUnsettled() : mark;
  }
}
