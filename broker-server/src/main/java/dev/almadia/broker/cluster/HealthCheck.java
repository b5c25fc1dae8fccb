// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.ReplicaReports.Reports;
import dev.almadia.broker.cluster.core.CatchUpProgress;
import dev.almadia.broker.cluster.core.InSyncReplicas;
import dev.almadia.broker.cluster.core.Upgrades;
import dev.almadia.broker.cluster.core.health.AdvisoryRules;
import dev.almadia.broker.cluster.core.health.BackupFindings;
import dev.almadia.broker.cluster.core.health.BrokerReading;
import dev.almadia.broker.cluster.core.health.DamageFindings;
import dev.almadia.broker.cluster.core.health.DiskFindings;
import dev.almadia.broker.cluster.core.health.MemoryRules;
import dev.almadia.broker.cluster.core.health.Obstacles;
import dev.almadia.broker.cluster.core.health.RepairHints;
import dev.almadia.broker.cluster.core.health.ShortfallHints;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.FormerDisk;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.internal.v1.Obstacle;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.internal.v1.SegmentReport;
import dev.almadia.raft.link.DiskReport;
import dev.almadia.v1.Finding;
import dev.almadia.v1.GetClusterHealthResponse;
import dev.almadia.v1.Severity;
import dev.almadia.v1.Upgrade;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds problems in the cluster, from the metadata and the replicas' reports. {@code almadia
 * explain} describes each code.
 */
final class HealthCheck {
  /** Findings of one code that are listed individually; the rest are only counted. */
  private static final int NAMED_MAX = 20;

  private static final long LATE_MS_MAX = TimeUnit.HOURS.toMillis(1);

  private final ControlContext context;
  private final Router router;
  private final DiskGuard disk;
  private final MetadataImage image;
  private final Reports reports;
  private final List<Finding> findings = new ArrayList<>();
  private final List<Finding> outsiders = new ArrayList<>();

  /** The under-replicated partitions, by the hint that fits them. */
  private final Map<String, List<PartitionOfTopic>> underReplicated = new TreeMap<>();

  private int lostCount;
  private int failingCount;
  private final BackupFindings backup = new BackupFindings();

  HealthCheck(
      ControlContext context, Router router, DiskGuard disk, MetadataImage image, Reports reports) {
    this.context = context;
    this.router = router;
    this.disk = disk;
    this.image = image;
    this.reports = reports;
  }

  GetClusterHealthResponse run(Map<Integer, BrokerReading> readings) {
    RepairHints.joined(reports.refusals())
        .forEach((broker, obstacle) -> findings.add(Obstacles.finding(broker, obstacle)));
    Obstacle own = reports.refusals().get(context.brokerId());
    if (own == null || own.getCode().equals(Obstacles.ACCESS_OUTDATED)) {
      // One that is not in the cluster yet knows nothing of the others.
      checkMetadata();
      checkBrokers();
      checkPartitions();
    }
    readings.forEach(this::checkDisk);
    readings.forEach((broker, reading) -> backup.addCatalog(broker, reading.status().getCatalog()));
    if (context.hasStoreInData()) {
      backup.addStoreInData(image);
    }
    backup.addUnfinishedRestore(image);
    findings.addAll(backup.findings());
    findings.sort(Comparator.comparingInt((Finding finding) -> -finding.getSeverityValue()));
    return GetClusterHealthResponse.newBuilder()
        .setHealthy(findings.isEmpty())
        .addAllFindings(findings)
        .addAllNotes(notes())
        .addAllNotes(outsiders)
        .addAllNotes(MemoryRules.apply(readings))
        .addAllNotes(AdvisoryRules.ofMissingTopics(image, readings))
        .addAllNotes(backup.notes())
        .addAllNotes(backup.storeNotes())
        .addAllNotes(AdvisoryRules.ofUncompactedTopics(image))
        .build();
  }

