// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.retention.RetentionLimits;
import dev.almadia.v1.TopicConfig;
import java.util.function.LongSupplier;

/**
 * Decides whether a partition without compaction writes its records a second time, and how.
 *
 * <p>A busy partition writes them to an <i>open segment</i> as they arrive, so its rolls read
 * nothing. A trickle rolls from its log when that is full. Large batches are read well from the
 * journal, so they are rolled only to free its files. Records that are soon deleted are not rolled.
 */
public record RollRules(TopicConfig config, SegmentLimits limits) {
  /** A replica has at most this many open segments. All but the last are full. */
  public static final int OPEN_MAX = 4;

  /** Each so many listed segments lengthen the time for which a segment stays open. */
  private static final int SEGMENTS_PER_STEP = 64;

  /** A segment is small below one part in this many of a full one. */
  private static final int SMALL_PART = 8;

  /** A small segment stays open this many times as long, which is an hour at first. */
  private static final int SMALL_TIMES = 12;

  /** A broker looks at each open segment at least once in this time. */
  private static final long TRIAL_MS = 2_000;

  /** Large batches are rolled when one byte in this many lies in a wasteful place. */
  private static final int WASTEFUL_PART = 8;

  /**
   * The part of a log that is in no segment.
   *
   * @param ageMs of its first batch
   */
  public record Unrolled(long bytes, long records, long entries, long ageMs) {
    /** Measures it from its first batch, and the log's end at the cluster's time. */
    public static Unrolled of(LoggedBatch first, RetentionLimits.LogEnd end, long lastIndex) {
      return new Unrolled(
          end.bytes() - first.startBytes(),
          end.offset() - first.firstOffset(),
          Math.max(1, lastIndex - first.index() + 1),
          Math.max(0, end.nowMs() - first.appendTimeMs()));
    }
  }

  /** When an open segment leaves the machine to busy writers. */
  public enum Wait {
    NEVER,

    /** It is always written from memory, but does not catch up while the disk is slow. */
    FOR_SLOW_DISK,

    FOR_WRITERS
  }

  /** Fewer bytes say nothing about a partition's rate; 256 KiB. */
  public static long measuredBytes(SegmentLimits limits) {
    return limits.bytes() / 512;
  }

  /** Whether the topic's settings allow an open segment. A key index would need too much memory. */
  public boolean allowsOpenSegment() {
    return !TopicCompaction.isOn(config) && TopicConfigs.isSynced(config);
  }

  /** Whether the replicas should write an open segment. */
  public boolean wantsOpenSegment(Unrolled log) {
    return allowsOpenSegment()
        && isBusy(log.bytes(), log.ageMs())
        && (TopicTiering.isOn(config) || (isKeptLong(log) && !hasLargeBatches(log)));
  }

  /** Whether the log has large batches, and its leader rolls it if its files become wasteful. */
  boolean rollsForWaste(Unrolled log) {
    return allowsOpenSegment()
        && !TopicTiering.isOn(config)
        && hasLargeBatches(log)
        && !isSmall(log.bytes())
        && isKeptLong(log);
  }

  /**
   * Whether the store should leave the log's wasteful files to a roll. That roll comes only if much
   * of the log lies in such files, so the wait for it has a limit.
   */
  public boolean awaitsRollForWaste(Unrolled log, int listedSegments) {
    return rollsForWaste(log)
        && log.ageMs() < wasteAgeMs(log, listedSegments) + 2 * limits.plainAgeMs();
  }

  private long wasteAgeMs(Unrolled log, int listedSegments) {
    return limits.isFull(log.bytes(), log.records())
        ? limits.plainAgeMs()
        : openMs(log.bytes(), listedSegments);
  }

  /**
   * Whether an open segment is given up if it is no longer wanted. The first batches of a burst are
   * often smaller than the later ones. An older segment goes on, because its bytes are written.
   *
   * @param waitedMs since it was opened, or has become full
   */
  public boolean isOnTrial(boolean isFull, long waitedMs) {
    return !isFull && waitedMs < TRIAL_MS;
  }

