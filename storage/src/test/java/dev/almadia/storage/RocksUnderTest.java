// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.LogStore;
import dev.almadia.raft.store.RollingGroups;
import dev.almadia.storage.testing.StoreUnderTest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.rocksdb.RocksDBException;

/**
 * The real store. A kill is a copy of its files as they are; after a power loss the newest file of
 * the journal lacks in the copy what came behind some place after the last sync: it ends there, or
 * has there what it had before. A file whose sync has failed has there what it had before that
 * sync, however often it was synced since: the store never writes to it again, but under another
 * name.
 */
public final class RocksUnderTest implements StoreUnderTest {
  private final Path temp;
  private final StoreOptions options;
  private final FailingSyncs disk = new FailingSyncs();

  /** Files whose sync has failed, by name, with what the disk has of them. */
  private final Map<String, byte[]> forgotten = new TreeMap<>();

  private RocksLogStore opened;
  private boolean syncFails;
  private Path live;
  private int images;
  private int opens;
  private boolean hasBacklog;
  private int syncs;
  private Random rolling;
  private boolean hasPlaced;
  private int formatOpen = Integer.MAX_VALUE;
  private long movedBytes;
  private Path syncedFile;
  private long syncedEnd;
  private byte[] syncedContent;

  /** In a directory of its own below this one. */
  public RocksUnderTest(Path temp, StoreOptions options) {
    this.temp = temp;
    this.options = options;
    this.live = temp.resolve("live");
  }

  /** Allows payload files from the second start on, so that logs have rows of both formats. */
  RocksUnderTest upgraded() {
    formatOpen = 2;
    return this;
  }

  /** Lets rows wait in the backlog for most of the time. */
  RocksUnderTest withBacklog() {
    hasBacklog = true;
    return this;
  }

  /** Lets other groups roll after each sync, so a replay places other payloads than the write. */
  RocksUnderTest withRolling(long seed) {
    rolling = new Random(seed);
    return this;
  }

  /** Whether a payload has stayed in the journal while groups were rolling. */
  boolean hasPlaced() {
    return hasPlaced;
  }

  long movedBytes() {
    return movedBytes;
  }

  @Override
  public LogStore open() {
    movedBytes += opened == null ? 0 : opened.counters().movedBytes();
    if (syncFails) {
      syncFails = false;
      Path failed = opened.journal().path();
      byte[] onDisk = failed.equals(syncedFile) ? syncedContent : new byte[0];
      forgotten.put(failed.getFileName().toString(), onDisk);
    }
    opened = RocksLogStore.open(live, options, disk);
    if (++opens >= formatOpen) {
      opened.allowNewestFormat();
    }
    onSynced(opened);
    return opened;
  }

  @Override
  public void onSynced(LogStore store) {
    Journal journal = ((RocksLogStore) store).journal();
    syncedFile = journal.path();
    syncedEnd = journal.position();
    syncedContent = Image.contentOf(syncedFile);
    opened.payloads().collect();
    opened.rowWriter().hold(hasBacklog && ++syncs % 24 < 16);
    if (rolling != null) {
      rollOthers();
    }
  }

  private void rollOthers() {
    Set<Long> groups = new HashSet<>();
    for (long groupId = 1; groupId < 100; groupId++) {
      if (rolling.nextInt(8) > 0) {
        groups.add(groupId);
      }
    }
    opened.setRolling(new RollingGroups(groups, groups));
    try {
      long file = opened.journal().lastPlace().file();
      hasPlaced |= !PayloadShare.inFile(opened.files(), file).isEmpty();
    } catch (RocksDBException e) {
      throw new AssertionError(e);
    }
  }

  @Override
  public void kill(LogStore store) {
    image(store);
  }

  private Image image(LogStore store) {
    Image image = Image.of((RocksLogStore) store, live, temp.resolve("image" + images++));
    store.close();
    live = image.root();
    return image;
  }

  @Override
  public void failNextSync() {
    syncFails = true;
    disk.failNext();
  }

  @Override
  public void losePower(LogStore store, Random random) {
    Journal journal = ((RocksLogStore) store).journal();
    Path newest = journal.path();
    long end = journal.position();
    boolean sameFile = newest.equals(syncedFile);
    long least = sameFile ? syncedEnd : 0;
    Path torn = image(store).journalOf(newest);
    long cut = least + random.nextLong(end - least + 1);
    byte[] content = Image.contentOf(torn);
    Image.cut(torn, cut);
    if (random.nextBoolean()) {
      byte[] before = sameFile ? syncedContent : new byte[content.length];
      Image.append(torn, before, cut);
    }
    forgotten.forEach((name, onDisk) -> {
      Stream.of(name, name.replace(".journal", ".payloads"))
          .map(torn::resolveSibling)
          .filter(Files::exists)
          .forEach(file -> Image.forget(file, onDisk));
    });
    forgotten.clear();
  }
}
