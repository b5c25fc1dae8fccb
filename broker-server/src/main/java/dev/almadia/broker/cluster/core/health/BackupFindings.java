// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.health;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.internal.v1.CatalogReport;
import dev.almadia.internal.v1.SegmentReport;
import dev.almadia.v1.Finding;
import dev.almadia.v1.Severity;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Gathers what a check of the cluster's health says about the object store. One thread. */
public final class BackupFindings {
  private static final int NAMED_MAX = 20;
  private static final long LATE_MS_MAX = TimeUnit.MINUTES.toMillis(10);
  private static final String OTHER_HISTORY_HINT =
      "restore what you need of them, then run 'almadia store discard-other-histories'; see: almadia explain OTHER_HISTORY";

  private final List<Finding> findings = new ArrayList<>();
  private final List<Finding> storeNotes = new ArrayList<>();
  private final Set<Integer> withoutStore = new HashSet<>();
  private final Map<String, Long> copyBytes = new TreeMap<>();
  private final Set<String> waitingSweeps = new TreeSet<>();
  private final Map<String, Integer> foreignObjects = new TreeMap<>();
  private int lostCount;

  public static boolean isLate(SegmentReport leader) {
    return leader.getUploadLateMs() > LATE_MS_MAX;
  }

  public void addLeader(PartitionOfTopic partition, SegmentReport report) {
    String topic = partition.topic().name();
    if (report.getCopyBytes() > 0) {
      copyBytes.merge(topic, report.getCopyBytes(), Long::sum);
    }
    if (report.getForeignObjects() > 0) {
      foreignObjects.merge(topic, report.getForeignObjects(), Integer::sum);
    }
    if (report.getSweepWaits()) {
      waitingSweeps.add(topic);
    }
  }

  public void addReplica(PartitionOfTopic partition, int broker, SegmentReport report) {
    addFailure(broker, "topic '" + partition.topic().name() + "'", report.getStoreProblem());
    if (!report.getObjectProblem().isEmpty() && lostCount++ < NAMED_MAX) {
      findings.add(
          finding(
              "OBJECT_LOST",
              Severity.SEVERITY_CRITICAL,
              partition.resource(),
              "partition "
                  + partition.partition().partition()
                  + " of topic '"
                  + partition.topic().name()
                  + "' has lost the object with "
                  + report.getObjectProblem()
                  + (report.getLostObjects() > 1
                      ? "; and " + (report.getLostObjects() - 1) + " more"
                      : ""),
              "a replica that has the file uploads it again. If this persists, restore the object or give those records up: "
                  + RepairHints.giveUp(partition)
                  + "; see: almadia explain OBJECT_LOST"));
    }
  }

  public void addCatalog(int broker, CatalogReport report) {
    addFailure(broker, "the metadata backup", report.getProblem());
    if (report.getBackupAgeMs() > LATE_MS_MAX) {
      findings.add(
          finding(
              "UPLOADS_LATE",
              Severity.SEVERITY_WARNING,
              "cluster",
              "the metadata backup has lacked a tiered partition for over ten minutes, so a restore would lack it",
              "check the object store, and the network to it"));
    }
    if (report.getForeignObjects() > 0) {
      findings.add(
          finding(
              "OTHER_HISTORY",
              Severity.SEVERITY_WARNING,
              "cluster",
              "the object store has metadata backups or folders from a diverged timeline of this cluster ("
                  + report.getForeignObjects()
                  + "), so nothing is deleted there",
              OTHER_HISTORY_HINT));
    }
  }

  /** Reports the topics that wait for a cluster's restore, which may have been interrupted. */
  public void addUnfinishedRestore(MetadataImage image) {
    List<TopicImage> waiting =
        image.topics().values().stream().filter(TopicImage::awaitsOffsets).toList();
    if (waiting.isEmpty()) {
      return;
    }
    TopicImage first = waiting.get(0);
    findings.add(
        finding(
            "RESTORE_UNFINISHED",
            Severity.SEVERITY_WARNING,
            "cluster",
            "groups and Kafka's clients wait for the restored offsets of topic '"
                + first.name()
                + "'"
                + (waiting.size() > 1 ? " and " + (waiting.size() - 1) + " more" : ""),
            "unless it still runs, repeat 'almadia cluster restore' with its options; see: almadia explain RESTORE_UNFINISHED"));
  }

  /** Notes that the store lies in the data directory, if a topic uses it. */
  public void addStoreInData(MetadataImage image) {
    if (image.topics().values().stream()
        .anyMatch(topic -> TopicTiering.wasEverOn(topic.config()))) {
      storeNotes.add(
          finding(
              "NO_BACKUP",
              Severity.SEVERITY_UNSPECIFIED,
              "cluster",
              "the object store lies in the broker's data directory, so it is no backup and frees no disk",
              "move it elsewhere: almadia explain NO_BACKUP"));
    }
  }

  public List<Finding> storeNotes() {
    return storeNotes;
  }

  private void addFailure(int broker, String subject, String problem) {
    if (!problem.isEmpty() && withoutStore.add(broker)) {
      findings.add(
          finding(
              "OBJECT_STORE_FAILING",
              Severity.SEVERITY_WARNING,
              "brokers/" + broker,
              subject + " on broker " + broker + ": " + problem,
              "fix the cause; the broker tries again every few seconds, and keeps the records on its disk"));
    }
  }

  public List<Finding> findings() {
    return Stream.concat(
            findings.stream(),
            foreignObjects.entrySet().stream()
                .limit(NAMED_MAX)
                .map(topic ->
                    finding(
                        "OTHER_HISTORY",
                        Severity.SEVERITY_WARNING,
                        "topics/" + topic.getKey(),
                        "the folders of topic '"
                            + topic.getKey()
                            + "' in the object store have segments or manifests from a diverged timeline ("
                            + topic.getValue()
                            + "), which may be the only copy of some records",
                        OTHER_HISTORY_HINT)))
        .toList();
  }

  /** A copy may take any time, and the cluster is healthy meanwhile. */
  public List<Finding> notes() {
    return Stream.concat(
            copyBytes.entrySet().stream()
                .limit(NAMED_MAX)
                .map(topic ->
                    finding(
                        "RESTORE_COPYING",
                        Severity.SEVERITY_UNSPECIFIED,
                        "topics/" + topic.getKey(),
                        "topic '"
                            + topic.getKey()
                            + "' has yet to copy "
                            + topic.getValue()
                            + " bytes from the source of its restore",
                        "keep the source's folder in the object store until this finding clears")),
            waitingSweeps.stream()
                .limit(NAMED_MAX)
                .map(topic ->
                    finding(
                        "RESTORE_COPYING",
                        Severity.SEVERITY_UNSPECIFIED,
                        "topics/" + topic,
                        "unneeded objects of topic '"
                            + topic
                            + "' stay in the object store, because a topic that was restored from it may read them",
                        "they go when that topic has copied them; it may be in another cluster")))
        .toList();
  }

  private static Finding finding(
      String code, Severity severity, String resource, String message, String hint) {
    return Finding.newBuilder()
        .setCode(code)
        .setSeverity(severity)
        .setResource(resource)
        .setMessage(message)
        .setHint(hint)
        .build();
  }
}
