// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.queue;

import dev.almadia.codec.Murmur2;
import dev.almadia.v1.Header;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.QueueEmptyReason;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.ReceiveResponse;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Leases the records of one step, lowest offset first. Shard thread only. */
public final class Leasing {
  private static final String DELIVER_AT = "almadia-deliver-at";
  private static final Pattern TIME = Pattern.compile("[0-9]{1,15}");

  /** The most that an answer adds to a record: its lease, its count and its frame. */
  private static final int OVERHEAD_BYTES = 66;

  /** Stands for no offset, and is above all. */
  private static final long NONE = Long.MAX_VALUE;

  /** A call ends empty when it has passed so many records, or it could outlast its caller. */
  private static final int PASSED_MAX = 10_000;

  /** The delivery count that marks a result of {@link #lostBefore}. */
  private static final int LOST = -1;

  /** The records that the leader has read. */
  public interface Source {
    /**
     * The record at an offset, without a lease; null if that offset was not read. If the offset is
     * empty, the result has a higher one, up to which all are empty.
     */
    @Nullable LeasedRecord at(long offset);
  }

  private final StepDraft step;
  private final QueueLeader queue;
  private final QueueFacts facts;
  private final OpenRows rows;
  private final Source source;
  private final int scope;

  public Leasing(StepDraft step, Source source) {
    this.step = step;
    this.queue = step.queue;
    this.facts = step.facts;
    this.rows = queue.rows;
    this.source = source;
    this.scope = LeaseToken.scopeOf(facts.queue().name(), facts.queue().topic().name());
  }

  /**
   * The offsets that have to be read before so many records or bytes can be leased.
   *
   * @param idleCalls the number of calls that may take an isolated record
   */
  public List<Long> missing(int recordsMax, long bytesMax, int idleCalls) {
    List<Long> missing = new ArrayList<>();
    Iterator<Long> last = rows.readyIsolated.iterator();
    long lastBytes = 0;
    for (int left = Math.min(idleCalls, queue.lastDeliveries(facts));
        left > 0 && lastBytes < bytesMax;
        left--) {
      long offset = last.next();
      LeasedRecord found = source.at(offset);
      if (found == null) {
        missing.add(offset);
      } else {
        lastBytes += found.getSerializedSize();
      }
    }
    Iterator<Long> ready = rows.ready.iterator();
    long nextOffset = queue.nextOffset;
    long bytes = 0;
    for (int left = Math.min(recordsMax, queue.availableToBusy(facts));
        left > 0 && bytes < bytesMax && (ready.hasNext() || nextOffset < facts.endOffset());
        left--) {
      long offset = ready.hasNext() ? ready.next() : nextOffset++;
      LeasedRecord found = source.at(offset);
      if (found == null) {
        missing.add(offset);
      } else if (found.getOffset() == offset) {
        bytes += found.getSerializedSize();
      } else if (offset >= queue.nextOffset) {
        nextOffset = found.getOffset();
      }
    }
    return missing;
  }

  /** What a {@link Source} returns for records that were given up, up to this offset. */
  public static LeasedRecord lostBefore(long offset) {
    return LeasedRecord.newBuilder().setOffset(offset).setDeliveryCount(LOST).build();
  }

  /** Serves one call. Returns null if its first record has to be read. */
  public @Nullable ReceiveResponse lease(ReceiveRequest call) {
    ReceiveResponse.Builder answer =
        ReceiveResponse.newBuilder().setLeaseMs(facts.config().getLeaseMs());
    if (call.getBusy()
        && queue.lastDeliveries(facts) > 0
        && queue.draining.maybeChoose(call.getWorker(), facts)) {
      return answer.setEmptyReason(QueueEmptyReason.QUEUE_EMPTY_REASON_LAST_DELIVERY).build();
    }
    long bytes = 0;
    for (long offset;
        answer.getRecordsCount() < call.getMaxRecords() && (offset = nextFor(call)) != NONE; ) {
      LeasedRecord found = source.at(offset);
      if (found == null) {
        return answer.getRecordsCount() == 0 ? null : complete(answer);
      }
      QueueRow row = offset == queue.nextOffset ? open(found) : retry(rows.get(offset), found);
      if (row == null) {
        continue;
      }
      // A record that may crash workers comes alone in the end, so that it takes no others along.
      boolean isIsolated = rows.isIsolated(row);
      bytes += found.getSerializedSize() + OVERHEAD_BYTES;
      if (answer.getRecordsCount() > 0 && (isIsolated || bytes > call.getMaxBytes())) {
        break;
      }
      answer.addRecords(deliver(row, found, call.getWorker()));
      if (isIsolated) {
        break;
      }
    }
    return complete(answer);
  }

