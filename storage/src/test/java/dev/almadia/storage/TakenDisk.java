// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.raft.store.GroupWrite;
import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.WriteRound;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.rocksdb.RocksDBException;

/** A running store on a disk of which another program takes every byte that becomes free. */
public final class TakenDisk {
  private static final StoreOptions OPTIONS = StoreOptions.small();
  private static final long KEPT = 1;
  private static final long DELETED = 2;
  private static final int ENTRY_BYTES = 4_000;
  private static final int ENTRIES = 50;

  private final Path directory;
  private final Runnable fill;
  private final Runnable free;
  private long lastIndex;

  /**
   * Takes the other program's two actions.
   *
   * @param fill takes all the room there is
   * @param free gives it back
   */
  public TakenDisk(Path directory, Runnable fill, Runnable free) {
    this.directory = directory;
    this.fill = fill;
    this.free = free;
  }

  /** A flush fails, the journal runs out of space, and then the space comes back. */
  public void run() throws RocksDBException {
    try (RocksLogStore store = RocksLogStore.open(directory, OPTIONS)) {
      failFlush(store);
      takesWritesAndDeletions(store);
      CompletableFuture<Void> blocked = writeUntilBlocked(store);
      long written = lastIndex - ENTRIES;
      assertThat(store.read(KEPT, 1, Long.MAX_VALUE, Long.MAX_VALUE)).hasSize((int) written);

      free.run();

      blocked.join();
      Waiting.until(() -> {
        // Also refused writes must not keep RocksDB from resuming.
        store.write(TestLog.unsynced());
        return store.freeBytes() > 0;
      });
      store.write(nextRound());
      assertHasAll(store);

      fill.run();
      CompletableFuture<Void> abandoned = writeUntilBlocked(store);
      store.spaceWaiter().end();
      assertThatThrownBy(abandoned::join).matches(FullDisk::isCause);
      lastIndex -= ENTRIES;
    }
    free.run();
    try (RocksLogStore store = RocksLogStore.open(directory, OPTIONS)) {
      assertHasAll(store);
    }
  }

  private void failFlush(RocksLogStore store) throws RocksDBException {
    store.write(TestLog.synced(TestLog.create(KEPT), TestLog.create(DELETED)));
    store.write(TestLog.synced(TestLog.append(DELETED, TestLog.entries(DELETED, 1, 1, 9, 100))));
    store.write(nextRound());
    // As once a second: the spare files grow.
    store.makeRoom();
    store.makeRoom();
    fill.run();
    store.files().flush();
    Waiting.until(() -> store.files().db().getLongProperty("rocksdb.background-errors") > 0);
  }

  private void takesWritesAndDeletions(RocksLogStore store) {
    store.makeRoom();
    fill.run();
    store.write(nextRound());
    store.write(TestLog.synced(TestLog.destroy(DELETED)));

    assertThat(store.freeBytes()).isZero();
    assertHasAll(store);
  }

  /** The last round has not been reported when this returns. */
  private CompletableFuture<Void> writeUntilBlocked(RocksLogStore store) {
    while (true) {
      WriteRound round = nextRound();
      CompletableFuture<Void> reported = new CompletableFuture<>();
      CompletableFuture<Void> write =
          CompletableFuture.runAsync(
              () -> store.write(round, () -> reported.complete(null)),
              body -> new Thread(body).start());
      Waiting.until(() -> write.isDone() || store.waitsForSpace());
      if (!write.isDone()) {
        assertThat(reported).isNotDone();
        return write;
      }
      write.join();
      fill.run();
    }
  }

  private WriteRound nextRound() {
    lastIndex += ENTRIES;
    GroupWrite write =
        TestLog.append(
            KEPT, TestLog.entries(KEPT, 1, lastIndex - ENTRIES + 1, lastIndex, ENTRY_BYTES));
    return TestLog.synced(write);
  }

  private void assertHasAll(RocksLogStore store) {
    assertThat(store.read(KEPT, 1, Long.MAX_VALUE, Long.MAX_VALUE)).hasSize((int) lastIndex);
    assertThatThrownBy(() -> store.read(DELETED, 1, 1, 1)).isInstanceOf(StoreException.class);
  }
}
