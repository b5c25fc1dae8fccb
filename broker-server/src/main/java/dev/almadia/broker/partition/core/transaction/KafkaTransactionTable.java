// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.transaction;

import com.google.common.collect.TreeMultiset;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.internal.v1.KafkaMarker;
import dev.almadia.internal.v1.KafkaTransactionTableState;
import dev.almadia.internal.v1.OpenKafkaTransaction;
import dev.almadia.internal.v1.RecentMarkersState;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.Invariant;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a partition's applied entries say about Kafka's transactions: which are open, and which were
 * aborted. Shard thread only, except where a method says otherwise.
 */
public final class KafkaTransactionTable {
  private static final long OPEN_BYTES = 440;
  private static final long ABORTED_BYTES = 96;

  /** By producer id, in the order of their first offsets. */
  private final Map<Long, OpenKafkaTransaction> open = new LinkedHashMap<>();

  /** When each of them began. One that began earlier may write its first record here later. */
  private final TreeMultiset<Long> beginTimesMs = TreeMultiset.create();

  private RecentMarkers markers = new RecentMarkers(RecentMarkersState.getDefaultInstance());
  private long lastIndex;
  private long openBytes;

  /** An entry was given up, so a transaction may lack its first batch or its marker. */
  private boolean hasGaps;

  // Written by the shard thread, read by any. A range is added before the first open offset passes
  // it.
  private volatile AbortedRanges aborted =
      new AbortedRanges(KafkaTransactionTableState.getDefaultInstance(), 0);
  private volatile long firstOpenOffset = Long.MAX_VALUE;
  private volatile long oldestBeginMs = Long.MAX_VALUE;
  private volatile boolean isUsed;

  /** To be called first for every entry that is applied. */
  public void reached(Entry entry) {
    if (lastIndex >= entry.index()) {
      // An unsafe recovery went on from a log that was behind this state.
      restore(state(), entry.nextOffset());
      lastIndex = entry.index() - 1;
      markers.cut(lastIndex);
    }
  }

  /** Applies an entry with a transaction's records. */
  public synchronized void add(long index, StoredBatches.Stored batch) {
    long producerId = KafkaBatches.first(batch).producerId();
    if (hasGaps) {
      bridgeGap(batch);
    }
    OpenKafkaTransaction before = open.get(producerId);
    if (before == null) {
      before =
          batch.transaction().stamp().getOpened().toBuilder()
              .setFirstOffset(batch.firstOffset())
              .build();
      Invariant.check(
          !before.getId().isEmpty(),
          "the batch at offset {} has no open transaction",
          batch.firstOffset());
      count(before);
    }
    open.put(
        producerId,
        before.toBuilder()
            .setRecords(before.getRecords() + batch.count())
            .setBytes(before.getBytes() + batch.records().length())
            .build());
    changed(index);
  }

  /** Applies the stand-in of an entry that was given up. */
  public void allowGaps() {
    hasGaps = true;
  }

  /** Opens a batch's transaction if its first batch is lost, so that an abort still hides it. */
  private void bridgeGap(StoredBatches.Stored batch) {
    KafkaBatch first = KafkaBatches.first(batch);
    ByteSlice text = batch.transaction().id();
    String id = new String(text.array(), text.offset(), text.length(), StandardCharsets.US_ASCII);
    abortOther(first.producerId(), id, batch.firstOffset());
    if (!open.containsKey(first.producerId()) && !batch.transaction().stamp().hasOpened()) {
      OpenKafkaTransaction found =
          OpenKafkaTransaction.newBuilder()
              .setId(id)
              .setProducerId(first.producerId())
              .setEpoch(first.producerEpoch())
              .setFirstOffset(batch.firstOffset())
              .build();
      open.put(first.producerId(), found);
      count(found);
    }
  }

  /**
   * After a gap, aborts the producer's open transaction unless it has this id. Its marker is lost,
   * and the commit of a later transaction must not show records that may have been aborted.
   */
  public synchronized void abortOther(long producerId, String id, long offset) {
    OpenKafkaTransaction other = hasGaps ? open.get(producerId) : null;
    if (other != null && !other.getId().equals(id)) {
      aborted.add(producerId, other.getFirstOffset(), offset);
      open.remove(producerId);
      uncount(other);
    }
  }

