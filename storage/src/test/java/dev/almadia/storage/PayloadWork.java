// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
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
   * Ends the collector's current run, and then runs it until it neither moves nor punches. One run
   * would not do, because it has a time limit, and moves nothing after it has planned holes.
   */
  static void collect(RocksLogStore store) {
    finishRun(store);
    long movedBytes;
    long holeBytes;
    do {
      movedBytes = store.counters().movedBytes();
      holeBytes = holeBytes(store);
      store.payloads().collect();
      finishRun(store);
    } while (store.counters().movedBytes() > movedBytes || holeBytes(store) > holeBytes);
  }

  /** The size of the holes that were planned since the store was opened, in files that it keeps. */
  static long holeBytes(RocksLogStore store) {
    try {
      return JournalFile.payloadFiles(store.files().journalFolder()).stream()
          .mapToLong(file -> store.files().payloadHoles().bytes(file.number()))
          .sum();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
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
