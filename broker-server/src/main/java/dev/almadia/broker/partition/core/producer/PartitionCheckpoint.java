// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import dev.almadia.broker.core.NewerFields;
import dev.almadia.broker.partition.core.retention.LogGrowth;
import dev.almadia.internal.v1.KafkaTransactionTableState;
import dev.almadia.internal.v1.MirrorState;
import dev.almadia.internal.v1.PartitionMemoryState;
import dev.almadia.internal.v1.QueueChange;
import dev.almadia.internal.v1.SealState;
import dev.almadia.internal.v1.SegmentListState;
import dev.almadia.internal.v1.StagingState;
import dev.almadia.raft.core.NewerVersionException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The checkpoint format of a partition: version, log time, log size, length of the producer table,
 * the table, then the record ids. Empty if the partition never had a record or a producer.
 *
 * <p>A partition that has seen a transaction writes the next version, which also has the length and
 * the bytes of its staging state before the record ids. A sealed partition writes the version after
 * that, with its seals behind the staging state.
 *
 * <p>A partition that has had a segment, a queue, a mirror or a Kafka transaction writes version
 * 104: time, size, and then sections, each with a tag, a length and its bytes. Empty sections are
 * left out, and the record ids come last. A new feature adds a tag, and needs no new version.
 *
 * @param timeMs the log's time, milliseconds since 1970
 * @param logBytes bytes of all batches since the partition was created
 * @param producers the encoded producer table
 * @param staging the state of transactions
 * @param seals the seals of a topic that has grown
 * @param segments the list of segments
 * @param kafka the state of Kafka's transactions
 * @param queues the state of queues
 * @param mirror the state of its mirror
 * @param memory the owners of the state, and what evictions have left
 * @param recordIdsStart position at which the record ids begin
 */
