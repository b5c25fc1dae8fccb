// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.HostAndPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Connects clients that share credentials but differ in brokers and timeout. */
final class Clients {
  private Clients() {}

  static AlmadiaClient connect(ClientOptions options, Duration timeout) {
    return AlmadiaClient.connect(options.toBuilder().timeout(timeout).build());
  }

  /** Starts at another broker for each number. */
  static AlmadiaClient connectRotated(ClientOptions options, int number, Duration timeout) {
    List<HostAndPort> rotated = new ArrayList<>(options.servers());
    Collections.rotate(rotated, -number);
    return connect(options.withServers(rotated), timeout);
  }

  static AlmadiaClient connectTo(ClientOptions options, HostAndPort broker, Duration timeout) {
    return connect(options.withServers(List.of(broker)), timeout);
  }
}
