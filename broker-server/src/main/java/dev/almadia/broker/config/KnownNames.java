// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.DataDirectory;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The keys and variables that any version has known which ran on a data directory. They are a note
 * in that directory, with one name a line. A name that is there and that this version lacks proves
 * a roll-back, so the broker starts with the newer version's settings and still refuses typos.
 */
public final class KnownNames {
  private static final Logger LOG = LoggerFactory.getLogger(KnownNames.class);
  private static final String NOTE = "settings";
  private static final int BYTES_MAX = 64 << 10;

  private KnownNames() {}

  /** Reads the note without opening the directory. A note that cannot be read has no names. */
  static Set<String> in(Path data) {
    try (InputStream note = Files.newInputStream(data.resolve("almadia-" + NOTE + ".note"))) {
      return new String(note.readNBytes(BYTES_MAX), StandardCharsets.US_ASCII)
          .lines()
          .filter(line -> line.matches("[\\w.-]+"))
          .collect(Collectors.toSet());
    } catch (IOException _) {
      return Set.of();
    }
  }

  /** Adds this version's names. A failure is only logged, because only a roll-back needs them. */
  public static void keep(DataDirectory directory) {
    Set<String> stored = in(directory.path());
    Set<String> names = new TreeSet<>(stored);
    names.addAll(OtherVariables.NAMES);
    for (Setting setting : Setting.values()) {
      names.add(setting.key());
      names.add(setting.variable());
    }
    if (names.equals(stored)) {
      return;
    }
    try {
      directory.keepNote(
          NOTE, (String.join("\n", names) + "\n").getBytes(StandardCharsets.US_ASCII));
    } catch (StoreException e) {
      LOG.warn("cannot record the names of this version's settings: {}", e.getMessage());
    }
  }
}
