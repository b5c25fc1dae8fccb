// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static dev.almadia.client.Hang.HANG;
import static dev.almadia.client.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Partitions that are read straight at their leaders; no record twice, none left out. */
class DirectSubscriptionTest {
  /** So many records more mean that a partition goes on. */
  private static final int MORE = 300;

  private final ManualClock clock = new ManualClock();

  @Test
  void everyPartitionGoesOnAtItsLeader() throws Exception {
    try (var cluster = new ReadCluster(3, 6);
        var client = client(cluster, 1);
        var reading = new Reading(client, 6, ReadOptions.defaults())) {
      reading.until(cluster::isReadAtLeaders);
      reading.more();
      assertThat(cluster.isReadAtLeaders()).isTrue();
    }
  }

  @Test
  void theFirstRecordsTakeNoLookupOfLeaders() throws Exception {
    try (var cluster = new ReadCluster(2, 2);
        var client = client(cluster, 1);
        var subscription = client.subscribe("t", List.of(new Stretch(1, 0, Stretch.NO_END)))) {
      assertThat(subscription.poll(HANG)).isNotNull();
      assertThat(cluster.node(1).calls).containsExactly("GetServerInfo", "Subscribe");
      assertThat(subscription.poll(HANG)).isNotNull();
      await().until(() -> cluster.node(1).calls.contains("Fetch"));
    }
  }

  @Test
  void manyPartitionsStartAtTheirLeaders() throws Exception {
    try (var cluster = new ReadCluster(2, 12);
        var client = client(cluster, 1)) {
      cluster.node(1).listing = ReadCluster.Listing.ANSWERED;

      try (var reading = new Reading(client, 12, ReadOptions.defaults())) {
        reading.more(1);
      }
      assertThat(cluster.node(1).subscribed).containsExactlyInAnyOrder(0, 2, 4, 6, 8, 10);
    }
  }

  @Test
  void aLookupWithoutAnAnswerDoesNotStopTheStart() throws Exception {
    try (var cluster = new ReadCluster(2, 12);
        var client = AlmadiaClient.connect(ManualClock.options(cluster.node(1).server).build())) {
      cluster.node(1).listing = ReadCluster.Listing.HELD;
      try (var reading = new Reading(client, 12, ReadOptions.defaults())) {
        reading.until(cluster::isReadAtLeaders);
      }
      assertThat(cluster.node(1).subscribed).hasSize(12);
    }
  }

  @Test
  void aLookupThatEndsLateStillNamesTheLeaders() throws Exception {
    try (var cluster = new ReadCluster(2, 3);
        var brokers = clock.connections(cluster.node(1).server)) {
      cluster.node(1).listing = ReadCluster.Listing.HELD;
      var leaders = new LeaderLocator(brokers).findAll("t", 3, Duration.ZERO).join();
      assertThat(leaders).isEmpty();

      cluster.node(1).heldAnswer.join().run();
      await().until(() -> leaders.equals(Map.of(0, 1, 1, 2, 2, 1)));
    }
  }

  @Test
  void streamsShareAConnectionAndShortCallsHaveTheirOwn() throws Exception {
    try (var cluster = new ReadCluster(3, 60);
        var client = client(cluster, 1);
        var reading = new Reading(client, 60, ReadOptions.defaults())) {
      reading.until(cluster::isReadAtLeaders);
      for (int id = 1; id <= 3; id++) {
        assertThat(cluster.node(id).server.connectionCount()).isEqualTo(2);
      }
    }
  }

  @Test
  void morePartitionsThanAConnectionTakesStreamsAreAllReadAndOtherCallsGoOn() throws Exception {
    int partitions = 2 * ScriptedServer.CALLS_PER_CONNECTION + 50;
    try (var cluster = new ReadCluster(1, partitions);
        var client = client(cluster, 1);
        var reading = new Reading(client, partitions, ReadOptions.defaults())) {
      reading.more(1);
      assertThat(client.admin().serverInfo().getBrokerId()).isEqualTo(1);
      assertThat(cluster.node(1).streams).hasSize(partitions);
    }
  }

  @Test
  void aBrokerThatTakesFewCallsOnAConnectionGetsMoreConnections() throws Exception {
    try (var cluster = new ReadCluster(1, 35, 10);
        var client = client(cluster, 1);
        var reading = new Reading(client, 35, ReadOptions.defaults())) {
      reading.more(1);
      assertThat(cluster.node(1).server.connectionCount()).isEqualTo(5);
    }
  }

