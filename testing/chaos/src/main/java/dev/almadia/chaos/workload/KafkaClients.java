// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Creates Kafka's clients. Their timeouts are short, so that they recover within an episode. */
final class KafkaClients {
  private KafkaClients() {}

  static KafkaProducer<byte[], byte[]> producer(WorkloadContext context, String compression) {
    Map<String, Object> settings = common(context);
    settings.put("enable.idempotence", true);
    settings.put("compression.type", compression);
    settings.put("max.block.ms", 5_000);
    settings.put("delivery.timeout.ms", 30_000);
    return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
  }

  static KafkaConsumer<byte[], byte[]> consumer(WorkloadContext context, String group) {
    Map<String, Object> settings = common(context);
    settings.put("group.id", group);
    settings.put("enable.auto.commit", false);
    settings.put("auto.offset.reset", "earliest");
    settings.put("session.timeout.ms", 6_000);
    settings.put("heartbeat.interval.ms", 500);
    // Also how long a rebalance may take, and how long a member waits for the answer to its join.
    settings.put("max.poll.interval.ms", 10_000);
    return new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }

  static KafkaProducer<byte[], byte[]> transactional(WorkloadContext context, String id) {
    Map<String, Object> settings = common(context);
    settings.putAll(
        Map.of(
            "transactional.id",
            id,
            "transaction.timeout.ms",
            10_000,
            "max.block.ms",
            10_000,
            "delivery.timeout.ms",
            10_000));
    return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
  }

  /** It never commits, so it starts again after each assignment. */
  static KafkaConsumer<byte[], byte[]> committedReader(WorkloadContext context, String group) {
    Map<String, Object> settings = common(context);
    settings.putAll(
        Map.of(
            "group.id",
            group,
            "group.protocol",
            "consumer",
            "isolation.level",
            "read_committed",
            "enable.auto.commit",
            false,
            "auto.offset.reset",
            "earliest"));
    return new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }

  private static Map<String, Object> common(WorkloadContext context) {
    Map<String, Object> settings = new HashMap<>();
    settings.put("bootstrap.servers", context.kafkaAddresses());
    settings.put("request.timeout.ms", 5_000);
    settings.put("socket.connection.setup.timeout.ms", 3_000);
    settings.put("socket.connection.setup.timeout.max.ms", 5_000);
    settings.put("metric.reporters", "");
    settings.putAll(KafkaTls.settings(context.options()));
    return settings;
  }

  /** Whether a fault explains the error. A handshake fails while certificates are expired. */
  static boolean mayPass(Throwable error) {
    return error instanceof RetriableException
        || error instanceof AuthenticationException
        || (error.getCause() != null && mayPass(error.getCause()));
  }
}
