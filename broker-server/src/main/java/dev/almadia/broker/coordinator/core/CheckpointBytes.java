// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import dev.almadia.internal.v1.KafkaGroupRecord;
import dev.almadia.internal.v1.KafkaMemberRecord;
import dev.almadia.internal.v1.PartitionRecord;
import org.jspecify.annotations.Nullable;

/**
 * Upper bounds of the bytes that the parts of a group take in a checkpoint. They depend only on the
 * stored records, so all replicas agree, also after a restore.
 *
 * <p>Numbers count with their widest encoding. Otherwise offset 128 would need more room than
 * offset 127, and a full coordinator would refuse it.
 */
final class CheckpointBytes {
  /** The tag and the length of a nested message. */
  private static final int FRAME_BYTES = 5;

  /** A group's frame, the tag of its name, its six numbers and its flag. */
  private static final int GROUP_BYTES = 76;

  /** A generation's frame, state and number, and the tags of its texts. */
  private static final int GENERATION_BYTES = 16;

  /** The frames of a partition and its source, the tag of its note, its offset, time and epoch. */
  private static final int PARTITION_BYTES = 36;

  /** The session id and the reason of an owned partition, and the tags of its member ids. */
  private static final int OWNER_BYTES = 15;

  /** A field of the consumer protocol with its tag. */
  private static final int EPOCH_BYTES = 6;

  /** A number that few offsets have, such as the round of a copied one, with its tag. */
  private static final int NUMBER_BYTES = 11;

  /** The time since which a group is idle, with its tag. */
  static final int IDLE_MARK_BYTES = 12;

  private CheckpointBytes() {}

  /** A group without members and partitions. */
  static long ofGroup(String name) {
    return GROUP_BYTES + ofText(name);
  }

  /** A partition without its owner; 0 for one that is not stored. */
  static long ofPartition(@Nullable PartitionRecord partition) {
    return partition == null
        ? 0
        : PARTITION_BYTES
            + partition.getSource().getSerializedSize()
            + ofText(partition.getNote())
            + (partition.getCopiedRound() == 0 ? 0 : NUMBER_BYTES)
            + (partition.getNeedsDeletesFrom() == 0 ? 0 : NUMBER_BYTES);
  }

  /** The owner fields of a partition; 0 for one without an owner. */
  static long ofOwner(@Nullable PartitionRecord partition) {
    return partition == null || partition.getMemberId().isEmpty()
        ? 0
        : OWNER_BYTES
            + ofText(partition.getMemberId())
            + ofText(partition.getNextMemberId())
            + (partition.getToldEpoch() == 0 ? 0 : EPOCH_BYTES);
  }

  /** The longest member id counts as the leader's, so a new leader needs no room. */
  static long ofGeneration(KafkaGroupRecord generation) {
    long bytes =
        GENERATION_BYTES + ofText(generation.getProtocolType()) + ofText(generation.getProtocol());
    long leaderIdBytes = ofText(generation.getLeaderId());
    for (KafkaMemberRecord member : generation.getMembersList()) {
      bytes += ofRecord(member);
      leaderIdBytes = Math.max(leaderIdBytes, ofText(member.getIdentity().getMemberId()));
    }
    return bytes + leaderIdBytes + (generation.getIsConsumer() ? EPOCH_BYTES : 0);
  }

  /** Any other record of a group; 0 for one that is not stored. */
  static long ofRecord(@Nullable MessageLite record) {
    return record == null ? 0 : FRAME_BYTES + record.getSerializedSize();
  }

  private static long ofText(String text) {
    return CodedOutputStream.computeStringSizeNoTag(text);
  }
}
