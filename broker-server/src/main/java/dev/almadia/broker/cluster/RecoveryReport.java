// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.RaftGroupRecovery;
import dev.almadia.broker.cluster.core.RecoveryCandidate;
import dev.almadia.broker.cluster.core.RecoveryPlan;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.v1.RecoverAction;
import dev.almadia.v1.RecoverCandidate;
import dev.almadia.v1.RecoverPlan;
import dev.almadia.v1.UnsafeRecoverResponse;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;

/** Describes the plan of an unsafe recovery, with what its steps have found out. Any thread. */
final class RecoveryReport {
  private static final int RANGES_MAX = 10;

  private final RecoveryPlan plan;

  /** By Raft group: where a partition that starts anew goes on. */
  private final Map<Long, Long> offsets = new ConcurrentHashMap<>();

  private final Map<Long, String> problems = new ConcurrentSkipListMap<>();
  private final Map<Long, List<String>> lacking = new ConcurrentHashMap<>();
  private volatile boolean knowsGroups;

  RecoveryReport(RecoveryPlan plan) {
    this.plan = plan;
  }

  /** Notes an offset that a partition has reached. The highest one counts. */
  void reached(long raftGroupId, long offset) {
    offsets.merge(raftGroupId, offset, Math::max);
  }

  long offsetOf(long raftGroupId) {
    return offsets.getOrDefault(raftGroupId, 0L);
  }

  /** The offsets include those of all consumer groups. */
  void groupsRead() {
    knowsGroups = true;
  }

  /** Notes what a restore has found missing in the object store. */
  void lacks(long raftGroupId, List<String> lines) {
    lacking.put(raftGroupId, lines);
  }

  void failed(long raftGroupId, String problem) {
    problems.put(raftGroupId, problem);
  }

  boolean hasFailures() {
    return !problems.isEmpty();
  }

  /** One line on the failures. There must be one. */
  String failures() {
    Map.Entry<Long, String> first = problems.entrySet().iterator().next();
    return Objects.requireNonNull(plan.disks().image().partitionOf(first.getKey())).resource()
        + (problems.size() > 1 ? " and " + (problems.size() - 1) + " more" : "")
        + " could not be recovered: "
        + first.getValue()
        + "; remove that cause, and recover again";
  }

  UnsafeRecoverResponse.Builder show() {
    UnsafeRecoverResponse.Builder answer =
        UnsafeRecoverResponse.newBuilder().setConfirm(plan.confirm());
    if (plan.hasEffect()) {
      answer.addAllLostDisks(plan.disks().lines());
    }
    plan.raftGroups().forEach(one -> answer.addPartitions(show(one)));
    return answer;
  }

  private RecoverPlan.Builder show(RaftGroupRecovery one) {
    long id = one.raftGroupId();
    RecoverPlan.Builder shown = RecoverPlan.newBuilder().setAction(one.action());
    if (id != MetadataImage.METADATA_GROUP) {
      PartitionOfTopic placed = plan.partitionOf(one);
      shown.setTopic(placed.topic().name()).setPartition(placed.partition().partition());
    }
    for (RecoveryCandidate candidate : one.candidates()) {
      shown.addCandidates(show(one, candidate));
      shown.setKnownEndOffset(Math.max(shown.getKnownEndOffset(), candidate.endOffset()));
    }
    RecoveryCandidate survivor = one.survivor();
    if (survivor != null) {
      shown.setSurvivorBrokerId(survivor.brokerId()).setKeptEndOffset(survivor.endOffset());
    }
    String problem = problems.get(id);
    if (problem != null) {
      return shown
          .setAction(RecoverAction.RECOVER_ACTION_NONE)
          .setLoss(RecoveryPages.NOT_FORCED + problem);
    }
    return switch (one.action()) {
      case RECOVER_ACTION_RESTORE ->
          shown.setKeptEndOffset(offsetOf(id)).setLoss(one.loss() + restore(id));
      case RECOVER_ACTION_START_EMPTY ->
          shown.setStartOffset(offsetOf(id)).setLoss(one.loss() + emptyStart(id));
      default -> shown.setLoss(one.loss());
    };
  }

  private static RecoverCandidate.Builder show(RaftGroupRecovery one, RecoveryCandidate candidate) {
    return RecoverCandidate.newBuilder()
        .setBrokerId(candidate.brokerId())
        .setState(candidate.state())
        .setLastTerm(candidate.report().getLastTerm())
        .setLastIndex(candidate.report().getLastIndex())
        .setEndOffset(candidate.endOffset())
        .addAllDamage(candidate.report().getDamageList().stream().limit(RANGES_MAX).toList())
        .setSetAside(
            one.replaced().stream()
                .anyMatch(log -> log.getReplica().getReplicaId() == candidate.replicaId()));
  }

  private String restore(long id) {
    return "; it is restored from the object store, and offsets repeat from "
        + (offsets.containsKey(id)
            ? String.valueOf(offsetOf(id))
            : "the end of its uploads, which was not read yet")
        + lacking.getOrDefault(id, List.of()).stream()
            .map(line -> "; " + line)
            .collect(Collectors.joining());
  }

  private String emptyStart(long id) {
    if (MetadataImage.isCoordinator(id)) {
      return "; it starts empty";
    }
    return "; it starts empty at offset "
        + offsetOf(id)
        + (offsetOf(id) == 0
            ? ", because its end is unknown, so offsets repeat"
            : ", the highest known one; any higher offsets repeat")
        + (knowsGroups ? "" : "; consumer groups were not read yet, and may raise that offset");
  }
}
