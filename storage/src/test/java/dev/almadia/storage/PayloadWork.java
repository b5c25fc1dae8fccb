// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static org.assertj.core.api.Assertions.assertThat;

import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDBException;

/** Brings the background work that makes and frees payload files to its end. */
final class PayloadWork {
  private PayloadWork() {}

  /** Gives RocksDB the deferred rows, for a test that goes past the store. */
  static void drain(RocksLogStore store) {
    assertThat(store.rowWriter().tryDrain()).isTrue();
  }

  static void flush(RocksLogStore store) {
    drain(store);
    try (FlushOptions wait = new FlushOptions().setWaitForFlush(true)) {
      store.files().db().flush(wait, store.files().all());
    } catch (RocksDBException e) {
      throw new IllegalStateException(e);
    }
  }

  /**
   * Ends the collector's current run, and then runs it until it moves nothing. One run would not do
   * on a slow machine, because a run has a time limit.
   */
  static void collect(RocksLogStore store) {
    finishRun(store);
    long movedBytes;
    do {
      movedBytes = store.counters().movedBytes();
      store.payloads().collect();
      finishRun(store);
    } while (store.counters().movedBytes() > movedBytes);
  }

  private static void finishRun(RocksLogStore store) {
    Waiting.until(() -> {
      if (store.payloads().wantsSync()) {
        store.write(TestLog.synced());
      }
      return store.payloads().isIdle();
    });
  }
}
