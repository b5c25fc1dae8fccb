// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees trimmed and deleted payloads in place, by punching holes into their files. That writes
 * nothing and needs no free space, while a move writes all other payloads of the file twice. Any
 * thread.
 *
 * <p>A hole takes only the whole pages inside one payload. The file's rounds can therefore still be
 * verified, and give {@link LostHeaders} the headers of the other entries.
 *
 * <p>Nothing about holes is stored. After a start, the same holes are found and punched again.
 */
final class PayloadHoles {
  private static final Logger LOG = LoggerFactory.getLogger(PayloadHoles.class);

  /** The holes to punch into one file, once the trims behind them are on stable storage. */
  record Plan(long file, List<SparseFiles.Range> ranges) {}

  /** The size of a file's holes, and what logs needed of it when they were planned. */
  private record Punched(long bytes, long neededBytes) {}

  private final RocksFiles files;
  private final Map<Long, Punched> punched = new ConcurrentHashMap<>();

  // Set by the thread that punches, read by the collector.
  private volatile boolean isUnsupported;

  PayloadHoles(RocksFiles files) {
    this.files = files;
  }

  /** The size of a file's known holes. */
  long bytes(long file) {
    Punched known = punched.get(file);
    return known == null || isUnsupported ? 0 : known.bytes();
  }

  /** The payload bytes that have died since the file's last plan; 0 if no hole can be punched. */
  long deadBytes(long file, PayloadCensus census) {
    if (isUnsupported) {
      return 0;
    }
    Punched known = punched.get(file);
    return known == null ? census.waste(file) : known.neededBytes() - census.neededBytes(file);
  }

  /**
   * Reads a file, and finds its dead payloads. A file that was lent gets no holes, because a socket
   * may still be sending a payload that has been trimmed since.
   */
  Plan plan(long file, PayloadCensus census) throws RocksDBException {
    boolean isPrivate = files.payloads().maybeStopLending(file);
    List<SparseFiles.Range> ranges = isPrivate ? deadPages(file, census) : List.of();
    long bytes = ranges.stream().mapToLong(SparseFiles.Range::bytes).sum();
    punched.put(file, new Punched(bytes, census.neededBytes(file)));
    return new Plan(file, ranges);
  }

  private List<SparseFiles.Range> deadPages(long file, PayloadCensus census)
      throws RocksDBException {
    Map<Long, NavigableMap<Integer, PayloadShare>> shares = new HashMap<>();
    for (PayloadShare share : PayloadShare.inFile(files, file)) {
      shares
          .computeIfAbsent(share.groupId(), _ -> new TreeMap<>())
          .put(share.start().position(), share);
    }
    List<SparseFiles.Range> ranges = new ArrayList<>();
    PayloadRounds.forEachEntry(
        files,
        read(file),
        (key, row, position) -> {
          var ofGroup = shares.get(key.getLong(0));
          var share = ofGroup == null ? null : ofGroup.floorEntry(position);
          long start = Math.ceilDiv(position, Journal.PAGE_BYTES) * (long) Journal.PAGE_BYTES;
          long end = (long) position + row.remaining() - HeaderCodec.HEADER_BYTES;
          long bytes = end - end % Journal.PAGE_BYTES - start;
          if (bytes > 0
              && share != null
              && key.getLong(Long.BYTES) < census.firstNeededIndex(share.getValue())) {
            ranges.add(new SparseFiles.Range(start, bytes));
          }
        });
    return ranges;
  }

  /** Empty if the file cannot be read. A move or the scrub then reports which entries that hits. */
  private ByteBuffer read(long file) {
    try (InputStream in = new FileInputStream(pathOf(file).toFile())) {
      return ByteBuffer.wrap(in.readAllBytes());
    } catch (IOException e) {
      LOG.debug("payload file {} gets no holes", file, e);
      return ByteBuffer.allocate(0);
    }
  }

  /** Carries out a plan. If that fails, the collector moves the file's other payloads instead. */
  void punch(Plan plan) {
    try {
      // A power loss must not bring the file back under its name in the journal.
      SafeFiles.syncDirectory(files.journalFolder());
      SparseFiles.punch(pathOf(plan.file()), plan.ranges());
    } catch (IOException e) {
      punched.computeIfPresent(plan.file(), (_, known) -> new Punched(0, known.neededBytes()));
      if (!FullDisk.isCause(e) && !isUnsupported) {
        isUnsupported = true;
        LOG.warn(
            "payload files get no holes, so freeing their space takes longer: {}", e.getMessage());
      }
    }
  }

  /** Forgets a file that is no longer needed, and returns whether it may have holes. */
  boolean forget(long file) {
    return punched.remove(file) != null;
  }

  private Path pathOf(long file) {
    return new JournalFile(files.journalFolder(), file).payloadPath();
  }
}
