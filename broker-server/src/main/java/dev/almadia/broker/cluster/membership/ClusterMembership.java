// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import dev.almadia.broker.cluster.ControlContext;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataResult;
import dev.almadia.broker.metadata.core.features.FeatureLevels;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerIdentity;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.BrokerRegistration;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.InitCluster;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.RegisterBrokerRequest;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this broker registered. The first metadata leader creates the cluster id; each broker
 * stores that id in its data directory and registers its addresses. Every turn does what the
 * metadata still lacks, so failed steps need no retry logic. Timer thread only.
 */
public final class ClusterMembership {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterMembership.class);
  private static final long CALL_MS = 3000;
  private static final long VERSION_MASK = 0xF000;
  private static final long VERSION_4 = 0x4000;
  private static final long VARIANT = 1L << 63;

  private final ControlContext context;
  private final BrokerIdentity identity;
  private final Router router;
  private final Forwarder forwarder;
  private final SecurityState security;
  private final BrokerRegistration registration;
  private final Consumer<Throwable> fatal;
  // Written on the timer thread and by the call's end, read on the timer thread.
  private volatile boolean calling;
  private volatile String lastProblem = "";

  public ClusterMembership(
      Parts parts, BrokerRegistration registration, Consumer<Throwable> fatal) {
    this.context = parts.context();
    this.identity = parts.identity();
    this.router = parts.router();
    this.forwarder = parts.forwarder();
    this.security = parts.security();
    this.registration = registration;
    this.fatal = fatal;
  }

  /** The dependencies of the membership. */
  public record Parts(
      ControlContext context,
      BrokerIdentity identity,
      Router router,
      Forwarder forwarder,
      SecurityState security) {}

  /** Whether metadata know this broker as it is now. */
  public boolean isRegistered() {
    BrokerImage known = context.image().brokers().get(context.brokerId());
    return known != null
        && known.incarnation().equals(registration.getIncarnation())
        && known.endpoint().equals(registration.getEndpoint())
        && known.internalEndpoint().equals(registration.getInternalEndpoint())
        && known.httpEndpoint().equals(registration.getHttpEndpoint())
        && known.kafkaEndpoint().equals(registration.getKafkaEndpoint())
        && known.version().equals(registration.getVersion())
        && known.featureLevel() == registration.getFeatureLevel()
        && known.tls() == security.hasCerts()
        && known.zone().equals(registration.getZone());
  }

  public void turn() {
    MetadataImage image = context.image();
    keepClusterId(image);
    if (calling || context.isStopping()) {
      return;
    }
    Route route = router.routeMetadata(Hop.PROXY);
    BrokerRegistration current = security.addTo(registration);
    boolean isOutdated =
        !isRegistered() || hasOtherCertificate(image, current) || hasOtherListeners(image);
    if (route instanceof Route.Local && image.clusterId().isEmpty()) {
      follow(
          context.proposeMetadata(
              command()
                  .setInitCluster(
                      InitCluster.newBuilder()
                          .setClusterId(newClusterId())
                          .setFeatureLevel(registration.getFeatureLevel())
                          .setFeatureVersion(
                              FeatureLevels.firstVersionOf(registration.getFeatureLevel()))
                          .setSecured(security.isEnforced())
                          .putAllFormedWith(identity.formedWith()))
                  .build()));
    } else if (isOutdated && route instanceof Route.Local) {
      follow(context.proposeMetadata(command().setRegisterBroker(current).build()));
    } else if (isOutdated && route instanceof Route.Forward forward) {
      follow(
          forwarder.unary(
              Forwarder.Destination.of(forward.brokerId()),
              BrokerServiceGrpc.getRegisterBrokerMethod(),
              RegisterBrokerRequest.newBuilder().setBroker(current).build(),
              Forwarder.Effect.WRITE,
              context.deadlineAfter(CALL_MS)));
    }
  }

  /** Not part of {@link #isRegistered}, because a renewal must not make the broker unready. */
  private static boolean hasOtherCertificate(MetadataImage image, BrokerRegistration current) {
    BrokerImage known = image.brokers().get(current.getBrokerId());
    return known != null
        && !known.certificateFingerprint().equals(current.getCertificateFingerprint());
  }

  /**
   * Not part of {@link #isRegistered}, because the metadata stores no listeners below the floor.
   */
  private boolean hasOtherListeners(MetadataImage image) {
    BrokerImage known = image.brokers().get(context.brokerId());
    return known != null
        && Features.reachesFloor(image)
        && !known.kafkaListeners().equals(registration.getKafkaListenersList());
  }

  private void keepClusterId(MetadataImage image) {
    if (image.clusterId().isEmpty() || identity.clusterId().equals(image.clusterId())) {
      return;
    }
    try {
      identity.setClusterId(image.clusterId());
      LOG.info("belongs to cluster {}", image.clusterId());
    } catch (RuntimeException e) {
      fatal.accept(e);
    }
  }

  /** A UUID from the broker's random source. */
  private String newClusterId() {
    long high = (draw() & ~VERSION_MASK) | VERSION_4;
    long low = (draw() >>> 2) | VARIANT;
    return new UUID(high, low).toString();
  }

  private long draw() {
    long bits = 0;
    for (int i = 0; i < Long.BYTES; i++) {
      bits = (bits << Byte.SIZE) | context.random(1 << Byte.SIZE);
    }
    return bits;
  }

  private MetadataCommand.Builder command() {
    return MetadataCommand.newBuilder().setTimeMs(context.wallMillis());
  }

  private void follow(CompletableFuture<?> call) {
    calling = true;
    Async.whenDone(
        call,
        (answer, thrown) -> {
          calling = false;
          if (thrown != null) {
            report(thrown);
          } else if (answer instanceof MetadataResult result && result.outcome().isRefused()) {
            report(new BrokerException(result.outcome().error()));
          }
        });
  }

  /** Logged when it begins or changes; the next turn tries again. */
  private void report(Throwable thrown) {
    BrokerError error = Statuses.errorOf(thrown);
    String problem = error == null ? String.valueOf(thrown.getMessage()) : error.message();
    if (!problem.equals(lastProblem)) {
      lastProblem = problem;
      LOG.warn("not a member of the cluster yet: {}", problem);
    }
  }
}
