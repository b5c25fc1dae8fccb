// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import io.netty.channel.Channel;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** What one listener of the port needs from its broker. Any thread. */
public interface PortHost {
  /**
   * Begins the session of a new connection, and adds TLS to its pipeline if the broker has
   * certificates.
   */
  Session open(Channel channel);

  /** The cluster's feature level. ApiVersions announces it, and mirrors read it there. */
  int featureLevel();

  /** Checks that the broker may serve Kafka's clients now. */
  Decision<Ok> checkServing();

  /** Whether the other brokers may form a majority without this one. */
  boolean isCutOff();

  /** Whether clients know this broker by these ids. */
  boolean isNode(String clusterId, int nodeId);

  void onAnswered(ApiKeys api, Errors error, long tookNanos);

  /** Counts a connection that the port has closed. */
  void onRefused(Refusal.Reason reason);
}
