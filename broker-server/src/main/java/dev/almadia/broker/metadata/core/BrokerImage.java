// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.internal.v1.BrokerRegistration;
import dev.almadia.internal.v1.KafkaListenerAddress;
import dev.almadia.v1.BrokerState;
import java.util.List;

/**
 * A broker as metadata knows it.
 *
 * @param brokerId id, above 0
 * @param incarnation made with its data directory, lost with it
 * @param endpoint public address, host:port
 * @param internalEndpoint address for brokers, host:port
 * @param httpEndpoint address of the HTTP port, empty if off
 * @param kafkaEndpoint address of the first Kafka listener, empty if off
 * @param kafkaListeners all Kafka listeners; empty if the only one has no name, and before the
 *     cluster stores them
 * @param version version of its software
 * @param zone rack, room or availability zone; empty if none
 * @param state what it is to do; never unspecified
 * @param featureLevel highest feature level that its software has
 * @param tls whether it has certificates
 * @param certificateFingerprint SHA-256 of its certificate's key; empty if it has none, or a shared
 *     one
 */
public record BrokerImage(
    int brokerId,
    String incarnation,
    String endpoint,
    String internalEndpoint,
    String httpEndpoint,
    String kafkaEndpoint,
    List<KafkaListenerAddress> kafkaListeners,
    String version,
    String zone,
    BrokerState state,
    int featureLevel,
    boolean tls,
    String certificateFingerprint) {
  static BrokerImage of(BrokerRegistration broker, BrokerState state) {
    return new BrokerImage(
        broker.getBrokerId(),
        broker.getIncarnation(),
        broker.getEndpoint(),
        broker.getInternalEndpoint(),
        broker.getHttpEndpoint(),
        broker.getKafkaEndpoint(),
        List.copyOf(broker.getKafkaListenersList()),
        broker.getVersion(),
        broker.getZone(),
        state,
        broker.getFeatureLevel(),
        broker.getTls(),
        broker.getCertificateFingerprint());
  }

  /** Whether this registration would change nothing. */
  public boolean matches(BrokerRegistration broker) {
    return equals(of(broker, state));
  }

  /** The registration that gives this image. */
  public BrokerRegistration registration() {
    return BrokerRegistration.newBuilder()
        .setBrokerId(brokerId)
        .setIncarnation(incarnation)
        .setEndpoint(endpoint)
        .setInternalEndpoint(internalEndpoint)
        .setHttpEndpoint(httpEndpoint)
        .setKafkaEndpoint(kafkaEndpoint)
        .addAllKafkaListeners(kafkaListeners)
        .setVersion(version)
        .setZone(zone)
        .setFeatureLevel(featureLevel)
        .setTls(tls)
        .setCertificateFingerprint(certificateFingerprint)
        .build();
  }

  /** Whether it may lead and be given replicas. */
  public boolean isActive() {
    return state == BrokerState.BROKER_STATE_ACTIVE;
  }

  /** Whether it is to give all replicas away. */
  public boolean isDecommissioning() {
    return state == BrokerState.BROKER_STATE_DECOMMISSIONING;
  }

  /** The state for people: active, draining or decommissioning. */
  public String stateName() {
    return switch (state) {
      case BROKER_STATE_DRAINING -> "draining";
      case BROKER_STATE_DECOMMISSIONING -> "decommissioning";
      case BROKER_STATE_ACTIVE, BROKER_STATE_UNSPECIFIED, UNRECOGNIZED -> "active";
    };
  }

  public BrokerImage withState(BrokerState changed) {
    return new BrokerImage(
        brokerId,
        incarnation,
        endpoint,
        internalEndpoint,
        httpEndpoint,
        kafkaEndpoint,
        kafkaListeners,
        version,
        zone,
        changed,
        featureLevel,
        tls,
        certificateFingerprint);
  }
}
