// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.FileBudget;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.security.tls.ConnectionLimits;

/**
 * The bounds of the Kafka port that depend on the machine or on settings, or that tests shorten.
 *
 * @param perAddressMax connections from one IP address; 0: no limit
 * @param memory for requests and responses; see {@link PortMemory}
 * @param requestBytesMax the largest request
 * @param tickMs interval at which each connection checks its progress
 * @param idleTicksMax silence after which a connection is closed
 */
public record PortLimits(
    int connectionsMax,
    int perAddressMax,
    MemoryBounds memory,
    int requestBytesMax,
    long tickMs,
    int idleTicksMax) {

  /** The heap that an idle connection takes. */
  private static final int CONNECTION_BYTES = 6 << 10;

  /** Ten minutes, as in Kafka. Its clients close idle connections after nine. */
  private static final int IDLE_SECONDS = 600;

  /** The limits of a broker. A small heap lowers them. */
  public static PortLimits of(BrokerConfig config, MemoryBounds memory) {
    long heapBytes = config.memory().heapBytes();
    return new PortLimits(
        ConnectionLimits.automatic(
            FileBudget.of(config).kafkaPort(), heapBytes / 8, CONNECTION_BYTES),
        config.limits().maxConnectionsPerAddress(),
        memory,
        // A request must leave most of the heap to the broker.
        (int) Math.min(LargeRequests.BYTES_MAX, heapBytes * 2 / 5),
        1000,
        IDLE_SECONDS);
  }
}
