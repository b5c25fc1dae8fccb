// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Persists the list of table files that compactions found damaged: one text line per file, and a
 * checksum. Without the list, every start would compact them again and fail at the same block. A
 * damaged list counts as empty, and compactions find the files again.
 */
final class DamagedTables {
  private static final Logger LOG = LoggerFactory.getLogger(DamagedTables.class);
  private static final String NOTE = "damaged-tables";

  private DamagedTables() {}

  static List<DamagedTable> read(DataDirectory directory) {
    byte[] note = directory.note(NOTE);
    List<DamagedTable> tables = new ArrayList<>();
    if (note == null) {
      return tables;
    }
    List<String> lines = new String(note, StandardCharsets.US_ASCII).lines().toList();
    try {
      List<String> told = lines.subList(0, Math.max(0, lines.size() - 1));
      if (!lines.isEmpty() && lines.get(lines.size() - 1).equals(checksum(told))) {
        told.forEach(line -> tables.add(DamagedTable.decode(line)));
        return tables;
      }
    } catch (IllegalArgumentException e) {
      LOG.debug("not a table", e);
    }
    LOG.warn("the note about damaged table files is damaged, and is not used");
    return new ArrayList<>();
  }

  /** On stable storage when it returns. */
  static void keep(DataDirectory directory, List<DamagedTable> tables) {
    List<String> lines = tables.stream().map(DamagedTable::encode).collect(Collectors.toList());
    lines.add(checksum(lines));
    String note = String.join("\n", lines) + "\n";
    directory.keepNote(NOTE, note.getBytes(StandardCharsets.US_ASCII));
  }

  private static String checksum(List<String> lines) {
    CRC32C crc = new CRC32C();
    crc.update(String.join("\n", lines).getBytes(StandardCharsets.US_ASCII));
    return Long.toHexString(crc.getValue());
  }
}
