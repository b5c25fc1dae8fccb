// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.util.EnumSet;
import java.util.concurrent.atomic.AtomicLong;
import org.rocksdb.DBOptions;
import org.rocksdb.HistogramType;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Statistics;
import org.rocksdb.Status;
import org.rocksdb.TickerType;

/**
 * Tells whether a flush or compaction has failed. Any thread.
 *
 * <p>RocksDB also counts a compaction that {@link DiskSpaceManager} postpones as a background
 * error. Its statistics count those as cancelled, so the difference is the real errors.
 */
final class BackgroundErrors implements AutoCloseable {
  /** Without histograms, RocksDB only counts and reads no clock. */
  private final Statistics statistics = new Statistics(EnumSet.allOf(HistogramType.class));

  /** A cancelled CompactFiles is in the statistics too, but is no background error. */
  private final AtomicLong cancelledJoins = new AtomicLong();

  BackgroundErrors(DBOptions options) {
    options.setStatistics(statistics);
  }

  /**
   * Notes why a call of CompactFiles failed. The Java API reports CompactionTooLarge as Undefined.
   */
  void joinFailed(RocksDBException failure) {
    if (failure.getStatus() != null && failure.getStatus().getCode() == Status.Code.Undefined) {
      cancelledJoins.incrementAndGet();
    }
  }

  /** A cancellation is counted before its error or join, so this order raises no false alarm. */
  boolean areThere(RocksDB db) throws RocksDBException {
    long errors = db.getLongProperty("rocksdb.background-errors") + cancelledJoins.get();
    return errors > statistics.getTickerCount(TickerType.COMPACTION_CANCELLED);
  }

  @Override
  public void close() {
    statistics.close();
  }
}
