// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.session;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.OpaqueConsumeRecords;
import dev.almadia.internal.v1.OpaqueConsumeResponse;
import dev.almadia.v1.ConsumeAssigned;
import dev.almadia.v1.ConsumeDataLoss;
import dev.almadia.v1.ConsumePartitionError;
import dev.almadia.v1.ConsumeProgress;
import dev.almadia.v1.ConsumeRevoked;
import dev.almadia.v1.ConsumeRevoking;
import dev.almadia.v1.ConsumeSeeked;
import dev.almadia.v1.DataLoss;
import dev.almadia.v1.TopicPartition;
import dev.almadia.v1.WaitReason;

/** Builds the Consume responses about one partition. */
final class ConsumeResponses {
  private ConsumeResponses() {}

  static OpaqueConsumeResponse assigned(
      OwnedPartition partition, boolean resumed, boolean withTopicId) {
    return OpaqueConsumeResponse.newBuilder()
        .setAssigned(
            ConsumeAssigned.newBuilder()
                .setPartitionSessionId(partition.sessionId())
                .setSource(
                    TopicPartition.newBuilder()
                        .setTopic(partition.source().getTopic())
                        .setPartition(partition.source().getPartition()))
                .setStartOffset(partition.nextOffset())
                .setHighWatermark(partition.highWatermark())
                .setTopicId(withTopicId ? partition.source().getTopicId() : 0)
                .setResumed(resumed))
        .build();
  }

  static OpaqueConsumeResponse records(
      OwnedPartition partition, BufferedBatches.Piece piece, int leaderId) {
    return OpaqueConsumeResponse.newBuilder()
        .setRecords(
            OpaqueConsumeRecords.newBuilder()
                .setPartitionSessionId(partition.sessionId())
                .addAllBatches(piece.batches())
                .setNextOffset(piece.nextOffset())
                .setHighWatermark(partition.highWatermark())
                .setChargedRecords(piece.records())
                .setChargedBytes(piece.bytes())
                .setLeaderBrokerId(leaderId)
                .mergeFrom(piece.compaction()))
        .build();
  }

  static OpaqueConsumeResponse revoking(OwnedPartition partition, long graceMs) {
    return OpaqueConsumeResponse.newBuilder()
        .setRevoking(
            ConsumeRevoking.newBuilder()
                .setPartitionSessionId(partition.sessionId())
                .setGraceMs((int) graceMs)
                .setReason(partition.revokeReason()))
        .build();
  }

  static OpaqueConsumeResponse revoked(OwnedPartition partition) {
    return OpaqueConsumeResponse.newBuilder()
        .setRevoked(
            ConsumeRevoked.newBuilder()
                .setPartitionSessionId(partition.sessionId())
                .setLost(partition.isLost())
                .setReason(partition.revokeReason()))
        .build();
  }

  static OpaqueConsumeResponse progress(OwnedPartition partition, WaitReason reason) {
    return OpaqueConsumeResponse.newBuilder()
        .setProgress(
            ConsumeProgress.newBuilder()
                .setPartitionSessionId(partition.sessionId())
                .setNextOffset(partition.nextOffset())
                .setHighWatermark(partition.highWatermark())
                .setReason(reason))
        .build();
  }

  /** Progress for a member without partitions. */
  static OpaqueConsumeResponse progress(WaitReason reason) {
    return OpaqueConsumeResponse.newBuilder()
        .setProgress(ConsumeProgress.newBuilder().setReason(reason))
        .build();
  }

  static OpaqueConsumeResponse error(long sessionId, BrokerError error) {
    return OpaqueConsumeResponse.newBuilder()
        .setPartitionError(
            ConsumePartitionError.newBuilder()
                .setPartitionSessionId(sessionId)
                .setFailure(Statuses.toFailure(error)))
        .build();
  }

  static OpaqueConsumeResponse dataLoss(OwnedPartition partition, DataLoss loss) {
    return OpaqueConsumeResponse.newBuilder()
        .setDataLoss(
            ConsumeDataLoss.newBuilder()
                .setPartitionSessionId(partition.sessionId())
                .setFromOffset(loss.getFromOffset())
                .setToOffset(loss.getNextOffset()))
        .build();
  }

  static OpaqueConsumeResponse deletesMissed(OwnedPartition partition) {
    return OpaqueConsumeResponse.newBuilder()
        .setDataLoss(
            ConsumeDataLoss.newBuilder()
                .setPartitionSessionId(partition.sessionId())
                .setFromOffset(partition.nextOffset())
                .setToOffset(partition.nextOffset())
                .setDeletesMissed(true))
        .build();
  }

  static OpaqueConsumeResponse seeked(OwnedPartition partition) {
    return OpaqueConsumeResponse.newBuilder()
        .setSeeked(
            ConsumeSeeked.newBuilder()
                .setPartitionSessionId(partition.sessionId())
                .setOffset(partition.nextOffset()))
        .build();
  }
}
