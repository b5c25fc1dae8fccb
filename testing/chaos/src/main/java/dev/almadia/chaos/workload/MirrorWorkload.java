// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import dev.almadia.chaos.site.SourceCluster;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.MirrorAdmin;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Produce;
import dev.almadia.history.Recorder;
import dev.almadia.history.Seen;
import dev.almadia.history.Value;
import dev.almadia.v1.CreateMirrorRequest;
import dev.almadia.v1.DeleteMirrorRequest;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorTopicState;
import dev.almadia.v1.PromoteTopicsRequest;
import dev.almadia.v1.Topic;
import dev.almadia.v1.VerifyMirrorResponse;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * The cluster mirrors a topic of a {@link SourceCluster} that is written, killed and restarted. One
 * thread.
 *
 * <p>The history holds the calls to the source, so its rules find each acknowledged record at its
 * offset there. The promoted copy must equal the source, which also covers unanswered writes.
 */
final class MirrorWorkload implements Workload {
  private static final int PARTITIONS = 3;
  private static final List<Integer> VALUE_BYTES = List.of(100, 1_000, 100);
  private static final int WRITES_MIN = 50;
  private static final int ADVANCES_MIN = 10;
  private static final long LOOK_MILLIS = 500;
  private static final Duration CALL = Duration.ofSeconds(10);
  private static final Duration START = Duration.ofMinutes(2);

  /** The first kill comes after one to two times so long, which is within every episode. */
  private static final long FIRST_KILL_MILLIS = 10_000;

  /** Later kills are rare, because a starting JVM takes a core from the brokers for seconds. */
  private static final long NEXT_KILL_MILLIS = 40_000;

  private final WorkloadContext context;

  /** The name of the topic and of the mirror. */
  private final String name;

  private final SourceCluster sourceCluster;
  private final ClientThreads threads = new ClientThreads();
  private final RecordedCalls source;
  private final RecordedCalls copy;
  private final List<PartitionId> partitions = new ArrayList<>();
  private final AtomicLong batches = new AtomicLong();
  private final AtomicLong restarts = new AtomicLong();
  private final AtomicLong advances = new AtomicLong();

  MirrorWorkload(WorkloadContext context) {
    this.context = context;
    this.name = context.prefix() + "log";
    this.sourceCluster = context.sourceCluster().get();
    this.source = connect(ClientOptions.of(sourceCluster.address()), threads.recorder(), 1);
    this.copy = connect(context.adminOptions(), new Recorder(System::nanoTime), 2);
  }

  private RecordedCalls connect(ClientOptions options, Recorder recorder, int number) {
    return new RecordedCalls(
        Clients.connect(options, CALL), recorder, number, threads.newSession());
  }

  private MirrorAdmin mirrors() {
    return copy.client().mirrors();
  }

  @Override
  public void start() {
    startSource();
    Topic topic =
        source.createAtStart(
            Topic.newBuilder()
                .setTopic(name)
                .setPartitions(PARTITIONS)
                .setReplicationFactor(1)
                .build());
    for (int number = 0; number < PARTITIONS; number++) {
      partitions.add(new PartitionId(name, topic.getTopicId(), number));
    }
    threads.demand("a whole cluster creates a mirror", START, this::createMirror);
    threads.repeat(
        "mirror-writer",
        () -> {
          write(partitions.get((int) (batches.get() % PARTITIONS)));
          context.pace().pause(1_000L / context.ratePerSecond());
        });
    long[] endOffsets = new long[PARTITIONS];
    threads.repeat("mirror-watcher", () -> watch(endOffsets));
    SplittableRandom random = new SplittableRandom(context.seed());
    threads.repeat("mirror-killer", () -> restartLater(random));
  }

  private void startSource() {
    sourceCluster.start();
    threads.demand("the source starts", START, sourceCluster::isReady);
  }

  /** An attempt without an answer may have created the mirror. */
  private boolean createMirror() {
    Mirror.Builder mirror =
        Mirror.newBuilder()
            .setMirror(name)
            .setBootstrapServers(sourceCluster.kafkaAddress())
            .addTopics(name);
    return mirrors().list().stream().anyMatch(found -> found.getMirror().equals(name))
        || mirrors().create(CreateMirrorRequest.newBuilder().setMirror(mirror).build()).hasMirror();
  }

  private void write(PartitionId to) {
    long _ = source.produce(to, batches.getAndIncrement() * VALUE_BYTES.size(), VALUE_BYTES);
  }

  /** Counts how often the copy's ends advance once the source has been restarted. */
  private void watch(long[] endOffsets) {
    for (PartitionId partition : partitions) {
      ClientThreads.pause(LOOK_MILLIS);
      try {
        long before = endOffsets[partition.partition()];
        long end = copy.end(partition);
        if (end < before) {
          threads.broken("G5", "a copy never shrinks", partition + ": " + before + ", then " + end);
        } else if (end > before && restarts.get() > 0) {
          advances.incrementAndGet();
        }
        endOffsets[partition.partition()] = end;
      } catch (AlmadiaException e) {
        // Faults make any call fail. A lasting failure also fails the comparison.
        return;
      }
    }
  }

