// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static dev.almadia.storage.TestLog.append;
import static dev.almadia.storage.TestLog.create;
import static dev.almadia.storage.TestLog.entries;
import static dev.almadia.storage.TestLog.synced;
import static dev.almadia.storage.TestLog.unsynced;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.FlushOptions;

/** Files of the journal that nobody needs are overwritten, and what they held is never believed. */
@Tag("integration")
class JournalTest {
  private static final StoreOptions OPTIONS =
      StoreOptions.small().withMemtableBytes(256 << 10).withMarkRounds(1_000_000);
  private static final int ENTRY_BYTES = 20_000;

  @TempDir Path temp;

  private static Set<Object> filesOf(Image image) {
    return image.journals().stream()
        .map(JournalTest::fileKey)
        .collect(Collectors.toCollection(HashSet::new));
  }

  /** Stays the same when the file gets another name. */
  private static Object fileKey(Path file) {
    try {
      return Files.getAttribute(file, "unix:ino");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void filesAreOverwrittenAndWhatTheyHeldIsNotTakenForNew() throws Exception {
    Path live = temp.resolve("live");
    try (RocksLogStore store = RocksLogStore.open(live, OPTIONS);
        FlushOptions wait = new FlushOptions().setWaitForFlush(true)) {
      store.write(synced(create(1)));
      int last = 0;
      Set<Object> before = Set.of();
      int made = 0;
      for (int turn = 1; turn <= 6; turn++) {
        for (int i = 0; i < 20; i++) {
          store.write(unsynced(append(1, entries(1, 1, ++last, last, ENTRY_BYTES))));
        }
        Set<Object> now = filesOf(new Image(live));
        if (turn > 3) {
          made += (int) now.stream().filter(Predicate.not(before::contains)).count();
        }
        before = now;
        PayloadWork.drain(store);
        store.files().db().flush(wait, store.files().all());
      }
      // One more now and then, where RocksDB has not told yet how far its files are.
      assertThat(made).as("new files of three turns").isLessThan(3);
      store.write(synced(append(1, entries(1, 1, ++last, last, ENTRY_BYTES), last)));
      Image killed = Image.of(store, live, temp.resolve("killed"));
      try (RocksLogStore again = RocksLogStore.open(killed.root(), OPTIONS)) {
        assertThat(again.read(1, 1, last, Long.MAX_VALUE)).hasSize(last);
        again.write(synced(append(1, entries(1, 1, last + 1, last + 1, 10))));
      }
      try (RocksLogStore again = RocksLogStore.open(killed.root(), OPTIONS)) {
        assertThat(again.read(1, 1, last + 1, Long.MAX_VALUE)).hasSize(last + 1);
      }
    }
  }

  /** Else a sync has the file's new size written too, and a write reads the page first. */
  @Test
  void smallRoundsLeaveTheSizeOfTheFileAloneAndEndWithAWholePage() throws Exception {
    Path live = temp.resolve("live");
    try (RocksLogStore store = RocksLogStore.open(live, OPTIONS)) {
      store.write(synced(create(1)));
      long size = Files.size(store.journal().path());
      for (int index = 1; index <= 10; index++) {
        store.write(synced(append(1, entries(1, 1, index, index, 100))));
      }

      assertThat(Files.size(store.journal().path())).isEqualTo(size);
      byte[] content = Files.readAllBytes(store.journal().path());
      int end = (int) store.journal().position();
      assertThat(Arrays.copyOfRange(content, end, content.length)).containsOnly(0);
      assertThat(content.length % Journal.PAGE_BYTES).isZero();
    }
  }

  @Test
  void aFileThatTookOneLargeRoundIsNotKept() throws Exception {
    Path live = temp.resolve("live");
    try (RocksLogStore store = RocksLogStore.open(live, OPTIONS);
        FlushOptions wait = new FlushOptions().setWaitForFlush(true)) {
      store.write(synced(create(1)));
      int last = 1;
      store.write(unsynced(append(1, entries(1, 1, last, last, 2_000_000))));
      for (int turn = 1; turn <= 3; turn++) {
        for (int i = 0; i < 20; i++) {
          store.write(unsynced(append(1, entries(1, 1, ++last, last, ENTRY_BYTES))));
        }
        PayloadWork.drain(store);
        store.files().db().flush(wait, store.files().all());
      }

      assertThat(new Image(live).journals())
          .allSatisfy(
              file -> assertThat(Files.size(file)).isLessThanOrEqualTo(OPTIONS.journalFileBytes()));
    }
  }
}
