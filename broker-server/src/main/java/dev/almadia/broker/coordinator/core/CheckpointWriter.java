// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import static com.google.protobuf.CodedOutputStream.computeInt64Size;
import static com.google.protobuf.CodedOutputStream.computeTagSize;
import static com.google.protobuf.CodedOutputStream.computeUInt32SizeNoTag;
import static dev.almadia.internal.v1.GroupSource.PARTITION_FIELD_NUMBER;
import static dev.almadia.internal.v1.GroupSource.TOPIC_FIELD_NUMBER;
import static dev.almadia.internal.v1.GroupSource.TOPIC_ID_FIELD_NUMBER;
import static dev.almadia.internal.v1.PartitionRecord.COMMITTED_OFFSET_FIELD_NUMBER;
import static dev.almadia.internal.v1.PartitionRecord.COMMIT_TIME_MS_FIELD_NUMBER;
import static dev.almadia.internal.v1.PartitionRecord.LEADER_EPOCH_FIELD_NUMBER;
import static dev.almadia.internal.v1.PartitionRecord.NOTE_FIELD_NUMBER;
import static dev.almadia.internal.v1.PartitionRecord.SOURCE_FIELD_NUMBER;

import com.google.protobuf.ByteString;
import com.google.protobuf.WireFormat;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupsState;
import dev.almadia.internal.v1.PartitionRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a coordinator's checkpoint, with the bytes that Protobuf gives for its {@link
 * GroupsState}. Shard thread only.
 *
 * <p>The shard's other partitions wait meanwhile, and a long wait costs them their leaders. So
 * offsets go straight from their blocks into one array, without a message for each.
 */
final class CheckpointWriter {
  /**
   * A group that is measured, but not written yet.
   *
   * @param head its record without the partitions
   * @param place where in the head the partitions belong
   * @param bytes the size of the whole record
   */
  private record Group(
      ByteString head, int place, List<byte[]> blocks, NativeProtocol owners, int bytes) {}

  private final List<Group> groups = new ArrayList<>();
  private int bytes;

  /** Adds the next group. It must not change before {@link #finish}. */
  void add(ConsumerGroup group) {
    GroupRecord head = group.storedHead().build();
    List<byte[]> blocks = group.offsets().blocks();
    NativeProtocol owners = group.nativeProtocol();
    int groupBytes = head.getSerializedSize();
    for (byte[] block : blocks) {
      for (OffsetBlocks.Reader reader = new OffsetBlocks.Reader(block); reader.maybeAdvance(); ) {
        PartitionRecord owned = owned(reader, owners);
        groupBytes +=
            nestedBytes(
                GroupRecord.PARTITIONS_FIELD_NUMBER,
                owned == null
                    ? partitionBytes(reader.entry, sourceBytes(reader))
                    : owned.getSerializedSize());
      }
    }
    groups.add(new Group(head.toByteString(), placeOfPartitions(head), blocks, owners, groupBytes));
    bytes = Math.addExact(bytes, nestedBytes(GroupsState.GROUPS_FIELD_NUMBER, groupBytes));
  }

  /** The bytes of the added groups, followed by the other fields of the state. */
  byte[] finish(GroupsState rest) {
    ByteBuffer out = ByteBuffer.allocate(Math.addExact(bytes, rest.getSerializedSize()));
    for (Group group : groups) {
      write(group, out);
    }
    rest.toByteString().copyTo(out);
    if (out.hasRemaining()) {
      throw new IllegalStateException("a checkpoint is smaller than it was measured");
    }
    return out.array();
  }

  private static void write(Group group, ByteBuffer out) {
    beginNested(out, GroupsState.GROUPS_FIELD_NUMBER, group.bytes());
    group.head().substring(0, group.place()).copyTo(out);
    for (byte[] block : group.blocks()) {
      for (OffsetBlocks.Reader reader = new OffsetBlocks.Reader(block); reader.maybeAdvance(); ) {
        PartitionRecord owned = owned(reader, group.owners());
        if (owned == null) {
          writePartition(reader, out);
        } else {
          writeBytes(out, GroupRecord.PARTITIONS_FIELD_NUMBER, owned.toByteString());
        }
      }
    }
    group.head().substring(group.place()).copyTo(out);
  }

