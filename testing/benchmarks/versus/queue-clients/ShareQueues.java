// SPDX-License-Identifier: Apache-2.0
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;

/** Kafka's share consumer, against Kafka or Almadia's Kafka port. */
final class ShareQueues implements QueueClient {
  private final Topic topic;
  private final Admin admin;
  private KafkaProducer<byte[], byte[]> producer;
  private String group;

  ShareQueues(Topic topic) {
    this.topic = topic;
    this.admin = Admin.create(settings(Map.of()));
  }

  private Map<String, Object> settings(Map<String, Object> own) {
    Map<String, Object> all = new HashMap<>(own);
    all.put("bootstrap.servers", topic.servers());
    all.put("send.buffer.bytes", -1);
    all.put("receive.buffer.bytes", -1);
    all.put("enable.metrics.push", false);
    return all;
  }

  @Override
  public Sender sender(int batchBytes, int lingerMillis) {
    var bytes = new ByteArraySerializer();
    producer =
        new KafkaProducer<>(
            settings(Map.of("batch.size", batchBytes, "linger.ms", lingerMillis)), bytes, bytes);
    return (partition, value) -> {
      CompletableFuture<Void> done = new CompletableFuture<>();
      producer.send(
          new ProducerRecord<>(topic.name(), partition, null, value),
          (place, error) -> {
            if (error == null) {
              done.complete(null);
            } else {
              done.completeExceptionally(error);
            }
          });
      return done;
    };
  }

  @Override
  public void createGroup(String name) throws Exception {
    group = name;
    set("share.auto.offset.reset", "earliest");
    set("share.partition.max.record.locks", Integer.toString(OPEN_MAX));
  }

  /**
   * Ends the fast heartbeats of the join, and waits for each member's last one. The client spins
   * while an answer takes longer than the interval (KAFKA-21031).
   */
  @Override
  public void joined() throws Exception {
    set("share.heartbeat.interval.ms", "15000");
    Thread.sleep(700);
  }

  private void set(String name, String value) throws Exception {
    var change = new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
    admin
        .incrementalAlterConfigs(
            Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), List.of(change)))
        .all()
        .get();
  }

  @Override
  public Worker worker(int number, int workers, int records) {
    // The default mode hands out whole batches, however few records a worker wants.
    String mode = records == 1 ? "record_limit" : "batch_optimized";
    Map<String, Object> all = settings(Map.of("group.id", group, "share.acquire.mode", mode));
    all.put("max.poll.records", records);
    // A fetch costs Kafka more the more bytes it may read, however few records it acquires.
    all.put("fetch.max.bytes", Math.max(32, 2 * records) * 1024);
    return new ShareWorker(all);
  }

  private final class ShareWorker implements Worker {
    private final KafkaShareConsumer<ByteBuffer, ByteBuffer> consumer;
    private Exception refusal;

    ShareWorker(Map<String, Object> settings) {
      consumer =
          new KafkaShareConsumer<>(
              settings, new ByteBufferDeserializer(), new ByteBufferDeserializer());
      consumer.setAcknowledgementCommitCallback(
          (offsets, error) -> refusal = error == null ? refusal : error);
      consumer.subscribe(List.of(topic.name()));
    }

    @Override
    public List<ByteBuffer> receive() throws Exception {
      List<ByteBuffer> values = new ArrayList<>();
      for (var record : consumer.poll(Duration.ofMillis(WAIT_MILLIS))) {
        // KafkaAdmin begins each partition with a record that has no value.
        values.add(record.value() == null ? ByteBuffer.allocate(0) : record.value());
      }
      if (refusal != null) {
        throw refusal;
      }
      return values;
    }

    @Override
    public void settle() {
      // The next poll accepts the records in its fetch, which saves a request.
    }

    @Override
    public void close() {
      consumer.close();
    }
  }

  @Override
  public void close() throws Exception {
    try (admin;
        var closed = producer) {
      if (group != null) {
        deleteGroup();
      }
    }
  }

  /** A closed consumer may not have left. It is then a member until its session of 45 s ends. */
  private void deleteGroup() throws Exception {
    for (int seconds = 0; ; seconds++) {
      try {
        admin.deleteShareGroups(List.of(group)).all().get();
        return;
      } catch (ExecutionException e) {
        if (!(e.getCause() instanceof GroupNotEmptyException) || seconds == 60) {
          throw e;
        }
        Thread.sleep(1_000);
      }
    }
  }
}
