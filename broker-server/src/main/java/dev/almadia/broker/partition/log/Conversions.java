// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.RecordForm;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.codec.CodecException;
import dev.almadia.raft.store.StoreException;
import io.micrometer.core.instrument.MeterRegistry;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Converts stored batches for readers that take another form, and counts that. Any thread. */
public record Conversions(MeterRegistry meters) {
  private static final Logger LOG = LoggerFactory.getLogger(Conversions.class);

  /** The batch with plain, inflated records. */
  public StoredBatches.Stored toPlain(StoredBatches.Stored batch) {
    try {
      StoredBatches.Stored plain = batch.plain();
      if (batch.form() == RecordForm.KAFKA) {
        count("grpc", plain.records());
      }
      return plain;
    } catch (CodecException e) {
      throw unreadable(batch.firstOffset(), e);
    }
  }

  /** The Kafka batches from an offset on, of about so many bytes. */
  public KafkaBatches.Piece toKafka(
      StoredBatches.Stored batch, long offset, long bytesMax, long topicId) {
    try {
      KafkaBatches.Piece piece = KafkaBatches.read(batch, offset, bytesMax, topicId);
      if (batch.form() != RecordForm.KAFKA) {
        count("kafka", piece.bytes());
      }
      return piece;
    } catch (CodecException e) {
      throw unreadable(batch.firstOffset(), e);
    }
  }

  /** The batch was produced like this. All replicas have it, so replacing this one cannot help. */
  public static StoreException unreadable(long offset, CodecException e) {
    String what = "the batch at offset " + offset + " cannot be inflated: " + e.problem();
    LOG.error(what);
    return new StoreException(StoreException.Reason.CORRUPT, what);
  }

  private void count(String to, ByteSlice result) {
    Metric.KAFKA_CONVERTED_BYTES.counter(meters, to).increment(result.length());
  }
}
