// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The write-ahead log. Each round is written here before it goes to RocksDB's memtables. Log writer
 * thread only.
 *
 * <p>RocksDB's own log is not used, for three reasons. The published library computes checksums in
 * software, which costs more CPU than this whole class. Its files grow with each write, so each
 * sync also writes the file size. And no recovery mode fits: one silently drops synced rounds after
 * a flipped bit, and another refuses a large round torn by a power cut.
 *
 * <p>Files are filled one after another. A flushed file without needed payloads is recycled under
 * the next number, so nothing is allocated and a sync writes only data. Its old content remains
 * after the newest round and has lower round numbers.
 *
 * <p>A sync should cause no extra I/O. A partly written page would be read first, so each write is
 * padded with zeros to the end of its page. A growing file needs its size written, so new files
 * grow in steps.
 */
final class Journal implements AutoCloseable {
  /** A file that is written, and the last round in it. */
  private record FullFile(JournalFile file, long lastRound, long usedBytes) {}

  /** Decides whether a flushed file is still needed, and takes it over if so. */
  interface Keeper {
    boolean keep(JournalFile file, long usedBytes) throws IOException;
  }

  /**
   * Free files beyond which emptied payload files are deleted. One late trim fills this pool, and
   * steady writes then keep it full, so it adds to the disk space of every busy broker.
   */
  static final int FREE_FILES_MAX = 6;

  /** The page size of the page cache. On machines with larger pages, some pages are read first. */
  static final int PAGE_BYTES = 4096;

  /**
   * New files grow in steps of this size: small beside a large round, and rare with small rounds.
   */
  private static final int GROWTH_BYTES = 256 << 10;

  private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(GROWTH_BYTES);

  /** From this size a synced round bypasses the page cache, and gets pages of its own. */
  private static final int DIRECT_BYTES_MIN = 64 << 10;

  /**
   * Files grow in steps only after so many small rounds. A large round would overwrite the zeros at
   * once.
   */
  private static final int SMALL_ROUNDS_MIN = 16;

  private final long fileBytes;
  private final CrashPoints points;

  /** Files with lower numbers are from before this start. */
  private final long firstNumber;

  private final Deque<FullFile> full = new ArrayDeque<>();
  private final Deque<Path> free = new ArrayDeque<>();
  private final Set<Path> retired = new HashSet<>();
  private JournalFile file;
  private FileChannel channel;

  /** The file's channel for direct writes is null until the first one. */
  private @Nullable FileChannel directChannel;

  private boolean takesDirectWrites;
  private long lastLargeRound = -SMALL_ROUNDS_MIN;
  private long lastStart;
  private long firstRound;
  private long lastRound;
  private long syncedRound;
  private long position;

  /** Size of the file that is written now. */
  private long size;

  /** Where the next file begins. Only a spare file is longer than the usual size. */
  private long limit;

  private boolean unsynced;

  private Journal(JournalFile file, long lastRound, long fileBytes, CrashPoints points)
      throws IOException {
    this.file = file;
    this.firstNumber = file.number();
    this.lastRound = lastRound;
    this.syncedRound = lastRound;
    this.firstRound = lastRound + 1;
    this.fileBytes = roundedUp(fileBytes, PAGE_BYTES);
    this.limit = this.fileBytes;
    this.points = points;
    this.channel = create(file);
  }

  /**
   * Continues the journal in a new file.
   *
   * @param lastRound the last existing round, which is on stable storage
   * @param fileBytes size at which the next file begins
   */
  static Journal open(Path folder, long lastRound, long fileBytes, CrashPoints points)
      throws IOException {
    List<JournalFile> found = JournalFile.all(folder);
    long newest =
        Stream.concat(found.stream(), JournalFile.payloadFiles(folder).stream())
            .mapToLong(JournalFile::number)
            .max()
            .orElse(0);
    JournalFile first = new JournalFile(folder, newest + 1);
    Journal journal = new Journal(first, lastRound, fileBytes, points);
    found.forEach(old -> journal.full.add(new FullFile(old, lastRound, Long.MAX_VALUE)));
    return journal;
  }

