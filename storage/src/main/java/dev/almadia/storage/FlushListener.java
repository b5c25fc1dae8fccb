// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import org.rocksdb.AbstractEventListener;
import org.rocksdb.FlushJobInfo;
import org.rocksdb.RocksDB;

/** Tells tests when RocksDB writes memtables to files. */
final class FlushListener extends AbstractEventListener {
  private final CrashPoints points;

  FlushListener(CrashPoints points) {
    super(EnabledEventCallback.ON_FLUSH_BEGIN, EnabledEventCallback.ON_FLUSH_COMPLETED);
    this.points = points;
  }

  @Override
  public void onFlushBegin(RocksDB db, FlushJobInfo info) {
    points.before(DurableStep.FLUSH);
  }

  @Override
  public void onFlushCompleted(RocksDB db, FlushJobInfo info) {
    points.after(DurableStep.FLUSH);
  }
}
