// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.kafka;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.core.producer.KafkaProducers;
import dev.almadia.broker.partition.core.producer.ProducerErrors;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.v1.ErrorReason;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Lets a Kafka producer continue its sequences in a topic that was deleted and created again, or in
 * a partition that was restored in place. One per connection; runs on its executor only.
 *
 * <p>A first batch above sequence 0 may also have overtaken one that failed. So it gets a retriable
 * error. Clients retry from their oldest unacknowledged batch: if the same batch returns before any
 * lower one, no lower one is left.
 */
final class KafkaRestarts {
  /** A refusal that is forgotten costs one more retry. */
  private static final int PARTITIONS_MAX = 10_000;

  private record Start(long producerId, int epoch, int sequence) {
    Start(KafkaBatch batch) {
      this(batch.producerId(), batch.producerEpoch(), batch.baseSequence());
    }

    boolean precedes(Start other) {
      return producerId == other.producerId && epoch == other.epoch && sequence < other.sequence;
    }
  }

  /** The lowest refused batch by Raft group, until a write succeeds there. */
  private final Map<Long, Start> refused = new LinkedHashMap<>();

  private final LowestSequences sequences;

  KafkaRestarts(LowestSequences sequences) {
    this.sequences = sequences;
  }

  /** Notes a batch that has arrived, or that still waits behind a refused one. */
  void seen(KafkaProduceSession.Request request) {
    if (!refused.isEmpty()) {
      refused.computeIfPresent(
          request.raftGroupId(),
          (_, lowest) -> new Start(request.batch()).precedes(lowest) ? null : lowest);
    }
  }

  KafkaProducers.Order orderOf(KafkaProduceSession.Request request) {
    if (!refused.isEmpty()
        && new Start(request.batch()).equals(refused.get(request.raftGroupId()))) {
      return KafkaProducers.Order.OLDEST;
    }
    return sequences.isLowest(request) ? KafkaProducers.Order.LOWEST : KafkaProducers.Order.UNKNOWN;
  }

  /** Notes the end of a write, and returns the error for the client; null stands for success. */
  @Nullable BrokerError ended(KafkaProduceSession.Request request, @Nullable BrokerError error) {
    if (error == null) {
      sequences.stored(request);
    }
    if (error == null && !refused.isEmpty()) {
      refused.remove(request.raftGroupId());
    }
    if (error == null
        || !ProducerErrors.isGapAtStart(error)
        || KafkaAppends.issueTimeMs(request.batch().producerId())
            >= Math.max(
                request.topic().createTimeMs(),
                TopicTiering.restoreInPlace(request.topic().config(), request.partition())
                    .getRestoreTimeMs())) {
      return error;
    }
    if (refused.size() >= PARTITIONS_MAX) {
      refused.remove(refused.keySet().iterator().next());
    }
    refused.merge(
        request.raftGroupId(),
        new Start(request.batch()),
        (known, next) -> known.precedes(next) ? known : next);
    return BrokerError.of(
        ErrorReason.ERROR_REASON_NO_LEADER,
        "The partition is newer than this producer; retry from the oldest unacknowledged batch");
  }
}