  private FileChannel create(JournalFile created) throws IOException {
    points.before(DurableStep.JOURNAL_FILE);
    FileChannel made =
        FileChannel.open(created.path(), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    SafeFiles.syncDirectory(created.folder());
    points.after(DurableStep.JOURNAL_FILE);
    return made;
  }

  /**
   * Appends the next round. Once this returns, the round survives a process crash. If the disk has
   * no space, the call can be repeated with the same round.
   *
   * @param record must have {@link #PAGE_BYTES} spare bytes after its limit, which are overwritten
   * @param willSync whether a sync follows; the record must then begin on a page of memory
   */
  void append(ByteBuffer record, boolean willSync) throws IOException {
    boolean isLarge = record.remaining() >= DIRECT_BYTES_MIN;
    boolean isDirect = isLarge && willSync && takesDirectWrites;
    if (isDirect) {
      position = roundedUp(position, PAGE_BYTES);
    }
    if (position > 0 && position + record.remaining() > limit) {
      goOnIn(free.peek());
      free.poll();
    }
    long end = position + record.remaining();
    long pagesEnd = roundedUp(end, PAGE_BYTES);
    int recordEnd = record.limit();
    record.limit(recordEnd + (int) (pagesEnd - end));
    record.put(recordEnd, ZEROS, 0, (int) (pagesEnd - end));
    // This is set before the write, because a write that fails may change the file too.
    unsynced = true;
    SafeFiles.writeFully(isDirect ? directChannel() : channel, record, position);
    lastRound++;
    if (isLarge) {
      lastLargeRound = lastRound;
    }
    if (pagesEnd > size && lastRound - lastLargeRound >= SMALL_ROUNDS_MIN) {
      grow(pagesEnd);
    }
    size = Math.max(size, pagesEnd);
    lastStart = position;
    position = isDirect ? pagesEnd : end;
  }

  /**
   * Goes on in a free file that already has the space for a round, and returns whether there is
   * one. Recovery skips what a failed write has left in the present file.
   */
  boolean goOnInFreeFile(int roundBytes) throws IOException {
    for (Path old : free) {
      if (goOnInAllocated(old, roundBytes)) {
        return free.remove(old);
      }
    }
    return false;
  }

  /** Continues in this file of the journal's folder if a round fits into it, and says whether. */
  boolean goOnInAllocated(Path allocated, int roundBytes) throws IOException {
    if (allocated.toFile().length() < roundedUp(roundBytes, PAGE_BYTES)) {
      return false;
    }
    goOnIn(allocated);
    limit = Math.max(fileBytes, size);
    return true;
  }

  /** Lets large synced rounds bypass the page cache, which would cost most of their CPU time. */
  void useDirectWrites() {
    takesDirectWrites = true;
  }

  private FileChannel directChannel() throws IOException {
    if (directChannel == null) {
      directChannel = SafeFiles.openForDirectWrites(file.path());
    }
    return directChannel;
  }

  private void closeFile() throws IOException {
    channel.close();
    if (directChannel != null) {
      directChannel.close();
      directChannel = null;
    }
  }

  /**
   * Extends the file with zeros. With a sparse hole, each write would also have to record its block
   * allocation.
   */
  private void grow(long from) throws IOException {
    size = Math.max(from, Math.min(roundedUp(from, GROWTH_BYTES), fileBytes));
    try {
      SafeFiles.writeFully(channel, ZEROS.duplicate().limit((int) (size - from)), from);
    } catch (IOException e) {
      // A full disk is no failure here, because the zeros only make later syncs faster.
      if (!FullDisk.isCause(e)) {
        throw e;
      }
      size = from;
    }
  }

  private static long roundedUp(long bytes, int step) {
    return (bytes + step - 1) / step * step;
  }

  /** When this returns, all rounds so far are on stable storage. */
  void sync() throws IOException {
    if (unsynced) {
      SafeFiles.sync(channel, false);
      unsynced = false;
      syncedRound = lastRound;
    }
  }

  /** Goes on in an old file, or in a new one. Changes nothing if there is no space for its name. */
  private void goOnIn(@Nullable Path old) throws IOException {
    // The present file is synced now, because later syncs cover only the next one.
    sync();
    JournalFile next = file.next();
    FileChannel opened = old == null ? create(next) : rename(old, next);
    closeFile();
    full.add(new FullFile(file, lastRound, position));
    channel = opened;
    size = channel.size();
    limit = fileBytes;
    file = next;
    firstRound = lastRound + 1;
    position = 0;
  }

  private FileChannel rename(Path old, JournalFile next) throws IOException {
    points.before(DurableStep.JOURNAL_FILE);
    SafeFiles.rename(old, next.path());
    // The new name is synced before any write, or a crash could leave new rounds under the old
    // number.
    SafeFiles.syncDirectory(next.folder());
    points.after(DurableStep.JOURNAL_FILE);
    return FileChannel.open(next.path(), StandardOpenOption.WRITE);
  }

  /** Whether a full file is kept whose rounds are all in RocksDB's files. */
  boolean canRelease(long flushedRound) {
    return !full.isEmpty() && full.element().lastRound() <= flushedRound;
  }

  /**
   * Recycles or deletes the files whose rounds are all flushed to table files.
   *
   * @param isScarce disk space is low, so only one free file is kept
   */
  void release(long flushedRound, boolean isScarce, Keeper keeper) throws IOException {
    // It keeps as many free files as are full now, since the next flush will need as many. The
    // surplus from a slow period is deleted.
    int needed = isScarce ? 1 : full.size();
    while (!full.isEmpty() && full.element().lastRound() <= flushedRound) {
      FullFile flushed = full.element();
      boolean isKept = keeper.keep(flushed.file(), flushed.usedBytes());
      full.remove();
      if (isKept) {
        continue;
      }
      Path released = flushed.file().path();
      if (free.size() < needed && isReusable(flushed.file(), released, Files.size(released))) {
        free.add(released);
      } else {
        Files.delete(released);
      }
    }
    while (isScarce && free.size() > needed) {
      Files.delete(free.remove());
    }
  }

  /** Takes an emptied payload file for reuse, unless there are enough free files. */
  boolean recycle(JournalFile emptied, long bytes) {
    Path path = emptied.payloadPath();
    return free.size() < FREE_FILES_MAX && isReusable(emptied, path, bytes) && free.add(path);
  }

  /**
   * A file that one oversized round has enlarged is not reused, because it would keep that size.
   * Nor is one with holes, because a full disk could not take its rounds. {@link PayloadHoles}
   * knows only those since this start, so the file system is asked about older files.
   */
  private boolean isReusable(JournalFile old, Path path, long bytes) {
    return bytes <= fileBytes
        && !retired.contains(path)
        && (old.number() >= firstNumber || !SparseFiles.mayHaveHoles(path));
  }

  /** Keeps a file with a bad sector from being recycled, under either name. */
  void retire(JournalFile bad) {
    retired.add(bad.path());
    retired.add(bad.payloadPath());
  }

  /** The place of the last round. */
  JournalPlace lastPlace() {
    return new JournalPlace(file.number(), Math.toIntExact(lastStart));
  }

  long lastRound() {
    return lastRound;
  }

  /** All rounds up to this one are on stable storage. Each change of files raises it too. */
  long syncedRound() {
    return syncedRound;
  }

  /** The first round of the current file, even if that round is not written yet. */
  long firstRound() {
    return firstRound;
  }

  /** The file that is written now. */
  Path path() {
    return file.path();
  }

  /** Where the next round begins in it. */
  long position() {
    return position;
  }

  @Override
  public void close() {
    try {
      closeFile();
    } catch (IOException e) {
      throw new StoreException(Reason.IO, "cannot close " + file.path() + ": " + e, e);
    }
  }
}
