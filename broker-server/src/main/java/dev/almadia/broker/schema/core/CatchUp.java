// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.internal.v1.ReadSchemaLogResponse;
import dev.almadia.internal.v1.SchemaLogPosition;
import dev.almadia.v1.Record;
import dev.almadia.v1.StoredBatch;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Applies the pages of {@code .schemas} to a state until it has reached the end. A state before the
 * end is not served: compaction may have removed a row whose successor is still to come. One thread
 * at a time.
 */
public final class CatchUp {
  /** What follows from a page. */
  public enum Step {
    /** The state is at the end of the log. */
    DONE,
    READ_ON,
    /** The state cannot be brought up to date, so the log must be read from its start. */
    START_OVER
  }

  private LogState state;

  /** A read from the start needs no tombstone before this offset. */
  private long compactedBefore;

  public CatchUp(LogState from) {
    this.state = from;
  }

  public LogState state() {
    return state;
  }

  /**
   * Applies the page that was read at the state's position.
   *
   * @throws IllegalArgumentException if a record is no row that this version knows
   */
  public Step take(ReadSchemaLogResponse page) {
    SchemaLogPosition from = state.position();
    boolean isAtStart = from.getOffset() == 0;
    compactedBefore = isAtStart ? page.getCompactedBefore() : compactedBefore;
    List<Record> records = new ArrayList<>();
    Record before = read(page, from.getOffset(), records);
    if (!isAtStart && (!continues(page, before) || mayLackTombstones(page))) {
      return Step.START_OVER;
    }
    state = state.with(records, page.getTerm(), page.getNextOffset());
    state = page.getEndsInLoss() ? state.afterLoss() : state;
    return page.getNextOffset() >= page.getHighWatermark() ? Step.DONE : Step.READ_ON;
  }

  /**
   * An unsafe recovery may have cut the log, and other batches may have its offsets by now. So a
   * leader of another term must show the last record that was read.
   */
  private boolean continues(ReadSchemaLogResponse page, @Nullable Record before) {
    return page.getTerm() == state.position().getTerm()
        || (before != null && before.getValue().equals(state.lastMark().toByteString()));
  }

  private boolean mayLackTombstones(ReadSchemaLogResponse page) {
    return page.getDeletesRemovedBefore() > Math.max(state.position().getOffset(), compactedBefore);
  }

  /** Collects the records from an offset on, and returns the one directly before it, if any. */
  private static @Nullable Record read(
      ReadSchemaLogResponse page, long fromOffset, List<Record> records) {
    Record before = null;
    for (ByteString bytes : page.getBatchesList()) {
      StoredBatch batch = parse(bytes);
      List<Record> all = batch.getRecords().getRecordsList();
      for (int number = 0; number < all.size(); number++) {
        long offset =
            batch.getFirstOffset()
                + (batch.getOffsetDeltasCount() == 0 ? number : batch.getOffsetDeltas(number));
        if (offset >= fromOffset) {
          records.add(all.get(number));
        } else if (offset == fromOffset - 1) {
          before = all.get(number);
        }
      }
    }
    return before;
  }

  private static StoredBatch parse(ByteString bytes) {
    try {
      StoredBatch batch = StoredBatch.parseFrom(bytes);
      if (!batch.hasRecords()) {
        throw new IllegalArgumentException("a batch of the registry has an unknown form");
      }
      return batch;
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("a batch of the registry is malformed", e);
    }
  }
}
