// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.ScrubStep;
import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the payloads that logs need of the journal's files, share by share. A position has the
 * last file of the pass, the start of a share, and an index. One thread only.
 */
final class PayloadScrub {
  private static final Logger LOG = LoggerFactory.getLogger(PayloadScrub.class);

  /** Each share counts as this many bytes of a step, besides its payloads. */
  private static final int SHARE_BYTES = 1024;

  /**
   * The position at which a pass starts. The pass ends with the file that is newest now, so that it
   * cannot chase the writer.
   */
  static String start(RocksFiles files) {
    try (ReadOptions options = new ReadOptions().setFillCache(false);
        RocksIterator rows = files.db().newIterator(files.family(RocksFiles.SHARES), options)) {
      rows.seekToLast();
      boolean hasShares = rows.isValid() && !PayloadShare.isDiscardKey(rows.key());
      long lastFile = hasShares ? PayloadShare.decode(rows.key(), rows.value()).start().file() : 0;
      return position(lastFile, new JournalPlace(1, 0), 0);
    }
  }

  private static String position(long lastFile, JournalPlace share, long index) {
    return lastFile + " " + share.file() + " " + share.position() + " " + index;
  }

  ScrubStep step(RocksLogStore store, String position, int bytesMax, boolean isLastTry) {
    String[] words = position.split(" ", -1);
    long lastFile = Long.parseLong(words[0]);
    JournalPlace first = new JournalPlace(Long.parseLong(words[1]), Integer.parseInt(words[2]));
    RocksFiles files = store.files();
    long bytes = 0;
    try (Slice bound = new Slice(PayloadShare.fileKey(lastFile + 1));
        ReadOptions options = EntryReader.upTo(bound);
        RocksIterator rows = files.db().newIterator(files.family(RocksFiles.SHARES), options)) {
      for (rows.seek(first.encode()); rows.isValid(); rows.next()) {
        PayloadShare share = PayloadShare.decode(rows.key(), rows.value());
        long index = share.start().equals(first) ? Long.parseLong(words[3]) : 0;
        index = Math.max(index, share.firstIndex());
        while (index <= share.lastIndex()) {
          if (bytes >= bytesMax) {
            return new ScrubStep(position(lastFile, share.start(), index), bytes, 0);
          }
          bytes += SHARE_BYTES;
          if (!store.isSound(share.groupId())) {
            break;
          }
          try {
            var checked = store.reader().checkPayloads(share, index, Math.max(1, bytesMax - bytes));
            bytes += checked.bytes();
            index = checked.nextIndex();
          } catch (StoreException e) {
            int damages = note(files, share, e, isLastTry);
            String next = position(lastFile, share.start(), Long.MAX_VALUE);
            return new ScrubStep(next, bytesMax, damages);
          }
        }
      }
      // The pass also ends if the shares cannot be read. The scrub of their table file reports
      // that.
      return new ScrubStep(null, bytes, 0);
    }
  }

  /** Returns 1 for damage, and 0 for a log that is gone or newer. */
  private int note(
      RocksFiles files, PayloadShare share, StoreException failure, boolean isLastTry) {
    if (failure.reason() == Reason.EXHAUSTED || (failure.reason() == Reason.IO && !isLastTry)) {
      throw failure;
    }
    if (!StoreErrors.isDamage(failure)) {
      return 0;
    }
    LOG.error("the scrub found a damaged payload: {}", failure.getMessage());
    // The scrub leaves the rest of the share to a probe.
    files.damage().add(share.groupId(), failure, share.lastIndex());
    return 1;
  }
}
