// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka;

import static dev.almadia.broker.Waits.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Kafka's Java clients for one test, with text as keys and values. */
public final class Clients implements AutoCloseable {
  private final Map<String, Object> config;
  private final List<Runnable> closings = new ArrayList<>();

  public Clients(Map<String, Object> config) {
    this.config = config;
  }

  private Map<String, Object> with(Object... settings) {
    Map<String, Object> all = new HashMap<>(config);
    for (int i = 0; i < settings.length; i += 2) {
      all.put((String) settings[i], settings[i + 1]);
    }
    return all;
  }

  /** The settings alternate between names and values. */
  public KafkaProducer<String, String> producer(Object... settings) {
    var producer =
        new KafkaProducer<>(with(settings), new StringSerializer(), new StringSerializer());
    closings.add(() -> producer.close(Duration.ZERO));
    return producer;
  }

  /** A producer that has fenced all earlier ones with its id. */
  public KafkaProducer<String, String> transactional(String id) {
    KafkaProducer<String, String> producer = producer("transactional.id", id, "linger.ms", 0);
    producer.initTransactions();
    return producer;
  }

  public KafkaConsumer<String, String> consumer(Object... settings) {
    Map<String, Object> all = with(settings);
    all.putAll(
        Map.of(
            "auto.offset.reset", "earliest", "enable.auto.commit", false, "fetch.max.wait.ms", 50));
    var consumer = new KafkaConsumer<>(all, new StringDeserializer(), new StringDeserializer());
    closings.add(() -> consumer.close(CloseOptions.timeout(Duration.ZERO)));
    return consumer;
  }

  /** It acknowledges explicitly, unless the settings say otherwise. */
  public KafkaShareConsumer<String, String> shareConsumer(String group, Object... settings) {
    Map<String, Object> all = with(settings);
    all.putAll(Map.of("group.id", group, "fetch.max.wait.ms", 50));
    all.putIfAbsent("share.acknowledgement.mode", "explicit");
    var consumer =
        new KafkaShareConsumer<>(all, new StringDeserializer(), new StringDeserializer());
    closings.add(() -> consumer.close(Duration.ZERO));
    return consumer;
  }

  public Admin admin() {
    Admin admin = Admin.create(config);
    closings.add(() -> admin.close(Duration.ZERO));
    return admin;
  }

  /** Reads partition 0 up to its end, and returns OFFSET:VALUE for each record. */
  public List<String> read(String topic, Object... settings) {
    KafkaConsumer<String, String> consumer = consumer(settings);
    var partition = new TopicPartition(topic, 0);
    consumer.assign(List.of(partition));
    long end = consumer.endOffsets(List.of(partition)).get(partition);
    List<String> read = new ArrayList<>();
    await()
        .pollInSameThread()
        .until(() -> {
          consumer
              .poll(Duration.ofMillis(20))
              .forEach(record -> read.add(record.offset() + ":" + record.value()));
          return consumer.position(partition) >= end;
        });
    return read;
  }

  @Override
  public void close() {
    closings.forEach(Runnable::run);
  }
}
