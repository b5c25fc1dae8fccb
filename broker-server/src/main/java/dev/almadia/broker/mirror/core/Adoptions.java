// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror.core;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.internal.v1.CheckSourceResponse;
import dev.almadia.internal.v1.StoredMirror;
import dev.almadia.v1.GetTopicResponse;
import dev.almadia.v1.ListMirrorsResponse;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.TopicConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Decides whether a mirror may take over a topic that exists here. An empty text is no obstacle.
 */
public final class Adoptions {
  private Adoptions() {}

  /**
   * A topic of the source.
   *
   * @param shown has no topic if the source shows only what Kafka's protocol has
   * @param mirrors the source's own; empty unless {@link #needsMirrors}
   */
  public record Counterpart(
      SourceTopic topic, Decision<GetTopicResponse> shown, Decision<ListMirrorsResponse> mirrors) {
    public boolean isMirrored() {
      return !shown.isRefused() && TopicImage.isMirrored(config());
    }

    /** Whether only the source's list of mirrors tells where the topic comes from. */
    public boolean needsMirrors() {
      return isMirrored() && CopiedSettings.upstreamOf(config()).isEmpty();
    }

    private TopicConfig config() {
      return shown.value().getTopic().getConfig();
    }

    String circle(String clusterId) {
      Decision<?> answers = shown.then(found -> mirrors);
      if (answers.isRefused()) {
        return "the source does not say whether it mirrors this topic from here: "
            + answers.error().message();
      }
      Stream<String> listed =
          mirrors.value().getMirrorsList().stream()
              .filter(mirror -> mirror.getMirrorId() == config().getMirroredFrom().getMirrorId())
              .map(Mirror::getSourceClusterId);
      return Stream.concat(listed, CopiedSettings.upstreamOf(config()).stream())
              .anyMatch(clusterId::equals)
          ? "the source's topic is a copy of this one, and a circle of mirrors takes no writes. Leave"
              + " it out, or promote it on the source first"
          : "";
    }
  }

  /** Why a topic cannot follow with the records that it has, and what to do. */
  public static String obstacle(
      String clusterId,
      Mirror mirror,
      TopicImage topic,
      Counterpart there,
      CheckSourceResponse checked) {
    String circle = there.circle(clusterId);
    if (!circle.isEmpty()) {
      return circle;
    }
    String difference = difference(topic, there, checked);
    return difference.isEmpty()
        ? ""
        : difference
            + ". If that may pass, repeat --adopt. Otherwise save what you need, and run 'almadia mirrors alter "
            + mirror.getMirror()
            + " --copy-anew "
            + topic.name()
            + "'";
  }

  private static String difference(
      TopicImage topic, Counterpart there, CheckSourceResponse checked) {
    if (topic.partitions().size() > there.topic().partitions().size()) {
      return "it has more partitions than the source's topic";
    }
    List<String> obstacles = new ArrayList<>();
    GetTopicResponse shown = there.shown().value();
    if (shown.hasTopic()
        && TopicCompaction.isOn(topic.config())
        && !TopicCompaction.isOn(shown.getTopic().getConfig())) {
      obstacles.add("compaction is on only here, so it may lack records that the source keeps");
    }
    for (PartitionImage partition : topic.partitions()) {
      String obstacle =
          checked.getObstaclesOrDefault(partition.raftGroupId(), "it has no leader here");
      if (!obstacle.isEmpty()) {
        obstacles.add("partition " + partition.partition() + ": " + obstacle);
      }
    }
    return MirrorStatus.listOf(obstacles, MirrorStatus.PARTITIONS_NAMED_MAX, "; ");
  }

  /** Finds a topic whose records a person may replace with the source's. */
  public static Decision<TopicImage> replaceable(
      MetadataImage image, StoredMirror stored, Counterpart there) {
    String name = there.topic().name();
    TopicImage topic = image.topic(name);
    if (topic == null || TopicNames.isInternal(name)) {
      return notReplaced(name, "this cluster has no such topic");
    }
    if (topic.isMirrored()) {
      return MirrorSpecs.topicOf(image, stored.getMirror(), name);
    }
    if (stored.getPromotedTopicsList().contains(name)) {
      return notReplaced(name, "this mirror has promoted it");
    }
    if (!MirrorSpecs.selection(stored.getMirror()).test(name)) {
      return notReplaced(name, "the mirror's patterns do not select it");
    }
    String circle = there.circle(image.clusterId());
    return circle.isEmpty() ? Decision.accept(topic) : notReplaced(name, circle);
  }

  public static <T> Decision<T> notReplaced(String topic, String why) {
    return Decision.refuse(Errors.invalid("copy_anew", topic, "cannot be copied anew: " + why));
  }
}