  /** Protobuf writes fields in the order of their numbers. These seven precede the partitions. */
  private static int placeOfPartitions(GroupRecord head) {
    return GroupRecord.newBuilder()
        .setGroup(head.getGroup())
        .setRevision(head.getRevision())
        .setMembersRevision(head.getMembersRevision())
        .setCreateTimeMs(head.getCreateTimeMs())
        .setMetadataRevision(head.getMetadataRevision())
        .setPausedUntilMs(head.getPausedUntilMs())
        .addAllMembers(head.getMembersList())
        .build()
        .getSerializedSize();
  }

  /** The partition's record with its owner; null if it has none. Few partitions have one. */
  private static @Nullable PartitionRecord owned(
      OffsetBlocks.Reader reader, NativeProtocol owners) {
    PartitionRecord owner =
        owners.owner(new PartitionKey(reader.topicId, (int) reader.entry.partition));
    return owner == null ? null : NativeProtocol.withOwner(reader.record(), owner);
  }

  private static int partitionBytes(OffsetBlocks.Entry entry, int sourceBytes) {
    return nestedBytes(SOURCE_FIELD_NUMBER, sourceBytes)
        + (entry.hasOffset ? computeInt64Size(COMMITTED_OFFSET_FIELD_NUMBER, entry.offset) : 0)
        + numberBytes(COMMIT_TIME_MS_FIELD_NUMBER, entry.timeMs)
        + textBytes(NOTE_FIELD_NUMBER, entry.note)
        + (entry.hasEpoch() ? computeInt64Size(LEADER_EPOCH_FIELD_NUMBER, entry.epoch) : 0)
        + entry.rest.size();
  }

  private static int sourceBytes(OffsetBlocks.Reader reader) {
    return numberBytes(TOPIC_ID_FIELD_NUMBER, reader.topicId)
        + textBytes(TOPIC_FIELD_NUMBER, reader.entry.topic)
        + numberBytes(PARTITION_FIELD_NUMBER, reader.entry.partition);
  }

  /** An int32 has the same encoding as an int64. */
  private static void writePartition(OffsetBlocks.Reader reader, ByteBuffer out) {
    OffsetBlocks.Entry entry = reader.entry;
    int sourceBytes = sourceBytes(reader);
    beginNested(out, GroupRecord.PARTITIONS_FIELD_NUMBER, partitionBytes(entry, sourceBytes));
    beginNested(out, SOURCE_FIELD_NUMBER, sourceBytes);
    writeNumber(out, TOPIC_ID_FIELD_NUMBER, reader.topicId);
    writeBytes(out, TOPIC_FIELD_NUMBER, entry.topic);
    writeNumber(out, PARTITION_FIELD_NUMBER, entry.partition);
    if (entry.hasOffset) {
      writeInt64(out, COMMITTED_OFFSET_FIELD_NUMBER, entry.offset);
    }
    writeNumber(out, COMMIT_TIME_MS_FIELD_NUMBER, entry.timeMs);
    writeBytes(out, NOTE_FIELD_NUMBER, entry.note);
    if (entry.hasEpoch()) {
      writeInt64(out, LEADER_EPOCH_FIELD_NUMBER, entry.epoch);
    }
    entry.rest.copyTo(out);
  }

  private static int nestedBytes(int field, int messageBytes) {
    return computeTagSize(field) + computeUInt32SizeNoTag(messageBytes) + messageBytes;
  }

  private static int numberBytes(int field, long number) {
    return number == 0 ? 0 : computeInt64Size(field, number);
  }

  private static int textBytes(int field, ByteString text) {
    return text.isEmpty() ? 0 : nestedBytes(field, text.size());
  }

  private static void beginNested(ByteBuffer out, int field, int messageBytes) {
    writeVarint(out, field << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED);
    writeVarint(out, messageBytes);
  }

  private static void writeNumber(ByteBuffer out, int field, long number) {
    if (number != 0) {
      writeInt64(out, field, number);
    }
  }

  private static void writeBytes(ByteBuffer out, int field, ByteString value) {
    if (!value.isEmpty()) {
      beginNested(out, field, value.size());
      value.copyTo(out);
    }
  }

  private static void writeInt64(ByteBuffer out, int field, long number) {
    writeVarint(out, field << 3 | WireFormat.WIRETYPE_VARINT);
    writeVarint(out, number);
  }

  /** Protobuf's own writer is a stream with the exceptions of one, and the core knows none. */
  private static void writeVarint(ByteBuffer out, long number) {
    long rest = number;
    for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
      out.put((byte) (rest | 0x80));
    }
    out.put((byte) rest);
  }
}