  @Test
  void manyPartitionsShareStreamsWhichAreSortedByLeader() throws Exception {
    int partitions = 5 * Subscription.STREAMS_MAX;
    try (var cluster = new ReadCluster(3, partitions)) {
      try (var client = client(cluster, 1);
          var reading = new Reading(client, partitions, ReadOptions.defaults())) {
        reading.more(1);
        assertThat(streams(cluster, 1)).isLessThanOrEqualTo(Subscription.STREAMS_MAX);
        reading.until(cluster::isReadAtLeaders);
        reading.more(1);
        assertThat(streams(cluster, 1) + streams(cluster, 2) + streams(cluster, 3))
            .isLessThanOrEqualTo(Subscription.STREAMS_MAX + 3);

        cluster.leaders.set(0, 2);
        reading.until(cluster::isReadAtLeaders);
        cluster.node(2).server.stop();
        reading.until(() -> cluster.node(2).streams.isEmpty());
        reading.more(1);
      }
    }
  }

  private static long streams(ReadCluster cluster, int id) {
    return cluster.node(id).streams.values().stream().distinct().count();
  }

  @Test
  void theBrokerInUseReadsEverythingIfThatIsWanted() throws Exception {
    for (ReadOptions options :
        List.of(
            ReadOptions.defaults().withDirect(false),
            ReadOptions.defaults().withMaxStaleness(Duration.ofSeconds(1)))) {
      try (var cluster = new ReadCluster(2, 2);
          var client = client(cluster, 1);
          var reading = new Reading(client, 2, options)) {
        reading.more();
        assertThat(cluster.node(1).calls)
            .containsExactly("GetServerInfo", "Subscribe", "Subscribe");
        assertThat(cluster.node(2).calls).isEmpty();
      }
    }
  }

  @Test
  void aLeaderThatCannotBeReachedHoldsNothingUp() throws Exception {
    try (var nobody = ScriptedServer.stopped()) {
      for (String endpoint : List.of(nobody.address().toString(), "no address", "x:0", "")) {
        try (var cluster = new ReadCluster(2, 2);
            var client = client(cluster, 1);
            var reading = new Reading(client, 2, ReadOptions.defaults())) {
          cluster.node(2).endpoint = endpoint;
          reading.until(() -> cluster.node(1).calls.contains("Fetch"));
          reading.more();
          assertThat(cluster.node(1).streams).hasSize(2);
        }
      }
    }
  }

  /** With many partitions, the start waits for the leaders, but only for a limited time. */
  @Test
  void aLeaderWhoseAddressIsSilentIsReadThroughTheBrokerInUse() throws Exception {
    try (var silent = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
        var cluster = new ReadCluster(2, 12);
        var client = AlmadiaClient.connect(ManualClock.options(cluster.node(1).server).build())) {
      cluster.node(1).listing = ReadCluster.Listing.ANSWERED;
      cluster.node(2).endpoint = "127.0.0.1:" + silent.getLocalPort();

      try (var reading = new Reading(client, 12, ReadOptions.defaults())) {
        reading.until(() -> cluster.node(1).calls.contains("Fetch"));
        reading.more();
      }
      assertThat(cluster.node(2).calls).isEmpty();
    }
  }

  @Test
  void aBrokerOfAnotherClusterAtThatAddressIsNotRead() throws Exception {
    try (var cluster = new ReadCluster(2, 2);
        var client = client(cluster, 1);
        var reading = new Reading(client, 2, ReadOptions.defaults())) {
      cluster.node(2).clusterId = "another";
      reading.until(() -> cluster.node(2).calls.contains("GetServerInfo"));
      reading.more();
      assertThat(cluster.node(2).calls).containsExactly("GetServerInfo");
    }
  }

  @Test
  void aPartitionFollowsItsLeader() throws Exception {
    try (var cluster = new ReadCluster(3, 3);
        var client = client(cluster, 1);
        var reading = new Reading(client, 3, ReadOptions.defaults())) {
      reading.until(cluster::isReadAtLeaders);
      cluster.leaders.set(1, 3);
      cluster.leaders.set(2, 1);
      reading.until(cluster::isReadAtLeaders);
    }
  }

