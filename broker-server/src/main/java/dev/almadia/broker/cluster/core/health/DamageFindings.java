// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.health;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.partition.core.repair.DamageTexts;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.v1.DamagedRange;
import dev.almadia.v1.Finding;
import dev.almadia.v1.Severity;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;

/** Tells operators what a replica cannot read, and what is still served. Pure. */
public final class DamageFindings {
  private DamageFindings() {}

  /** What is wrong with a replica, its log or its segments, in one line; empty if nothing is. */
  public static String problemOf(ReplicaReport report) {
    List<DamagedRange> ranges = report.getDamageList();
    return ranges.isEmpty()
        ? report.getProblem()
        : (report.getProblem().isEmpty() ? "" : report.getProblem() + "; ")
            + "it cannot read "
            + DamageTexts.of(ranges);
  }

  /** The finding for a replica that has a {@link #problemOf problem}. */
  public static Finding ofPartition(
      PartitionOfTopic placed, int brokerId, SortedMap<Integer, ReplicaReport> replicas) {
    ReplicaReport report = Objects.requireNonNull(replicas.get(brokerId));
    boolean serves = report.getProblem().isEmpty() && !report.getBlocked();
    return critical()
        .setResource(placed.resource() + "/replicas/" + brokerId)
        .setMessage(
            "the replica of "
                + placed.topic().name()
                + "/"
                + placed.partition().partition()
                + " on broker "
                + brokerId
                + (serves
                    ? " is damaged, and serves its other records: "
                    : " is damaged and not served: ")
                + problemOf(report))
        .setHint(
            report.getDamageList().isEmpty() || report.getHeld()
                ? RepairHints.ofPartition(placed, report, replicas)
                : RepairHints.ofEntries(placed)
                    + (report.getProblem().isEmpty() || replicas.size() == 1
                        ? ""
                        : "; if the partition stays without a leader: "
                            + RepairHints.recoverAll(replicas)))
        .build();
  }

  /** The finding for a broker that still serves with a damaged replica of the metadata. */
  public static Finding ofMetadata(MetadataImage image, int brokerId, ReplicaReport report) {
    boolean isAlone = image.brokers().size() == 1;
    return critical()
        .setResource("metadata/replicas/" + brokerId)
        .setMessage(
            "broker " + brokerId + " has a damaged replica of the metadata: " + problemOf(report))
        .setHint(
            report.getProblem().isEmpty()
                ? RepairHints.ofMetadataEntries(isAlone)
                : RepairHints.ofMetadata(brokerId, isAlone))
        .build();
  }

  private static Finding.Builder critical() {
    return Finding.newBuilder().setCode("REPLICA_DAMAGED").setSeverity(Severity.SEVERITY_CRITICAL);
  }
}
