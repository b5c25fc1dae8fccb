// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import dev.almadia.client.AlmadiaClient;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Produce;
import dev.almadia.history.Recorder;
import dev.almadia.history.Value;
import dev.almadia.v1.Topic;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.RetriableException;

/**
 * Kafka's Java client on the Kafka port: idempotent producers, and a group whose members come and
 * go. In the end the group must commit every record, and a gRPC client reads them all. One thread.
 */
final class KafkaWorkload implements Workload {
  private static final int PARTITIONS = 4;
  private static final List<String> PRODUCER_CODECS = List.of("none", "zstd");
  private static final int MEMBERS = 2;
  private static final int LIFE_SECONDS_MIN = 5;
  private static final int LIFE_SECONDS_MAX = 40;
  private static final int SMALL_BYTES_MAX = 200;
  private static final int LARGE_BYTES_MAX = 256 << 10;

  /** This many records in a second are large, whatever the rate. */
  private static final double LARGE_PER_SECOND = 0.5;

  private static final long IDLE_MILLIS = 100;
  private static final Duration CALL = Duration.ofSeconds(10);

  /** Longer than a producer's delivery timeout. */
  private static final Duration FLUSH = Duration.ofSeconds(40);

  private final WorkloadContext context;
  private final ClientThreads threads = new ClientThreads();
  private final AlmadiaClient client;
  private final RecordedCalls calls;
  private final AtomicLong sequence = new AtomicLong();
  private final AtomicInteger producing = new AtomicInteger();
  private final AtomicLongArray committed = new AtomicLongArray(PARTITIONS);

  /** Set before the clients start. */
  private List<PartitionId> partitions = List.of();

  // Set at the end, read by the producers. The members go on until they have read everything.
  private volatile boolean isDraining;

  KafkaWorkload(WorkloadContext context) {
    this.context = context;
    this.client = Clients.connect(context.options(), CALL);
    this.calls = new RecordedCalls(client, threads.recorder(), 0, threads.newSession());
  }

  @Override
  public void start() {
    Topic topic =
        calls.createAtStart(
            Topic.newBuilder()
                .setTopic(context.prefix() + "topic")
                .setPartitions(PARTITIONS)
                .build());
    partitions =
        IntStream.range(0, PARTITIONS)
            .mapToObj(number -> new PartitionId(topic.getTopic(), topic.getTopicId(), number))
            .toList();
    SplittableRandom seeds = new SplittableRandom(context.seed());
    KafkaMember.Group group =
        new KafkaMember.Group(context.prefix() + "group", partitions, committed);
    for (int i = 1; i <= PRODUCER_CODECS.size() + MEMBERS; i++) {
      int number = i;
      SplittableRandom random = seeds.split();
      if (number <= PRODUCER_CODECS.size()) {
        threads.repeat("kafka-producer-" + number, () -> produce(number, random));
      } else {
        threads.repeat(
            "kafka-member-" + number,
            () ->
                new KafkaMember(context, threads, number, group)
                    .live(Duration.ofSeconds(random.nextInt(LIFE_SECONDS_MIN, LIFE_SECONDS_MAX))));
      }
    }
  }

  /** One life of a producer. Only an error that Kafka's client takes as fatal ends it early. */
  private void produce(int number, SplittableRandom random) {
    if (isDraining) {
      ClientThreads.pause(IDLE_MILLIS);
      return;
    }
    producing.incrementAndGet();
    long session = threads.newSession();
    AtomicBoolean hasFailed = new AtomicBoolean();
    KafkaProducer<byte[], byte[]> producer =
        KafkaClients.producer(context, PRODUCER_CODECS.get(number - 1));
    try {
      while (!isDraining && !hasFailed.get()) {
        PartitionId to = partitions.get(random.nextInt(PARTITIONS));
        Value value = new Value(number, sequence.incrementAndGet(), to.topicId());
        boolean isLarge = random.nextDouble() * context.ratePerSecond() < LARGE_PER_SECOND;
        byte[] bytes = value.encode(random.nextInt(isLarge ? LARGE_BYTES_MAX : SMALL_BYTES_MAX));
        Recorder.Begun<Produce> begun =
            threads
                .recorder()
                .begin(
                    number,
                    session,
                    call -> Produce.begun(call, to, List.of(value), SteadyWriters.NUMBERED));
        var _ =
            producer.send(
                new ProducerRecord<>(to.topic(), to.partition(), null, bytes),
                (place, error) -> {
                  begun.complete(sent ->
                      error == null
                          ? sent.applied(place.offset())
                          : sent.unknown(error.toString()));
                  if (error != null && !(error instanceof RetriableException)) {
                    hasFailed.set(true);
                    check(error);
                  }
                });
        context
            .pace()
            .pause(random.nextLong(2 + 2_000L * PRODUCER_CODECS.size() / context.ratePerSecond()));
      }
    } catch (KafkaException e) {
      check(e);
    } finally {
      producer.close(FLUSH);
      producing.decrementAndGet();
    }
  }

  private void check(Exception error) {
    if (!KafkaClients.mayPass(error)) {
      threads.broken(
          "G12",
          "Kafka's producer gets only retriable errors",
          error + ", caused by " + error.getCause());
    }
  }

  @Override
  public List<String> tooLittle() {
    return new Minimums(threads.recorder().history()).writesAndReads().groupCommits().unmet();
  }

  @Override
  public Account finish(Duration atMost) {
    isDraining = true;
    threads.demand("every write is answered", atMost, () -> producing.get() == 0);
    threads.demand(
        "a healed group reads all and commits it",
        atMost,
        () ->
            partitions.stream()
                .allMatch(
                    partition -> committed.get(partition.partition()) >= calls.end(partition)));
    threads.stop(atMost);
    threads.demand(
        "a healed cluster can be read",
        atMost,
        () -> partitions.stream().allMatch(partition -> calls.readAll(partition) >= 0));
    return threads.account(Map.of());
  }

  @Override
  public void close() {
    isDraining = true;
    threads.stop(CALL);
    client.close();
    Clients.deleteAll(context);
  }
}
