// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * Collects small rounds that only put rows, so that RocksDB gets them in one batch. Its code and
 * memtables are then in the processor's cache, and each meta row is put once. Log writer thread
 * only.
 */
final class DeferredRounds {
  /** The batch is due at this size. RocksDB takes about one sync's time for so many small rows. */
  private static final int DUE_BYTES = 64 << 10;

  /** The batch is also due at this age, because flushes and size estimates miss deferred rows. */
  private static final long DUE_NANOS = 100_000_000;

  private final ByteBuffer records = ByteBuffer.allocateDirect(2 * DUE_BYTES);
  private final List<ByteBuffer> rounds = new ArrayList<>();
  private long sinceNanos;

  /** Copies a round's record, if there is room. */
  boolean maybeAdd(ByteBuffer record) {
    if (record.remaining() > records.remaining()) {
      return false;
    }
    if (isEmpty()) {
      sinceNanos = System.nanoTime();
    }
    rounds.add(records.slice(records.position(), record.remaining()));
    records.put(record.duplicate());
    return true;
  }

  boolean isEmpty() {
    return rounds.isEmpty();
  }

  boolean isDue() {
    return records.position() >= DUE_BYTES || System.nanoTime() - sinceNanos >= DUE_NANOS;
  }

  /** Removes all rounds, and returns their rows with the stamp of the last one. */
  WriteBatch take(RocksFiles files) throws RocksDBException {
    WriteBatch batch = new WriteBatch(records.position());
    Map<ByteBuffer, ByteBuffer> metaRows = new HashMap<>();
    for (ByteBuffer round : rounds) {
      RoundRecord.forEach(
          round,
          (family, key, value, isRange) -> {
            if (family == RocksFiles.META) {
              metaRows.put(key, value);
            } else {
              batch.put(files.family(family), key, value);
            }
          });
    }
    for (var row : metaRows.entrySet()) {
      batch.put(files.meta(), row.getKey().duplicate(), row.getValue());
    }
    RoundRecord.putStamp(rounds.get(rounds.size() - 1), files, batch);
    rounds.clear();
    records.clear();
    return batch;
  }
}
