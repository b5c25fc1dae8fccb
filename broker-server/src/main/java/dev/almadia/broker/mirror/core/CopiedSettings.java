// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror.core;

import com.google.common.base.Splitter;
import com.google.common.collect.Maps;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.metadata.core.topics.TopicMirrors;
import dev.almadia.broker.metadata.core.topics.TopicMirrors.Scope;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a mirrored topic takes from its original on an Almadia source, and what it then lacks.
 *
 * @param batchBytesMax the limit of this cluster's brokers
 */
public record CopiedSettings(Mirror mirror, Topic original, long batchBytesMax) {
  private static final int UPSTREAM_CLUSTERS_MAX = 16;

  /** The clusters that a topic's records are known to come through, the nearest first. */
  static List<String> upstreamOf(TopicConfig config) {
    return Splitter.on(',')
        .omitEmptyStrings()
        .splitToList(
            TopicImage.isMirrored(config) ? config.getMirroredFrom().getUpstreamClusterIds() : "");
  }

  /** What the copy tells its own mirrors, so that they can recognize a circle. */
  public String upstream() {
    return Stream.concat(
            Stream.of(mirror.getSourceClusterId()), upstreamOf(original.getConfig()).stream())
        .distinct()
        .limit(UPSTREAM_CLUSTERS_MAX)
        .collect(Collectors.joining(","));
  }

  public Scope scope() {
    return mirror.getWhole() ? Scope.WHOLE : Scope.KAFKA;
  }

  /** The topic with the original's settings and labels. Its local ones stay. */
  public Topic applyTo(Topic here) {
    return applyTo(here, scope());
  }

  private Topic applyTo(Topic here, Scope scope) {
    TopicConfig.Builder config = here.getConfig().toBuilder();
    TopicMirrors.copy(original.getConfig(), config, scope);
    config.setMaxBatchBytes(Math.min(config.getMaxBatchBytes(), batchBytesMax));
    return here.toBuilder()
        .setConfig(config)
        .clearLabels()
        .putAllLabels(Maps.filterKeys(here.getLabelsMap(), key -> !scope.hasLabel(key)))
        .putAllLabels(Maps.filterKeys(original.getLabelsMap(), scope::hasLabel))
        .build();
  }

  /** What the original has, and the topic lacks even after {@link #applyTo}. */
  public List<String> leftOutOf(Topic here) {
    List<String> leftOut = new ArrayList<>();
    List<String> local =
        TopicMirrors.differences(applyTo(here), applyTo(here, Scope.WHOLE), Scope.WHOLE);
    if (!local.isEmpty()) {
      leftOut.add(
          "these settings differ from the source's, and are not mirrored: "
              + String.join(", ", local)
              + "; at feature level 4, run: almadia mirrors alter "
              + mirror.getMirror()
              + " --whole");
    }
    TopicConfig there = original.getConfig();
    if (there.getMaxBatchBytes() > batchBytesMax) {
      leftOut.add(
          "max.batch.bytes falls from "
              + there.getMaxBatchBytes()
              + " to "
              + batchBytesMax
              + "; raise the brokers' max-batch-bytes");
    }
    if (TopicTiering.isOn(there) && !TopicTiering.isOn(here.getConfig())) {
      leftOut.add(
          "tiering is not mirrored; without tiering=on, all records stay on the disks here");
    }
    if (TopicConfigs.isSynced(there) && !TopicConfigs.isSynced(here.getConfig())) {
      leftOut.add("durability is not mirrored; it is synced on the source, and buffered here");
    }
    if (TopicConfigs.checkKnownSettings(there).isRefused()) {
      leftOut.add("the source has settings of a later version; upgrade this cluster");
    }
    return leftOut;
  }
}
