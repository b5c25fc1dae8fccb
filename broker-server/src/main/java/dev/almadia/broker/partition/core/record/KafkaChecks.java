// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.record;

import com.google.common.math.LongMath;
import com.google.common.primitives.Longs;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.KafkaCodecs;
import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.codec.kafka.KafkaBatchCheck;
import dev.almadia.codec.kafka.KafkaBatchFilter;
import dev.almadia.codec.kafka.KafkaCompression;
import dev.almadia.v1.ErrorReason;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Checks a Kafka producer's batch against a topic's settings. Kafka's own settings are labels of
 * the topic.
 */
public final class KafkaChecks {
  /** Metadata of a refusal: the name of Kafka's error code. */
  public static final String FAULT = "kafka_error";

  /** Metadata of a refusal: the positions of the records at fault, separated by commas. */
  public static final String RECORDS = "records";

  /** Metadata of a refusal: a line for each of those records. Without it, all have the message. */
  public static final String RECORD_TEXTS = "record_texts";

  /**
   * A batch that passed.
   *
   * @param batch what the topic stores: the batch that was sent, or its copy in another codec
   */
  public record Accepted(KafkaBatch batch, KafkaBatchCheck.Valid facts) {}

  private KafkaChecks() {}

  /** Whether the check decompresses or compresses, which an event loop must not do. */
  public static boolean isSlow(KafkaBatch batch, TopicImage topic) {
    return batch.compression() != KafkaCompression.NONE || otherCodec(batch, topic) != null;
  }

  /** Checks the batch, and may correct its header in place. */
  public static Decision<Accepted> check(KafkaBatch batch, TopicImage topic, long nowMs) {
    var times =
        new KafkaBatchCheck.Times(
            "LogAppendTime".equals(topic.labels().get("kafka.message.timestamp.type")),
            LongMath.saturatedSubtract(
                nowMs, limit(topic, "kafka.message.timestamp.before.max.ms")),
            LongMath.saturatedAdd(nowMs, limit(topic, "kafka.message.timestamp.after.max.ms")));
    KafkaBatchCheck.Result result =
        new KafkaBatchCheck(
                topic.config().getMaxBatchBytes(),
                KafkaBatchCheck.RECORD_BYTES_MAX,
                limit(topic, "kafka.max.decompressed.message.bytes"),
                TopicCompaction.cleanupPolicy(topic.config(), topic.labels()).contains("compact"),
                times)
            .check(batch);
    if (result instanceof KafkaBatchCheck.Refused refused) {
      String records =
          refused.records().stream().map(String::valueOf).collect(Collectors.joining(","));
      return Decision.refuse(
          BrokerError.of(
              refused.fault() == KafkaBatchCheck.Fault.MESSAGE_TOO_LARGE
                  ? ErrorReason.ERROR_REASON_BATCH_TOO_LARGE
                  : ErrorReason.ERROR_REASON_MALFORMED_RECORDS,
              refused.problem(),
              FAULT,
              refused.fault(),
              RECORDS,
              records));
    }
    KafkaBatch stored = inTopicsCodec(batch, topic);
    return TopicCodecs.check(topic.name(), topic.config(), stored.compression())
        .map(ok -> new Accepted(stored, (KafkaBatchCheck.Valid) result));
  }

  /**
   * Obeys {@code compression.type}. Kafka refuses a batch that then exceeds {@code
   * max.message.bytes}. Released versions stored such a batch, so it stays as it was sent.
   */
  private static KafkaBatch inTopicsCodec(KafkaBatch batch, TopicImage topic) {
    KafkaCodecs.Target target = otherCodec(batch, topic);
    if (target == null) {
      return batch;
    }
    KafkaBatch changed = KafkaBatchFilter.recompress(batch, target.codec(), target.level());
    return changed.sizeBytes() <= topic.config().getMaxBatchBytes() ? changed : batch;
  }

  /** As in Kafka, a batch that has the topic's codec keeps its producer's level. */
  private static KafkaCodecs.@Nullable Target otherCodec(KafkaBatch batch, TopicImage topic) {
    KafkaCodecs.Target target = KafkaCodecs.targetOf(topic.config(), topic.labels());
    return target == null || target.codec() == batch.compression() ? null : target;
  }

  /** A label can hold any text; one that is no number sets no limit. */
  public static long limit(TopicImage topic, String label) {
    Long limit = Longs.tryParse(topic.labels().getOrDefault(label, ""));
    return limit == null ? Long.MAX_VALUE : limit;
  }
}
