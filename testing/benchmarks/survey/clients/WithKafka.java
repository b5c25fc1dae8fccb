// SPDX-License-Identifier: Apache-2.0
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** The survey's tasks with Kafka's Java client. */
record WithKafka(Task task, String output, int count) {
  private static final ByteArrayDeserializer BYTES = new ByteArrayDeserializer();

  static void main(String[] args) throws Exception {
    Task task = Task.of(args);
    new WithKafka(task, task.text("output"), task.number("count")).run();
  }

  private void run() throws Exception {
    switch (task.name()) {
      case "produce", "wait" -> produce(task.name().equals("wait"));
      case "consume", "follow" -> consume(task.name().equals("follow"));
      case "copy" -> copy();
      case "transact" -> transact(task.number("each"), task.number("spread"));
      case "work" -> work();
      default -> throw new IllegalArgumentException("there is no task " + task.name());
    }
  }

  private Map<String, Object> settings(Map<String, Object> own) {
    Map<String, Object> all = new HashMap<>(own);
    all.put("bootstrap.servers", task.text("servers"));
    if (task.text("ca") != null) {
      all.put("security.protocol", "SSL");
      all.put("ssl.truststore.type", "PEM");
      all.put("ssl.truststore.location", task.text("ca"));
    }
    return all;
  }

  private KafkaProducer<byte[], byte[]> producer(Map<String, Object> own) {
    return new KafkaProducer<>(settings(own), new ByteArraySerializer(), new ByteArraySerializer());
  }

  private KafkaProducer<byte[], byte[]> transactionalProducer() {
    var producer = producer(Map.of("transactional.id", task.text("group")));
    producer.initTransactions();
    return producer;
  }

  private KafkaConsumer<byte[], byte[]> consumer(boolean commitsItself) {
    Map<String, Object> own =
        Map.of(
            "group.id", task.text("group"),
            "auto.offset.reset", "earliest",
            "enable.auto.commit", commitsItself);
    var consumer = new KafkaConsumer<>(settings(own), BYTES, BYTES);
    consumer.subscribe(List.of(task.text("input")));
    return consumer;
  }

  private ProducerRecord<byte[], byte[]> recordAt(int number, Integer partition) {
    Task.Pair pair = task.recordAt(number);
    return new ProducerRecord<>(output, partition, pair.key(), pair.value());
  }

  private void produce(boolean isWaiting) throws Exception {
    Map<String, String> headers = task.headers();
    String codec = task.options().getOrDefault("codec", "none");
    try (var producer = producer(Map.of("compression.type", codec, "linger.ms", isWaiting ? 0 : 5))) {
      producer.send(recordAt(0, null)).get();
      Task.measured(
          () -> {
            for (int number = 0; number < count; number++) {
              var record = recordAt(number, null);
              headers.forEach((name, value) -> record.headers().add(name, value.getBytes(UTF_8)));
              var sent = producer.send(record);
              if (isWaiting) {
                sent.get();
              }
            }
            producer.flush();
          });
    }
  }

  private void consume(boolean isLive) throws Exception {
    try (var consumer = consumer(true)) {
      read(consumer, isLive ? 1 : 0);
      Task.measured(() -> read(consumer, count));
    }
  }

  private static void read(KafkaConsumer<byte[], byte[]> consumer, int records) {
    Task.repeat(
        records,
        () -> {
          var polled = consumer.poll(Task.POLL);
          polled.forEach(record -> Objects.requireNonNull(record.value()));
          return polled.count();
        });
  }

  /** A transaction has the records of one poll, which are at most 500, as Almadia's are. */
  private void copy() throws Exception {
    try (var producer = transactionalProducer();
        var consumer = consumer(false)) {
      Task.measured(() -> Task.repeat(count, () -> copyOnePoll(consumer, producer)));
    }
  }

  private int copyOnePoll(
      KafkaConsumer<byte[], byte[]> consumer, KafkaProducer<byte[], byte[]> producer) {
    var polled = consumer.poll(Task.POLL);
    if (!polled.isEmpty()) {
      producer.beginTransaction();
      polled.forEach(each -> producer.send(new ProducerRecord<>(output, each.key(), each.value())));
      producer.sendOffsetsToTransaction(polled.nextOffsets(), consumer.groupMetadata());
      producer.commitTransaction();
    }
    return polled.count();
  }

  private void transact(int each, int spread) throws Exception {
    try (var producer = transactionalProducer()) {
      Task.measured(
          () -> {
            for (int sent = 0; sent < count; sent += each) {
              producer.beginTransaction();
              for (int number = 0; number < each; number++) {
                Integer partition = spread == 0 ? null : Integer.valueOf(number % spread);
                producer.send(recordAt(number, partition));
              }
              producer.commitTransaction();
            }
          });
    }
  }

  private void work() throws Exception {
    Map<String, Object> own =
        Map.of(
            "group.id", task.text("group"),
            "max.poll.records", task.number("threads"),
            "share.acquire.mode", "record_limit");
    try (var consumer = new KafkaShareConsumer<>(settings(own), BYTES, BYTES)) {
      consumer.subscribe(List.of(task.text("input")));
      Task.measured(() -> Task.repeat(count, () -> consumer.poll(Task.POLL).count()));
    }
  }
}