  private long nextFor(ReceiveRequest call) {
    step.makeRoom();
    if (facts.config().getPaused()) {
      return NONE;
    }
    long forAny =
        !rows.ready.isEmpty()
            ? rows.ready.first()
            : queue.openable(facts) > 0 && queue.passed < PASSED_MAX ? queue.nextOffset : NONE;
    if (call.getBusy() || rows.readyIsolated.isEmpty()) {
      return forAny;
    }
    long last = rows.readyIsolated.first();
    // With an earlier record, the draining worker would be busy again.
    return queue.draining.is(call.getWorker()) ? last : Math.min(last, forAny);
  }

  private ReceiveResponse complete(ReceiveResponse.Builder answer) {
    queue.passed = 0;
    if (answer.getRecordsCount() > 0) {
      answer.setRetentionTimeMs(facts.retentionTimeMs());
    }
    if (queue.loss != null) {
      answer.addLosses(queue.loss);
      queue.loss = null;
    }
    return answer.build();
  }

  private LeasedRecord deliver(QueueRow row, LeasedRecord found, String worker) {
    boolean isIsolated = rows.isIsolated(row);
    if (isIsolated && queue.draining.is(worker)) {
      queue.draining.clear();
    }
    queue.notes.leased(row.offset(), worker, facts.wallMs());
    step.put(row.leased(step.number(), facts.config().getLeaseMs()));
    step.totals.setDeliveries(step.totals.getDeliveries() + 1);
    queue.nextOffset = Math.max(queue.nextOffset, row.offset() + 1);
    return found.toBuilder()
        .setPartition(facts.partition())
        .setDeliveryCount(row.deliveries() + 1)
        .setLastDelivery(row.deliveries() > 0 && step.isLast(row.deliveries() + 1))
        .setIsolated(isIsolated)
        .setLease(
            new LeaseToken(facts.raftGroupId(), queue.id, row.offset(), step.number())
                .encode(scope))
        .build();
  }

  /** Returns the row, or finishes it if its record was compacted away or given up. */
  private @Nullable QueueRow retry(QueueRow row, LeasedRecord found) {
    if (found.getOffset() == row.offset()) {
      return row;
    }
    if (found.getDeliveryCount() == LOST) {
      step.countLoss(row.offset(), 1);
    }
    step.put(row.finished());
    return null;
  }

  /**
   * Returns a row for the record at the cursor if it can be leased now. Otherwise the cursor passes
   * it.
   */
  private @Nullable QueueRow open(LeasedRecord found) {
    if (found.getOffset() > queue.nextOffset) {
      if (found.getDeliveryCount() == LOST) {
        step.countLoss(queue.nextOffset, found.getOffset() - queue.nextOffset);
      }
      queue.nextOffset = found.getOffset();
      return null;
    }
    int key = facts.config().getKeyOrder() ? keyOf(found) : QueueRow.NO_KEY;
    long dueMs = facts.config().getScheduled() ? dueMsOf(found) : 0;
    QueueRow row = QueueRow.waiting(queue.nextOffset, key, dueMs > facts.wallMs() ? dueMs : 0);
    if (dueMs < 0) {
      queue.notes.failed(
          row.offset(),
          "The header " + DELIVER_AT + " must be milliseconds since 1970, in decimal digits",
          "");
      step.giveUp(row);
    } else if (row.timeMs() > 0 || rows.hasKey(key) || queue.parking.holdsBack(row)) {
      step.put(row);
    } else {
      return row;
    }
    queue.nextOffset++;
    queue.passed++;
    return null;
  }

  /** Rows store this hash, so it never changes. Keys that collide share one order. */
  public static int keyOf(LeasedRecord found) {
    if (!found.getRecord().hasKey()) {
      return QueueRow.NO_KEY;
    }
    byte[] key = found.getRecord().getKey().toByteArray();
    int hash = Murmur2.hash(key, 0, key.length);
    return hash == QueueRow.NO_KEY ? 1 : hash;
  }

  /** Returns 0 without the header, and -1 if it is no time. The last header counts. */
  public static long dueMsOf(LeasedRecord found) {
    long dueMs = 0;
    for (Header header : found.getRecord().getHeadersList()) {
      if (header.getKey().equals(DELIVER_AT)) {
        String text = header.getValue().toStringUtf8().strip();
        dueMs = TIME.matcher(text).matches() ? Long.parseLong(text) : -1;
      }
    }
    return dueMs;
  }
}
