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
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this broker may serve clients. It must be a member, have replayed its metadata
 * and understand it, be in a cluster that reaches the floor of feature levels, have current
 * permissions, and be neither stopping nor decommissioned. Any thread.
 */
public final class Readiness {
  private static final String PRODUCER_METHODS = "almadia.v1.ProducerService/";
  private static final String CLUSTER_METHODS = "almadia.v1.ClusterService/";

  /** Below the floor, an operator can look at the cluster, but not change it. */
  private static final Pattern CLUSTER_QUERIES =
      Pattern.compile(Pattern.quote(CLUSTER_METHODS) + "(Get|List|Watch|Explain)");

  private final int self;
  private final BrokerIdentity identity;
  private final Facts facts;
  private final LevelFloor floor;

  public Readiness(int self, BrokerIdentity identity, Facts facts, LevelFloor floor) {
    this.self = self;
    this.identity = identity;
    this.facts = facts;
    this.floor = floor;
  }

  /** The inputs of the decision. Any thread. */
  public interface Facts {
    /** The local metadata. */
    MetadataImage image();

    /** Whether the metadata is replayed and names the current disk. */
    boolean isCaughtUp();

    /** Whether the metadata has this broker's current registration. */
    boolean isRegistered();

    /** Refused with the known reason why this broker is not in the cluster. */
    Decision<Ok> admission();

    boolean isStopping();

    /** Refused while the disk is full. */
    Decision<Ok> checkDisk();

    /** Why the metadata needs a newer version; null if it does not. */
    @Nullable String newerMetadata();

    /** The state of the local metadata replica. */
    Obstacles.Metadata metadata();

    /** Why the permissions may be outdated; null if they are current. */
    @Nullable Obstacle outdatedAccess();
  }

  /** Checks whether this broker may serve clients now. */
  public Decision<Ok> check() {
    Decision<Ok> member = checkMember();
    Obstacle outdated = member.isRefused() ? null : facts.outdatedAccess();
    return outdated == null ? member : Decision.refuse(starting(outdated.getMessage()));
  }

  private Decision<Ok> checkMember() {
    if (facts.isStopping()) {
      return Decision.refuse(Errors.stopping(self));
    }
    if (isGivenUp()) {
      return Decision.refuse(ClusterErrors.brokerDecommissioned(self));
    }
    Obstacle obstacle = memberObstacle();
    if (obstacle == null) {
      return Decision.ok();
    }
    // Only an operator ends a wait at the floor, so that refusal names the steps.
    return Decision.refuse(
        starting(
            obstacle.equals(floor.obstacle())
                ? Obstacles.withHint(obstacle)
                : obstacle.getMessage()));
  }

  /** What keeps this broker from serving; null if nothing does, or if it is stopping. */
  public @Nullable Obstacle obstacle() {
    if (facts.isStopping()) {
      return null;
    }
    Obstacle member = memberObstacle();
    return member == null ? facts.outdatedAccess() : member;
  }

  private @Nullable Obstacle memberObstacle() {
    if (isGivenUp()) {
      return Obstacles.ofRefusal(self, ClusterErrors.brokerDecommissioned(self));
    }
    String newer = facts.newerMetadata();
    if (newer != null) {
      return Obstacles.ofNewerMetadata(self, newer);
    }
    if (!isPutBack()) {
      // Read before the floor, which a replay that ends in between may turn out to be below.
      boolean knowsCluster = knowsCluster();
      Obstacle old = floor.obstacle();
      if (old != null || knowsCluster) {
        return old;
      }
    }
    Decision<Ok> admission = facts.admission();
    Obstacles.Metadata metadata = facts.metadata();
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
      boolean isAllowed =
          floor.isKnownBelow()
              ? CLUSTER_QUERIES.matcher(method).lookingAt()
              : method.startsWith(CLUSTER_METHODS);
      return isStarting && isAllowed ? Decision.ok() : serving;
    }
    return method.startsWith(PRODUCER_METHODS) ? facts.checkDisk() : Decision.ok();
  }

  /** Includes the cause, so that an operator need not look for the broker's log. */
  private BrokerError starting(String cause) {
    Decision<Ok> admission = facts.admission();
    BrokerError error =
        BrokerError.of(
                ErrorReason.ERROR_REASON_BROKER_STARTING,
                "B" + cause.substring(1),
                "broker_id",
                self)
            .retryAfter(Errors.RETRY_AFTER_MS);
    return admission.isRefused()
        ? error.with("problem", Statuses.nameOf(admission.error()))
        : error;
  }

  /** Whether the broker is a member of the cluster and may serve. */
  public boolean isReady() {
    return facts.isRegistered() && !check().isRefused();
  }

  /** Whether this disk was given up, according to the local metadata or a peer. */
  private boolean isGivenUp() {
    Decision<Ok> admission = facts.admission();
    return (admission.isRefused()
            && admission.error().reason() == ErrorReason.ERROR_REASON_BROKER_DECOMMISSIONED)
        || facts.image().wasGivenUp(self, identity.incarnation());
  }

  /** Whether this disk was rolled back, so that its data cannot be trusted. */
  private boolean isPutBack() {
    Decision<Ok> admission = facts.admission();
    return admission.isRefused()
        && admission.error().reason() == ErrorReason.ERROR_REASON_DATA_PUT_BACK;
  }

  /** Whether metadata are as new as they can be known to be. */
  private boolean knowsCluster() {
    return facts.isCaughtUp() && facts.image().brokers().containsKey(self);
  }
}
