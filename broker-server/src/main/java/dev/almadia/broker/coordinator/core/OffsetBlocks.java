// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.PartitionRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Packs the records of up to 32 neighbouring partitions of a topic into an array, at about 5 bytes
 * each. A change copies one block, however many offsets its group has. Blocks never leave the heap,
 * so a release may change their format.
 *
 * <pre>
 * block   topic id (8 bytes), first partition (4 bytes), entries by partition
 * entry   flags (1 byte), then the fields that they name, in the order of the flags
 * </pre>
 *
 * <p>A number is stored as its difference from that of the entry before. A time, an epoch or a
 * topic's name that equals the one before is left out.
 */
final class OffsetBlocks {
  private static final int PARTITIONS = 32;
  private static final int HEADER_BYTES = Long.BYTES + Integer.BYTES;

  /** The flags, four numbers and three lengths. */
  private static final int ENTRY_BYTES_MAX = 64;

  private static final int GAP = 1;
  private static final int OFFSET = 2;
  private static final int NEW_TIME = 4;
  private static final int NEW_EPOCH = 8;
  private static final int NEW_TOPIC = 16;
  private static final int NOTE = 32;

  /** All other fields of the record, in Protobuf's encoding. */
  private static final int REST = 64;

  private static final long NO_EPOCH = Integer.MIN_VALUE - 1L;

  private OffsetBlocks() {}

  /** The first partition of the block that this one belongs to. */
  static PartitionKey startOf(PartitionKey key) {
    return new PartitionKey(key.topicId(), key.partition() & -PARTITIONS);
  }

  static PartitionKey startOf(byte[] block) {
    ByteBuffer header = ByteBuffer.wrap(block);
    return new PartitionKey(header.getLong(), header.getInt());
  }

  /** Packs records that belong to one block and are sorted. */
  static byte[] of(List<PartitionRecord> records) {
    List<Entry> entries = records.stream().map(Entry::new).toList();
    Writer writer =
        new Writer(
            startOf(PartitionKey.of(records.get(0).getSource())),
            entries.stream().mapToInt(Entry::bytesMax).sum());
    entries.forEach(writer::write);
    return writer.block();
  }

  static @Nullable PartitionRecord find(byte[] block, int partition) {
    Reader reader = new Reader(block);
    while (reader.maybeAdvance() && reader.entry.partition <= partition) {
      if (reader.entry.partition == partition) {
        return reader.record();
      }
    }
    return null;
  }

  static PartitionRecord first(byte[] block) {
    Reader reader = new Reader(block);
    if (!reader.maybeAdvance()) {
      throw new IllegalStateException("an empty block of offsets");
    }
    return reader.record();
  }

  static List<PartitionRecord> records(byte[] block) {
    List<PartitionRecord> records = new ArrayList<>();
    Reader reader = new Reader(block);
    while (reader.maybeAdvance()) {
      records.add(reader.record());
    }
    return records;
  }

  /** What {@link HeapBytes} counts for the block itself; 0 unless one of its records is stored. */
  static int heapBytesOf(byte[] block) {
    Reader reader = new Reader(block);
    while (reader.maybeAdvance()) {
      Entry entry = reader.entry;
      if (entry.hasOffset || (!entry.rest.isEmpty() && GroupOffsets.isStored(reader.record()))) {
        return HeapBytes.ofBlock(entry.topic.size());
      }
    }
    return 0;
  }

  /** A copy in which the partition has this record, or none. Null if that copy would be empty. */
  static byte @Nullable [] with(byte[] block, int partition, @Nullable PartitionRecord record) {
    Entry added = record == null ? null : new Entry(record);
    // The entry after the changed one may have to repeat the topic's name.
    Writer writer =
        new Writer(
            startOf(block),
            2 * block.length + ENTRY_BYTES_MAX + (added == null ? 0 : added.bytesMax()));
    Reader reader = new Reader(block);
    while (reader.maybeAdvance()) {
      if (added != null && reader.entry.partition >= partition) {
        writer.write(added);
        added = null;
      }
      if (reader.entry.partition != partition) {
        writer.write(reader.entry);
      }
    }
    if (added != null) {
      writer.write(added);
    }
    return writer.out.position() == HEADER_BYTES ? null : writer.block();
  }

  /** The fields of one record. Readers and writers reuse one instance. */
  static final class Entry {
    long partition;
    boolean hasOffset;
    long offset;
    long timeMs;
    long epoch = NO_EPOCH;
    ByteString topic = ByteString.EMPTY;
    ByteString note = ByteString.EMPTY;
    ByteString rest = ByteString.EMPTY;

    /** What the first entry of a block is compared with. */
    Entry(PartitionKey start) {
      partition = start.partition() - 1L;
    }

    Entry(PartitionRecord record) {
      GroupSource source = record.getSource();
      partition = source.getPartition();
      hasOffset = record.hasCommittedOffset();
      offset = record.getCommittedOffset();
      timeMs = record.getCommitTimeMs();
      epoch = record.hasLeaderEpoch() ? record.getLeaderEpoch() : NO_EPOCH;
      topic = ByteString.copyFromUtf8(source.getTopic());
      note = ByteString.copyFromUtf8(record.getNote());
      PartitionRecord.Builder others =
          record.toBuilder()
              .clearSource()
              .clearCommittedOffset()
              .clearCommitTimeMs()
              .clearNote()
              .clearLeaderEpoch();
      if (source.getUnknownFields().getSerializedSize() > 0) {
        others.setSource(source);
      }
      rest = others.build().toByteString();
    }

