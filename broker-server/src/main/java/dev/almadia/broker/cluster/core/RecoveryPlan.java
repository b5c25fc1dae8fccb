// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.OperationKind;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.internal.v1.LostReplica;
import dev.almadia.internal.v1.OperationRecord;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.internal.v1.StartRecovery;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.v1.RecoverAction;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * The plan of an unsafe recovery. Pure; computed from the surviving brokers' reports.
 *
 * @param raftGroups those without a quorum, by id, so the metadata group comes first
 * @param confirm a text that confirms only this plan
 */
public record RecoveryPlan(LostDisks disks, List<RaftGroupRecovery> raftGroups, String confirm) {
  private static final int HASH_CHARS = 12;

  public RecoveryPlan {
    raftGroups = List.copyOf(raftGroups);
  }

  /** Plans a recovery, unless a survivor is silent or a running broker has lost nothing. */
  public static Decision<RecoveryPlan> of(LostDisks disks) {
    return disks.checkNamed().then(ok -> disks.checkReports()).then(ok -> plan(disks));
  }

  private static Decision<RecoveryPlan> plan(LostDisks disks) {
    List<RaftGroupRecovery> raftGroups =
        Stream.concat(
                Stream.of(MetadataImage.METADATA_GROUP),
                disks.image().partitionsByRaftGroup().keySet().stream())
            .map(id -> RaftGroupRecovery.of(disks, id))
            .filter(Objects::nonNull)
            .toList();
    for (int broker : disks.running()) {
      if (raftGroups.stream().noneMatch(one -> one.lostOn().contains(broker))) {
        return LostDisks.refuse(
            broker,
            "is alive, and no partition lacks its majority for a replica that it has lost: unsafe"
                + " recovery is for disks that are lost for good; leave it out, or decommission it"
                + " to remove it");
      }
    }
    for (RaftGroupRecovery one : raftGroups) {
      if (isMetadata(one) && one.survivor() == null) {
        return Decision.refuse(
            ClusterErrors.quorumAtRisk(
                "The metadata cannot be recovered, and " + one.loss(), "metadata", 1));
      }
    }
    return Decision.accept(new RecoveryPlan(disks, raftGroups, confirm(disks, raftGroups)));
  }

  private static boolean isMetadata(RaftGroupRecovery raftGroup) {
    return raftGroup.raftGroupId() == MetadataImage.METADATA_GROUP;
  }

  /** The metadata group, if it is forced. */
  public List<RaftGroupRecovery> metadata() {
    return raftGroups.stream().filter(RecoveryPlan::isMetadata).toList();
  }

  /** The partitions with this action. */
  public List<RaftGroupRecovery> partitions(RecoverAction action) {
    return raftGroups.stream().filter(one -> !isMetadata(one) && one.action() == action).toList();
  }

  /** The partition of one of this plan's Raft groups, other than the metadata group. */
  public PartitionOfTopic partitionOf(RaftGroupRecovery raftGroup) {
    return Objects.requireNonNull(disks.image().partitionOf(raftGroup.raftGroupId()));
  }

  /**
   * Whether the plan changes a Raft group, or gives up a disk that the cluster waits for. A disk
   * that nothing needs is not given up: its broker may only be down.
   */
  public boolean hasEffect() {
    return raftGroups.stream().anyMatch(one -> one.action() != RecoverAction.RECOVER_ACTION_NONE)
        || (!disks.incarnations().isEmpty()
            && (!raftGroups.isEmpty() || disks.down().stream().anyMatch(this::isNeeded)));
  }

  private boolean isNeeded(int broker) {
    return !DiskNeed.of(disks.image(), broker, disks.reports()).neededFor().isEmpty();
  }

  /** The command that gives the disks up. */
  public StartRecovery start(String requestedBy) {
    MetadataImage image = disks.image();
    StartRecovery.Builder start = StartRecovery.newBuilder().addAllLostBrokerIds(disks.down());
    OperationRecord.Builder operation =
        start
            .getOperationBuilder()
            .setKind(OperationKind.RECOVER.apiName())
            .setRequestedBy(requestedBy);
    for (RaftGroupRecovery one : raftGroups) {
      if (!isMetadata(one) && one.action() != RecoverAction.RECOVER_ACTION_NONE) {
        List<Integer> brokers = partitionOf(one).partition().replicas();
        operation
            .addMovesBuilder()
            .setGroupId(one.raftGroupId())
            .addAllBrokerIds(brokers)
            .addAllExpectedBrokerIds(brokers);
      }
      one.unusable().forEach(id -> start.addLostReplicas(replica(one.raftGroupId(), id)));
    }
    start.addAllDisks(image.disks()).addAllRunningBrokerIds(disks.running());
    if (!metadata().isEmpty()) {
      image.partitionsByRaftGroup().values().forEach(one -> addForgotten(one.partition(), start));
    }
    return start.setMessage(message(requestedBy, operation.getMovesCount())).build();
  }

