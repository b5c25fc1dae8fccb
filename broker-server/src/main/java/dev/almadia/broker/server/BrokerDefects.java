// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.metrics.Defects;

/** Shows other modules a broker's defects, which are no part of the public {@link Broker}. */
public final class BrokerDefects {
  private BrokerDefects() {}

  /** Also works after the broker has ended. */
  public static Defects of(Broker broker) {
    return broker.defects();
  }
}
