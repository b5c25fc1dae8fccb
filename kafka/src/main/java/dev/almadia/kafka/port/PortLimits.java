// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.FileBudget;

/**
 * The bounds of the Kafka port that depend on the machine or on settings, or that tests shorten.
 *
 * @param perAddressMax connections from one IP address; 0: no limit
 * @param heldBytesMax bytes of requests and responses of all connections; see {@link PortMemory}
 * @param tickMs interval at which each connection checks its progress
 * @param idleTicksMax silence after which a connection is closed
 */
public record PortLimits(
    int connectionsMax, int perAddressMax, long heldBytesMax, long tickMs, int idleTicksMax) {

  /** The room for responses to fetches. */
  private static final long RESPONSE_BYTES = 64 << 20;

  /** Ten minutes, as in Kafka. Its clients close idle connections after nine. */
  private static final int IDLE_SECONDS = 600;

  /** The limits of a broker. A small heap lowers the bytes. */
  public static PortLimits of(BrokerConfig config) {
    return new PortLimits(
        FileBudget.of(config).kafkaPort(),
        config.limits().maxConnectionsPerAddress(),
        Math.min(
            config.memory().inflightBytes() + RESPONSE_BYTES, Runtime.getRuntime().maxMemory() / 4),
        1000,
        IDLE_SECONDS);
  }
}
