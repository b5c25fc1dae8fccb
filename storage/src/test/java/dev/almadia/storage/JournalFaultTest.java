// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static dev.almadia.storage.TestLog.append;
import static dev.almadia.storage.TestLog.create;
import static dev.almadia.storage.TestLog.entries;
import static dev.almadia.storage.TestLog.synced;
import static dev.almadia.storage.TestLog.unsynced;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What power cuts and bad disks do to the journal, and what opening makes of it. */
@Tag("integration")
class JournalFaultTest {
  /** Marks far apart, so that the newest rounds are the ones that no mark covers. */
  private static final StoreOptions RARE_MARKS =
      StoreOptions.small().withMemtableBytes(8 << 20).withMarkRounds(1_000_000);

  @TempDir Path temp;
  private Path live;
  private int images;

  /** Where the journal ended after each round; index is the number of entries. */
  private final List<Long> ends = new ArrayList<>();

  @BeforeEach
  void name() {
    live = temp.resolve("live");
  }

  /** A store with one entry per round, still open when the image is taken. */
  private Image write(int rounds, int payloadBytes, int syncedRounds, StoreOptions options) {
    try (RocksLogStore store = RocksLogStore.open(live, options)) {
      store.write(synced(create(1)));
      ends.add(store.journal().position());
      for (int index = 1; index <= rounds; index++) {
        var write = append(1, entries(1, 1, index, index, payloadBytes));
        store.write(index <= syncedRounds ? synced(write) : unsynced(write));
        ends.add(store.journal().position());
      }
      return image();
    }
  }

  private Image image() {
    return Image.of(live, temp.resolve("image" + images++));
  }

  private Image copy(Image image) {
    return image.copy("image" + images++);
  }

  private static long entriesIn(Image image) {
    try (RocksLogStore store = RocksLogStore.open(image.root(), RARE_MARKS)) {
      var log = store.restore().get(0).log();
      long count = log.commitIndex() + log.tail().size();
      if (count > 0) {
        assertThat(store.read(1, 1, count, Long.MAX_VALUE)).hasSize((int) count);
      }
      return count;
    }
  }

  private static void assertRefused(Image image, String named) {
    for (int attempt = 0; attempt < 2; attempt++) {
      assertThatThrownBy(() -> RocksLogStore.open(image.root(), RARE_MARKS).close())
          .isInstanceOfSatisfying(
              StoreException.class, e -> assertThat(e.reason()).isEqualTo(Reason.CORRUPT))
          .hasMessageContaining(named);
    }
  }

  /** What the scan alone says, for trying every byte: the last round, or -1 for damage. */
  private static long scan(Image image) throws IOException {
    try (DataDirectory directory = DataDirectory.openAny(image.root())) {
      Path folder = image.root().resolve("journal");
      JournalScan scan = new JournalScan(folder, Recovery.incarnationOf(directory), 0, 0);
      return scan.damage() == null ? scan.lastRound() : -1;
    }
  }

  @Test
  void opensAfterACutAtEveryByteOfTheLastRound() throws IOException {
    Image image = write(5, 300, 5, RARE_MARKS);
    Path journal = image.journal();
    byte[] whole = Arrays.copyOf(Files.readAllBytes(journal), ends.get(5).intValue());
    long last = scan(image);

    for (int bytes = whole.length - 1; bytes >= ends.get(4); bytes--) {
      Files.write(journal, Arrays.copyOf(whole, bytes));
      assertThat(scan(image)).as("cut at %s", bytes).isEqualTo(last - 1);
    }
    for (long bytes : List.of(ends.get(4), ends.get(4) + 3, ends.get(4) + 50, ends.get(5) - 1)) {
      Image torn = copy(image);
      Files.write(torn.journal(), Arrays.copyOf(whole, (int) bytes));
      assertThat(entriesIn(torn)).isEqualTo(4);
      assertThat(entriesIn(torn)).as("opens again").isEqualTo(4);
    }
  }

