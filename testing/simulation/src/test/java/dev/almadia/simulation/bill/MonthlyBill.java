// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.bill;

import com.google.protobuf.ByteString;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.ObjectStoreConfig;
import dev.almadia.broker.partition.core.segment.SegmentLimits;
import dev.almadia.simulation.cluster.BrokerLimits;
import dev.almadia.simulation.cluster.ClusterOptions;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Calls;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.SimEnvironment;
import dev.almadia.v1.CommitOffsetsRequest;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.Topic;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * Runs three simulated brokers under a load, with the default settings of topics, of the object
 * store and of the scrub. It waits until the costs are steady, and then bills one week: the time in
 * which the scrub reads everything once.
 */
public final class MonthlyBill {
  private static final String TOPIC = "billed";
  private static final List<List<Integer>> PLACES =
      List.of(List.of(1, 2, 3), List.of(2, 3, 1), List.of(3, 1, 2));

  private static final long DAY_MILLIS = TimeUnit.DAYS.toMillis(1);
  private static final int BILLED_DAYS = 7;
  private static final int MONTH_DAYS = 30;

  /** Local retention and the time for which old metadata backups stay have both passed. */
  private static final long IDLE_WARM_UP_MILLIS = TimeUnit.HOURS.toMillis(27);

  /** Retention has begun to remove records. */
  private static final long WARM_UP_MILLIS = TimeUnit.HOURS.toMillis(7 * 24 + 9);

  /** Raft and all periodic work are slowed to this pace, which is far below the bucket's times. */
  private static final int TICK_MILLIS = 5_000;

  private static final long COMMIT_MILLIS = TimeUnit.MINUTES.toMillis(4);

  private final Load load;
  private final SimCluster cluster;
  private final Calls calls;
  private long writes;
  private long committedMillis;

  MonthlyBill(Load load) {
    this.load = load;
    this.cluster = new SimCluster(new SimRandom(1), options(load.scale()), null);
    this.calls = new Calls(cluster, new ClientWorld(new SimEnvironment(cluster)).newCaller());
  }

  /** Prints the bills of the named loads, or of all. */
  public static void main(String[] args) {
    List<Load> named =
        Arrays.stream(args).map(name -> Load.valueOf(name.toUpperCase(Locale.ROOT))).toList();
    for (Load load : named.isEmpty() ? List.of(Load.values()) : named) {
      long warmUpMillis = load.isIdle() ? IDLE_WARM_UP_MILLIS : WARM_UP_MILLIS;
      Bill bill = new MonthlyBill(load).measure(warmUpMillis, BILLED_DAYS * DAY_MILLIS);
      System.out.printf("%s, in %d days:%n%s", load, MONTH_DAYS, bill);
    }
  }

  private static ClusterOptions options(int scale) {
    SegmentLimits usual = SegmentLimits.DEFAULT;
    SegmentLimits scaled =
        new SegmentLimits(
            usual.bytes() / scale,
            usual.records(),
            usual.blockBytes() / scale,
            usual.stepBytes(),
            usual.passBytesMin() / scale,
            usual.mergedMax(),
            usual.plainAgeMs(),
            usual.plainKeptMs(),
            usual.replicaWaitMs(),
            usual.retryMs(),
            usual.abortedMax());
    return new ClusterOptions(
        PLACES.size(), 1, BrokerLimits.usual(), 200, 20, false, 0, 0, 0, false, scaled);
  }

  Bill measure(long warmUpMillis, long billedMillis) {
    start();
    for (int left = load.firstWrites; left > 0; left--) {
      write();
      cluster.runFor(2L * TICK_MILLIS);
    }
    run(warmUpMillis);
    Bill bill =
        new Bill(
            load.scale(),
            (double) load.partitions / PLACES.size(),
            (double) MONTH_DAYS * DAY_MILLIS / billedMillis);
    cluster.world().bucket().bill(bill::add);
    run(billedMillis);
    return bill;
  }

  private void start() {
    // The ledgers of the checks would keep every record of the weeks.
    cluster.world().invariants().end();
    cluster.world().bucket().forgetDeleted();
    cluster.world().bucket().configure(ObjectStoreConfig.in(Path.of("/simulated")));
    for (SimBroker broker : cluster.brokers()) {
      broker.setScrub(BrokerConfig.Scrub.DEFAULT);
      broker.setTiming(
          new BrokerConfig.Timing(
              TICK_MILLIS, 10 * TICK_MILLIS, 2 * TICK_MILLIS, TICK_MILLIS, 60_000, 0));
      broker.clock().lengthenPausesTo(TICK_MILLIS);
      broker.start();
    }
    cluster.runFor(100L * TICK_MILLIS);
    calls.await("coordinators can be created", () -> cluster.createCoordinators(1, TICK_MILLIS));
    Topic.Builder topic = Topic.newBuilder().setTopic(TOPIC);
    topic.getConfigBuilder().setTiering(Tiering.TIERING_ON);
    if (load.isIdle()) {
      topic.getConfigBuilder().setRetentionTimeMs(-1);
    }
    var unused = calls.createTopic(topic, PLACES);
  }

  private long nowMillis() {
    return TimeUnit.NANOSECONDS.toMillis(cluster.world().loop().nowNanos());
  }

  private void run(long millis) {
    long endMillis = nowMillis() + millis;
    for (long next = nowMillis(); next < endMillis; ) {
      if (!load.isIdle()) {
        write();
        commit();
      }
      next = load.isIdle() ? endMillis : Math.min(endMillis, next + load.pauseMillis);
      cluster.runFor(next - nowMillis());
      if (cluster.world().violations().first() != null) {
        throw new IllegalStateException(String.valueOf(cluster.world().violations().first()));
      }
    }
  }

  private void write() {
    for (int partition = 0; partition < PLACES.size(); partition++) {
      ProduceRequest.Builder request =
          ProduceRequest.newBuilder().setTopic(TOPIC).setPartition(partition);
      request
          .getBatchBuilder()
          .getRecordsBuilder()
          .addRecordsBuilder()
          .setValue(ByteString.copyFrom(new byte[load.writeBytes / load.scale()]));
      long unused = calls.write(request.build());
    }
    writes++;
  }

  /** A consumer group keeps up, so its offsets differ in each metadata backup. */
  private void commit() {
    if (nowMillis() - committedMillis < COMMIT_MILLIS) {
      return;
    }
    committedMillis = nowMillis();
    CommitOffsetsRequest.Builder request = CommitOffsetsRequest.newBuilder().setGroup("readers");
    request.addOffsetsBuilder().setOffset(writes).getSourceBuilder().setTopic(TOPIC);
    var unused =
        calls.answer("a group commits", GroupServiceGrpc.getCommitOffsetsMethod(), request.build());
  }
}
