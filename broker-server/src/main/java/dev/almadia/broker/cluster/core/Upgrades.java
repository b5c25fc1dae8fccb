// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.features.FeatureLevels;
import dev.almadia.broker.metadata.core.topics.ReplicationGoals;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.RaiseFeatureLevel;
import dev.almadia.v1.BrokerVersion;
import dev.almadia.v1.ReplicationRaise;
import dev.almadia.v1.Upgrade;
import java.util.List;

/**
 * Describes and finishes a rolling upgrade. The cluster enables a version's features after all
 * brokers run that version. Pure.
 */
public final class Upgrades {
  /** So many raises are listed, which keeps the response below 300 KB. */
  private static final int RAISES_MAX = 1_000;

  private Upgrades() {}

  public static Upgrade describe(MetadataImage image) {
    int available = availableLevel(image);
    Upgrade.Builder upgrade =
        Upgrade.newBuilder()
            .setFeatureLevel(image.featureLevel())
            .setMinimumVersion(FeatureLevels.firstVersionOf(image.featureLevel()))
            .setAvailableLevel(available)
            .setAvailableVersion(FeatureLevels.firstVersionOf(available))
            .addAllBehindBrokerIds(image.brokersBelow(available));
    for (BrokerImage broker : image.brokers().values()) {
      upgrade.addBrokers(
          BrokerVersion.newBuilder()
              .setBrokerId(broker.brokerId())
              .setVersion(broker.version())
              .setFeatureLevel(broker.featureLevel()));
    }
    return upgrade.build();
  }

  /**
   * As {@link #describe}, with the topics that get more replicas.
   *
   * @param defaultFactor this broker's {@code default-replication-factor}
   */
  public static Upgrade describeFinish(MetadataImage image, int defaultFactor) {
    List<ReplicationRaise> raises = ReplicationGoals.reachable(image, defaultFactor);
    int listed = Math.min(raises.size(), RAISES_MAX);
    return describe(image).toBuilder()
        .addAllRaises(raises.subList(0, listed))
        .setMoreRaises(raises.size() - listed)
        .build();
  }

  /**
   * The command that finishes the upgrade. It changes nothing if none is in progress.
   *
   * @param defaultFactor this broker's {@code default-replication-factor}
   */
  public static Decision<MetadataCommand> finish(
      MetadataImage image, int defaultFactor, long nowMs) {
    int available = availableLevel(image);
    String version = FeatureLevels.firstVersionOf(available);
    List<Integer> behind = image.brokersBelow(available);
    if (!behind.isEmpty()) {
      BrokerError error = ClusterErrors.versionTooOld(behind, version);
      return Decision.refuse(error);
    }
    return Decision.accept(
        MetadataCommand.newBuilder()
            .setTimeMs(nowMs)
            .setRaiseFeatureLevel(
                RaiseFeatureLevel.newBuilder()
                    .setLevel(available)
                    .setVersion(version)
                    .setDefaultReplicationFactor(ReplicationGoals.brokerDefault(defaultFactor)))
            .build());
  }

  /**
   * The command that raises an old cluster to the floor. It is refused while a broker is behind.
   */
  public static MetadataCommand raiseToFloor(long nowMs) {
    return MetadataCommand.newBuilder()
        .setTimeMs(nowMs)
        .setRaiseFeatureLevel(
            RaiseFeatureLevel.newBuilder()
                .setLevel(FeatureLevels.OLDEST)
                .setVersion(FeatureLevels.firstVersionOf(FeatureLevels.OLDEST)))
        .build();
  }

  /** Capped at the newest level that this software knows. */
  private static int availableLevel(MetadataImage image) {
    int highest =
        image.brokers().values().stream().mapToInt(BrokerImage::featureLevel).max().orElse(0);
    return Math.max(image.featureLevel(), Math.min(highest, FeatureLevels.NEWEST));
  }
}
