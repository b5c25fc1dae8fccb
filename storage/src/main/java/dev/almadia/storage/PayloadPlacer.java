// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.StoreException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * Gives RocksDB the place of a large payload in the journal, instead of the payload. A small one
 * counts as large if its readers have another copy. It works on the bytes of a round, so a replay
 * points to wherever it finds the round. Log writer thread only, except {@link #allow}.
 */
final class PayloadPlacer {
  /**
   * Payloads stay in the journal only if at least this part of the last file was large payloads.
   * Otherwise a kept file would be mostly waste, and would be emptied at once.
   */
  private static final double LARGE_SHARE_MIN = 0.8;

  /** The same for the payloads of copied groups. Their files die soon, so they may waste more. */
  private static final double COPIED_SHARE_MIN = 0.5;

  /** A smaller payload of a copied group costs RocksDB little more than its place and share. */
  private static final int COPIED_BYTES_MIN = 512;

  /** Smaller payloads leave a small round mostly padding, so the round is better deferred. */
  private static final int UNDEFERRED_BYTES_MIN = 2 << 10;

  private final DataDirectory directory;
  private final RocksFiles files;
  private final StoreOptions options;

  /** Each group's newest share of the current file. */
  private final Map<Long, PayloadShare> shares = new HashMap<>();

  /** The share that the last entries have extended, until it is in their batch; null if none. */
  private @Nullable PayloadShare growing;

  private volatile boolean isAllowed;
  private volatile boolean hasFormat;
  private boolean hasPlaced;
  private JournalPlace round = new JournalPlace(0, 0);
  private boolean isSynced;
  private boolean placesAll;

  /** The part of the last file that large payloads and those of copied groups have filled. */
  private double largeShare = 1;

  // All bytes of the current file, and those of its large payloads.
  private long allBytes;
  private long largeBytes;

  PayloadPlacer(DataDirectory directory, RocksFiles files, StoreOptions options) {
    this.directory = directory;
    this.files = files;
    this.options = options;
    hasFormat = directory.hasPayloadFiles();
    isAllowed = hasFormat;
  }

  /** Whether the directory's format allows rows that point into the journal. */
  boolean hasFormat() {
    return hasFormat;
  }

  /** Lets the first large payload raise the directory's format. */
  void allow() {
    isAllowed = true;
  }

  /** Whether a small round should not be deferred, because its payloads may get places. */
  boolean wants(RoundBatch round) {
    return round.largestPayloadBytes() >= options.largePayloadBytes()
        || (round.largestPayloadBytes() >= UNDEFERRED_BYTES_MIN
            && !Collections.disjoint(files.rolling().copied(), round.changed().keySet()));
  }

  /**
   * Begins the round at this place.
   *
   * @param synced whether it is on stable storage. Otherwise it gets no places, because RocksDB
   *     could flush them before the payloads are durable
   */
  void begin(JournalPlace place, int bytes, boolean synced) {
    if (place.file() != round.file()) {
      if (allBytes >= options.journalFileBytes() / 2) {
        largeShare = (double) largeBytes / allBytes;
      }
      allBytes = 0;
      largeBytes = 0;
      shares.clear();
    }
    round = place;
    growing = null;
    isSynced = synced;
    placesAll = false;
    allBytes += bytes;
  }

  /**
   * Leaves even the small payloads of this round in the journal, where a later read may succeed.
   */
  void placeAll() {
    placesAll = true;
  }

  /**
   * Adds a row of a log family, whose value begins at this byte of the round. For a payload that
   * stays in the journal it adds no row, and returns the place that the header must get.
   */
  @Nullable JournalPlace put(
      WriteBatch batch, int family, ByteBuffer key, ByteBuffer value, int valueAt)
      throws RocksDBException {
    int payloadBytes = value.remaining() - HeaderCodec.HEADER_BYTES;
    boolean isCopied =
        payloadBytes >= COPIED_BYTES_MIN
            && files.rolling().copied().contains(key.getLong(key.position()));
    boolean isLarge = isCopied || payloadBytes >= options.largePayloadBytes();
    largeBytes += isLarge ? payloadBytes : 0;
    boolean wasMostlyLarge = largeShare >= (isCopied ? COPIED_SHARE_MIN : LARGE_SHARE_MIN);
    boolean stays =
        placesAll ? payloadBytes > 0 : isLarge && isSynced && wasMostlyLarge && isAllowed;
    if (!(stays && raiseFormat())) {
      batch.put(files.family(family), key, value);
      return null;
    }
    long groupId = key.getLong();
    long index = key.getLong();
    JournalPlace place = round.plus(valueAt + HeaderCodec.HEADER_BYTES);

    PayloadShare share = shares.get(groupId);
    share =
        share == null || index <= share.lastIndex()
            ? new PayloadShare(place, groupId, index, index, payloadBytes)
            : share.with(index, payloadBytes);
    shares.put(groupId, share);
    if (growing != null && !growing.start().equals(share.start())) {
      putShare(batch);
    }
    growing = share;
    files.onPlaced(payloadBytes);
    return place;
  }

  /** Adds one row for all consecutive entries of a group. Call it after a round's last row. */
  void putShare(WriteBatch batch) throws RocksDBException {
    if (growing != null) {
      batch.put(files.family(RocksFiles.SHARES), growing.start().encode(), growing.value());
      growing = null;
    }
  }

  /** Returns false if the disk has no space to note the format. */
  private boolean raiseFormat() {
    if (!hasPlaced) {
      try {
        directory.setPayloadFiles();
      } catch (StoreException e) {
        if (FullDisk.isCause(e)) {
          return false;
        }
        throw e;
      }
      hasFormat = true;
      hasPlaced = true;
    }
    return true;
  }

  /**
   * Records that a group's earlier shares are void. Indexes cannot show that, because a rebuilt
   * replica uses them again.
   */
  void discard(WriteBatch batch, long groupId, int operationAt) throws RocksDBException {
    if (hasFormat) {
      shares.remove(groupId);
      batch.put(
          files.family(RocksFiles.SHARES),
          PayloadShare.discardKey(groupId),
          round.plus(operationAt).encode());
    }
  }
}
