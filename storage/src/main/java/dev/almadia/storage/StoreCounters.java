// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongConsumer;

/** A store's counters since it was opened, for metrics. Any thread may read them. */
public final class StoreCounters {
  private final LongAdder rounds = new LongAdder();
  private final LongAdder syncedRounds = new LongAdder();
  private final LongAdder writtenEntries = new LongAdder();
  private final LongAdder writtenBytes = new LongAdder();
  private final LongAdder writeNanos = new LongAdder();
  private final LongAdder syncNanos = new LongAdder();
  private final LongAdder marks = new LongAdder();
  private final LongAdder movedBytes = new LongAdder();
  private final LongAdder readEntries = new LongAdder();
  private final LongAdder readBytes = new LongAdder();
  private final LongAdder corruptReads = new LongAdder();

  // Set by the store's owner, called by the writing thread.
  private volatile LongConsumer syncListener = nanos -> {};

  StoreCounters() {}

  /**
   * Reports the duration of each later journal sync, in nanoseconds. The listener must not block.
   */
  public void setSyncListener(LongConsumer listener) {
    syncListener = listener;
  }

  void onRound(int entries, long bytes, long nanos) {
    rounds.increment();
    writtenEntries.add(entries);
    writtenBytes.add(bytes);
    writeNanos.add(nanos);
  }

  void onSync(long nanos) {
    syncedRounds.increment();
    syncNanos.add(nanos);
    syncListener.accept(nanos);
  }

  void onMoved(int bytes) {
    movedBytes.add(bytes);
  }

  void onMark() {
    marks.increment();
  }

  void onRead(int entries, long bytes) {
    readEntries.add(entries);
    readBytes.add(bytes);
  }

  void onCorruptRead() {
    corruptReads.increment();
  }

  public long rounds() {
    return rounds.sum();
  }

  /** Rounds written with a sync. */
  public long syncedRounds() {
    return syncedRounds.sum();
  }

  public long writtenEntries() {
    return writtenEntries.sum();
  }

  /** Bytes of all rounds, keys and headers included; the journal has as many. */
  public long writtenBytes() {
    return writtenBytes.sum();
  }

  public long writeNanos() {
    return writeNanos.sum();
  }

  /** The time spent in syncs of the journal. {@link #writeNanos} includes it. */
  public long syncNanos() {
    return syncNanos.sum();
  }

  /** How often the synced mark was written. Each time costs one more sync. */
  public long marks() {
    return marks.sum();
  }

  /** Payload bytes moved into RocksDB to free payload files. */
  public long movedBytes() {
    return movedBytes.sum();
  }

  public long readEntries() {
    return readEntries.sum();
  }

  public long readBytes() {
    return readBytes.sum();
  }

  /** Reads that found damage. More than none is a reason for an alarm. */
  public long corruptReads() {
    return corruptReads.sum();
  }
}
