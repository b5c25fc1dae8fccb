// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.ScrubStep;
import org.rocksdb.RocksDBException;

/**
 * Takes a store through a pass of the scrub: a flush, the payloads in the journal's files, then the
 * table files. After the flush no recovery needs the journal's rounds, so they need no check. One
 * thread only.
 */
final class StoreScrub implements AutoCloseable {
  private static final String PAYLOADS = "payloads ";
  private static final String TABLES = "tables ";

  private final PayloadScrub payloads = new PayloadScrub();
  private final TableScrub tables = new TableScrub();

  /** See {@link dev.almadia.raft.store.LogStore#scrub}. */
  ScrubStep step(RocksLogStore store, String position, int bytes, boolean isLastTry) {
    if (position.startsWith(TABLES)) {
      ScrubStep step = tables.step(store, position.substring(TABLES.length()), bytes, isLastTry);
      return step.next() == null ? step : at(TABLES + step.next(), step);
    }
    if (position.startsWith(PAYLOADS)) {
      ScrubStep step =
          payloads.step(store, position.substring(PAYLOADS.length()), bytes, isLastTry);
      return at(
          step.next() == null ? TABLES + tables.start(store.files()) : PAYLOADS + step.next(),
          step);
    }
    try {
      store.maybeFlush();
    } catch (RocksDBException e) {
      throw StoreErrors.of(e, "the memtables cannot be flushed");
    }
    return new ScrubStep(PAYLOADS + PayloadScrub.start(store.files()), 0, 0);
  }

  private static ScrubStep at(String next, ScrubStep step) {
    return new ScrubStep(next, step.bytes(), step.damages());
  }

  @Override
  public void close() {
    tables.close();
  }
}