  /** A Raft group may have got members from entries of the metadata that are lost. */
  private void addForgotten(PartitionImage partition, StartRecovery.Builder start) {
    RecoveryCandidate.of(disks, partition.raftGroupId()).stream()
        .map(RecoveryCandidate::config)
        .flatMap(config ->
            Stream.concat(RaftGroupRecovery.membersOf(config).stream(), config.barred().stream()))
        .filter(id -> !partition.present().contains(id))
        .filter(id -> ReplicaId.life(id) >= partition.lives().getOrDefault(ReplicaId.broker(id), 0))
        .distinct()
        .forEach(id -> start.addForgottenReplicas(replica(partition.raftGroupId(), id)));
  }

  private static LostReplica replica(long raftGroupId, int replicaId) {
    return LostReplica.newBuilder().setGroupId(raftGroupId).setReplicaId(replicaId).build();
  }

  private String message(String requestedBy, int partitions) {
    return "unsafe recovery by "
        + requestedBy
        + ": "
        + (disks.down().isEmpty()
            ? ""
            : "brokers " + disks.down() + " are given up with their disks; ")
        + (disks.running().isEmpty()
            ? ""
            : "brokers " + disks.running() + " keep only their present disks; ")
        + (partitions == 1 ? "1 partition goes" : partitions + " partitions go")
        + " on with what is left";
  }

  /**
   * The highest offset that a partition is known to have reached, by the metadata and by what is
   * left of its replicas.
   */
  public long knownEnd(RaftGroupRecovery raftGroup) {
    PartitionOfTopic placed = partitionOf(raftGroup);
    int number = placed.partition().partition();
    long end = TopicTiering.restoreInPlace(placed.topic().config(), number).getStartOffset();
    for (String group : disks.image().queueGroups().keySet()) {
      QueueImage queue = QueueImage.find(disks.image(), group, placed.topic().name());
      end = Math.max(end, queue == null ? 0 : queue.start(number).getOffset());
    }
    return Math.max(
        end, highest(raftGroup, one -> Math.max(one.getHighWatermark(), one.getEndOffset())));
  }

  /** The highest term in what is left of a partition's replicas. */
  public long knownTerm(RaftGroupRecovery raftGroup) {
    return highest(raftGroup, ReplicaReport::getTerm);
  }

  private long highest(RaftGroupRecovery raftGroup, ToLongFunction<ReplicaReport> value) {
    return disks.reports().values().stream()
        .map(held -> held.get(raftGroup.raftGroupId()))
        .filter(Objects::nonNull)
        .mapToLong(value)
        .max()
        .orElse(0);
  }

  /** A confirmation token that is valid only for these disks, replicas and log ends. */
  private static String confirm(LostDisks disks, List<RaftGroupRecovery> raftGroups) {
    StringBuilder all = new StringBuilder().append(disks.down()).append(disks.image().disks());
    for (RaftGroupRecovery one : raftGroups) {
      all.append('|').append(one.raftGroupId()).append(one.action());
      // A repair may change which of two equal logs is chosen. That changes no loss.
      one.candidates().forEach(each -> all.append(each.replicaId()).append(each.isUsable()));
      all.append(one.unusable());
      one.replaced().forEach(log -> all.append(log.getToIndex()).append(','));
      RecoveryCandidate survivor = one.survivor();
      if (survivor != null) {
        all.append('/')
            .append(survivor.report().getLastTerm())
            .append('/')
            .append(survivor.report().getLastIndex());
      }
    }
    StringBuilder text = new StringBuilder("lose");
    disks.named().forEach(id -> text.append('-').append(id));
    return text.append('-').append(hash(all.toString())).toString();
  }

  private static String hash(String text) {
    try {
      byte[] digest =
          MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
      return HexFormat.of().formatHex(digest).substring(0, HASH_CHARS);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }
}
