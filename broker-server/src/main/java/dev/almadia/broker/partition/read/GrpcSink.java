// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.almadia.broker.partition.core.record.CodecSet;
import dev.almadia.broker.partition.core.record.ReadableBatch;
import dev.almadia.broker.partition.core.record.RecordFilter;
import dev.almadia.broker.partition.core.record.RecordForm;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.search.Search;
import dev.almadia.broker.partition.log.Conversions;
import dev.almadia.broker.partition.log.Scan;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Encodes batches for gRPC's readers. It sends them as they are stored wherever it can.
 *
 * @param codecs the codecs that the reader accepts; other batches are inflated
 * @param filter selects records; null for all
 * @param search takes the filter's place, for one scan
 */
record GrpcSink(
    Conversions conversions,
    CodecSet codecs,
    @Nullable RecordFilter filter,
    @Nullable Search search)
    implements Scan.Sink {
  GrpcSink searching(Search next) {
    return new GrpcSink(conversions, codecs, null, next);
  }

  @Override
  public boolean filters() {
    return filter != null || search != null;
  }

  @Override
  public boolean tellsLoss() {
    return true;
  }

  @Override
  public void encode(ReadableBatch batch, Scan scan) {
    if (scan.maybeHide(batch)) {
      return;
    }
    if (search != null) {
      addMatching(
          batch,
          scan,
          (plain, range) -> RecordFilter.pick(plain, range, search, Scan.FILTERED_BYTES_MAX));
      if (search.bytes() >= Math.min(scan.range().bytesMax(), Scan.FILTERED_BYTES_MAX)) {
        scan.stop();
      }
    } else if (filter != null) {
      addMatching(batch, scan, (plain, range) -> filter.pick(plain.records(), range));
    } else if (!scan.fits(batch.bytes().size())) {
      scan.stop();
    } else if (batch.stored().form() == RecordForm.KAFKA) {
      addConverted(batch.stored(), scan);
    } else {
      add(batch, scan);
    }
  }

  private void add(ReadableBatch batch, Scan scan) {
    StoredBatches.Stored stored = batch.stored();
    boolean accepted = codecs.accepts(stored) && mayStayCompressed(batch, scan);
    long sentBytes = accepted ? batch.bytes().size() : StoredBatches.plainBytesMax(stored);
    if (!accepted) {
      if (!scan.mayBlock() || !scan.fits(sentBytes)) {
        scan.stop();
        return;
      }
      stored = conversions.toPlain(stored);
    }
    long bytesMax = scan.range().bytesMax();
    long recordBytesMax =
        sentBytes <= bytesMax ? Long.MAX_VALUE : bytesMax - StoredBatches.OVERHEAD_BYTES_MAX;
    StoredBatches.Stored part =
        StoredBatches.slice(stored, scan.nextOffset(), scan.recordsLeft(stored), recordBytesMax);
    scan.add(
        accepted && part.count() == stored.count() ? batch.bytes() : encoded(part), part.count());
    scan.advance(part.nextOffset(), 0);
  }

  /** The converted size is not known in advance, so the records are sliced to fit. */
  private void addConverted(StoredBatches.Stored stored, Scan scan) {
    if (!scan.mayBlock()) {
      scan.stop();
      return;
    }
    StoredBatches.Stored part =
        StoredBatches.slice(
            conversions.toPlain(stored),
            scan.nextOffset(),
            scan.recordsLeft(stored),
            scan.bytesLeft() - StoredBatches.OVERHEAD_BYTES_MAX);
    scan.addIfItFits(stored, encoded(part), part.nextOffset());
  }

  /** Inflates and filters one batch. If all its records match, it is sent as stored. */
  private void addMatching(
      ReadableBatch batch,
      Scan scan,
      BiFunction<StoredBatches.Stored, RecordFilter.Range, RecordFilter.Passed> picker) {
    StoredBatches.Stored stored = batch.stored();
    StoredBatches.Stored plain = conversions.toPlain(stored);
    RecordFilter.Passed passed =
        picker.apply(
            plain,
            new RecordFilter.Range(
                stored.recordsBefore(scan.nextOffset()),
                stored.recordsBefore(scan.range().endOffset()),
                scan.range().recordsMax() - scan.records(),
                scan.bytesLeft() - StoredBatches.OVERHEAD_BYTES_MAX,
                scan.batches().isEmpty()));
    int count = passed.numbers().length;
    if (count == stored.count()
        && codecs.accepts(stored)
        && batch.bytes().size() <= scan.bytesLeft()) {
      scan.add(batch.bytes(), count);
    } else if (count > 0) {
      scan.add(StoredBatches.writePassed(plain, passed), count);
    }
    long next =
        passed.next() == stored.count() ? stored.nextOffset() : stored.offsetOf(passed.next());
    scan.advance(Math.min(next, scan.range().endOffset()), plain.records().length());
  }

  /**
   * A batch stays compressed only if the reader asked for all its records. Offset deltas may have
   * made it larger than any batch that the reader expects.
   */
  private static boolean mayStayCompressed(ReadableBatch batch, Scan scan) {
    StoredBatches.Stored stored = batch.stored();
    return !stored.compressed()
        || (stored.count() == scan.recordsLeft(stored)
            && (!stored.deltas().hasGaps() || batch.bytes().size() <= scan.range().bytesMax()));
  }

  private static ByteString encoded(StoredBatches.Stored batch) {
    return UnsafeByteOperations.unsafeWrap(StoredBatches.write(batch));
  }
}
