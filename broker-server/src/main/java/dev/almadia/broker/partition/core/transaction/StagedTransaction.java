// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.transaction;

import dev.almadia.internal.v1.StagedEntry;
import dev.almadia.internal.v1.StagedRange;
import dev.almadia.internal.v1.TransactionHandle;
import java.util.Collection;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The staged entries of one transaction in one partition. Shard thread only. */
public final class StagedTransaction {
  private final TransactionHandle handle;
  private final NavigableMap<Long, StagedEntry> entries = new TreeMap<>();
  private long records;
  private long bytes;
  private int recordIds;

  StagedTransaction(TransactionHandle handle) {
    this.handle = handle;
  }

  void add(StagedEntry entry) {
    entries.put(entry.getIndex(), entry);
    records += entry.getRecordCount();
    bytes += entry.getBytes();
    recordIds += entry.getRecordIdCount();
  }

  public TransactionHandle handle() {
    return handle;
  }

  /** The number of staged records, resent copies included. */
  public long records() {
    return records;
  }

  /** Their size, as retention counts it. */
  public long bytes() {
    return bytes;
  }

  int recordIds() {
    return recordIds;
  }

  long firstIndex() {
    return entries.firstKey();
  }

  Collection<StagedEntry> entries() {
    return entries.values();
  }

  /** The entry that holds a range; null if the log has lost it. */
  @Nullable StagedEntry entryOf(StagedRange range) {
    StagedEntry entry = entries.get(range.getIndex());
    return entry != null
            && entry.getTerm() == range.getTerm()
            && Receipt.end(range) <= entry.getRecordCount()
        ? entry
        : null;
  }
}