  /** The rolls of a tiered topic never wait, so a wait would only add a read of each byte. */
  public Wait waitOf(Unrolled log) {
    if (TopicTiering.isOn(config)) {
      return Wait.NEVER;
    }
    return staysInJournal(log) ? Wait.FOR_WRITERS : Wait.FOR_SLOW_DISK;
  }

  /**
   * The store keeps batches from 12 KiB on in its journal, also while their open segment waits. It
   * would put smaller ones into RocksDB, which costs the writers as much as the segment.
   */
  private boolean staysInJournal(Unrolled log) {
    return log.bytes() / log.entries() >= limits.stepBytes() / 64L * 3;
  }

  /** Whether open segments can hold all of it. Rolls from the log shorten a longer one. */
  public boolean fitsOpenSegments(Unrolled log) {
    return !limits.isFull(log.bytes() / (OPEN_MAX - 1), log.records() / (OPEN_MAX - 1));
  }

  /**
   * For how long a segment of this size stays open unless it fills. It is five minutes at first, so
   * that the journal stays short. It grows with the list, so that the list grows only with the root
   * of time.
   */
  public long openMs(long bytes, int listedSegments) {
    return limits.plainAgeMs()
        * (1 + listedSegments / SEGMENTS_PER_STEP)
        * (isSmall(bytes) ? SMALL_TIMES : 1);
  }

  /**
   * Whether no leader is going to roll an open segment, because it is empty or the leader's broker
   * has decided otherwise.
   *
   * @param waitedMs since it was opened, or has become full
   */
  public boolean isAbandoned(boolean isFullOrEmpty, long waitedMs, int listedSegments) {
    long dueMs = isFullOrEmpty ? 0 : openMs(0, listedSegments);
    long patienceMs = 2 * limits.plainAgeMs() + limits.replicaWaitMs() + limits.retryMs();
    return (isFullOrEmpty || !TopicTiering.isOn(config)) && waitedMs > dueMs + patienceMs;
  }

  /**
   * Whether a plain topic should roll from its log.
   *
   * @param packedBytes those of the log that lie in journal files with little waste
   */
  boolean isDue(Unrolled log, int listedSegments, LongSupplier packedBytes) {
    boolean isFull = limits.isFull(log.bytes(), log.records());
    if (rollsForWaste(log)) {
      return log.ageMs() >= wasteAgeMs(log, listedSegments)
          && packedBytes.getAsLong() <= log.bytes() - log.bytes() / WASTEFUL_PART;
    }
    return isFull
        && isKeptLong(log)
        && (wantsOpenSegment(log) || log.ageMs() >= limits.plainAgeMs());
  }

  /** Whether a partition with so many bytes in its whole life may have a roll due. */
  static boolean mayBeDue(SegmentLimits limits, long bytes, long records) {
    return limits.isFull(bytes * SMALL_PART, records);
  }

  private boolean isSmall(long bytes) {
    return bytes < limits.bytes() / SMALL_PART;
  }

  /** A partition is busy from 1 MiB in five minutes on. */
  public boolean isBusy(long bytes, long ms) {
    long measured = measuredBytes(limits);
    return bytes >= measured && (double) bytes * limits.plainAgeMs() >= 4.0 * measured * ms;
  }

  /** From 96 KiB on, a request for each batch uses all the bandwidth of a cloud volume. */
  private boolean hasLargeBatches(Unrolled log) {
    return log.bytes() / log.entries() >= limits.stepBytes() / 8L * 3;
  }

  /** Whether retention keeps a record long enough to be worth a roll, at the log's write rate. */
  private boolean isKeptLong(Unrolled log) {
    RetentionLimits retention = RetentionLimits.of(config);
    long lifeMs = limits.plainAgeMs() + limits.plainKeptMs();
    double times = (double) lifeMs / Math.max(1, log.ageMs());
    return retention.timeMs() >= lifeMs
        && retention.bytes() >= times * log.bytes()
        && retention.records() >= times * log.records();
  }
}
