// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.StoreException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/**
 * Runs background tasks on table files, one at a time and in order. Its threads exist only while
 * there is work. Only the log writer thread calls it.
 */
final class TableFileTasks implements AutoCloseable {
  /** A task. */
  @FunctionalInterface
  interface Task {
    void run() throws RocksDBException;
  }

  private CompletableFuture<Void> last = CompletableFuture.completedFuture(null);

  // Set by a task, read by the log writer.
  private volatile @Nullable RocksDBException failure;

  void add(Task task) {
    last = last.thenRunAsync(() -> run(task), TableFileTasks::start);
  }

  private void run(Task task) {
    try {
      task.run();
    } catch (RocksDBException e) {
      failure = e;
    }
  }

  private static void start(Runnable task) {
    Thread thread = new Thread(task, "almadia-table-files");
    thread.setDaemon(true);
    thread.start();
  }

  boolean isDone() {
    return last.isDone();
  }

  /** Waits until all is done. */
  void finish() {
    last.join();
  }

  /**
   * Checks that no task has failed.
   *
   * @throws StoreException if one has; the state of RocksDB's files is then unknown
   */
  void check() {
    RocksDBException thrown = failure;
    if (thrown != null) {
      throw StoreErrors.of(thrown, "table files could not be changed");
    }
  }

  @Override
  public void close() {
    finish();
  }
}
