// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import dev.almadia.client.AlmadiaClient;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/** A compacted topic whose partitions roll and compact every few seconds. One thread. */
final class CompactionWorkload implements Workload {
  private static final int PARTITIONS = 2;
  private static final int CALLS_MIN = 20;
  private static final Duration CALL = Duration.ofSeconds(10);
  static final TopicConfig CONFIG =
      TopicConfig.newBuilder()
          .setCompaction(Compaction.COMPACTION_ON)
          .setCompactionMinAgeMs(0)
          .setCompactionMaxAgeMs(2_000)
          .setCompactionDeletesMs(3_000)
          .build();

  private final WorkloadContext context;
  private final ClientThreads threads = new ClientThreads();
  private final List<AlmadiaClient> connections = new ArrayList<>();
  private final List<TableClient> clients = new ArrayList<>();

  CompactionWorkload(WorkloadContext context) {
    this.context = context;
  }

  @Override
  public void start() {
    String topic = context.prefix() + "table";
    for (int number = 0; number < PARTITIONS; number++) {
      connections.add(Clients.connectRotated(context.options(), number, CALL));
    }
    var _ =
        new RecordedCalls(connections.get(0), threads.recorder(), 0, threads.newSession())
            .createAtStart(
                Topic.newBuilder()
                    .setTopic(topic)
                    .setPartitions(PARTITIONS)
                    .setConfig(CONFIG)
                    .build());
    SplittableRandom random = new SplittableRandom(context.seed());
    for (AlmadiaClient connection : connections) {
      TopicPartition source =
          TopicPartition.newBuilder().setTopic(topic).setPartition(clients.size()).build();
      TableClient client = new TableClient(connection, threads, source, random.split());
      clients.add(client);
      threads.repeat(
          "table-" + source.getPartition(),
          () -> {
            client.step();
            context.pace().pause(1_000L * PARTITIONS / context.ratePerSecond());
          });
    }
  }

  private Map<String, Long> counts() {
    Map<String, Long> sums = new HashMap<>();
    clients.forEach(
        client -> client.counts.forEach((kind, count) -> sums.merge(kind, count, Long::sum)));
    return sums;
  }

  @Override
  public List<String> tooLittle() {
    Minimums minimums = new Minimums(threads.recorder().history());
    Map.of("table writes", CALLS_MIN, "table look-ups", CALLS_MIN, "table reads with gaps", 1)
        .forEach((kind, least) -> minimums.atLeast(kind, least, counts().getOrDefault(kind, 0L)));
    return minimums.unmet();
  }

  @Override
  public Account finish(Duration atMost) {
    threads.stop(atMost);
    clients.forEach(client ->
        threads.demand(
            "a healed cluster can be read", atMost.dividedBy(PARTITIONS), client::readAll));
    return threads.account(counts());
  }

  @Override
  public void close() {
    threads.stop(CALL);
    connections.forEach(AlmadiaClient::close);
    Clients.deleteAll(context);
  }
}
