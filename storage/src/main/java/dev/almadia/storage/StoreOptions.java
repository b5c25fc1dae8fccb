// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

/**
 * Sizes of a store. The defaults suit three brokers on one machine of 24 GiB: each uses at most
 * about 0.7 GiB outside the heap.
 *
 * @param logs number of log column families in a new directory, 1 to 123 (the journal has one byte
 *     for the family). If a family has one busy group, its payloads are never compacted; with 16
 *     families, 64 busy groups had half the throughput
 * @param memtableBytes size at which a family's memtable is written to a file. Large, so that a
 *     payload is rarely written more than twice: journal and one file
 * @param memtableTotalBytes total size at which all memtables are flushed. Writes continue during
 *     the flush, and stall at three times this size
 * @param blockCacheBytes one cache for data, index and filter blocks of all families
 * @param journalFileBytes size of the journal's files; small beside a memtable, because a file is
 *     kept as long as one round in it is needed
 * @param blockBytes least size of a data block of the log family
 * @param level0Files number of level 0 files that starts a compaction; log families allow twice as
 *     many. Fewer files make reads faster and writes more expensive
 * @param levelBaseBytes size of level 1; for payloads see {@link RocksTuning#log}
 * @param fileBytes size of the files of level 1 and below
 * @param openFilesMax files kept open: at least the newest ones of all logs, which are up to twice
 *     {@code level0Files} for each
 * @param markRounds synced rounds between updates of the {@link SyncedMark}; this many can be lost
 *     from the journal's end unnoticed
 */
public record StoreOptions(
    int logs,
    long memtableBytes,
    long memtableTotalBytes,
    long blockCacheBytes,
    long journalFileBytes,
    int blockBytes,
    int level0Files,
    long levelBaseBytes,
    long fileBytes,
    int openFilesMax,
    int markRounds) {
  private static final long MIB = 1 << 20;
  private static final int LOGS_MAX = 123;

  /** The largest journal file. A start reads each into direct memory, which the JVM limits. */
  private static final long JOURNAL_FILE_BYTES_MAX = 128 * MIB;

  /**
   * The size of a large payload. Kafka's full default batch of three or more records reaches it.
   */
  private static final int LARGE_PAYLOAD_BYTES = 12 << 10;

  /** Rejects values that would stop a broker later. */
  public StoreOptions {
    if (logs < 1 || logs > LOGS_MAX) {
      throw new IllegalArgumentException("logs " + logs + ", not 1 to " + LOGS_MAX);
    }
  }

  public static StoreOptions defaults() {
    return new StoreOptions(
        64,
        128 * MIB,
        384 * MIB,
        128 * MIB,
        32 * MIB,
        16 << 10,
        8,
        2048 * MIB,
        256 * MIB,
        2048,
        DEFAULT_MARK_ROUNDS);
  }

  /** A mark costs a sync, so one in 100 rounds adds one per cent to the syncs. */
  private static final int DEFAULT_MARK_ROUNDS = 100;

  /** For tests and many stores in one process: about 10 MiB, several files soon. */
  public static StoreOptions small() {
    return new StoreOptions(
        4, 2 * MIB, 4 * MIB, 4 * MIB, MIB / 2, 4 << 10, 4, 16 * MIB, 4 * MIB, 64, 16);
  }

  /**
   * Payloads of this size or more stay in the journal's files. Smaller ones would be slow to read
   * from there, because they lie scattered and each takes a request to the device.
   */
  int largePayloadBytes() {
    return Math.min(2 * blockBytes, LARGE_PAYLOAD_BYTES);
  }

  /** Only rounds below this size gain from being {@link DeferredRounds}. */
  int smallRoundBytes() {
    return 2 * blockBytes;
  }

  /** Size of the file that each log family gets with a flush, if all were written alike. */
  long logFileBytes() {
    // The total is halved, because RocksDB flushes memtables from half of their limit on.
    return memtableTotalBytes / 2 / logs;
  }

  public StoreOptions withLogs(int families) {
    return new StoreOptions(
        families,
        memtableBytes,
        memtableTotalBytes,
        blockCacheBytes,
        journalFileBytes,
        blockBytes,
        level0Files,
        levelBaseBytes,
        fileBytes,
        openFilesMax,
        markRounds);
  }

  /** Returns a copy with another size of the memtables, and the sizes that follow from it. */
  public StoreOptions withMemtableBytes(long bytes) {
    return new StoreOptions(
        logs,
        bytes,
        6 * bytes,
        blockCacheBytes,
        Math.min(bytes / 2, JOURNAL_FILE_BYTES_MAX),
        blockBytes,
        level0Files,
        levelBaseBytes,
        fileBytes,
        openFilesMax,
        markRounds);
  }

  public StoreOptions withBlockCacheBytes(long bytes) {
    return new StoreOptions(
        logs,
        memtableBytes,
        memtableTotalBytes,
        bytes,
        journalFileBytes,
        blockBytes,
        level0Files,
        levelBaseBytes,
        fileBytes,
        openFilesMax,
        markRounds);
  }

  public StoreOptions withOpenFilesMax(int files) {
    return new StoreOptions(
        logs,
        memtableBytes,
        memtableTotalBytes,
        blockCacheBytes,
        journalFileBytes,
        blockBytes,
        level0Files,
        levelBaseBytes,
        fileBytes,
        files,
        markRounds);
  }

  public StoreOptions withMarkRounds(int rounds) {
    return new StoreOptions(
        logs,
        memtableBytes,
        memtableTotalBytes,
        blockCacheBytes,
        journalFileBytes,
        blockBytes,
        level0Files,
        levelBaseBytes,
        fileBytes,
        openFilesMax,
        rounds);
  }
}
