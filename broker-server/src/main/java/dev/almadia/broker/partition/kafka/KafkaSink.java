// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.kafka;

import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.ReadableBatch;
import dev.almadia.broker.partition.core.record.RecordForm;
import dev.almadia.broker.partition.log.Conversions;
import dev.almadia.broker.partition.log.Scan;
import dev.almadia.broker.transport.grpc.ByteSlices;

/** Encodes batches for Kafka's consumers. */
record KafkaSink(Conversions conversions, long topicId) implements Scan.Sink {
  @Override
  public void encode(ReadableBatch batch, Scan scan) {
    if (batch.stored().form() != RecordForm.KAFKA && !scan.mayBlock()) {
      scan.stop();
      return;
    }
    KafkaBatches.Piece piece =
        conversions.toKafka(batch.stored(), scan.nextOffset(), scan.bytesLeft(), topicId);
    scan.addIfItFits(batch.stored(), ByteSlices.share(piece.bytes()), piece.nextOffset());
  }
}
