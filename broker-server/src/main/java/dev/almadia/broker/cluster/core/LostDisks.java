// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.broker.cluster.core.health.Obstacles;
import dev.almadia.broker.cluster.core.health.RepairHints;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.raft.core.config.ReplicaId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;

/**
 * Which disks and replicas an unsafe recovery may treat as lost. A named broker that is down loses
 * all its disks. One that runs keeps its registered disk, and loses its former ones. A replica that
 * is only missing from the reports is never lost. Pure.
 *
 * @param named the brokers that the operator has named
 * @param linked by broker that runs: the incarnation of its disk
 * @param reports by broker and Raft group; a broker that did not answer is not in it
 */
public record LostDisks(
    MetadataImage image,
    NavigableSet<Integer> named,
    Map<Integer, String> linked,
    Map<Integer, Map<Long, ReplicaReport>> reports) {

  /** Checks the named brokers. It needs no reports. */
  public Decision<Ok> checkNamed() {
    if (named.isEmpty()) {
      return Decision.refuse(
          Errors.invalid("lost_broker_ids", "", "must name the brokers that are lost for good"));
    }
    for (int broker : named) {
      if (!image.brokers().containsKey(broker)) {
        return Decision.refuse(ClusterErrors.brokerNotFound(broker, image.brokers().keySet()));
      }
      if (isUnregistered(broker)) {
        return refuse(
            broker,
            "is alive, on a disk that it ran on before, and that disk may have what is missing; wait"
                + " until it has registered, or leave it out of the lost brokers");
      }
    }
    return Decision.ok();
  }

  /** The brokers that must answer, because any of them might hold more than all others. */
  public List<Integer> survivors() {
    return image.brokers().keySet().stream()
        .filter(id -> linked.containsKey(id) || !isGone(id))
        .toList();
  }

  /** Checks the answers of the {@link #survivors}. */
  Decision<Ok> checkReports() {
    for (int broker : survivors()) {
      Map<Long, ReplicaReport> held = reports.get(broker);
      if (held == null) {
        return refuse(
            broker,
            named.contains(broker)
                ? "is alive, but does not answer; try again"
                : "does not answer and is not among the lost ones: it may hold more than all others;"
                    + " bring it back, or name it as lost"
                    + (running().isEmpty()
                        ? " too"
                        : "; of the named brokers, " + running() + " are alive"));
      }
      if (held.values().stream().anyMatch(ReplicaReport::getNewerVersion)) {
        return refuse(
            broker,
            "has replicas that only a newer version can read: install it there first, as they"
                + " may hold more than all others");
      }
    }
    return Decision.ok();
  }

  static <T> Decision<T> refuse(int broker, String why) {
    return Decision.refuse(
        ClusterErrors.quorumAtRisk("Broker " + broker + " " + why, "brokers/" + broker, 1));
  }

  /** The named brokers that lose their registered disks. One that waits on a new disk is down. */
  public List<Integer> down() {
    return named.stream().filter(id -> !linked.containsKey(id)).toList();
  }

  /** The named brokers that keep their registered disks. */
  public List<Integer> running() {
    return named.stream().filter(linked::containsKey).toList();
  }

  /** The incarnations of the disks that the recovery gives up. */
  public List<String> incarnations() {
    return named.stream().flatMap(id -> incarnationsOf(id).stream()).toList();
  }

  private List<String> incarnationsOf(int broker) {
    List<String> disks = new ArrayList<>();
    image.formerDisksOf(broker).forEach(disk -> disks.add(disk.incarnation()));
    if (!linked.containsKey(broker) && !image.wasGivenUp(broker, registered(broker))) {
      disks.add(registered(broker));
    }
    return disks;
  }

  /** One line for each broker that loses a disk. */
  public List<String> lines() {
    List<String> lines = new ArrayList<>();
    for (int broker : named) {
      int count = incarnationsOf(broker).size();
      String disks = count == 1 ? "the disk" : "the " + count + " disks";
      if (count > 0) {
        lines.add(
            linked.containsKey(broker)
                ? disks + " that broker " + broker + " ran on before; it keeps its present one"
                : disks + " that broker " + broker + " ran on; it can return only with a new one");
      }
    }
    return lines;
  }

  /** Why a member without an intact replica in the reports is not lost; empty if it is. */
  String doubt(long raftGroupId, int replicaId) {
    int broker = ReplicaId.broker(replicaId);
    String who = "broker " + broker;
    boolean isNamed = named.contains(broker);
    if (image.formerDisksOf(broker).stream()
        .anyMatch(disk -> Objects.equals(disk.replicas().get(raftGroupId), replicaId))) {
      return isNamed
          ? ""
          : "a disk that "
              + who
              + " ran on before has a replica; start it on that disk, or name it as lost too";
    }
    if (isGone(broker)) {
      return "";
    }
    if (isUnregistered(broker)) {
      // It cannot register before the metadata has a leader.
      return raftGroupId == MetadataImage.METADATA_GROUP
          ? ""
          : who + " has not registered its disk yet; recover again when it has";
    }
    if (isDamaged(raftGroupId, broker)) {
      return isNamed
          ? ""
          : who
              + " has a damaged replica; "
              + (reportOf(raftGroupId, broker).getConfig().isEmpty()
                  ? startHint(raftGroupId) + "; or "
                  : "")
              + nameHint(raftGroupId);
    }
    return replicaOn(raftGroupId, broker) == replicaId
        ? who + " has not opened its replica yet; recover again when it has"
        : "";
  }

  boolean isDamaged(long raftGroupId, int broker) {
    return !reportOf(raftGroupId, broker).getProblem().isEmpty();
  }

  private ReplicaReport reportOf(long raftGroupId, int broker) {
    return reports
        .getOrDefault(broker, Map.of())
        .getOrDefault(raftGroupId, ReplicaReport.getDefaultInstance());
  }

  /** The command that also names each broker with a damaged replica of a Raft group. */
  String nameHint(long raftGroupId) {
    NavigableSet<Integer> all = new TreeSet<>(named);
    reports.keySet().stream().filter(broker -> isDamaged(raftGroupId, broker)).forEach(all::add);
    return "name that broker as lost too: " + Obstacles.recover(List.copyOf(all));
  }

  /** How a replica that did not start can keep its intact records. */
  String startHint(long raftGroupId) {
    PartitionOfTopic placed = image.partitionOf(raftGroupId);
    boolean hasRanges =
        reports.keySet().stream()
            .anyMatch(broker -> reportOf(raftGroupId, broker).getDamageCount() > 0);
    return (placed != null && hasRanges ? "run '" + RepairHints.giveUp(placed) + "', or " : "")
        + "stop that broker and run '"
        + RepairHints.repair("DIR")
        + "'";
  }

  /** The replica that the metadata expects on a broker's registered disk; 0 for none. */
  int replicaOn(long raftGroupId, int broker) {
    PartitionOfTopic placed = image.partitionOf(raftGroupId);
    return placed == null
        ? ReplicaId.of(broker, image.metadataGroup().lifeOf(broker))
        : placed.partition().replicaOn(broker);
  }

  /** Whether the broker has no registered disk after this recovery. */
  private boolean isGone(int broker) {
    return !image.brokers().containsKey(broker)
        || image.wasGivenUp(broker, registered(broker))
        || (named.contains(broker) && !linked.containsKey(broker));
  }

  private boolean isUnregistered(int broker) {
    return linked.containsKey(broker) && !registered(broker).equals(linked.get(broker));
  }

  private String registered(int broker) {
    return Objects.requireNonNull(image.brokers().get(broker)).incarnation();
  }
}
