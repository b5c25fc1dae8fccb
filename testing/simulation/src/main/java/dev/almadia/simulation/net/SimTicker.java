// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.net;

import dev.almadia.simulation.kernel.SimProcess;
import io.grpc.Deadline;

/**
 * A process's clock for gRPC deadlines. Deadlines of different tickers are not comparable, so each
 * process has exactly one: {@link SimHost#ticker()}.
 */
public final class SimTicker extends Deadline.Ticker {
  private final SimProcess process;

  SimTicker(SimProcess process) {
    this.process = process;
  }

  @Override
  public long nanoTime() {
    return process.nanoTime();
  }
}
