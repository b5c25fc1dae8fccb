// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static dev.almadia.storage.TestLog.append;
import static dev.almadia.storage.TestLog.create;
import static dev.almadia.storage.TestLog.entries;
import static dev.almadia.storage.TestLog.synced;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The system's language changes no file name, and old names in other digits are understood. */
@Isolated("the default locale changes the digits that other tests format")
@Tag("integration")
class JournalNamesTest {
  private static final StoreOptions OPTIONS = StoreOptions.small();
  private static final int ENTRIES = 40;

  @TempDir Path temp;
  private Path directory;
  private Path journal;

  /** A journal of several files, none of which RocksDB's own files replace. */
  @BeforeEach
  void fill() {
    directory = temp.resolve("data");
    journal = directory.resolve("journal");
    for (int turn = 0; turn < 2; turn++) {
      try (RocksLogStore store = RocksLogStore.open(directory, OPTIONS)) {
        if (turn == 0) {
          store.write(synced(create(1)));
        }
        int first = turn * ENTRIES / 2 + 1;
        store.write(synced(append(1, entries(1, 1, first, first + ENTRIES / 2 - 1, 100))));
      }
    }
  }

  private void assertAllEntriesAreThere() {
    try (RocksLogStore store = RocksLogStore.open(directory, OPTIONS)) {
      assertThat(store.read(1, 1, ENTRIES, Long.MAX_VALUE)).hasSize(ENTRIES);
    }
  }

  private List<String> names() throws IOException {
    try (Stream<Path> all = Files.list(journal)) {
      return all.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }

  private void rename(String name, char zero) throws IOException {
    StringBuilder other = new StringBuilder(name);
    for (int i = 0; i < 8; i++) {
      other.setCharAt(i, (char) (zero + name.charAt(i) - '0'));
    }
    Files.move(journal.resolve(name), named(other.toString()));
  }

  /** Also where the system's encoding lacks the name's letters, as it does under LC_ALL=C. */
  private Path named(String name) {
    return Path.of(URI.create(journal.toUri() + URLEncoder.encode(name, StandardCharsets.UTF_8)));
  }

  @Test
  void namesAreTheSameOnAnArabicSystem() {
    Locale before = Locale.getDefault();
    Locale.setDefault(Locale.of("ar", "EG"));
    try {
      assertThat(new JournalFile(journal, 17).path()).hasFileName("00000017.journal");
      assertAllEntriesAreThere();
    } finally {
      Locale.setDefault(before);
    }
  }

  @ParameterizedTest(name = "zero is {0}")
  @ValueSource(chars = {'\u0660', '\u06F0', '\u0966', '\u09E6'})
  void directoryWithOtherDigitsOpensWhole(char zero) throws IOException {
    for (String name : names()) {
      rename(name, zero);
    }

    assertAllEntriesAreThere();

    assertThat(names()).hasSizeGreaterThan(2).allMatch(name -> name.matches("[0-9]{8}\\.journal"));
  }

  @Test
  void renamingGoesOnAfterACrash() throws IOException {
    rename(names().get(0), '\u0660');
    Files.createFile(journal.resolve("renaming"));

    assertAllEntriesAreThere();

    assertThat(names()).allMatch(name -> name.matches("[0-9]{8}\\.journal"));
  }

  @Test
  void filesOfAnOlderJournalAreLeftAlone() throws IOException {
    Path old = Files.writeString(named("\u0660".repeat(7) + "\u0661.journal"), "old");

    assertAllEntriesAreThere();

    assertThat(old).hasContent("old");
  }
}
