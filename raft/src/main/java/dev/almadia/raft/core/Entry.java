// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * One entry of a group's log. Immutable, safe to share between threads; nobody changes the payload
 * array after it was handed over, so it travels from the socket to the store without a copy.
 */
public final class Entry {
  private static final int CHECKED_HEADER_BYTES = 6 * Long.BYTES;
  private static final int FIXED_COST_BYTES = 64;

  private final EntryHeader header;
  private final byte[] array;
  private final int offset;

  /**
   * Takes a header and payload as read or received, unchecked.
   *
   * @throws IllegalArgumentException if the payload's size is not the header's
   */
  public Entry(EntryHeader header, byte[] payload) {
    this(header, ByteBuffer.wrap(payload));
  }

  /** Takes a payload that is a part of an array. The entry is valid as long as that part is. */
  public Entry(EntryHeader header, ByteBuffer payload) {
    if (header.payloadBytes() != payload.remaining()) {
      throw new IllegalArgumentException(
          "payload has " + payload.remaining() + " bytes, header says " + header.payloadBytes());
    }
    this.header = header;
    this.array = payload.array();
    this.offset = payload.arrayOffset() + payload.position();
  }

  /** Makes a new entry with its checksum; the leader's append is the only place for it. */
  public static Entry seal(long groupId, EntryId id, EntryDraft draft) {
    int crc =
        checksum(
            groupId, id, draft.kind(), draft.nextOffset(), draft.maxTimestampMs(), draft.payload());
    return new Entry(
        new EntryHeader(
            id.index(),
            id.term(),
            draft.kind(),
            draft.nextOffset(),
            draft.maxTimestampMs(),
            draft.payload().length,
            crc),
        draft.payload());
  }

  /**
   * CRC32C over group id, index, term, kind, next offset, highest timestamp and payload. With the
   * group and index in it, an entry that was stored or sent to the wrong place is detected too.
   */
  public static int checksum(
      long groupId,
      EntryId id,
      EntryKind kind,
      long nextOffset,
      long maxTimestampMs,
      byte[] payload) {
    return checksum(
        groupId, id, kind.number(), nextOffset, maxTimestampMs, ByteBuffer.wrap(payload));
  }

  /** Computes the checksum of an entry whose kind this version may not know. */
  public static int checksum(
      long groupId,
      EntryId id,
      int kindNumber,
      long nextOffset,
      long maxTimestampMs,
      ByteBuffer payload) {
    ByteBuffer head = ByteBuffer.allocate(CHECKED_HEADER_BYTES);
    head.putLong(groupId).putLong(id.index()).putLong(id.term()).putLong(kindNumber);
    head.putLong(nextOffset).putLong(maxTimestampMs);
    CRC32C crc = new CRC32C();
    crc.update(head.array(), 0, CHECKED_HEADER_BYTES);
    crc.update(payload.array(), payload.arrayOffset() + payload.position(), payload.remaining());
    return (int) crc.getValue();
  }

  /** Whether the checksum matches this entry in this group. */
  public boolean isIntact(long groupId) {
    return header.crc32c()
        == checksum(
            groupId,
            id(),
            kind().number(),
            header.nextOffset(),
            header.maxTimestampMs(),
            payloadView());
  }

  /**
   * Whether a repair may store this entry in place of the one with that header. It must be the same
   * entry, or one of them must be the {@link EntryKind#LOST} stand-in of the other.
   */
  public boolean mayReplace(EntryHeader stored) {
    return header.equals(stored)
        || ((kind() == EntryKind.LOST || stored.kind() == EntryKind.LOST)
            && index() == stored.index()
            && term() == stored.term()
            && nextOffset() == stored.nextOffset()
            && header.maxTimestampMs() == stored.maxTimestampMs());
  }

  /** Everything but the payload. */
  public EntryHeader header() {
    return header;
  }

  /** The content; not to be changed. It is a copy if the entry has only a part of an array. */
  public byte[] payload() {
    return array.length == header.payloadBytes()
        ? array
        : Arrays.copyOfRange(array, offset, offset + header.payloadBytes());
  }

  /** The content, never copied; not to be changed. */
  public ByteBuffer payloadView() {
    return ByteBuffer.wrap(array, offset, header.payloadBytes());
  }

  public EntryId id() {
    return new EntryId(header.term(), header.index());
  }

  public long index() {
    return header.index();
  }

  /** Term of the leader that made it. */
  public long term() {
    return header.term();
  }

  public EntryKind kind() {
    return header.kind();
  }

  /** Record offset after it. */
  public long nextOffset() {
    return header.nextOffset();
  }

  /** Bytes counted in windows, caches and limits: the payload plus a fixed overhead. */
  public int costBytes() {
    return costBytes(header.payloadBytes());
  }

  /** The {@link #costBytes()} of an entry with a payload of this size. */
  public static int costBytes(int payloadBytes) {
    return payloadBytes + FIXED_COST_BYTES;
  }

  @Override
  public String toString() {
    return header.term()
        + "/"
        + header.index()
        + " "
        + header.kind()
        + "("
        + header.payloadBytes()
        + ")";
  }
}
