// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactionOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.Env;
import org.rocksdb.FlushOptions;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileManager;

/** A real RocksDB in which no compaction has room. */
class BackgroundErrorsTest {
  @TempDir private Path folder;
  private BackgroundErrors errors;
  private RocksDB db;

  @BeforeEach
  void open() throws Exception {
    RocksLibrary.load();
    try (DBOptions database = new DBOptions().setCreateIfMissing(true);
        ColumnFamilyOptions family = new ColumnFamilyOptions();
        SstFileManager manager = new SstFileManager(Env.getDefault())) {
      manager.setMaxAllowedSpaceUsage(1L << 40);
      manager.setCompactionBufferSize(1L << 41);
      errors = new BackgroundErrors(database.setSstFileManager(manager));
      try (Options options = new Options(database, family.setLevel0FileNumCompactionTrigger(3))) {
        db = RocksDB.open(options, folder.resolve("db").toString());
      }
    }
    writeFile();
    writeFile();
  }

  @AfterEach
  void close() {
    db.close();
    errors.close();
  }

  private void writeFile() throws RocksDBException {
    db.put(new byte[1], new byte[1]);
    try (FlushOptions options = new FlushOptions().setWaitForFlush(true)) {
      db.flush(options);
    }
  }

  @Test
  void aPostponedCompactionIsNoError() throws Exception {
    writeFile();
    Waiting.until(() -> db.getLongProperty("rocksdb.background-errors") > 0);

    assertThat(errors.areThere(db)).isFalse();
  }

  @Test
  void aCancelledJoinDoesNotHideAFailedFlush() throws Exception {
    List<String> names =
        db.getLiveFilesMetaData().stream().map(LiveFileMetaData::fileName).toList();
    try (CompactionOptions options = new CompactionOptions()) {
      errors.joinFailed(
          catchThrowableOfType(
              RocksDBException.class, () -> db.compactFiles(options, names, 1, 0, null)));
    }
    assertThat(errors.areThere(db)).isFalse();

    // Directories take the names of the next table files.
    long last =
        names.stream()
            .mapToLong(name -> Long.parseLong(name.replaceAll("\\D", "")))
            .max()
            .orElseThrow();
    for (long number = last + 1; number < last + 20; number++) {
      Files.createDirectory(folder.resolve(String.format(Locale.ROOT, "db/%06d.sst", number)));
    }
    assertThat(catchThrowableOfType(RocksDBException.class, this::writeFile)).isNotNull();

    Waiting.until(() -> errors.areThere(db));
    assertThat(db.getLongProperty("rocksdb.background-errors")).isOne();
  }
}
