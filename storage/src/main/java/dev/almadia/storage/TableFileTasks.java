// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.StoreException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/**
 * Runs background tasks on files, one at a time and in order. Its thread starts with it, because a
 * later start could fail at a limit of threads. Only the log writer thread calls it.
 */
final class TableFileTasks implements AutoCloseable {
  @FunctionalInterface
  interface Task {
    void run() throws RocksDBException;
  }

  private final ThreadPoolExecutor thread =
      new ThreadPoolExecutor(
          1, 1, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), TableFileTasks::newThread);
  private CompletableFuture<Void> last = CompletableFuture.completedFuture(null);

  // Set by a task, read by the log writer.
  private volatile @Nullable Throwable failure;

  TableFileTasks() {
    thread.prestartCoreThread();
  }

  private static Thread newThread(Runnable body) {
    Thread made = new Thread(body, "almadia-table-files");
    made.setDaemon(true);
    return made;
  }

  void add(Task task) {
    last = CompletableFuture.runAsync(() -> run(task), thread);
  }

  private void run(Task task) {
    try {
      task.run();
    } catch (RocksDBException | RuntimeException | Error e) {
      failure = e;
    }
  }

  boolean isDone() {
    return last.isDone();
  }

  void finish() {
    last.join();
  }

  /**
   * Checks that no task has failed.
   *
   * @throws StoreException if one has; the state of the files is then unknown
   */
  void check() {
    Throwable thrown = failure;
    if (thrown instanceof RocksDBException refusal) {
      throw StoreErrors.of(refusal, "table files could not be changed");
    }
    if (thrown != null) {
      throw new StoreException(
          StoreException.Reason.IO, "a background task on files failed: " + thrown, thrown);
    }
  }

  @Override
  public void close() {
    finish();
    thread.shutdown();
  }
}
