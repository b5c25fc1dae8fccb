// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.kafka;

import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.ReadableBatch;
import dev.almadia.broker.partition.core.record.RecordForm;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.log.Conversions;
import dev.almadia.broker.partition.log.PooledBuffers;
import dev.almadia.broker.partition.log.Scan;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.codec.kafka.KafkaBatch;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Encodes batches for Kafka's consumers, and lists the aborted transactions among them. One scan at
 * a time.
 *
 * <p>A consumer drops a listed producer's batches from the listed offset up to its next abort
 * marker. So a transaction that ended before the response must not be listed. One whose marker is
 * in the response must be, because some consumers look each marker up.
 */
final class KafkaSink implements Scan.Sink {
  private final Conversions conversions;
  private final long topicId;

  /** Producer ids by the first offset of their aborted transaction. */
  private final Map<Long, Long> aborted = new TreeMap<>();

  /** The listed producers whose marker has not followed yet. */
  private final Set<Long> dropped = new HashSet<>();

  private final Listener listener;

  /** Hears of each piece that was read from a file and is the same for all consumers. */
  interface Listener {
    void onChecked(Scan scan, long nextOffset, long records, PooledBuffers.Place place);
  }

  KafkaSink(Conversions conversions, long topicId) {
    this(conversions, topicId, (scan, nextOffset, records, place) -> {});
  }

  KafkaSink(Conversions conversions, long topicId, Listener listener) {
    this.listener = listener;
    this.conversions = conversions;
    this.topicId = topicId;
  }

  /** Producer id and first offset of each aborted transaction in the last scan. */
  List<Long> aborted() {
    List<Long> pairs = new ArrayList<>(2 * aborted.size());
    aborted.forEach((firstOffset, producerId) -> pairs.addAll(List.of(producerId, firstOffset)));
    return pairs;
  }

  @Override
  public void encode(ReadableBatch batch, Scan scan) {
    StoredBatches.Stored stored = batch.stored();
    if (scan.batches().isEmpty()) {
      aborted.clear();
      dropped.clear();
    }
    // An unsafe recovery can lose a marker, and the consumer would drop the next transaction too.
    boolean lacksMarker =
        !scan.isAborted()
            && KafkaBatches.isTransactional(stored)
            && dropped.contains(KafkaBatches.first(stored).producerId());
    if (lacksMarker || (stored.form() != RecordForm.KAFKA && !scan.mayBlock())) {
      scan.stop();
      return;
    }
    KafkaBatches.Piece piece =
        conversions.toKafka(stored, scan.nextOffset(), scan.bytesLeft(), topicId);
    if (scan.fits(piece.bytes().length())) {
      note(stored, piece, scan);
      if (stored.firstOffset() < scan.list().state().getRestore().getEndOffset()) {
        resetEpochs(piece);
      } else {
        remember(stored, piece, scan);
      }
    }
    scan.addIfItFits(stored, ByteSlices.share(piece.bytes()), piece.nextOffset());
  }

  /**
   * What a consumer gets of a transaction depends on its isolation level, so such batches are
   * always read.
   */
  private void remember(StoredBatches.Stored stored, KafkaBatches.Piece piece, Scan scan) {
    PooledBuffers.Place place =
        piece.bytes().length() < CheckedPieces.PIECE_BYTES_MIN
            ? null
            : scan.buffers().placeOf(piece.bytes());
    if (place != null && !KafkaBatches.isTransactional(stored) && !KafkaBatches.isMarker(stored)) {
      listener.onChecked(
          scan,
          piece.nextOffset(),
          stored.recordsBefore(piece.nextOffset()) - stored.recordsBefore(scan.nextOffset()),
          place);
    }
  }

  /**
   * A consumer that had seen the higher epoch of a restored batch would ignore this partition's
   * leaders. The scan owns a segment's bytes.
   */
  private void resetEpochs(KafkaBatches.Piece piece) {
    KafkaBatches.split(piece.bytes())
        .forEach(batch -> batch.setLeaderEpoch(KafkaBatches.leaderEpoch(topicId, 1)));
  }

  private void note(StoredBatches.Stored stored, KafkaBatches.Piece piece, Scan scan) {
    if (scan.isAborted() && dropped.add(KafkaBatches.first(stored).producerId())) {
      list(KafkaBatches.first(stored), scan);
    } else if (KafkaBatches.isMarker(stored)) {
      for (KafkaBatch marker : KafkaBatches.split(piece.bytes())) {
        if (!dropped.remove(marker.producerId()) && marker.isAbortMarker()) {
          list(marker, scan);
        }
      }
    }
  }

  private void list(KafkaBatch batch, Scan scan) {
    long firstOffset = scan.abortedFrom(batch);
    if (firstOffset >= 0) {
      aborted.put(firstOffset, batch.producerId());
    }
  }
}