  @Test
  void whatADeadLeaderLedGoesOnAtTheBrokerInUse() throws Exception {
    try (var cluster = new ReadCluster(2, 4);
        var client = client(cluster, 1);
        var reading = new Reading(client, 4, ReadOptions.defaults())) {
      reading.until(cluster::isReadAtLeaders);
      cluster.node(2).server.stop();
      reading.until(() -> cluster.node(1).streams.size() == 4);
      reading.more();
    }
  }

  @Test
  void whenTheBrokerInUseDiesTheNextOneTakesItsPartitions() throws Exception {
    try (var cluster = new ReadCluster(3, 3);
        var client = client(cluster, 1, 2);
        var reading = new Reading(client, 3, ReadOptions.defaults())) {
      reading.until(cluster::isReadAtLeaders);
      var untouched = cluster.node(3).streams.get(2);
      cluster.leaders.set(0, 3);
      cluster.node(1).server.stop();
      reading.until(() -> cluster.node(3).streams.size() == 2);
      assertThat(cluster.node(2).calls).contains("Subscribe");
      assertThat(cluster.node(3).streams).containsEntry(2, untouched);
    }
  }

  @Test
  void aDrainedLeaderIsLeft() throws Exception {
    try (var cluster = new ReadCluster(2, 2);
        var client = client(cluster, 1);
        var reading = new Reading(client, 2, ReadOptions.defaults())) {
      reading.until(cluster::isReadAtLeaders);
      cluster.node(2).streams.get(1).goAway();
      reading.until(() -> cluster.node(2).streams.isEmpty());
      reading.more();
      assertThat(cluster.node(1).streams).hasSize(2);
    }
  }

  @Test
  void onlyTheBrokerInUseMaySayThatAPartitionCannotBeRead() throws Exception {
    try (var cluster = new ReadCluster(2, 2);
        var client = client(cluster, 1);
        var reading = new Reading(client, 2, ReadOptions.defaults())) {
      cluster.node(2).isBroken = true;
      reading.until(() -> cluster.node(2).calls.contains("Subscribe"));
      reading.more();
      assertThat(cluster.node(1).streams).hasSize(2);
    }
  }

  @Test
  void aBrokerThatFailedIsTriedAgainAfterAWhile() throws Exception {

    try (var cluster = new ReadCluster(2, 2);
        var brokers = clock.connections(cluster.node(1).server)) {
      var leaders = new LeaderLocator(brokers);
      await().until(() -> leaders.find(2, "t", 1) != null);
      BrokerConnections.Target target = leaders.find(2, "t", 1);
      assertThat(target).isNotNull();
      leaders.avoid(target);
      clock.advance(Duration.ofSeconds(9));
      int before = cluster.node(1).calls.size();
      assertThat(leaders.find(2, "t", 1)).isNull();
      assertThat(cluster.node(1).calls).hasSize(before);

      clock.advance(Duration.ofSeconds(1));
      await().until(() -> target.equals(leaders.find(2, "t", 1)));
    }
  }

  private AlmadiaClient client(ReadCluster cluster, int... known) {
    return clock.client(
        IntStream.of(known).mapToObj(id -> cluster.node(id).server).toArray(ScriptedServer[]::new));
  }

  /** Reads all partitions, and checks that every record comes once and in order. */
  private static final class Reading implements AutoCloseable {
    private final Subscription subscription;
    private final long[] nextOffsets;

    Reading(AlmadiaClient client, int partitions, ReadOptions options) {
      List<Stretch> stretches = new ArrayList<>();
      for (int partition = 0; partition < partitions; partition++) {
        stretches.add(new Stretch(partition, 0, Stretch.NO_END));
      }
      this.subscription = client.subscribe("t", stretches, options);
      this.nextOffsets = new long[partitions];
    }

    void until(BooleanSupplier isDone) {
      while (!isDone.getAsBoolean()) {
        Subscription.Chunk chunk = subscription.poll(HANG);
        assertThat(chunk).isNotNull();
        for (ReadRecord record : chunk.records()) {
          long expected = nextOffsets[chunk.partition()]++;
          assertThat(record.offset()).isEqualTo(expected);
          assertThat(record.record().getValue().toStringUtf8()).isEqualTo("" + expected);
        }
      }
    }

    /** Until every partition has got further. */
    void more() {
      more(MORE);
    }

    /** Until so many more records of every partition came. */
    void more(int records) {
      long[] before = nextOffsets.clone();
      until(() ->
          IntStream.range(0, before.length)
              .allMatch(partition -> nextOffsets[partition] >= before[partition] + records));
    }

    @Override
    public void close() {
      subscription.close();
    }
  }
}
