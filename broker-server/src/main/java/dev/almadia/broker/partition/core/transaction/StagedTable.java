// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.transaction;

import com.google.protobuf.ByteString;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.recordid.RecordIdStamp;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.CloseTransactions;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.DropStaged;
import dev.almadia.internal.v1.OutcomesState;
import dev.almadia.internal.v1.Release;
import dev.almadia.internal.v1.StagedEntry;
import dev.almadia.internal.v1.StagedStamp;
import dev.almadia.internal.v1.StagedTransactionState;
import dev.almadia.internal.v1.StagingState;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.Invariant;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What a partition's applied entries say about transactions: which entries are staged, which
 * decisions were released, and where reading may begin. Shard thread only, except {@link #summary}.
 *
 * <p>A staged entry leaves the table by a release or a drop, never by a clock.
 */
public final class StagedTable {
  /**
   * The table in numbers, for other threads.
   *
   * @param lowestIndex index of the oldest staged entry; 0 if there is none
   * @param lastUsedIndex index of the last entry that staged or trimmed records; 0 if none ever did
   * @param outcomesObsoleteMs time from which all outcomes may be forgotten
   */
  public record Summary(
      int entries, long bytes, long lowestIndex, long lastUsedIndex, long outcomesObsoleteMs) {
    /** A partition that has seen no transaction. */
    public static final Summary UNUSED = new Summary(0, 0, 0, 0, Long.MAX_VALUE);
  }

  private static final int TRANSACTION_BYTES = 340;
  private static final int ENTRY_BYTES = 176;

  /** By id, in the order of their first entries. */
  private final Map<String, StagedTransaction> transactions = new LinkedHashMap<>();

  /** The last released decision of each coordinator. */
  private final Map<Long, DecisionPart> released = new TreeMap<>();

  private Outcomes outcomes = new Outcomes(OutcomesState.getDefaultInstance());
  private int entries;
  private long bytes;
  private int recordIds;
  private long handleBytes;
  private long readFrom;
  private long lastUsedIndex;

  /** Index of the last applied entry of any kind. A leader has always applied one. */
  private long appliedIndex;

  // Written by the shard thread, read by retention, the sweeper and metrics.
  private volatile Summary summary = Summary.UNUSED;

  /** To be called first for every entry that is applied. */
  public void reached(Entry entry) {
    appliedIndex = entry.index();
    if (lastUsedIndex >= appliedIndex) {
      // An unsafe recovery went on from a log that was behind this state.
      restore(state(), appliedIndex);
      readFrom = Math.min(readFrom, entry.nextOffset());
    }
  }

  public void stage(Entry entry) {
    StoredBatches.Stored batch = StoredBatches.read(entry.payload());
    StagedStamp stamp = batch.transaction().stamp();
    ByteSlice ids = batch.recordIds();
    add(
        stamp.getHandle(),
        StagedEntry.newBuilder()
            .setIndex(entry.index())
            .setTerm(entry.term())
            .setRecordCount(batch.count())
            .setBytes(entry.payload().length + LoggedBatch.OVERHEAD_BYTES)
            .setHighestTimestampMs(stamp.getHighestTimestampMs())
            .setSomeWithoutTimestamp(stamp.getSomeWithoutTimestamp())
            .setRecordIds(ByteString.copyFrom(ids.array(), ids.offset(), ids.length()))
            .setRecordIdCount(ids.length() == 0 ? 0 : RecordIdStamp.decode(ids).ids().size())
            .build());
    lastUsedIndex = entry.index();
    publish();
  }

  /** Notes an entry in which a transaction begins to hold rows of a queue. It stages no records. */
  public void hold(TransactionHandle handle, Entry entry) {
    add(handle, StagedEntry.newBuilder().setIndex(entry.index()).setTerm(entry.term()).build());
    lastUsedIndex = entry.index();
    publish();
  }

  private void add(TransactionHandle handle, StagedEntry entry) {
    handleBytes += transactions.containsKey(handle.getId()) ? 0 : bytesOf(handle);
    transactions.computeIfAbsent(handle.getId(), _ -> new StagedTransaction(handle)).add(entry);
    entries++;
    bytes += entry.getBytes();
    recordIds += entry.getRecordIdCount();
  }

  /** Applies a release. The transactions' entries that it does not name are forgotten too. */
  public void release(Release release) {
    for (DecisionPart part : release.getPartsList()) {
      TransactionId id = TransactionId.of(part.getId());
      if (MetadataImage.isCoordinator(id.log())) {
        Invariant.check(
            !isReleased(part), "decision {} is released twice", part.getDecisionIndex());
        released.put(id.log(), part.toBuilder().clearRanges().clearHeld().build());
      } else {
        outcomes.advance(release.getTimeMs());
        outcomes.commit(id, release.getFingerprint());
      }
      remove(part.getId());
    }
    publish();
  }

  /** Applies a drop, and returns the size of the dropped entries. */
  public long drop(DropStaged drop) {
    long before = bytes;
    drop.getIdsList().forEach(this::remove);
    publish();
    return before - bytes;
  }

  private void remove(String id) {
    StagedTransaction gone = transactions.remove(id);
    if (gone != null) {
      entries -= gone.entries().size();
      bytes -= gone.bytes();
      handleBytes -= bytesOf(gone.handle());
      recordIds -= gone.recordIds();
    }
  }

  /** Applies a close of the transactions that the partition decides itself. */
  public void close(CloseTransactions close) {
    outcomes.close(close);
    publish();
  }

  /** Moves the time of those transactions, and forgets the outcomes whose deadlines have passed. */
  public void evictOutcomes(long timeMs) {
    outcomes.advance(timeMs, 0);
    publish();
  }

  /** Applies a trim of the records before an offset. */
  public void trim(long offset) {
    readFrom = Math.max(readFrom, offset);
    lastUsedIndex = appliedIndex;
    publish();
  }

  private void publish() {
    long lowestIndex =
        transactions.isEmpty() ? 0 : transactions.values().iterator().next().firstIndex();
    summary = new Summary(entries, bytes, lowestIndex, lastUsedIndex, outcomes.obsoleteMs());
  }

  /** Whether this decision of a coordinator was released before. */
  public boolean isReleased(DecisionPart part) {
    DecisionPart last = released.get(TransactionId.of(part.getId()).log());
    return last != null && DecisionParts.ORDER.compare(part, last) <= 0;
  }

  /** The transactions with staged entries. */
  public Collection<StagedTransaction> transactions() {
    return Collections.unmodifiableCollection(transactions.values());
  }

  @Nullable StagedTransaction find(String id) {
    return transactions.get(id);
  }

  /** The outcomes of the transactions that the partition decides itself. */
  public Outcomes outcomes() {
    return outcomes;
  }

  /** The first offset that was not trimmed by {@link #trim}. */
  public long readFrom() {
    return readFrom;
  }

  /** The table in numbers. Any thread. */
  public Summary summary() {
    return summary;
  }

  public boolean has(String id) {
    return transactions.containsKey(id);
  }

  public long heapBytes() {
    return handleBytes + bytesOf(entries, recordIds) + outcomes.heapBytes();
  }

  /** The heap that a staged entry would add. */
  public long growthBytes(TransactionHandle handle, int moreRecordIds) {
    return bytesOf(1, moreRecordIds) + (has(handle.getId()) ? 0 : bytesOf(handle));
  }

  private static long bytesOf(TransactionHandle handle) {
    return (long) TRANSACTION_BYTES + handle.getSerializedSize();
  }

  private static long bytesOf(long entries, long recordIds) {
    return ENTRY_BYTES * entries + RecordIdStamp.ID_BYTES_MAX * recordIds;
  }

  public int recordIds() {
    return recordIds;
  }

  public long appliedIndex() {
    return appliedIndex;
  }

  /** The checkpoint; it has no bytes if the partition has seen no transaction. */
  public StagingState state() {
    StagingState.Builder state =
        StagingState.newBuilder()
            .addAllReleased(released.values())
            .setReadFrom(readFrom)
            .setLastUsedIndex(lastUsedIndex);
    for (StagedTransaction one : transactions.values()) {
      state.addTransactionsBuilder().setHandle(one.handle()).addAllEntries(one.entries());
    }
    OutcomesState decided = outcomes.state();
    if (decided.getClosedUntilMs() != 0) {
      state.setOutcomes(decided);
    }
    return state.build();
  }

  /** Replaces the table by a checkpoint. */
  public void restore(StagingState state) {
    restore(state, Long.MAX_VALUE);
  }

  private void restore(StagingState state, long belowIndex) {
    List.copyOf(transactions.keySet()).forEach(this::remove);
    for (StagedTransactionState one : state.getTransactionsList()) {
      one.getEntriesList().stream()
          .filter(entry -> entry.getIndex() < belowIndex)
          .forEach(entry -> add(one.getHandle(), entry));
    }
    released.clear();
    state
        .getReleasedList()
        .forEach(part -> released.put(TransactionId.of(part.getId()).log(), part));
    outcomes = new Outcomes(state.getOutcomes());
    readFrom = state.getReadFrom();
    lastUsedIndex = Math.min(state.getLastUsedIndex(), belowIndex - 1);
    publish();
  }
}
