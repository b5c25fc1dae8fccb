// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The sizes are parts of the real free space, so other writers on the device do not matter. */
@Tag("integration")
class DiskSpaceManagerTest {
  @TempDir Path temp;
  private RocksLogStore store;
  private DiskSpaceManager space;

  @BeforeEach
  void open() {
    store = RocksLogStore.open(temp, StoreOptions.small());
    space = new DiskSpaceManager(temp, store.files(), StoreOptions.small());
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void aMoveNeedsRoomForTheJournalTheFlushAndTheCompaction() throws Exception {
    assertThat(space.canMove(space.freeBytes() / 4, 0)).isTrue();
    assertThat(space.canMove(space.freeBytes() * 2 / 5, 0)).isFalse();
  }

  @Test
  void aMoveThatFreesTwiceItsSizeNeedsNoRoomForTheCompaction() throws Exception {
    assertThat(space.canMove(space.freeBytes() * 2 / 5, Long.MAX_VALUE)).isTrue();
    assertThat(space.canMove(space.freeBytes() * 3 / 5, Long.MAX_VALUE)).isFalse();
  }
}
