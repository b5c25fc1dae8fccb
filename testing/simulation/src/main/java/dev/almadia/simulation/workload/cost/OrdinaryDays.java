// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.cost;

import com.google.protobuf.ByteString;
import dev.almadia.broker.partition.core.segment.SegmentLimits;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.Calls;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.Workload;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.Topic;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * After the run, three topics are used as on ordinary days, and then the cluster is idle. There are
 * no faults and no requests for passes, whose allowances would hide a waste.
 *
 * <ul>
 *   <li>{@code large} is a table of ten segments with a trickle of deletes, and a segment.ms.
 *   <li>{@code tutorial} has few keys, and the settings of Kafka's tutorials.
 *   <li>{@code slow} is tiered and kept for ever, so that each write becomes a segment.
 * </ul>
 */
public final class OrdinaryDays implements Workload {
  /** The sizes have about the proportions of production, but for the blocks. */
  public static final SegmentLimits LIMITS =
      new SegmentLimits(
          16 << 10, 10_000, 100, 16 << 10, 512, 256, 2_000, 1_000, 3_000, 1_000, 200_000);

  /** The idle time is a little shorter, so the scrub reads each object at most once in it. */
  public static final long SCRUB_MILLIS = 200_000;

  private static final long IDLE_MILLIS = 160_000;
  private static final int SECONDS = 120;
  private static final int STEPS_PER_SECOND = 5;
  private static final long SHORT_MAX_AGE_MILLIS = 20_000;

  /** The last passes by age, evictions and sweeps have run by then. */
  private static final long QUIET_MILLIS = 3 * SHORT_MAX_AGE_MILLIS + 20_000;

  /** The jobs that a second's writes make due may still be under way. */
  private static final int RECENT_ROLLS = STEPS_PER_SECOND;

  private static final int LARGE_KEYS = 400;
  private static final int LARGE_VALUE_BYTES = 400;
  private static final int KEYS_PER_BATCH = 8;

  private final SimCluster cluster;
  private final SimRandom random;
  private final Calls calls;

  private OrdinaryDays(SimCluster cluster, Caller caller) {
    this.cluster = cluster;
    this.random = caller.random();
    this.calls = new Calls(cluster, caller);
  }

  /** See {@link Workload.Kind#start}. It needs simulated brokers. */
  public static Workload start(ClientWorld world, @Nullable SimCluster cluster) {
    return new OrdinaryDays(Objects.requireNonNull(cluster), world.newCaller());
  }

  @Override
  public boolean settle(List<Integer> healthy) {
    return true;
  }

  @Override
  public void afterVerdict() {
    try {
      run();
    } catch (Calls.Violated e) {
      cluster.world().trace().note(0, "the days end early", "");
    }
  }

  private void run() {
    CostChecks costs = new CostChecks(cluster);
    List.of(large(), tutorial(), slow()).forEach(this::create);
    for (int first = 0; first < LARGE_KEYS; first += KEYS_PER_BATCH) {
      List<Record> rows = new ArrayList<>();
      IntStream.range(first, first + KEYS_PER_BATCH)
          .forEach(key -> rows.add(row(key, LARGE_VALUE_BYTES)));
      // So the first passes leave tombstones, which expire during the days.
      rows.add(tombstone(LARGE_KEYS + first));
      long _ = calls.write(request("large", rows));
    }
    use(costs);
    cluster.runFor(QUIET_MILLIS);
    costs.noteFiles(0);
    // Only a leader loads objects, for its passes and merges.
    costs.noteUse(1);
    costs.idle(IDLE_MILLIS);
    boolean _ = costs.judge();
  }

  private void use(CostChecks costs) {
    int tutorialKeys = random.pick(List.of(3, 20, 100));
    // Eight of the larger writes do not fit into one segment.
    int slowBytes = random.pick(List.of(20, 3_000));
    List<Integer> undeleted = new ArrayList<>(IntStream.range(0, LARGE_KEYS).boxed().toList());
    for (int second = 0; second < SECONDS; second++) {
      send("slow", row(second, slowBytes));
      for (int step = 0; step < STEPS_PER_SECOND; step++) {
        send("tutorial", row(random.below(tutorialKeys), 10));
        if (step % 3 == 0) {
          send("large", tombstone(undeleted.remove(/* index */ random.below(undeleted.size()))));
        }
        cluster.runFor(1_000 / STEPS_PER_SECOND);
      }
      costs.noteFiles(RECENT_ROLLS);
    }
  }

  private Topic.Builder large() {
    Topic.Builder topic = compacted("large");
    topic.putLabels("kafka.segment.ms", random.pick(List.of("500", "2000")));
    if (random.chance(0.25)) {
      topic.getConfigBuilder().setCompactionMaxAgeMs(SHORT_MAX_AGE_MILLIS);
    }
    return random.chance(0.4) ? tiered(topic) : topic;
  }

  private Topic.Builder tutorial() {
    Topic.Builder topic = compacted("tutorial").putLabels("kafka.segment.ms", "100");
    return random.chance(0.5) ? topic.putLabels("kafka.min.cleanable.dirty.ratio", "0.01") : topic;
  }

  private Topic.Builder slow() {
    Topic.Builder topic =
        tiered(random.chance(0.5) ? compacted("slow") : Topic.newBuilder().setTopic("slow"));
    topic.getConfigBuilder().setRetentionTimeMs(-1);
    return topic;
  }

  private Topic.Builder compacted(String name) {
    Topic.Builder topic = Topic.newBuilder().setTopic(name);
    topic
        .getConfigBuilder()
        .setCompaction(Compaction.COMPACTION_ON)
        .setCompactionMinAgeMs(0)
        .setCompactionDeletesMs(random.pick(List.of(100L, 5_000L)));
    return topic;
  }

  private Topic.Builder tiered(Topic.Builder topic) {
    topic
        .getConfigBuilder()
        .setTiering(Tiering.TIERING_ON)
        .setTieringLagMs(1_000)
        .setLocalRetentionTimeMs(random.pick(List.of(1L, 5_000L, -1L)));
    return topic;
  }

  private void create(Topic.Builder topic) {
    Topic made = calls.createTopic(topic, List.of(cluster.deployed()));
    cluster.world().trace().note(0, "the days have", made.toString().replaceAll("\\s+", " "));
  }

  private static Record tombstone(int key) {
    return Record.newBuilder().setKey(ByteString.copyFromUtf8("key-" + key)).build();
  }

  private static Record row(int key, int bytes) {
    return tombstone(key).toBuilder().setValue(ByteString.copyFrom(new byte[bytes])).build();
  }

  private void send(String topic, Record record) {
    var _ = calls.send(ProducerServiceGrpc.getProduceMethod(), request(topic, List.of(record)));
  }

  private static ProduceRequest request(String topic, List<Record> records) {
    ProduceRequest.Builder request = ProduceRequest.newBuilder().setTopic(topic).setPartition(0);
    request.getBatchBuilder().getRecordsBuilder().addAllRecords(records);
    return request.build();
  }
}
