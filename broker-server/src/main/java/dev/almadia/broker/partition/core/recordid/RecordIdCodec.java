// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.recordid;

import dev.almadia.broker.transport.core.WireReader;
import dev.almadia.broker.transport.core.WireWriter;
import dev.almadia.raft.core.NewerVersionException;

/**
 * Encodes a record id index: version, setting, log time, then the ids, oldest first. A partition
 * that never used ids has no bytes. Offsets and times are delta-encoded varints, so an id takes
 * about 18 bytes.
 */
final class RecordIdCodec {
  private static final int VERSION = 1;
  private static final int DIGEST_BYTES = 2 * Long.BYTES;
  private static final int NUMBER_BYTES_MAX = 10;

  /** Version, setting, time, number of ids. */
  private static final int HEAD_BYTES_MAX = 5 * NUMBER_BYTES_MAX;

  private RecordIdCodec() {}

  static byte[] encode(RecordIdIndex index) {
    if (index.isNew()) {
      return new byte[0];
    }
    IdRing ring = index.ring();
    WireWriter out = new WireWriter(bytesMax(ring));
    out.varint(VERSION);
    out.varint(index.setting().revision());
    out.varint(index.setting().windowMs());
    out.varint(index.timeMs());
    out.varint(ring.size());
    long offset = 0;
    long timeMs = 0;
    for (int i = 0; i < ring.size(); i++) {
      int cell = ring.cell(i);
      out.bigEndian64(ring.high(cell));
      out.bigEndian64(ring.low(cell));
      out.varint(ring.offset(cell) - offset);
      out.varint(ring.timeMs(cell) - timeMs);
      offset = ring.offset(cell);
      timeMs = ring.timeMs(cell);
    }
    return out.toByteArray();
  }

  /** Two numbers for each id, most of them of one byte: so as not to ask for ten times too much. */
  private static int bytesMax(IdRing ring) {
    int bytes = HEAD_BYTES_MAX;
    long offset = 0;
    long timeMs = 0;
    for (int i = 0; i < ring.size(); i++) {
      int cell = ring.cell(i);
      bytes += DIGEST_BYTES + WireWriter.varintBytes(ring.offset(cell) - offset);
      bytes += WireWriter.varintBytes(ring.timeMs(cell) - timeMs);
      offset = ring.offset(cell);
      timeMs = ring.timeMs(cell);
    }
    return bytes;
  }

  /**
   * Reads an index.
   *
   * @param from where its bytes begin
   * @return false if they are none; the index may hold anything then
   * @throws NewerVersionException if a newer version wrote them
   */
  static boolean decode(byte[] bytes, int from, RecordIdIndex index) {
    index.restore(DedupSetting.NEVER, 0);
    if (from == bytes.length) {
      return true;
    }
    WireReader in = WireReader.ofChecked(bytes, from);
    int end = bytes.length;
    try {
      long version = in.number(end);
      if (version > VERSION) {
        throw new NewerVersionException("record ids in version " + version);
      }
      if (version != VERSION) {
        return false;
      }
      index.restore(new DedupSetting(in.number(end), in.number(end)), in.number(end));
      long offset = 0;
      long timeMs = 0;
      for (long left = in.number(end); left > 0; left--) {
        long high = in.bigEndian64(end);
        long low = in.bigEndian64(end);
        offset += in.number(end);
        timeMs += in.number(end);
        index.ring().add(high, low, offset, timeMs);
      }
      return in.at() == end;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }
}
