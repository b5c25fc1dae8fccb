// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import dev.almadia.broker.cluster.core.health.Obstacles;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.routing.BrokerIdentity;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.Obstacle;
import dev.almadia.v1.ErrorReason;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this broker may serve clients. It must be a member, have replayed its metadata
 * and understand it, have current permissions, and be neither stopping nor decommissioned. Any
 * thread.
 */
public final class Readiness {
  private static final String PRODUCER_METHODS = "almadia.v1.ProducerService/";
  private static final String CLUSTER_METHODS = "almadia.v1.ClusterService/";

  private final int self;
  private final BrokerIdentity identity;
  private final Parts parts;

  public Readiness(int self, BrokerIdentity identity, Parts parts) {
    this.self = self;
    this.identity = identity;
    this.parts = parts;
  }

  /**
   * The inputs of the decision.
   *
   * @param image the local metadata
   * @param isCaughtUp whether the metadata is replayed and names the current disk
   * @param isRegistered whether the metadata has this broker's current registration
   * @param admission refused with the known reason why this broker is not in the cluster
   * @param isStopping whether a stop has begun
   * @param checkDisk refused while the disk is full
   * @param newerMetadata why the metadata needs a newer version; null if it does not
   * @param metadata the state of the local metadata replica
   * @param outdatedAccess why the permissions may be outdated; null if they are current
   */
  public record Parts(
      Supplier<MetadataImage> image,
      BooleanSupplier isCaughtUp,
      BooleanSupplier isRegistered,
      Supplier<Decision<Ok>> admission,
      BooleanSupplier isStopping,
      Supplier<Decision<Ok>> checkDisk,
      Supplier<@Nullable String> newerMetadata,
      Supplier<Obstacles.Metadata> metadata,
      Supplier<@Nullable Obstacle> outdatedAccess) {}

  /** Checks whether this broker may serve clients now. */
  public Decision<Ok> check() {
    Decision<Ok> member = checkMember();
    Obstacle outdated = member.isRefused() ? null : parts.outdatedAccess().get();
    return outdated == null ? member : Decision.refuse(starting(outdated));
  }

  private Decision<Ok> checkMember() {
    if (parts.isStopping().getAsBoolean()) {
      return Decision.refuse(Errors.stopping(self));
    }
    if (isGivenUp()) {
      return Decision.refuse(ClusterErrors.brokerDecommissioned(self));
    }
    Obstacle obstacle = memberObstacle();
    return obstacle == null ? Decision.ok() : Decision.refuse(starting(obstacle));
  }

  /** What keeps this broker from serving; null if nothing does, or if it is stopping. */
  public @Nullable Obstacle obstacle() {
    if (parts.isStopping().getAsBoolean()) {
      return null;
    }
    Obstacle member = memberObstacle();
    return member == null ? parts.outdatedAccess().get() : member;
  }

  private @Nullable Obstacle memberObstacle() {
    if (isGivenUp()) {
      return Obstacles.ofRefusal(self, ClusterErrors.brokerDecommissioned(self));
    }
    String newer = parts.newerMetadata().get();
    if (newer != null) {
      return Obstacles.ofNewerMetadata(self, newer);
    }
    if (knowsCluster() && !isPutBack()) {
      return null;
    }
    Decision<Ok> admission = parts.admission().get();
    Obstacles.Metadata metadata = parts.metadata().get();
    // A damaged replica may be the reason why there is no leader to register with.
    boolean isRefused =
        admission.isRefused()
            && (metadata.problem() == null
                || admission.error().reason() != ErrorReason.ERROR_REASON_BROKER_STARTING);
    return isRefused
        ? Obstacles.ofRefusal(self, admission.error())
        : Obstacles.ofMetadata(self, metadata);
  }

  /**
   * Checks whether a method of the public API may be called now. Outdated permissions are left to
   * the access gate, which still admits the {@code admins} setting and the calls of brokers that
   * know better.
   */
  public Decision<Ok> checkMethod(String method) {
    Decision<Ok> serving = checkMember();
    if (serving.isRefused()) {
      boolean isStarting = serving.error().reason() == ErrorReason.ERROR_REASON_BROKER_STARTING;
      return isStarting && method.startsWith(CLUSTER_METHODS) ? Decision.ok() : serving;
    }
    return method.startsWith(PRODUCER_METHODS) ? parts.checkDisk().get() : Decision.ok();
  }

  /** Includes the cause, so that an operator need not look for the broker's log. */
  private BrokerError starting(Obstacle obstacle) {
    Decision<Ok> admission = parts.admission().get();
    BrokerError error =
        BrokerError.of(
                ErrorReason.ERROR_REASON_BROKER_STARTING,
                "B" + obstacle.getMessage().substring(1),
                "broker_id",
                self)
            .retryAfter(Errors.RETRY_AFTER_MS);
    return admission.isRefused()
        ? error.with("problem", Statuses.nameOf(admission.error()))
        : error;
  }

  /** Whether the broker is a member of the cluster and may serve. */
  public boolean isReady() {
    return parts.isRegistered().getAsBoolean() && !check().isRefused();
  }

  /** Whether this disk was given up, according to the local metadata or a peer. */
  private boolean isGivenUp() {
    Decision<Ok> admission = parts.admission().get();
    return (admission.isRefused()
            && admission.error().reason() == ErrorReason.ERROR_REASON_BROKER_DECOMMISSIONED)
        || parts.image().get().wasGivenUp(self, identity.incarnation());
  }

  /** Whether this disk was rolled back, so that its data cannot be trusted. */
  private boolean isPutBack() {
    Decision<Ok> admission = parts.admission().get();
    return admission.isRefused()
        && admission.error().reason() == ErrorReason.ERROR_REASON_DATA_PUT_BACK;
  }

  /** Whether metadata are as new as they can be known to be. */
  private boolean knowsCluster() {
    return parts.isCaughtUp().getAsBoolean() && parts.image().get().brokers().containsKey(self);
  }
}