    boolean hasEpoch() {
      return epoch != NO_EPOCH;
    }

    int bytesMax() {
      return ENTRY_BYTES_MAX + topic.size() + note.size() + rest.size();
    }
  }

  /** Steps through the entries of a block. */
  static final class Reader {
    final long topicId;
    final Entry entry;
    private final byte[] block;
    private int position = HEADER_BYTES;

    /** The decoded name, which the records share. */
    private @Nullable String topic;

    Reader(byte[] block) {
      PartitionKey start = startOf(block);
      this.block = block;
      topicId = start.topicId();
      entry = new Entry(start);
    }

    boolean maybeAdvance() {
      if (position == block.length) {
        return false;
      }
      int flags = block[position++];
      entry.partition += 1 + ((flags & GAP) == 0 ? 0 : number());
      entry.hasOffset = (flags & OFFSET) != 0;
      entry.offset += entry.hasOffset ? number() : 0;
      entry.timeMs += (flags & NEW_TIME) == 0 ? 0 : number();
      entry.epoch += (flags & NEW_EPOCH) == 0 ? 0 : number();
      if ((flags & NEW_TOPIC) != 0) {
        entry.topic = bytes();
        topic = null;
      }
      entry.note = (flags & NOTE) == 0 ? ByteString.EMPTY : bytes();
      entry.rest = (flags & REST) == 0 ? ByteString.EMPTY : bytes();
      return true;
    }

    private long number() {
      long zigzag = 0;
      for (int shift = 0; ; shift += 7) {
        byte next = block[position++];
        zigzag |= (next & 0x7fL) << shift;
        if (next >= 0) {
          return (zigzag >>> 1) ^ -(zigzag & 1);
        }
      }
    }

    private ByteString bytes() {
      int length = (int) number();
      position += length;
      return UnsafeByteOperations.unsafeWrap(block, position - length, length);
    }

    PartitionRecord record() {
      if (topic == null) {
        topic = entry.topic.toStringUtf8();
      }
      PartitionRecord.Builder record =
          PartitionRecord.newBuilder()
              .setSource(
                  GroupSource.newBuilder()
                      .setTopicId(topicId)
                      .setTopic(topic)
                      .setPartition((int) entry.partition))
              .setCommitTimeMs(entry.timeMs)
              .setNote(entry.note.toStringUtf8());
      if (entry.hasOffset) {
        record.setCommittedOffset(entry.offset);
      }
      if (entry.hasEpoch()) {
        record.setLeaderEpoch((int) entry.epoch);
      }
      try {
        return (entry.rest.isEmpty() ? record : record.mergeFrom(entry.rest)).build();
      } catch (InvalidProtocolBufferException e) {
        throw new IllegalStateException("a packed offset cannot be read", e);
      }
    }
  }

  private static final class Writer {
    private final ByteBuffer out;
    private final Entry last;

    Writer(PartitionKey start, int entryBytesMax) {
      out = ByteBuffer.allocate(HEADER_BYTES + entryBytesMax);
      out.putLong(start.topicId()).putInt(start.partition());
      last = new Entry(start);
    }

    void write(Entry entry) {
      int flagsPosition = out.position();
      out.put((byte) 0);
      int flags = putUnlessZero(entry.partition - last.partition - 1, GAP);
      if (entry.hasOffset) {
        flags |= OFFSET;
        put(entry.offset - last.offset);
        last.offset = entry.offset;
      }
      flags |= putUnlessZero(entry.timeMs - last.timeMs, NEW_TIME);
      flags |= putUnlessZero(entry.epoch - last.epoch, NEW_EPOCH);
      if (!entry.topic.equals(last.topic)) {
        flags |= NEW_TOPIC;
        put(entry.topic);
      }
      if (!entry.note.isEmpty()) {
        flags |= NOTE;
        put(entry.note);
      }
      if (!entry.rest.isEmpty()) {
        flags |= REST;
        put(entry.rest);
      }
      out.put(flagsPosition, (byte) flags);
      last.partition = entry.partition;
      last.timeMs = entry.timeMs;
      last.epoch = entry.epoch;
      last.topic = entry.topic;
    }

    /** Returns the flag if it wrote the difference. */
    private int putUnlessZero(long difference, int flag) {
      if (difference == 0) {
        return 0;
      }
      put(difference);
      return flag;
    }

    private void put(long number) {
      long zigzag = (number << 1) ^ (number >> 63);
      for (; (zigzag & ~0x7fL) != 0; zigzag >>>= 7) {
        out.put((byte) (zigzag | 0x80));
      }
      out.put((byte) zigzag);
    }

    private void put(ByteString bytes) {
      put(bytes.size());
      bytes.copyTo(out);
    }

    byte[] block() {
      return Arrays.copyOf(out.array(), out.position());
    }
  }
}
