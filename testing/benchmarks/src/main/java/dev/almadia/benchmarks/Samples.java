// SPDX-License-Identifier: Apache-2.0
package dev.almadia.benchmarks;

import com.google.protobuf.ByteString;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Deterministic input data for the benchmarks. */
final class Samples {
  private static final int SEED = 42;

  private Samples() {}

  /** A serialized record set of about so many bytes; values look like text, so they compress. */
  static ByteSlice records(int recordBytes, int setBytes) {
    Random random = new Random(SEED);
    RecordSet.Builder set = RecordSet.newBuilder();
    for (int size = 0; size < setBytes; size += recordBytes) {
      byte[] value = new byte[recordBytes];
      for (int i = 0; i < recordBytes; i++) {
        value[i] = (byte) ('a' + random.nextInt(16));
      }
      set.addRecords(Record.newBuilder().setValue(ByteString.copyFrom(value)));
    }
    return ByteSlice.of(set.build().toByteArray());
  }

  /** How many records a serialized set has. */
  static int countOf(ByteSlice set) {
    try {
      return RecordSet.parseFrom(ByteString.copyFrom(set.array(), set.offset(), set.length()))
          .getRecordsCount();
    } catch (com.google.protobuf.InvalidProtocolBufferException e) {
      throw new IllegalStateException(e);
    }
  }

  /** A batch as it is in the log. */
  static StoredBatches.Stored stored(ByteSlice set, int count) {
    return new StoredBatches.Stored(
        1_000_000,
        1_764_000_000_000L,
        7,
        set,
        set.crc32c(),
        count,
        false,
        ByteSlice.EMPTY,
        ByteSlice.EMPTY,
        1L << 30);
  }

  static byte[] payload(int bytes) {
    byte[] payload = new byte[bytes];
    new Random(SEED).nextBytes(payload);
    return payload;
  }

  /** Entries from an index on, each of one record, all with the same payload. */
  static List<Entry> entries(long group, long from, int count, byte[] payload) {
    List<Entry> entries = new ArrayList<>(count);
    for (long index = from; index < from + count; index++) {
      EntryDraft draft = new EntryDraft(EntryKind.DATA, index, index, payload);
      entries.add(Entry.seal(group, new EntryId(1, index), draft));
    }
    return entries;
  }
}
