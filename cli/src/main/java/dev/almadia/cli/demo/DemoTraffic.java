// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.demo;

import dev.almadia.client.Acknowledged;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.ConsumerOptions;
import dev.almadia.client.GroupConsumer;
import dev.almadia.client.Producer;
import dev.almadia.client.ProducerOptions;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.Record;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Keeps records flowing until the process ends, so that the console has something to show. They go
 * to a topic of their own, because scripts count the records of the verified topic.
 */
final class DemoTraffic {
  static final String TOPIC = "orders-live";
  static final String GROUP = "demo-reader";
  static final int RECORDS_PER_SECOND = 10;

  /** Bounds the disk use of a demo that is left running. */
  private static final long PARTITION_BYTES_MAX = 8 << 20;

  private static final long RETRY_MS = 1_000;

  private final AlmadiaClient client;
  private final List<Record> events;
  private int next;

  DemoTraffic(AlmadiaClient client, List<Record> events) {
    this.client = client;
    this.events = events;
  }

  /** Creates the topic, and starts a producer and a member of the group. */
  void start() {
    Topic topic =
        Topic.newBuilder()
            .setTopic(TOPIC)
            .setPartitions(DemoCluster.BROKERS)
            .setConfig(TopicConfig.newBuilder().setRetentionBytes(PARTITION_BYTES_MAX))
            .build();
    var _ = client.admin().createTopic(CreateTopicRequest.newBuilder().setTopic(topic).build());
    GroupConsumer member = client.consumer(ConsumerOptions.of(GROUP, TOPIC));
    startDaemon("almadia-demo-reader", () -> read(member));
    startDaemon("almadia-demo-traffic", this::run);
  }

  private static void startDaemon(String name, Runnable task) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    thread.start();
  }

  /** It polls, because the exit would wait for a member with a handler, whose brokers end too. */
  private static void read(GroupConsumer member) {
    while (!member.ended().isDone()) {
      try {
        var _ = member.poll(Duration.ofMillis(RETRY_MS));
      } catch (AlmadiaException e) {
        // The user may have deleted the topic or its records. The other partitions go on.
      }
    }
  }

  private void run() {
    try {
      while (true) {
        try (Producer producer = client.producer(TOPIC, ProducerOptions.defaults())) {
          produce(producer);
        } catch (AlmadiaException | ExecutionException e) {
          // The user may have killed a majority or deleted the topic, and may undo that.
          TimeUnit.MILLISECONDS.sleep(RETRY_MS);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void produce(Producer producer) throws InterruptedException, ExecutionException {
    while (true) {
      CompletableFuture<Acknowledged> sent = producer.send(events.get(next));
      next = (next + 1) % events.size();
      TimeUnit.MILLISECONDS.sleep(1_000 / RECORDS_PER_SECOND);
      var _ = sent.get();
    }
  }
}