  /**
   * An unfinished upgrade is only a note: it may take any time, and the cluster is still healthy.
   */
  private List<Finding> notes() {
    Upgrade upgrade = Upgrades.describe(image);
    if (upgrade.getAvailableLevel() <= upgrade.getFeatureLevel()) {
      return List.of();
    }
    List<Integer> behind = upgrade.getBehindBrokerIdsList();
    String version = upgrade.getAvailableVersion();
    return List.of(
        Finding.newBuilder()
            .setCode("UPGRADE_UNFINISHED")
            .setResource("cluster")
            .setMessage(
                "the upgrade to "
                    + version
                    + " is not finished"
                    + (behind.isEmpty()
                        ? ", though all brokers run it"
                        : "; still older: " + ClusterErrors.named(behind).toLowerCase(Locale.ROOT)))
            .setHint(
                behind.isEmpty()
                    ? "once you no longer need to roll back: almadia cluster upgrade finish"
                    : "upgrade the others, one by one; see: almadia cluster upgrade status")
            .build());
  }

  private void checkDisk(int broker, BrokerReading reading) {
    DiskFindings.ofDamage(broker, reading.status().getLastingDamage()).ifPresent(findings::add);
    if (broker == context.brokerId() ? disk.isLow() : reading.isDiskLow()) {
      add(
          "DISK_LOW",
          Severity.SEVERITY_CRITICAL,
          "brokers/" + broker,
          "the disk of broker " + broker + " is nearly full; it takes no records, and reads go on",
          "free space, delete topics, or lower disk-reserve-bytes with care");
    }
  }

  private void checkMetadata() {
    int leader = router.leaderOf(MetadataImage.METADATA_GROUP).brokerId();
    ReplicaReport report = reports.of(leader, MetadataImage.METADATA_GROUP);
    ReplicaReport leading =
        CatchUpProgress.leaderOf(
            image.metadataGroup().voterBrokers().stream()
                .map(broker -> reports.of(broker, MetadataImage.METADATA_GROUP))
                .filter(Objects::nonNull)
                .toList());
    // The router remembers the last leader, also after it has died or stepped down.
    boolean hasLeader =
        (leader != 0 && report == null && context.isReachable(leader)) || leading != null;
    Set<InSyncReplicas.State> causes =
        leading == null
            ? Set.of()
            : reports.shortfall(
                MetadataImage.METADATA_GROUP,
                List.copyOf(image.metadataGroup().voterBrokers()),
                leading);
    if (!causes.isEmpty()) {
      add(
          "UNDER_REPLICATED",
          Severity.SEVERITY_WARNING,
          "metadata",
          "the metadata group has too few in-sync replicas",
          ShortfallHints.of(causes));
    }
    if (!hasLeader) {
      add(
          "METADATA_NO_LEADER",
          Severity.SEVERITY_CRITICAL,
          "metadata",
          "the metadata group has no leader; topics cannot be created or changed",
          Obstacles.noLeaderHint(
              image.metadataGroup().voterBrokers().stream()
                  .filter(broker -> !reports.answered(broker))
                  .toList()));
    }
    for (int broker : image.brokers().keySet()) {
      ReplicaReport own = reports.of(broker, MetadataImage.METADATA_GROUP);
      if (own != null
          && !DamageFindings.problemOf(own).isEmpty()
          && !reports.refusals().containsKey(broker)) {
        findings.add(DamageFindings.ofMetadata(image, broker, own));
      }
    }
    for (int broker : image.metadataGroup().voterBrokers()) {
      if (!image.brokers().containsKey(broker)) {
        add(
            "BROKER_NOT_REGISTERED",
            Severity.SEVERITY_WARNING,
            "brokers/" + broker,
            "broker " + broker + " should vote on metadata and has never registered",
            "start it, or check its log");
      }
    }
  }

