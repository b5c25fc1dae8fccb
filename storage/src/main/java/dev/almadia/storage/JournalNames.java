// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renames journal files whose number is in Arabic, Persian or other digits. Version 0.1 wrote the
 * number in the system's language, so that such a broker did not find its journal again.
 */
final class JournalNames {
  private static final Logger LOG = LoggerFactory.getLogger(JournalNames.class);
  private static final Pattern ANY_DIGITS = Pattern.compile("(\\p{Nd}{8,18})\\.journal");

  /** This file exists while files are renamed, so that a start after a crash finishes the job. */
  private static final String RENAMING = "renaming";

  private JournalNames() {}

  /**
   * Gives each file the name that {@link JournalFile} looks for. Where version 0.1 started a new
   * journal beside the old files, the new one counts, and the old files stay as they are.
   */
  static void makeReadable(Path folder) throws IOException {
    Path renaming = folder.resolve(RENAMING);
    List<Path> files = inOtherDigits(folder);
    if (!files.isEmpty()) {
      if (!Files.exists(renaming)) {
        if (!JournalFile.all(folder).isEmpty()) {
          LOG.warn("{}: ignored {} files of an older journal", folder, files.size());
          return;
        }
        Files.createFile(renaming);
        SafeFiles.syncDirectory(folder);
      }
      for (Path file : files) {
        Files.move(file, new JournalFile(folder, number(file)).path());
      }
      SafeFiles.syncDirectory(folder);
      LOG.info("{}: renamed {} files whose names had non-ASCII digits", folder, files.size());
    }
    if (Files.deleteIfExists(renaming)) {
      SafeFiles.syncDirectory(folder);
    }
  }

  private static List<Path> inOtherDigits(Path folder) throws IOException {
    return SafeFiles.filesIn(folder).stream()
        .filter(file -> number(file) >= 0)
        .filter(file -> !file.equals(new JournalFile(folder, number(file)).path()))
        .toList();
  }

  /** The file's number, or -1 if it is not of the journal. */
  private static long number(Path file) {
    // The name is taken from the URI, which is in UTF-8. A path's own text is in the system's
    // encoding, which may lack these digits.
    String path = file.toUri().getPath();
    Matcher name = ANY_DIGITS.matcher(path.substring(path.lastIndexOf('/') + 1));
    return name.matches() ? Long.parseLong(name.group(1)) : -1;
  }
}