  /** Applies a marker. */
  public synchronized void end(long index, KafkaMarker marker, long offset) {
    OpenKafkaTransaction ended = open.remove(marker.getProducerId());
    if (ended != null && !marker.getCommit()) {
      aborted.add(marker.getProducerId(), ended.getFirstOffset(), offset);
    }
    if (ended != null) {
      uncount(ended);
    }
    markers.add(marker.getProducerId(), index);
    changed(index);
  }

  private void count(OpenKafkaTransaction opened) {
    beginTimesMs.add(beginMsOf(opened));
    openBytes += bytesOf(opened);
  }

  private void uncount(OpenKafkaTransaction ended) {
    beginTimesMs.remove(beginMsOf(ended));
    openBytes -= bytesOf(ended);
  }

  /** The heap of an open transaction. Its marker and its aborted range take less. */
  public static long bytesOf(OpenKafkaTransaction transaction) {
    return OPEN_BYTES + 2L * transaction.getName().length();
  }

  public long heapBytes() {
    return isUsed ? openBytes + ABORTED_BYTES * aborted.size() + markers.heapBytes() : 0;
  }

  private void changed(long index) {
    lastIndex = index;
    isUsed = index != 0;
    firstOpenOffset =
        open.isEmpty() ? Long.MAX_VALUE : open.values().iterator().next().getFirstOffset();
    oldestBeginMs = open.isEmpty() ? Long.MAX_VALUE : beginTimesMs.elementSet().first();
  }

  private static long beginMsOf(OpenKafkaTransaction transaction) {
    return TransactionId.of(transaction.getId()).deadlineMs() - transaction.getTimeoutMs();
  }

  /** Forgets what is known of the offsets before this one, which were trimmed or rolled. */
  public void forgetBefore(long offset) {
    aborted.forgetBefore(offset);
  }

  public @Nullable OpenKafkaTransaction openOf(long producerId) {
    return open.isEmpty() ? null : open.get(producerId);
  }

  /**
   * Whether the applied transactional batch at an offset still waits for its marker. If it does
   * not, {@link #aborted} knows its fate from then on. Any thread.
   */
  public synchronized boolean isOpen(long producerId, long offset) {
    OpenKafkaTransaction transaction = open.get(producerId);
    return transaction != null && transaction.getFirstOffset() <= offset;
  }

  public Collection<OpenKafkaTransaction> open() {
    return Collections.unmodifiableCollection(open.values());
  }

  public RecentMarkers markers() {
    return markers;
  }

  /** Any thread. */
  public AbortedRanges aborted() {
    return aborted;
  }

  /**
   * The first offset of the oldest open transaction; Long.MAX_VALUE if none is open. Any thread.
   */
  public long firstOpenOffset() {
    return firstOpenOffset;
  }

  /**
   * The earliest time at which an open transaction began, by its coordinator's log; Long.MAX_VALUE
   * if none is open. Any thread.
   */
  public long oldestBeginMs() {
    return oldestBeginMs;
  }

  /** Whether the partition has ever had a Kafka transaction. Any thread. */
  public boolean isUsed() {
    return isUsed;
  }

  /** The checkpoint; it has no bytes if the table was never used. */
  public KafkaTransactionTableState state() {
    return lastIndex == 0 && !hasGaps
        ? KafkaTransactionTableState.getDefaultInstance()
        : aborted
            .state()
            .addAllOpen(open.values())
            .setMarkers(markers.state())
            .setLastIndex(lastIndex)
            .setHasGaps(hasGaps)
            .build();
  }

  public void restore(KafkaTransactionTableState state) {
    restore(state, Long.MAX_VALUE);
  }

  private synchronized void restore(KafkaTransactionTableState state, long endOffset) {
    aborted = new AbortedRanges(state, endOffset);
    markers = new RecentMarkers(state.getMarkers());
    hasGaps = state.getHasGaps();
    open.clear();
    state.getOpenList().stream()
        .filter(one -> one.getFirstOffset() < endOffset)
        .forEach(one -> open.put(one.getProducerId(), one));
    beginTimesMs.clear();
    openBytes = 0;
    open.values().forEach(this::count);
    changed(state.getLastIndex());
  }
}
