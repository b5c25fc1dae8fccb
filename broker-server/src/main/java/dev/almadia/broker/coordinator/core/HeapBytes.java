// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import com.google.common.base.CharMatcher;
import com.google.protobuf.CodedOutputStream;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.internal.v1.JoinGroup;
import dev.almadia.internal.v1.KafkaAssignment;
import dev.almadia.internal.v1.KafkaMemberRecord;
import dev.almadia.internal.v1.KafkaProtocol;
import dev.almadia.internal.v1.PartitionRecord;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the heap that a coordinator's records take: their encoded size, and a constant for
 * their objects and map entries. Applying a command never depends on these numbers, so a release
 * may change them.
 */
public final class HeapBytes {
  /** A packed group with its map entry, but without its name, its head and its blocks. */
  private static final int GROUP = 150;

  /** What a group takes more while it is unpacked, with its leader's timers and measured lag. */
  static final int UNPACKED = 1_400;

  /** A packed offset. Most take half of it, but a later commit of larger numbers needs no room. */
  private static final int OFFSET = 8;

  /** The array and the header of a block of offsets, and its first time. */
  private static final int BLOCK = 48;

  /** The numbers of an offset from here on, or of a negative one, count at their widest. */
  private static final long WIDE_OFFSET = 1L << 41;

  private static final int WIDE = 16;

  /** The round of a copied offset. */
  private static final int ROUND = 12;

  /** The objects of a record that is not packed. */
  private static final int RECORD = 280;

  private static final int TEXT = 52;
  private static final int MEMBER = 500;
  private static final int NESTED = 160;

  /** The owner fields of a partition, and its member's report. */
  static final int OWNER = 280;

  /** An owned partition that has no offset yet. */
  static final int UNCOMMITTED = RECORD;

  static final int HELD = RECORD + TEXT;

  /** A departed member, or the id of a reset. */
  static final int HISTORY = NESTED;

  /** An entry of a linked map, with a boxed number. */
  static final int MAP_ENTRY = 72;

  private HeapBytes() {}

  static long ofGroup(String name) {
    return GROUP + ofText(name);
  }

  static int ofBlock(int topicBytes) {
    return BLOCK + topicBytes;
  }

  static int ofOffset(long offset, String note, boolean isCopied) {
    return OFFSET
        + (offset < 0 || offset >= WIDE_OFFSET ? WIDE : 0)
        + (note.isEmpty() ? 0 : 2 + CodedOutputStream.computeStringSizeNoTag(note))
        + (isCopied ? ROUND : 0);
  }

  static int ofOffset(@Nullable PartitionRecord record) {
    return record == null || !GroupOffsets.isStored(record)
        ? 0
        : ofOffset(
            record.hasCommittedOffset() ? record.getCommittedOffset() : -1,
            record.getNote(),
            record.getCopiedRound() != 0);
  }

  static long ofText(String text) {
    if (text.isEmpty()) {
      return 0;
    }
    return TEXT + (CharMatcher.ascii().matchesAllOf(text) ? 1L : 2L) * text.length();
  }

  /** The objects of a member, without its encoded size. */
  static long ofObjects(JoinGroup join) {
    return MEMBER
        + (long) TEXT * (join.getTopicsCount() + join.getPrincipalsCount())
        + (join.getKafka().hasClassic() ? ofMember(join.getKafka().getClassic()) : 0);
  }

  public static long ofMember(KafkaMemberRecord member) {
    long bytes =
        (long) MEMBER + member.getSerializedSize() - member.getAssignment().getSerializedSize();
    for (KafkaProtocol protocol : member.getProtocolsList()) {
      bytes += NESTED + (long) TEXT * protocol.getTopicsCount();
    }
    return bytes + ofAssignment(member.getAssignment());
  }

  public static long ofAssignment(KafkaAssignment assignment) {
    return 2L * assignment.getSerializedSize() + (long) NESTED * assignment.getTopicsCount();
  }

  static long ofId(String name) {
    return 300 + ofText(name);
  }

  /** It includes a full note, because a commit is not refused for its note. */
  static long ofProducer(String name) {
    return 200 + ofText(name) + FrozenLimits.NOTE_CHARS_MAX;
  }
}