  private void checkBrokers() {
    Map<Integer, WaitingBrokers.Waiting> waiting = context.waiting().current();
    waiting.forEach((broker, one) -> {
      String linked = context.linkedDisk(broker);
      if (!image.brokers().containsKey(broker)
          || !(linked.isEmpty() || linked.equals(one.incarnation()))) {
        // The cluster lacks nothing without it.
        outsiders.add(
            Obstacles.finding(broker, one.obstacle()).toBuilder().clearSeverity().build());
      }
    });
    for (BrokerImage member : image.brokers().values()) {
      int broker = member.brokerId();
      DiskReport ofDisk = context.diskOf(broker);
      if (ofDisk != null) {
        DiskFindings.of(broker, ofDisk).ifPresent(findings::add);
      }
      if (waiting.containsKey(broker) && !reports.answered(broker)) {
        findings.add(Obstacles.finding(broker, waiting.get(broker).obstacle()));
      } else if (!reports.answered(broker) || !context.isReachable(broker)) {
        add(
            "BROKER_UNREACHABLE",
            Severity.SEVERITY_WARNING,
            "brokers/" + broker,
            "broker " + broker + " does not answer broker " + context.brokerId(),
            image.wasGivenUp(broker, member.incarnation())
                ? "its disk was given up as lost, so start it on an empty data directory, or remove it: almadia brokers decommission ID"
                : "start it, or check the network between them; if it ends again, the last line of its log says what to do");
      }
    }
  }

  private void checkPartitions() {
    List<PartitionOfTopic> leaderless = new ArrayList<>();
    List<PartitionOfTopic> late = new ArrayList<>();
    List<PartitionOfTopic> unsaved = new ArrayList<>();
    for (PartitionOfTopic partition : image.partitionsByRaftGroup().values()) {
      ReplicaReport leader = Partitions.leaderOf(partition, reports);
      if (leader == null) {
        leaderless.add(partition);
      } else {
        checkSegments(partition, leader.getSegments(), late);
        backup.addLeader(partition, leader.getSegments());
        if (BackupFindings.isLate(leader.getSegments())) {
          unsaved.add(partition);
        }
      }
      for (int broker : partition.partition().replicas()) {
        ReplicaReport report = reports.of(broker, partition.partition().raftGroupId());

        if (report != null && !DamageFindings.problemOf(report).isEmpty()) {
          addProblem(partition, broker, report);
        }
        if (report != null) {
          backup.addReplica(partition, broker, report.getSegments());
        }
      }
      addShortfall(partition, leader);
    }
    checkFormerDisks(leaderless);
    addAll(
        leaderless,
        "NO_LEADER",
        Severity.SEVERITY_CRITICAL,
        "has no leader; it takes no writes and serves no reads",
        image.brokers().size() == 1
            ? "wait; if this lasts, follow the finding about its replica"
            : "start the brokers of its replicas; if their disks are lost for good: almadia partitions"
                + " unsafe-recover --help");
    addAll(
        late,
        "COMPACTION_LATE",
        Severity.SEVERITY_WARNING,
        "has waited for compaction for over an hour",
        "raise segment-rate, or compact less often");
    addAll(
        unsaved,
        "UPLOADS_LATE",
        Severity.SEVERITY_WARNING,
        "is over ten minutes behind with its uploads",
        "check the object store, and the network to it; the records stay on the disks meanwhile");
    underReplicated.forEach((hint, partitions) ->
        addAll(
            partitions,
            "UNDER_REPLICATED",
            Severity.SEVERITY_WARNING,
            "has too few in-sync replicas",
            hint));
  }

  private void addShortfall(PartitionOfTopic partition, @Nullable ReplicaReport leader) {
    Set<InSyncReplicas.State> causes = Partitions.shortfall(partition, leader, reports);
    if (!causes.isEmpty()) {
      underReplicated
          .computeIfAbsent(ShortfallHints.of(causes), hint -> new ArrayList<>())
          .add(partition);
    }
  }

