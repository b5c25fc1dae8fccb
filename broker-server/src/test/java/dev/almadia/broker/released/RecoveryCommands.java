// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.released;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.internal.v1.Assignment;
import dev.almadia.internal.v1.GroupTarget;
import dev.almadia.internal.v1.LostReplica;
import dev.almadia.internal.v1.RestorePartition;
import dev.almadia.internal.v1.StartEmpty;
import dev.almadia.internal.v1.StartRecovery;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.GroupConfigCodec;
import java.util.List;
import java.util.stream.IntStream;

/** The metadata's entries about restores and unsafe recoveries, stale ones among them. */
final class RecoveryCommands {
  private RecoveryCommands() {}

  static RestorePartition.Builder restore(
      CommandLog log, MetadataImage image, GroupTarget.Builder target) {
    RestorePartition.Builder restore =
        RestorePartition.newBuilder()
            .setGroupId(target.getGroupId())
            .setAssignment(Assignment.newBuilder().addAllBrokerIds(target.getBrokerIdsList()))
            .setEndOffset(log.random.nextInt(99))
            .setRequestedBy("someone");
    restore
        .getSourceBuilder()
        .setClusterId(log.oneOf("released", "other"))
        .setGroupId(target.getGroupId())
        .setStartTerm(log.random.nextInt(20_000));
    image.queueGroups().keySet().stream()
        .filter(group -> log.random.nextBoolean())
        .forEach(group -> restore.putQueueOffsets(group, log.random.nextInt(99)));
    return restore;
  }

  static StartEmpty.Builder startEmpty(
      CommandLog log, MetadataImage image, GroupTarget.Builder target) {
    RestorePartition.Builder empty = restore(log, image, target);
    empty.getSourceBuilder().clearClusterId().clearGroupId().setStartOffset(empty.getEndOffset());
    return StartEmpty.newBuilder().addPartitions(empty);
  }

  /** Two of three name the disks that their plan saw. */
  static StartRecovery.Builder start(
      CommandLog log, MetadataImage image, int broker, GroupTarget.Builder target) {
    StartRecovery.Builder start = StartRecovery.newBuilder().setMessage("unsafe recovery");
    if (log.random.nextInt(3) == 0) {
      return start.addLostBrokerIds(broker);
    }
    start.addAllDisks(log.random.nextInt(9) == 0 ? List.of("another") : image.disks());
    var placed = image.partitionOf(target.getGroupId());
    if (placed != null) {
      LostReplica.Builder replica = LostReplica.newBuilder().setGroupId(target.getGroupId());
      start.addLostReplicas(replica.setReplicaId(log.oneOf(placed.partition().target())));
      start.addForgottenReplicas(replica.setReplicaId(log.oneOf(placed.partition().target())));
    }
    return log.random.nextBoolean()
        ? start.addLostBrokerIds(broker)
        : start.addRunningBrokerIds(broker);
  }

  /** If it bars one more replica, it was forced, and the metadata skips revisions and ids. */
  static byte[] config(CommandLog log, MetadataImage image) {
    int count = image.skips().barred() + log.oneOf(0, 0, 1);
    List<Integer> barred = IntStream.range(2, 2 + count).boxed().toList();
    return GroupConfigCodec.encode(new GroupConfig(List.of(1), List.of(), List.of(), 1, barred));
  }
}