  private void restartLater(SplittableRandom random) {
    long leastMillis = restarts.get() == 0 ? FIRST_KILL_MILLIS : NEXT_KILL_MILLIS;
    long looks = random.nextLong(leastMillis, 2 * leastMillis) / LOOK_MILLIS;
    for (long look = 0; look < looks && !threads.isStopping(); look++) {
      ClientThreads.pause(LOOK_MILLIS);
    }
    if (!threads.isStopping()) {
      sourceCluster.kill();
      startSource();
      restarts.incrementAndGet();
    }
  }

  @Override
  public List<String> tooLittle() {
    return new Minimums(threads.recorder().history())
        .succeeded(Produce.class, WRITES_MIN)
        .atLeast("advances of the copy after a restart of the source", ADVANCES_MIN, advances.get())
        .unmet();
  }

  @Override
  public Account finish(Duration atMost) {
    threads.stop(atMost);
    demandOfEach("a mirror catches up", atMost, this::verify);
    // The promotion must also bring records that were written just before it.
    partitions.forEach(this::write);
    threads.demand("a planned promotion ends", atMost, this::promote);
    demandOfEach("a promoted topic can be read", atMost, this::compare);
    demandOfEach("a promoted topic can be written", atMost, this::writeToCopy);
    return threads.account(
        Map.of("source restarts", restarts.get(), "copy advances", advances.get()));
  }

  /** Repeats a step for the partitions for which it has not returned true yet. */
  private void demandOfEach(String rule, Duration atMost, Predicate<PartitionId> step) {
    Deque<PartitionId> open = new ArrayDeque<>(partitions);
    threads.demand(
        rule,
        atMost,
        () -> {
          while (!open.isEmpty() && step.test(open.getFirst())) {
            open.removeFirst();
          }
          return open.isEmpty();
        });
  }

  private boolean verify(PartitionId partition) {
    long end = source.end(partition);
    if (copy.end(partition) < end) {
      return false;
    }
    VerifyMirrorResponse answer = mirrors().verify(name, name, partition.partition());
    if (!answer.getDifference().isEmpty() || answer.getRecords() < end) {
      broken(
          "VerifyMirror finds all records equal",
          partition,
          answer.getRecords() + " of " + end + "; " + answer.getDifference());
    }
    return true;
  }

  private boolean promote() {
    var request = PromoteTopicsRequest.newBuilder().setMirror(name).addTopics(name).build();
    return mirrors().promote(request).getTopicsList().stream()
        .anyMatch(topic -> topic.getState() == MirrorTopicState.MIRROR_TOPIC_STATE_PROMOTED);
  }

  private boolean compare(PartitionId partition) {
    List<Seen> written = source.fetchUpTo(partition, source.readAll(partition)).records();
    List<Seen> copied = copy.fetchUpTo(partition, copy.end(partition)).records();
    int first = Arrays.mismatch(written.toArray(), copied.toArray());
    if (first >= 0) {
      broken(
          "a promoted copy equals its source",
          partition,
          "the source has " + textAt(written, first) + ", the copy " + textAt(copied, first));
    }
    return true;
  }

  private static String textAt(List<Seen> records, int place) {
    return place < records.size() ? records.get(place).toString() : "no more records";
  }

  private boolean writeToCopy(PartitionId partition) {
    long nextOffset = source.end(partition);
    long _ = copy.produce(partition, 0, VALUE_BYTES);
    Value value = new Value(copy.number(), 0, partition.topicId());
    Optional<Seen> stored =
        copy.fetchUpTo(partition, copy.end(partition)).records().stream()
            .filter(seen -> value.equals(seen.value()))
            .findFirst();
    if (stored.isPresent() && stored.get().offset() != nextOffset) {
      broken(
          "writes go on at the source's end", partition, stored.get() + " is not at " + nextOffset);
    }
    return stored.isPresent();
  }

  private void broken(String rule, PartitionId partition, String text) {
    threads.broken("G18", rule, partition + ": " + text);
  }

  @Override
  public void close() {
    threads.stop(CALL);
    Clients.tryTo(() ->
        mirrors()
            .delete(
                DeleteMirrorRequest.newBuilder().setMirror(name).setDeleteTopics(true).build()));
    Clients.tryTo(() ->
        source
            .client()
            .admin()
            .deleteTopic(DeleteTopicRequest.newBuilder().setTopic(name).build()));
    source.client().close();
    copy.client().close();
    sourceCluster.kill();
    Clients.deleteAll(context);
  }
}
