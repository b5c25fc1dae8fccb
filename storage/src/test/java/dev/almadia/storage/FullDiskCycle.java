// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.raft.store.WriteRound;
import java.nio.file.Path;

/** A store on a disk that somebody else has filled to its last byte. */
public final class FullDiskCycle {
  private static final int LARGE_GROUP = 1;
  private static final int SMALL_GROUP = 2;
  private static final int ENTRIES = 60;
  private static final int ENTRY_BYTES = 1 << 20;

  private FullDiskCycle() {}

  /**
   * Opens a store on it, deletes a log, and writes again.
   *
   * @param fill takes all the room there is
   */
  public static void run(Path directory, boolean hasPayloadFiles, Runnable fill) {
    StoreOptions options = StoreOptions.defaults().withMemtableBytes(32 << 20);
    try (RocksLogStore store = RocksLogStore.open(directory, options)) {
      if (hasPayloadFiles) {
        store.allowNewestFormat();
      }
      store.write(TestLog.synced(TestLog.create(LARGE_GROUP), TestLog.create(SMALL_GROUP)));
      for (int index = 1; index <= ENTRIES; index++) {
        store.write(append(LARGE_GROUP, index, ENTRY_BYTES));
        store.write(append(SMALL_GROUP, index, 100));
        // As once a second: the store keeps some room for itself.
        store.makeRoom();
      }
    }
    fill.run();
    try (RocksLogStore store = RocksLogStore.open(directory, options)) {
      assertThat(store.freeBytes()).isLessThan(ENTRIES * ENTRY_BYTES / 2);
      assertThat(store.read(LARGE_GROUP, 1, ENTRIES, Long.MAX_VALUE)).hasSize(ENTRIES);
      store.write(append(SMALL_GROUP, ENTRIES + 1, 100));

      store.write(TestLog.synced(TestLog.destroy(LARGE_GROUP)));

      Waiting.until(() -> {
        store.makeRoom();
        if (store.wantsSync()) {
          store.write(TestLog.synced());
        }
        return store.freeBytes() > ENTRIES * ENTRY_BYTES;
      });
      for (int index = ENTRIES + 2; index < 2 * ENTRIES; index++) {
        store.write(append(SMALL_GROUP, index, ENTRY_BYTES / 2));
      }
    }
    try (RocksLogStore store = RocksLogStore.open(directory, options)) {
      assertThat(store.read(SMALL_GROUP, 1, 2 * ENTRIES, Long.MAX_VALUE)).hasSize(2 * ENTRIES - 1);
    }
  }

  /**
   * Deletes a small log beside a large one, on a disk that lacks a little less than its holes free.
   * Nothing else may write to that disk.
   */
  public static void runWithHoles(Path directory) {
    StoreOptions options = StoreOptions.small().withMemtableBytes(4 << 20);
    try (RocksLogStore store = RocksLogStore.open(directory, options)) {
      store.allowNewestFormat();
      store.write(TestLog.synced(TestLog.create(LARGE_GROUP), TestLog.create(SMALL_GROUP)));
      for (int index = 1; index <= 40; index++) {
        store.write(
            TestLog.synced(
                TestLog.append(SMALL_GROUP, TestLog.entries(SMALL_GROUP, 1, index, index, 100_000)),
                TestLog.append(
                    LARGE_GROUP, TestLog.entries(LARGE_GROUP, 1, index, index, 900_000))));
      }
      PayloadWork.flush(store);
    }
    try (RocksLogStore store = RocksLogStore.open(directory, options)) {
      store.write(append(LARGE_GROUP, 41, 100));
      PayloadWork.collect(store);
      long reserveBytes = store.freeBytes() + 3_200_000;
      store.setReserve(reserveBytes);

      store.write(TestLog.synced(TestLog.destroy(SMALL_GROUP)));
      Waiting.until(() -> {
        if (store.wantsSync()) {
          store.write(TestLog.synced());
        }
        return store.freeBytes() >= reserveBytes;
      });

      for (int index = 42; index < 50; index++) {
        store.write(append(LARGE_GROUP, index, 100));
        PayloadWork.collect(store);
        assertThat(store.freeBytes()).as("writes stay accepted").isGreaterThan(reserveBytes);
      }
      assertThat(store.counters().movedBytes()).isZero();
    }
  }

  private static WriteRound append(long groupId, int index, int bytes) {
    return TestLog.synced(
        TestLog.append(groupId, TestLog.entries(groupId, 1, index, index, bytes)));
  }
}
