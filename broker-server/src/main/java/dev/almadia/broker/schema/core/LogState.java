// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.internal.v1.SchemaLogPosition;
import dev.almadia.internal.v1.StoredMark;
import dev.almadia.v1.Record;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What a broker has read of {@code .schemas}. Immutable.
 *
 * <p>Each batch ends with a mark, whose key names the broker that wrote it. Compaction keeps each
 * broker's last mark, so a broker can always tell whether its last batch is in the log.
 *
 * @param marks each broker's last one, by key
 * @param lastMark that of the last batch; the default instance if there is none
 * @param endsInLoss batches after that one were given up
 */
public record LogState(
    SchemaLogPosition position,
    Registry registry,
    Map<String, StoredMark> marks,
    StoredMark lastMark,
    boolean endsInLoss) {
  /** The state of a cluster without the topic. */
  public static final LogState NO_TOPIC = start(0);

  /** Raft group ids and terms only rise, also across an unsafe recovery. */
  public static final Comparator<SchemaLogPosition> BY_AGE =
      Comparator.comparingLong(SchemaLogPosition::getGroupId)
          .thenComparingLong(SchemaLogPosition::getTerm)
          .thenComparingLong(SchemaLogPosition::getOffset);

  private static final String MARK = "mark/";

  /** A forced leader skips 1,000 terms, and a fresh start 10,000. The survivor may have lagged. */
  private static final int RECOVERY_TERMS_MIN = 500;

  private static final int SKIPPED_IDS_PER_TERM = 1000;

  public LogState {
    marks = Map.copyOf(marks);
  }

  /** The state before the first record of a Raft group. */
  public static LogState start(long raftGroupId) {
    return new LogState(
        SchemaLogPosition.newBuilder().setGroupId(raftGroupId).build(),
        Registry.EMPTY,
        Map.of(),
        StoredMark.getDefaultInstance(),
        false);
  }

  public boolean hasTopic() {
    return position.getGroupId() != 0;
  }

  /**
   * Applies records, and moves on to a position.
   *
   * @throws IllegalArgumentException if a record is no row that this version knows
   */
  public LogState with(List<Record> records, long term, long nextOffset) {
    List<Record> rows = new ArrayList<>();
    Map<String, StoredMark> newMarks = new TreeMap<>(marks);
    StoredMark last = lastMark;
    for (Record record : records) {
      if (record.getKey().startsWith(ByteString.copyFromUtf8(MARK))) {
        last = markOf(record);
        newMarks.put(record.getKey().toStringUtf8(), last);
      } else {
        rows.add(record);
      }
    }
    return new LogState(
        position.toBuilder().setTerm(term).setOffset(nextOffset).build(),
        rows.isEmpty() ? registry : registry.with(rows),
        newMarks,
        last,
        endsInLoss && records.isEmpty());
  }

  /** Keeps what {@link #hasSameEnd} needs, and lets the registry become garbage. */
  public LogState withoutRows() {
    return new LogState(position, Registry.EMPTY, marks, lastMark, endsInLoss);
  }

  LogState afterLoss() {
    return new LogState(position, registry, marks, lastMark, true);
  }

  private static StoredMark markOf(Record record) {
    try {
      return StoredMark.parseFrom(record.getValue());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("a mark of the registry is malformed", e);
    }
  }

  /** The record that ends a broker's batch. */
  public static Record mark(int brokerId, StoredMark mark) {
    return Record.newBuilder()
        .setKey(ByteString.copyFromUtf8(MARK + brokerId))
        .setValue(mark.toByteString())
        .build();
  }

  /** Whether this is the mark of a broker's last batch. */
  public boolean hasMark(int brokerId, StoredMark mark) {
    return mark.equals(marks.get(MARK + brokerId));
  }

  /** Whether both states end with the same batch of the same log, whoever has served it. */
  public boolean hasSameEnd(LogState other) {
    return position.getGroupId() == other.position.getGroupId()
        && position.getOffset() == other.position.getOffset()
        && lastMark.equals(other.lastMark);
  }

  /** Whether an unsafe recovery may have cut or replaced the log between two of its terms. */
  public static boolean mayHaveLostRecords(long earlierTerm, long laterTerm) {
    return laterTerm - earlierTerm >= RECOVERY_TERMS_MIN;
  }

  /**
   * The rows that skip the ids which a lost end of the log may have given; empty if nothing can be
   * lost. The skip grows with the terms, so it also passes an earlier skip that was lost. Hundreds
   * of elections without a change cause a needless one.
   *
   * @param seenMaxId the highest id that this broker has ever seen
   * @param isMetadataForced whether the metadata may have lost an earlier topic of this name
   */
  public List<Record> skippedIds(int seenMaxId, boolean isMetadataForced) {
    boolean isFirst = lastMark.getTerm() == 0;
    if (!mayHaveLostRecords(lastMark.getTerm(), position.getTerm())
        && !endsInLoss
        && !(isFirst && isMetadataForced)) {
      return List.of();
    }
    long terms = Math.max(RECOVERY_TERMS_MIN, position.getTerm() - lastMark.getTerm());
    int maxId = Math.max(seenMaxId, registry.totals().maxId());
    long skipped = Math.min(terms * SKIPPED_IDS_PER_TERM, (Integer.MAX_VALUE - maxId) / 2);
    return List.of(Rows.maxId(maxId + (int) skipped));
  }
}