  @Test
  void aWrongByteBeforeTheLastTwoRoundsIsNeverTakenForATornEnd() throws IOException {
    Image image = write(30, 2000, 30, RARE_MARKS);
    Path journal = image.journal();
    byte[] whole = Files.readAllBytes(journal);

    long last = scan(image);
    BitSet payloads = new BitSet();
    for (Entry entry : entries(1, 1, 1, 30, 2000)) {
      int start = (int) Image.find(journal, entry.payload());
      payloads.set(start, start + 2000);
    }
    for (int at = 0; at < ends.get(28); at += at < 700 ? 1 : 61) {
      byte[] harmed = whole.clone();
      harmed[at] ^= 0x44;
      Files.write(journal, harmed);
      assertThat(scan(image)).as("flip at %s", at).isEqualTo(payloads.get(at) ? last : -1);
    }
    Files.write(journal, whole);
    Image harmed = copy(image);
    Image.blank(harmed.journal(), ends.get(10), 8);
    assertRefused(harmed, harmed.journal() + " at byte " + ends.get(10));
  }

  @Test
  void aFlippedBitCostsNothingEvenInTheLastRound() {
    Image image = write(10, 500, 10, RARE_MARKS);
    Image.flip(image.journal(), ends.get(3) + 200);
    Image.flip(image.journal(), ends.get(9) + 200);
    assertThat(entriesIn(image)).isEqualTo(10);
  }

  @Test
  void aDamagedPayloadCostsOnlyItsEntryAndOnlyWhileItLasts() throws IOException {
    Image image = write(10, 500, 10, StoreOptions.small().withMarkRounds(1));
    Path journal = image.journal();
    byte[] whole = Image.contentOf(journal);
    Image.blank(journal, ends.get(3) + 200, 100);
    try (DataDirectory directory = DataDirectory.openAny(image.root())) {
      directory.setPayloadFiles();
    }
    try (FileChannel file = FileChannel.open(journal, StandardOpenOption.WRITE);
        RocksLogStore store = RocksLogStore.open(image.root(), RARE_MARKS)) {
      assertThatThrownBy(() -> store.read(1, 4, 4, 1)).hasMessageContaining("checksum");
      assertThat(store.read(1, 5, 10, Long.MAX_VALUE)).hasSize(6);

      SafeFiles.writeFully(file, ByteBuffer.wrap(whole), 0);

      assertThat(store.read(1, 1, 10, Long.MAX_VALUE)).hasSize(10);
    }
  }

  @Test
  void opensWithoutALastRoundThatIsDamaged() {
    Image image = write(10, 500, 10, RARE_MARKS);
    Image.blank(image.journal(), ends.get(9) + 200, 8);
    assertThat(entriesIn(image)).isEqualTo(9);
  }

  @Test
  void refusesADamagedLastRoundThatIsMarked() {
    Image image = write(10, 500, 10, StoreOptions.small().withMarkRounds(1));
    Image.blank(image.journal(), ends.get(9), 8);
    assertRefused(image, "at byte " + ends.get(9));
  }

  @Test
  void refusesALossAfterACleanClose() {
    write(10, 500, 10, RARE_MARKS);
    Image image = image();
    Image.cut(image.journal(), ends.get(9));
    assertRefused(image, "round ");
  }

  @Test
  void refusesADeletedOrEmptiedLog() throws IOException {
    Image image = write(10, 500, 10, RARE_MARKS);
    Image emptied = copy(image);
    Image.cut(emptied.journal(), 0);
    assertRefused(emptied, "no file of the journal holds it");
    Image deleted = copy(image);
    Files.delete(deleted.journal());
    assertRefused(deleted, "no file of the journal holds it");
    assertThat(entriesIn(image)).isEqualTo(10);
  }

  /**
   * After a failed sync the system shows what was written, takes it for written, and later syncs of
   * it do nothing. So what the next process finds it has to write anew.
   */
  @Test
  void aRoundWhoseSyncFailedIsOnTheDiskBeforeOthersFollowIt() {
    FailingSyncs disk = new FailingSyncs();
    Path journal;
    byte[] onDisk;
    try (RocksLogStore store = RocksLogStore.open(live, RARE_MARKS, disk)) {
      store.write(synced(create(1), create(2)));
      store.write(synced(append(1, entries(1, 1, 1, 5, 300))));
      journal = store.journal().path();
      onDisk = Image.contentOf(journal);
      disk.failNext();
      assertThatThrownBy(() -> store.write(synced(append(1, entries(1, 1, 6, 6, 300)))))
          .hasMessageContaining("Input/output error");
    }
    Image afterPowerLoss;
    disk.holdTables();
    try (RocksLogStore store = RocksLogStore.open(live, RARE_MARKS, disk)) {
      assertThat(store.read(1, 1, 9, Long.MAX_VALUE)).as("the system shows it").hasSize(6);
      store.write(synced(append(1, entries(1, 1, 7, 7, 300))));
      afterPowerLoss = image();
      Image.forget(afterPowerLoss.journalOf(journal), onDisk);
      disk.release();
    }
    assertThat(entriesIn(afterPowerLoss)).isEqualTo(7);
  }