@SuppressWarnings("ArrayRecordComponent") // equality is never asked for
record PartitionCheckpoint(
    long timeMs,
    long logBytes,
    byte[] producers,
    StagingState staging,
    SealState seals,
    SegmentListState segments,
    KafkaTransactionTableState kafka,
    QueueChange queues,
    MirrorState mirror,
    PartitionMemoryState memory,
    int recordIdsStart) {
  private static final byte VERSION = 101;
  private static final byte VERSION_WITH_STAGING = 102;
  private static final byte VERSION_WITH_SEALS = 103;
  private static final byte VERSION_WITH_TAGS = 104;
  private static final byte PRODUCERS = 1;
  private static final byte STAGING = 2;
  private static final byte SEALS = 3;
  private static final byte SEGMENTS = 4;
  private static final byte KAFKA = 5;
  private static final byte QUEUES = 6;
  private static final byte MIRROR = 7;
  private static final byte MEMORY = 8;
  private static final byte RECORD_IDS = 127;
  private static final int HEAD_BYTES = 1 + 2 * Long.BYTES + Integer.BYTES;

  static byte[] join(PartitionMachine machine) {
    LogGrowth growth = machine.growth();
    byte[] producers = machine.producers().checkpoint();
    byte[] staging = machine.staged().state().toByteArray();
    byte[] seals = machine.seals().state().toByteArray();
    byte[] kafka = machine.kafka().state().toByteArray();
    byte[] queues = machine.queues().state().toByteArray();
    byte[] mirror = machine.mirror().state().toByteArray();
    byte[] memory = machine.memoryState().toByteArray();
    byte[] recordIds = machine.recordIds().checkpoint();
    SegmentListState segments = machine.segments().list().state();
    if (segments.getVersion() > 0
        || kafka.length > 0
        || queues.length > 0
        || mirror.length > 0
        || memory.length > 0) {
      return joinTagged(
          growth,
          Map.of(
              PRODUCERS,
              producers,
              STAGING,
              staging,
              SEALS,
              seals,
              SEGMENTS,
              segments.toByteArray(),
              KAFKA,
              kafka,
              QUEUES,
              queues,
              MIRROR,
              mirror,
              MEMORY,
              memory,
              RECORD_IDS,
              recordIds));
    }
    int sealBytes = seals.length == 0 ? 0 : Integer.BYTES + seals.length;
    int stagingBytes = staging.length + sealBytes == 0 ? 0 : Integer.BYTES + staging.length;
    int bytes = producers.length + stagingBytes + sealBytes + recordIds.length;
    if (growth.appliedBytes() == 0 && bytes == 0) {
      return recordIds;
    }
    ByteBuffer out =
        ByteBuffer.allocate(HEAD_BYTES + bytes)
            .put(
                sealBytes > 0
                    ? VERSION_WITH_SEALS
                    : stagingBytes == 0 ? VERSION : VERSION_WITH_STAGING)
            .putLong(growth.appliedTimeMs())
            .putLong(growth.appliedBytes())
            .putInt(producers.length)
            .put(producers);
    if (stagingBytes > 0) {
      out.putInt(staging.length).put(staging);
    }
    if (sealBytes > 0) {
      out.putInt(seals.length).put(seals);
    }
    return out.put(recordIds).array();
  }

  private static byte[] joinTagged(LogGrowth growth, Map<Byte, byte[]> sections) {
    Map<Byte, byte[]> used = new TreeMap<>(sections);
    used.values().removeIf(section -> section.length == 0);
    int bytes =
        used.values().stream().mapToInt(section -> 1 + Integer.BYTES + section.length).sum();
    ByteBuffer out =
        ByteBuffer.allocate(1 + 2 * Long.BYTES + bytes)
            .put(VERSION_WITH_TAGS)
            .putLong(growth.appliedTimeMs())
            .putLong(growth.appliedBytes());
    used.forEach((tag, section) -> out.put(tag).putInt(section.length).put(section));
    return out.array();
  }

  /**
   * The parts; null if the bytes have none.
   *
   * @throws NewerVersionException if a newer version wrote them
   */
  static @Nullable PartitionCheckpoint of(byte[] state) {
    if (state.length == 0) {
      return new PartitionCheckpoint(
          0,
          0,
          state,
          StagingState.getDefaultInstance(),
          SealState.getDefaultInstance(),
          SegmentListState.getDefaultInstance(),
          KafkaTransactionTableState.getDefaultInstance(),
          QueueChange.getDefaultInstance(),
          MirrorState.getDefaultInstance(),
          PartitionMemoryState.getDefaultInstance(),
          0);
    }
    if (state[0] > VERSION_WITH_TAGS) {
      throw new NewerVersionException("the state of a partition in version " + state[0]);
    }
    if (state.length < HEAD_BYTES || state[0] < VERSION) {
      return null;
    }
    ByteBuffer in = ByteBuffer.wrap(state, 1, state.length - 1);
    long timeMs = in.getLong();
    long logBytes = in.getLong();
    Map<Byte, byte[]> sections = new HashMap<>();
    byte[] none = new byte[0];
    try {
      return !readSections(state[0], in, sections)
          ? null
          : new PartitionCheckpoint(
              timeMs,
              logBytes,
              sections.getOrDefault(PRODUCERS, none),
              StagingState.parseFrom(sections.getOrDefault(STAGING, none)),
              SealState.parseFrom(sections.getOrDefault(SEALS, none)),
              known(SegmentListState.parseFrom(sections.getOrDefault(SEGMENTS, none))),
              known(KafkaTransactionTableState.parseFrom(sections.getOrDefault(KAFKA, none))),
              known(QueueChange.parseFrom(sections.getOrDefault(QUEUES, none))),
              known(MirrorState.parseFrom(sections.getOrDefault(MIRROR, none))),
              known(PartitionMemoryState.parseFrom(sections.getOrDefault(MEMORY, none))),
              in.position());
    } catch (InvalidProtocolBufferException e) {
      return null;
    }
  }

  /**
   * Reads up to the record ids. Earlier versions have the first sections in order, without tags.
   */
  private static boolean readSections(byte version, ByteBuffer in, Map<Byte, byte[]> sections) {
    boolean hasTags = version == VERSION_WITH_TAGS;
    while (hasTags ? in.hasRemaining() : sections.size() <= version - VERSION) {
      byte tag = hasTags ? in.get() : (byte) (PRODUCERS + sections.size());
      if (tag == RECORD_IDS) {
        return in.remaining() >= Integer.BYTES && in.getInt() == in.remaining();
      }
      if (tag < PRODUCERS || tag > MEMORY) {
        throw new NewerVersionException("the state of a partition with section " + tag);
      }
      byte[] section = section(in);
      if (section == null) {
        return false;
      }
      sections.put(tag, section);
    }
    return true;
  }

  /** Refuses fields of a newer version at any depth. They may say where records are. */
  static <M extends Message> M known(M message) {
    if (NewerFields.hasAny(message)) {
      throw new NewerVersionException("the state of a partition with unknown fields");
    }
    return message;
  }

  /** Reads a length and so many bytes; null if they are not there. */
  private static byte @Nullable [] section(ByteBuffer in) {
    int length = in.remaining() < Integer.BYTES ? -1 : in.getInt();
    if (length < 0 || length > in.remaining()) {
      return null;
    }
    byte[] bytes = new byte[length];
    in.get(bytes);
    return bytes;
  }
}
