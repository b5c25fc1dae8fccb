// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.health;

import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.SafeText;
import dev.almadia.codec.text.Quantities;
import dev.almadia.v1.Finding;
import dev.almadia.v1.GetClusterHealthResponse;
import dev.almadia.v1.MirrorGap;
import dev.almadia.v1.MirrorGapKind;
import dev.almadia.v1.MirrorNote;
import dev.almadia.v1.MirrorTopicOrBuilder;
import dev.almadia.v1.MirrorTopicState;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** The metadata leader's findings about mirrors. None makes the cluster unhealthy. */
public final class MirrorFindings {
  private static final long LAG_MS_MAX = TimeUnit.MINUTES.toMillis(5);

  /** A busy copy can be some seconds behind for a while, so gaps get more time than the lag. */
  private static final long INCOMPLETE_MS_MAX = TimeUnit.MINUTES.toMillis(15);

  private MirrorFindings() {}

  /**
   * The finding about a topic, if there is one.
   *
   * @param ageMs stands in for the lag until the first copy is whole
   */
  public static Optional<Finding> of(String mirror, MirrorTopicOrBuilder status, long ageMs) {
    String topic = status.getTopic();
    for (MirrorNote note : status.getNotesList()) {
      if (status.getState() == MirrorTopicState.MIRROR_TOPIC_STATE_SKIPPED) {
        return finding("MIRROR_STOPPED", mirror, topic, "has not begun: " + note.getMessage());
      }
      if (MirrorCode.stops(note)) {
        return finding("MIRROR_STOPPED", mirror, topic, "has stopped at " + note.getMessage());
      }
      if (MirrorCode.SOURCE_WRITTEN.isOf(note)) {
        return finding(
            "MIRROR_SOURCE_WRITTEN", mirror, topic, "has ended, but " + note.getMessage());
      }
    }
    boolean follows =
        status.getState() == MirrorTopicState.MIRROR_TOPIC_STATE_FOLLOWING
            && status.getPartitionsCount() == status.getPartitionCount();
    long lagMs = status.hasLagMs() ? status.getLagMs() : ageMs;
    return follows && lagMs > LAG_MS_MAX
        ? finding("MIRROR_LAGGING", mirror, topic, "lags by " + Quantities.seconds(lagMs / 1000))
        : Optional.empty();
  }

  /**
   * The finding about a gap, if there is one. Only a gap of one topic is quoted, because others may
   * name what the reader may not see.
   *
   * @param lastedMs how long its topic has been incomplete
   */
  public static Optional<Finding> of(String mirror, MirrorGap gap, long lastedMs) {
    String topic = SafeText.of(gap.getTopic());
    MirrorNote note = gap.getNote();
    String what =
        "is incomplete: "
            + (topic.isEmpty() || !gap.getGroup().isEmpty() ? note.getCode() : note.getMessage());
    if (MirrorCode.isLoss(note)) {
      return finding("MIRROR_DIFFERS", mirror, topic, "may differ at " + note.getMessage());
    }
    if (gap.getKind() == MirrorGapKind.MIRROR_GAP_KIND_BLOCKED) {
      return finding("MIRROR_STOPPED", mirror, topic, what);
    }
    return gap.getKind() == MirrorGapKind.MIRROR_GAP_KIND_BEHIND && lastedMs > INCOMPLETE_MS_MAX
        ? finding("MIRROR_LAGGING", mirror, topic, what)
        : Optional.empty();
  }

  /** The finding about a mirrored topic with a group that does not follow. */
  public static Finding ofGroups(String mirror, String topic) {
    return finding(
            "MIRROR_GROUP_DETACHED", mirror, topic, "does not copy the position of every group")
        .orElseThrow();
  }

  /** The topic is empty for the whole mirror. */
  private static Optional<Finding> finding(String code, String mirror, String topic, String what) {
    return Optional.of(
        Finding.newBuilder()
            .setCode(code)
            .setResource(topic.isEmpty() ? "cluster" : "topics/" + topic)
            .setMessage(
                (topic.isEmpty() ? "mirror '" + mirror : "the mirror of topic '" + topic)
                    + "' "
                    + what)
            .setHint(("almadia mirrors describe " + mirror + " " + topic).strip())
            .build());
  }

  /** Keeps the first findings of each code, one for each topic, and counts the others. */
  public static List<Finding> bounded(List<Finding> all) {
    FindingList found = new FindingList();
    Set<List<String>> seen = new HashSet<>();
    for (Finding one : all) {
      if (seen.add(List.of(one.getCode(), one.getHint()))) {
        found.add(one.getCode(), one.getResource(), one.getMessage(), one.getHint());
      }
    }
    return found.toList();
  }

  /** Adds the findings in these readings to a cluster's health, with a check if it has mirrors. */
  public static GetClusterHealthResponse.Builder addTo(
      GetClusterHealthResponse.Builder health, Collection<BrokerReading> readings, int mirrors) {
    if (mirrors > 0) {
      Map<Boolean, List<Finding>> byLag =
          readings.stream()
              .flatMap(reading -> reading.status().getLoad().getMirrorFindingsList().stream())
              .distinct()
              .collect(Collectors.partitioningBy(one -> one.getCode().equals("MIRROR_LAGGING")));
      List<Finding> warnings = byLag.getOrDefault(false, List.of());
      health
          .addAllAdvisories(byLag.get(true))
          .addAllWarnings(warnings)
          .addChecksBuilder()
          .setName("mirrors")
          .setSummary(Quantities.count(mirrors, "mirror"))
          .addAllWarningCodes(warnings.stream().map(Finding::getCode).distinct().toList());
    }
    return health;
  }
}
