// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import com.google.common.primitives.Longs;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.v1.Topic;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;

/**
 * Kafka's transactional producer writes each number to all partitions, and commits, aborts or
 * abandons it. A reader with read_committed follows, under the consumer protocol. It must see a
 * number in all partitions or in none. One thread.
 */
final class KafkaTransactionWorkload implements Workload {
  private static final int PARTITIONS = 3;
  private static final int ENDS_MIN = 5;
  private static final Duration CALL = Duration.ofSeconds(10);

  private final WorkloadContext context;
  private final String topic;
  private final ClientThreads writer = new ClientThreads();
  private final ClientThreads reader = new ClientThreads();
  private final SplittableRandom random;
  private final AtomicLong numbers = new AtomicLong();

  /** The numbers whose commit was asked for, and whether it was confirmed. */
  private final Map<Long, Boolean> commits = new ConcurrentHashMap<>();

  /** The places where the reader has seen each number. */
  private final Map<Long, Set<String>> seen = new ConcurrentHashMap<>();

  KafkaTransactionWorkload(WorkloadContext context) {
    this.context = context;
    this.topic = context.prefix() + "numbers";
    this.random = new SplittableRandom(context.seed());
  }

  @Override
  public void start() {
    try (AlmadiaClient client = Clients.connect(context.options(), CALL)) {
      var _ =
          new RecordedCalls(client, writer.recorder(), 0, writer.newSession())
              .createAtStart(Topic.newBuilder().setTopic(topic).setPartitions(PARTITIONS).build());
    }
    writer.repeat(
        "kafka-transactions",
        () -> {
          boolean _ = produce(() -> !writer.isStopping() && random.nextInt(100) > 0);
        });
    reader.repeat("kafka-committed", this::read);
  }

  /**
   * One life of the producer, which leaves its last transaction open. Returns whether no call
   * failed.
   */
  private boolean produce(BooleanSupplier ends) {
    KafkaProducer<byte[], byte[]> producer = KafkaClients.transactional(context, topic);
    try {
      producer.initTransactions();
      while (true) {
        long number = numbers.incrementAndGet();
        producer.beginTransaction();
        for (int partition = 0; partition < PARTITIONS; partition++) {
          var _ =
              producer.send(
                  new ProducerRecord<>(topic, partition, null, Longs.toByteArray(number)));
        }
        producer.flush();
        if (!ends.getAsBoolean()) {
          return true;
        }
        if (number % 3 == 0) {
          producer.abortTransaction();
        } else {
          commits.put(number, false);
          producer.commitTransaction();
          commits.put(number, true);
        }
        context.pace().pause(1_000L * PARTITIONS / context.ratePerSecond());
      }
    } catch (KafkaException e) {
      // A fault can make any call fail. A lasting failure also fails the last commit.
      ClientThreads.pause(200);
      return false;
    } finally {
      producer.close(Duration.ZERO);
    }
  }

  private void read() {
    try (KafkaConsumer<byte[], byte[]> consumer = KafkaClients.committedReader(context, topic)) {
      consumer.subscribe(List.of(topic));
      while (!reader.isStopping()) {
        consumer
            .poll(Duration.ofMillis(200))
            .forEach(record ->
                seen.computeIfAbsent(
                        Longs.fromByteArray(record.value()),
                        number -> ConcurrentHashMap.newKeySet())
                    .add(record.partition() + "/" + record.offset()));
      }
    } catch (KafkaException e) {
      if (!KafkaClients.mayPass(e)) {
        writer.broken("G12", "Kafka's consumer gets only retriable errors", e.toString());
      }
      ClientThreads.pause(200);
    }
  }

  private long confirmed() {
    return commits.values().stream().filter(isConfirmed -> isConfirmed).count();
  }

  @Override
  public List<String> tooLittle() {
    Minimums minimums = new Minimums(writer.recorder().history());
    minimums.atLeast("Kafka commits", ENDS_MIN, confirmed());
    return minimums.unmet();
  }

  @Override
  public Account finish(Duration atMost) {
    writer.stop(atMost);
    long before = confirmed();
    writer.demand("a healed cluster commits", atMost, () -> produce(() -> confirmed() == before));
    // The reader has passed all other numbers when it has the last committed one.
    writer.demand(
        "a reader gets every committed transaction",
        atMost,
        () ->
            commits.keySet().stream()
                .allMatch(number ->
                    !commits.getOrDefault(number, false)
                        || seen.getOrDefault(number, Set.of()).size() >= PARTITIONS));
    reader.stop(atMost);
    seen.forEach((number, places) -> {
      if (!commits.containsKey(number) || places.size() != PARTITIONS) {
        writer.broken(
            "G9",
            "a Kafka transaction counts whole or not at all",
            number + " was read at " + places + "; its commit: " + commits.get(number));
      }
    });
    return writer.account(Map.of("Kafka commits", confirmed()));
  }

  @Override
  public void close() {
    writer.stop(CALL);
    reader.stop(CALL);
    Clients.deleteAll(context);
  }
}
