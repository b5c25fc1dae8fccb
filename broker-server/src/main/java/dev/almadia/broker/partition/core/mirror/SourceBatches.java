// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.mirror;

import dev.almadia.codec.CodecException;
import dev.almadia.codec.kafka.FetchedBatches;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.codec.kafka.KafkaBatchFilter;
import java.util.Comparator;
import java.util.HashSet;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over the decided batches of a fetch. It finds each one's fate as Kafka's consumer does,
 * from the answer's list of aborted transactions. One thread.
 */
public final class SourceBatches {
  private final Fetched.Records fetched;
  private final Queue<Fetched.Aborted> listed =
      new PriorityQueue<>(Comparator.comparingLong(Fetched.Aborted::firstOffset));
  private final Set<Long> abortedProducers = new HashSet<>();
  private int at;
  private long nextOffset;

  public SourceBatches(Fetched.Records fetched) {
    this.fetched = fetched;
    this.at = fetched.batches().offset();
    listed.addAll(fetched.aborted());
  }

  /** The next batch with records or a marker; null after the last one. */
  public @Nullable KafkaBatch next() throws CodecException {
    while (true) {
      KafkaBatch batch = FetchedBatches.at(fetched.batches().array(), at, fetched.batches().end());
      if (batch == null || batch.baseOffset() >= fetched.range().stableEnd()) {
        return null;
      }
      if (batch.baseOffset() < 0
          || batch.nextOffset() <= nextOffset
          || batch.nextOffset() > fetched.range().end()) {
        throw new CodecException("its offsets are out of order");
      }
      while (!listed.isEmpty() && listed.element().firstOffset() < batch.nextOffset()) {
        abortedProducers.add(listed.remove().producerId());
      }
      if (batch.isControl() && FetchedBatches.aborts(batch)) {
        abortedProducers.remove(batch.producerId());
      }
      at += batch.sizeBytes();
      nextOffset = batch.nextOffset();
      if (batch.isControl() ? FetchedBatches.isMarker(batch) : batch.count() > 0) {
        return KafkaBatchFilter.withUsualWindow(batch);
      }
    }
  }

  /** The fate of the batch that {@link #next} has just returned. */
  public boolean isAborted(KafkaBatch batch) {
    return batch.isTransactional()
        && !batch.isControl()
        && abortedProducers.contains(batch.producerId());
  }

  /** The offset after all batches so far, also the empty ones; 0 before the first. */
  public long nextOffset() {
    return nextOffset;
  }

  /** Reads up to an offset, and returns its record; null if the fetch has none there. */
  public @Nullable RecordPrint find(long offset) throws CodecException {
    for (KafkaBatch batch = next(); batch != null; batch = next()) {
      RecordPrint found = RecordPrint.first(batch, offset);
      if (found != null) {
        return found.offset() == offset ? found : null;
      }
    }
    return null;
  }
}
