// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The settings of the Kafka port. The first three components are those of its first listener.
 *
 * @param listen null if the port is off
 * @param advertise the address told to clients; null: listen, with the port that was bound
 * @param isProxy whether clients stay at one address instead of going to the leaders
 * @param autoCreatePartitions partitions of a topic that is created because a client asked for it;
 *     0: none is
 * @param firstNodeId the id by which clients know broker 1
 * @param sessionTimeoutMsMin the shortest session timeout that a Kafka consumer may ask for
 * @param transactionTimeoutMsMax the longest transaction timeout that a Kafka producer may ask for
 * @param usesSendfile whether just checked records may go from the page cache to a socket
 * @param listeners all listeners; empty if the port is off
 */
public record KafkaConfig(
    @Nullable Endpoint listen,
    @Nullable Endpoint advertise,
    boolean isProxy,
    int autoCreatePartitions,
    int firstNodeId,
    int sessionTimeoutMsMin,
    int transactionTimeoutMsMax,
    boolean usesSendfile,
    List<Listener> listeners) {
  /** No Kafka port. */
  public static final KafkaConfig OFF =
      new KafkaConfig(null, null, false, 0, 1, 0, 3_600_000, true, List.of());

  /**
   * One address of the Kafka port. Its clients are told the addresses of the other brokers'
   * listeners of the same name.
   *
   * @param name in lower case
   * @param advertise the address told to clients; null: listen
   * @param isProxy whether clients stay at one address instead of going to the leaders
   * @param allowsPlaintext whether a secured cluster takes SCRAM without TLS here
   */
  public record Listener(
      String name,
      Endpoint listen,
      @Nullable Endpoint advertise,
      boolean isProxy,
      boolean allowsPlaintext) {
    /** The name of a listener that the settings do not name. */
    public static final String DEFAULT_NAME = "default";

    /** The same listener with the port that was bound, which the system may have chosen. */
    public Listener boundTo(int port) {
      return new Listener(name, listen.withPort(port), advertise, isProxy, allowsPlaintext);
    }

    /** The address told to the clients of a bound listener. */
    public Endpoint advertised() {
      return advertise != null ? advertise : listen;
    }
  }

  /** Checks that the first three components agree with the first listener. */
  public KafkaConfig {
    listeners = List.copyOf(listeners);
    Listener first = listeners.isEmpty() ? null : listeners.get(0);
    boolean agrees =
        first == null
            ? listen == null
            : first.listen().equals(listen)
                && Objects.equals(first.advertise(), advertise)
                && first.isProxy() == isProxy;
    if (!agrees) {
      throw new IllegalArgumentException(
          "listen, advertise and isProxy must be those of the first listener");
    }
  }

  /** Whether the listeners have names. A single listener named {@code default} has none. */
  public boolean hasNames() {
    return listeners.stream().anyMatch(listener -> !listener.name().equals(Listener.DEFAULT_NAME));
  }

  /** The address told to the clients of the first listener. */
  public Endpoint advertised(int boundPort) {
    return advertise != null ? advertise : Objects.requireNonNull(listen).withPort(boundPort);
  }

  /** Partitions of a topic that is created without a number. */
  public int defaultPartitions() {
    return Math.max(1, autoCreatePartitions);
  }

  /** Whether other machines can reach the port. */
  public boolean isBeyondLoopback() {
    return listeners.stream().anyMatch(listener -> !listener.listen().isLoopback());
  }
}