  @Test
  void cutsUnsyncedRoundsThatArePartlyThereWhereverTheHoleIs() {
    Random random = new Random(5);
    Image image = write(12, 60_000, 4, RARE_MARKS);

    for (int turn = 0; turn < 40; turn++) {
      Image torn = copy(image);
      Path journal = torn.journal();
      long pages = (ends.get(12) - ends.get(4)) / 4096;
      long firstHarm = Long.MAX_VALUE;
      for (int i = 0; i < 1 + turn % 4; i++) {
        long at = ends.get(4) + random.nextLong(pages) * 4096;
        int bytes = (int) Math.min(4096, ends.get(12) - at);
        Image.blank(journal, at, bytes);
        firstHarm = Math.min(firstHarm, at);
      }
      int intact = 4;
      while (ends.get(intact + 1) <= firstHarm) {
        intact++;
      }
      assertThat(entriesIn(torn)).as("turn %s", turn).isEqualTo(intact);
      assertThat(entriesIn(torn)).as("turn %s again", turn).isEqualTo(intact);
    }
  }

  @Test
  void opensTornLargeRoundsWhosePagesCameInAnotherOrder() {
    Random random = new Random(6);
    try (RocksLogStore store = RocksLogStore.open(live, RARE_MARKS)) {
      store.write(synced(create(1)));
      for (int round = 0; round < 10; round++) {
        long before = store.journal().position();
        int from = round * 3 + 1;
        store.write(synced(append(1, entries(1, 1, from, from + 2, 15_000 + 9_000 * round))));
        Image torn = image();
        Path journal = torn.journal();
        long bytes = store.journal().position() - before;
        Image.blank(journal, before + random.nextLong(bytes - 600), 512);
        assertThat(entriesIn(torn)).as("round %s", round).isEqualTo(from - 1);
      }
    }
  }

  @Test
  void refusesDamageInAndLossOfAnOlderLogFile() throws Exception {
    Image image;
    StoreOptions small = RARE_MARKS.withMemtableBytes(1 << 20);
    try (RocksLogStore store = RocksLogStore.open(live, small)) {
      store.write(synced(create(1)));
      // Nothing reaches the tables, so all log files are needed.
      store.files().db().pauseBackgroundWork();
      for (int index = 1; index <= 30; index++) {
        store.write(synced(append(1, entries(1, 1, index, index, 60_000))));
      }
      image = image();
      store.files().db().continueBackgroundWork();
    }
    List<Path> logs = image.journals();
    assertThat(logs).hasSizeGreaterThan(1);
    String older = logs.get(0).getFileName().toString();

    Image flipped = copy(image);
    Image.blank(flipped.journals().get(0), 59_000, 4096);
    assertRefused(flipped, older + " at byte");
    Image cutAtRound = copy(image);
    Image.cut(cutAtRound.journals().get(0), 0);
    assertRefused(cutAtRound, "round 1 is missing");
    Image deleted = copy(image);
    Files.delete(deleted.journals().get(0));
    assertRefused(deleted, logs.get(1).getFileName() + " at byte 0: unexpected round");
    assertThat(entriesIn(image)).isEqualTo(30);
  }

  @Test
  void payloadThatLooksLikeARoundIsNotTakenForOne() throws IOException {
    Image image = write(3, 500, 3, RARE_MARKS);
    byte[] forged = Files.readAllBytes(image.journal());
    Path victim = temp.resolve("victim");
    Image harmed;
    try (RocksLogStore store = RocksLogStore.open(victim, RARE_MARKS)) {
      store.write(synced(create(1)));
      long before = store.journal().position();
      // The content is another store's journal, with rounds and all.
      var entry =
          dev.almadia.raft.core.Entry.seal(
              1,
              new dev.almadia.raft.core.EntryId(1, 1),
              new dev.almadia.raft.core.EntryDraft(
                  dev.almadia.raft.core.EntryKind.DATA, 1, 1, forged));
      store.write(unsynced(append(1, List.of(entry))));
      harmed = Image.of(victim, temp.resolve("harmed"));
      Image.blank(harmed.journal(), before, 8);
    }
    assertThat(entriesIn(harmed)).isZero();
  }
}