  /** A broker that runs on the wrong disk looks healthy, so the finding must name it. */
  private void checkFormerDisks(List<PartitionOfTopic> leaderless) {
    for (int broker : image.brokers().keySet()) {
      List<FormerDisk> disks =
          image.formerDisks().stream().filter(one -> one.brokerId() == broker).toList();
      leaderless.stream()
          .filter(placed ->
              reports.answered(broker)
                  && disks.stream()
                      .anyMatch(
                          one -> one.replicas().containsKey(placed.partition().raftGroupId())))
          .findFirst()
          .map(placed ->
              Obstacles.ofFormerDisk(
                  broker, placed.topic().name() + "/" + placed.partition().partition()))
          .ifPresent(obstacle -> findings.add(Obstacles.finding(broker, obstacle)));
    }
  }

  private void checkSegments(
      PartitionOfTopic partition, SegmentReport report, List<PartitionOfTopic> late) {
    String name =
        "partition "
            + partition.partition().partition()
            + " of topic '"
            + partition.topic().name()
            + "'";
    if (report.getLost() > 0 && lostCount++ < NAMED_MAX) {
      add(
          "SEGMENT_LOST",
          Severity.SEVERITY_CRITICAL,
          nameOf(partition),
          "no replica of "
              + name
              + " has an intact copy of some records from offset "
              + report.getMissingFromOffset()
              + " to "
              + (report.getMissingToOffset() - 1),
          "put the file back from a backup, or give those records up: "
              + RepairHints.giveUp(partition)
              + "; see: almadia explain SEGMENT_LOST");
    } else if (!report.getProblem().isEmpty() && failingCount++ < NAMED_MAX) {
      add(
          "SEGMENTS_FAILING",
          Severity.SEVERITY_WARNING,
          nameOf(partition),
          name + " cannot roll or compact: " + report.getProblem(),
          "fix that cause, which may lie in a disk or in the object store; it is tried again every few seconds");
    } else if (report.getLateMs() > LATE_MS_MAX) {
      late.add(partition);
    }
  }

  private void addProblem(PartitionOfTopic partition, int broker, ReplicaReport report) {
    String problem = report.getProblem();
    if (report.getNewerVersion()) {
      add(
          "REPLICA_NEEDS_UPGRADE",
          Severity.SEVERITY_CRITICAL,
          nameOf(partition) + "/replicas/" + broker,
          "the replica on broker " + broker + " does not run: " + problem,
          "install that version on broker " + broker + "; the replica then resumes");
      return;
    }
    SortedMap<Integer, ReplicaReport> replicas = new TreeMap<>();
    for (int holder : partition.partition().replicas()) {
      ReplicaReport found = reports.of(holder, partition.partition().raftGroupId());
      if (found != null) {
        replicas.put(holder, found);
      }
    }
    findings.add(DamageFindings.ofPartition(partition, broker, replicas));
  }

  private void addAll(
      List<PartitionOfTopic> partitions, String code, Severity severity, String what, String hint) {
    int named = Math.min(partitions.size(), NAMED_MAX);
    // The coordinators' partitions would fill the list before any of the users'.
    partitions.sort(
        Comparator.comparing(partition -> TopicNames.isInternal(partition.topic().name())));
    for (PartitionOfTopic partition : partitions.subList(0, named)) {
      add(
          code,
          severity,
          nameOf(partition),
          "partition "
              + partition.partition().partition()
              + " of topic '"
              + partition.topic().name()
              + "' "
              + what,
          hint);
    }
    if (partitions.size() > named) {
      add(
          code,
          severity,
          "topics",
          (partitions.size() - named) + " more partitions: each " + what,
          hint);
    }
  }

  private static String nameOf(PartitionOfTopic partition) {
    return "topics/"
        + partition.topic().name()
        + "/partitions/"
        + partition.partition().partition();
  }

  private void add(String code, Severity severity, String resource, String message, String hint) {
    findings.add(
        Finding.newBuilder()
            .setCode(code)
            .setSeverity(severity)
            .setResource(resource)
            .setMessage(message)
            .setHint(hint)
            .build());
  }
}
