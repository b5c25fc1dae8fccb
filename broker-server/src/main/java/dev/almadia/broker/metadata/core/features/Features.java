// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.features;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.v1.ErrorReason;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** Tells which features a cluster has enabled. */
public final class Features {
  /**
   * The features up to the floor have no gates. Clients of the previous release look for these
   * names.
   */
  private static final List<String> UNGATED =
      List.of(
          "reset-request-ids",
          "log-time-correction",
          "transactions",
          "security",
          "topic-growth",
          "kafka",
          "payload-files",
          "large-states",
          "large-batches",
          "segments",
          "kafka-transactions",
          "kafka-consumer-protocol",
          "passwords",
          "acls",
          "sleeping-groups",
          "metadata-checkpoints",
          "object-store",
          "queues",
          "move-preconditions",
          "unique-topic-ids",
          "full-acls",
          "unfinished-passes",
          "pinned-restores",
          "lineage",
          "index-checksums",
          "partition-restores",
          "long-configs",
          "negative-offsets",
          "long-names",
          "job-control",
          "numbered-record-ids",
          "metadata-rebuilds",
          "queue-backups",
          "disk-recovery",
          "skipped-ids",
          "rebuilds",
          "returning-disks",
          "schemas",
          "mirrors",
          "entry-repairs",
          "lost-batches",
          "readonly-override",
          "confluent-framing",
          "whole-mirrors",
          "quota-defaults",
          "owners",
          "give-backs",
          "subscription-starts",
          "group-expiry",
          "producer-deletion",
          "replaced-ids",
          "compressed-catalogs",
          "manifest-pages",
          "adopted-settings",
          "kafka-listeners",
          "topic-defaults");

  private Features() {}

  /**
   * Whether the cluster has all features that have no gate. Until then, a broker only runs Raft and
   * registers. It is also false early in a replay of the metadata.
   */
  public static boolean reachesFloor(MetadataImage image) {
    return image.featureLevel() >= FeatureLevels.OLDEST;
  }

  public static boolean isUsed(Feature feature, MetadataImage image) {
    return feature.level() <= image.featureLevel();
  }

  /** The names of the enabled features. */
  public static List<String> namesOf(MetadataImage image) {
    return Stream.concat(
            reachesFloor(image) ? UNGATED.stream() : Stream.empty(),
            Arrays.stream(Feature.values())
                .filter(feature -> isUsed(feature, image))
                .map(Feature::apiName))
        .toList();
  }

  /**
   * Refuses if the feature is not enabled yet. Call it before proposing an entry, command or field
   * that older brokers do not know.
   */
  public static Decision<Ok> check(Feature feature, MetadataImage image) {
    if (isUsed(feature, image)) {
      return Decision.ok();
    }
    String version = FeatureLevels.firstVersionOf(feature.level());
    List<Integer> behind = image.brokersBelow(feature.level());
    return Decision.refuse(
        BrokerError.of(
            ErrorReason.ERROR_REASON_FEATURE_NOT_ENABLED,
            "The cluster does not use '"
                + feature.apiName()
                + "' yet: "
                + (behind.isEmpty()
                    ? "all brokers run " + version + " or later; finish the upgrade"
                    : ClusterErrors.named(behind) + " must first be upgraded to " + version),
            "feature",
            feature.apiName(),
            "needs_version",
            version,
            "broker_ids",
            behind.toString()));
  }
}
