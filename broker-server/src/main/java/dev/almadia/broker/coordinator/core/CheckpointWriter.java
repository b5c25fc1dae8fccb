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
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupsState;
import dev.almadia.internal.v1.PartitionRecord;
import java.io.IOException;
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
   * @param bytes the size of the whole record
   */
  private record Group(ByteString head, List<byte[]> blocks, NativeProtocol owners, int bytes) {}

  private final List<Group> groups = new ArrayList<>();
  private int bytes;

  /** Adds the next group. It must not change before {@link #finish}. */
  void add(ConsumerGroup group) {
    ByteString head = group.storedHead().build().toByteString();
    List<byte[]> blocks = group.offsets().blocks();
    NativeProtocol owners = group.nativeProtocol();
    int groupBytes = head.size();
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
    groups.add(new Group(head, blocks, owners, groupBytes));
    bytes = Math.addExact(bytes, nestedBytes(GroupsState.GROUPS_FIELD_NUMBER, groupBytes));
  }

  /** The bytes of the added groups, followed by the other fields of the state. */
  byte[] finish(GroupsState rest) {
    byte[] state = new byte[Math.addExact(bytes, rest.getSerializedSize())];
    CodedOutputStream out = CodedOutputStream.newInstance(state);
    try {
      for (Group group : groups) {
        write(group, out);
      }
      rest.writeTo(out);
    } catch (IOException e) {
      throw new IllegalStateException("a checkpoint is larger than it was measured", e);
    }
    out.checkNoSpaceLeft();
    return state;
  }

  private static void write(Group group, CodedOutputStream out) throws IOException {
    ByteString head = group.head();
    int place = placeOfPartitions(head);
    beginNested(out, GroupsState.GROUPS_FIELD_NUMBER, group.bytes());
    out.writeRawBytes(head.substring(0, place));
    for (byte[] block : group.blocks()) {
      for (OffsetBlocks.Reader reader = new OffsetBlocks.Reader(block); reader.maybeAdvance(); ) {
        PartitionRecord owned = owned(reader, group.owners());
        if (owned == null) {
          writePartition(reader, out);
        } else {
          out.writeMessage(GroupRecord.PARTITIONS_FIELD_NUMBER, owned);
        }
      }
    }
    out.writeRawBytes(head.substring(place));
  }

  /** Protobuf writes fields in the order of their numbers. */
  private static int placeOfPartitions(ByteString head) throws IOException {
    CodedInputStream in = head.newCodedInput();
    while (!in.isAtEnd()) {
      int place = in.getTotalBytesRead();
      int tag = in.readTag();
      if (WireFormat.getTagFieldNumber(tag) > GroupRecord.PARTITIONS_FIELD_NUMBER) {
        return place;
      }
      in.skipField(tag);
    }
    return head.size();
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
  private static void writePartition(OffsetBlocks.Reader reader, CodedOutputStream out)
      throws IOException {
    OffsetBlocks.Entry entry = reader.entry;
    int sourceBytes = sourceBytes(reader);
    beginNested(out, GroupRecord.PARTITIONS_FIELD_NUMBER, partitionBytes(entry, sourceBytes));
    beginNested(out, SOURCE_FIELD_NUMBER, sourceBytes);
    writeNumber(out, TOPIC_ID_FIELD_NUMBER, reader.topicId);
    writeText(out, TOPIC_FIELD_NUMBER, entry.topic);
    writeNumber(out, PARTITION_FIELD_NUMBER, entry.partition);
    if (entry.hasOffset) {
      out.writeInt64(COMMITTED_OFFSET_FIELD_NUMBER, entry.offset);
    }
    writeNumber(out, COMMIT_TIME_MS_FIELD_NUMBER, entry.timeMs);
    writeText(out, NOTE_FIELD_NUMBER, entry.note);
    if (entry.hasEpoch()) {
      out.writeInt64(LEADER_EPOCH_FIELD_NUMBER, entry.epoch);
    }
    if (!entry.rest.isEmpty()) {
      out.writeRawBytes(entry.rest);
    }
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

  private static void beginNested(CodedOutputStream out, int field, int messageBytes)
      throws IOException {
    out.writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(messageBytes);
  }

  private static void writeNumber(CodedOutputStream out, int field, long number)
      throws IOException {
    if (number != 0) {
      out.writeInt64(field, number);
    }
  }

  private static void writeText(CodedOutputStream out, int field, ByteString text)
      throws IOException {
    if (!text.isEmpty()) {
      out.writeBytes(field, text);
    }
  }
}
