// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import dev.almadia.broker.cluster.ControlContext;
import dev.almadia.broker.cluster.core.Upgrades;
import dev.almadia.broker.cluster.core.health.Obstacles;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.features.FeatureLevels;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.Obstacle;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.FinishUpgradeRequest;
import io.grpc.Deadline;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises a cluster with the data of an old release to {@link FeatureLevels#OLDEST}, once every
 * broker has registered with a version that has that level. Until then it says what is missing.
 * Timer thread, unless a method says otherwise.
 */
public final class LevelFloor {
  private static final Logger LOG = LoggerFactory.getLogger(LevelFloor.class);

  /** A raise takes at most so long, and is then tried again. */
  private static final long CALL_MS = 1_000;

  private final ControlContext context;
  private final Parts parts;
  private Deadline pause;
  private String logged = "";

  /**
   * The dependencies.
   *
   * @param isCaughtUp whether the metadata is replayed; a replay passes through all earlier levels
   * @param peerLevels by broker, the newest feature level of the version that it runs
   */
  public record Parts(
      Router router,
      Forwarder forwarder,
      BooleanSupplier isCaughtUp,
      Map<Integer, Integer> peerLevels) {}

  public LevelFloor(ControlContext context, Parts parts) {
    this.context = context;
    this.parts = parts;
    this.pause = context.deadlineAfter(0);
  }

  /** Why the cluster stays below the floor; null if it is not known to be below. Any thread. */
  public @Nullable Obstacle obstacle() {
    MetadataImage image = context.image();
    if (Features.reachesFloor(image)) {
      return null;
    }
    List<Integer> oldPeers =
        parts.peerLevels().entrySet().stream()
            .filter(peer -> peer.getValue() < FeatureLevels.OLDEST)
            .map(Map.Entry::getKey)
            .toList();
    if (!oldPeers.isEmpty()) {
      return Obstacles.ofOldPeers(context.brokerId(), oldPeers);
    }
    return isKnownBelow()
        ? Obstacles.ofOldCluster(context.brokerId(), image.brokersBelow(FeatureLevels.OLDEST))
        : null;
  }

  /** Whether the replayed metadata is below the floor. Any thread. */
  public boolean isKnownBelow() {
    if (!parts.isCaughtUp().getAsBoolean()) {
      return false;
    }
    MetadataImage image = context.image();
    return !image.clusterId().isEmpty() && !Features.reachesFloor(image);
  }

  /** Whether brokers of the previous release serve while this one cannot. Any thread. */
  public boolean leavesServingToOthers() {
    return isKnownBelow() && parts.peerLevels().containsValue(FeatureLevels.OLDEST);
  }

  public void turn() {
    Obstacle obstacle = obstacle();
    if (obstacle == null || !pause.isExpired()) {
      return;
    }
    pause = context.deadlineAfter(CALL_MS);
    warnOnce(Obstacles.withHint(obstacle));
    if (!isKnownBelow() || !context.image().brokersBelow(FeatureLevels.OLDEST).isEmpty()) {
      return;
    }
    int leaderId = parts.router().leaderOf(MetadataImage.METADATA_GROUP).brokerId();
    if (leaderId == context.brokerId()) {
      follow(context.proposeMetadata(Upgrades.raiseToFloor(context.wallMillis())));
    } else if (parts.peerLevels().getOrDefault(leaderId, 0) == FeatureLevels.OLDEST) {
      follow(finishEarlierUpgrade(leaderId));
    }
  }

  /** A leader of the previous release raises no level unasked, and none above its own. */
  private CompletableFuture<?> finishEarlierUpgrade(int leaderId) {
    return parts
        .forwarder()
        .unary(
            Forwarder.Destination.of(leaderId).onBehalfOf(Caller.SYSTEM),
            ClusterServiceGrpc.getFinishUpgradeMethod(),
            FinishUpgradeRequest.getDefaultInstance(),
            Forwarder.Effect.WRITE_ONCE,
            context.deadlineAfter(CALL_MS));
  }

  private static void follow(CompletableFuture<?> raise) {
    Async.whenDone(
        raise,
        (_, thrown) -> {
          if (thrown != null) {
            LOG.warn("the feature level is not raised yet: {}", Async.errorOf(thrown).message());
          }
        });
  }

  private void warnOnce(String line) {
    if (!line.equals(logged)) {
      logged = line;
      LOG.warn("{}", line);
    }
  }
}
