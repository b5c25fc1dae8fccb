// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metrics;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;

/**
 * Writes the lines of {@link Defects}. One fault may hit thousands of requests a second, so each id
 * is logged only at intervals, with the number of repeats in between. Any thread.
 */
final class DefectLog {
  static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Most ids that are tracked; a new one evicts the oldest. */
  private static final int IDS_MAX = 100;

  private static final long NOT_DUE = -1;

  private record Seen(long loggedNanos, long repeats) {}

  private final Logger log;
  private final LongSupplier nanoTime;
  private final Map<String, Seen> seen =
      new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Seen> eldest) {
          return size() > IDS_MAX;
        }
      };

  DefectLog(Logger log, LongSupplier nanoTime) {
    this.log = log;
    this.nanoTime = nanoTime;
  }

  /** Chaos and the acceptance scenarios search the logs for this line. */
  void incident(String id, String where, Throwable cause) {
    long repeats = takeRepeats(id);
    if (repeats != NOT_DUE) {
      log.error("incident {} in {}{}", id, where, describe(repeats), cause);
    }
  }

  /** Logs a failure that is no defect, but that nobody else would tell the operator. */
  void failure(String id, String where, Throwable cause) {
    long repeats = takeRepeats(id);
    if (repeats != NOT_DUE) {
      log.warn("failure {} in {}{}", id, where, describe(repeats), cause);
    }
  }

  private static String describe(long repeats) {
    return repeats == 0 ? "" : ", after " + repeats + " like it";
  }

  private synchronized long takeRepeats(String id) {
    long nowNanos = nanoTime.getAsLong();
    Seen last = seen.get(id);
    if (last != null && nowNanos - last.loggedNanos() < PAUSE_NANOS) {
      seen.put(id, new Seen(last.loggedNanos(), last.repeats() + 1));
      return NOT_DUE;
    }
    seen.put(id, new Seen(nowNanos, 0));
    return last == null ? 0 : last.repeats();
  }
}
