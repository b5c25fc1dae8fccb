// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.mirror;

import dev.almadia.simulation.kernel.SimProcess;
import java.util.concurrent.TimeUnit;

/** The source's time, and the timestamps of all records in mirrored topics. */
final class SourceClock {
  private final SimProcess process;
  private long timestampMs = 1_000;

  SourceClock(SimProcess process) {
    this.process = process;
  }

  long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(process.nanoTime());
  }

  /** Each record gets another timestamp, which identifies it. */
  long nextTimestampMs() {
    return ++timestampMs;
  }
}
