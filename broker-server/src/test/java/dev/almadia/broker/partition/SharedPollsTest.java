// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition;

import static dev.almadia.broker.Waits.HANG_MS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.OpaqueFetchResponse;
import dev.almadia.internal.v1.PartitionPoll;
import dev.almadia.internal.v1.PollPartitionsRequest;
import dev.almadia.internal.v1.SharedPollServiceGrpc;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.SubscribeRequest;
import dev.almadia.v1.SubscribeResponse;
import io.grpc.Context;
import io.grpc.Deadline;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("integration")
class SharedPollsTest {
  private static final int WIDE = 32;
  private static final int ROUNDS = 10;

  private static LiveCluster cluster;
  private static int tests;

  private final String topic = "t" + ++tests;
  private long accessRevision = cluster.broker(1).access().revision();

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    cluster = new LiveCluster(directory, 3, LiveCluster.LIMITS);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void onlyPartitionsWithRecordsAreRead() {
    cluster.createTopic(topic, 1);
    produce("a");

    var reads = pollAtLeader(poll(1), poll(0));

    assertThat(reads).containsOnlyKeys(1);
    assertThat(reads.get(1).getNextOffset()).isOne();
  }

  @Test
  void aFailedReadDoesNotFailTheOthers() {
    cluster.createTopic(topic, 1);
    produce("a");

    var reads = pollAtLeader(poll(0).setTopicId(-1), poll(0));

    assertThat(reads.get(0).getBatchesCount()).isZero();
    assertThat(reads.get(1).getBatchesCount()).isOne();
  }

  @Test
  void aFullResponseLeavesTheOtherPollsUnread() {
    cluster.createTopic(topic, 1);
    produce("a".repeat(600_000));

    assertThat(pollAtLeader(poll(0), poll(0), poll(0))).containsOnlyKeys(0, 1);
  }

  @Test
  void aFollowerReturnsThePollWithoutRecords() {
    cluster.createTopic(topic, 1);
    produce("a");

    assertThat(pollAt(cluster.otherThanLeader(topic, 0), poll(1)).get(0).getBatchesCount())
        .isZero();
  }

  @Test
  void aSenderWithOlderPermissionsGetsNoRecords() {
    cluster.createTopic(topic, 1);
    produce("a");
    accessRevision--;

    assertThat(pollAtLeader(poll(0)).get(0).getBatchesCount()).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aWideStreamGetsEachRecordOnceWhileLeadersMove(boolean hasOldLeaders) throws Exception {
    cluster.createTopic(topic, WIDE);
    cluster.internalCalls.areUnknown = hasOldLeaders;
    cluster.internalCalls.count.set(0);
    try (var call = Context.current().withCancellation()) {
      var request = SubscribeRequest.newBuilder().setTopic(topic);
      request.getStartBuilder().getEarliestBuilder();
      var stub =
          ConsumerServiceGrpc.newBlockingStub(cluster.channelTo(1))
              .withDeadlineAfter(HANG_MS, TimeUnit.MILLISECONDS);
      var stream = call.call(() -> stub.subscribe(request.build()));

      // Whether two polls meet depends on timing, so the rounds go on until some have.
      for (int round = 0; round < ROUNDS || cluster.internalCalls.count.get() == 0; round++) {
        if (round == ROUNDS / 2) {
          IntStream.range(0, WIDE / 2).forEach(this::moveLeader);
        }
        produceToAll(round);
        assertRound(stream, round);
      }
    } finally {
      cluster.internalCalls.areUnknown = false;
    }
  }

  private void moveLeader(int partition) {
    LiveBroker leader = cluster.leaderOf(topic, partition);
    leader.raft().transferLeadership(cluster.groupOf(topic, partition), 1 + leader.brokerId() % 3);
  }

  private void produceToAll(int round) throws Exception {
    var stub = ProducerServiceGrpc.newFutureStub(cluster.channelTo(1));
    Futures.allAsList(
            IntStream.range(0, WIDE)
                .mapToObj(partition ->
                    stub.produce(
                        DataServicesTest.request(topic, partition, partition + "@" + round)))
                .toList())
        .get();
  }

  private static void assertRound(Iterator<SubscribeResponse> stream, int round) {
    List<Integer> partitions = new ArrayList<>();
    while (partitions.size() < WIDE) {
      var records = stream.next().getRecords();
      for (var batch : records.getBatchesList()) {
        assertThat(batch.getRecords().getRecords(0).getValue().toStringUtf8())
            .isEqualTo(records.getPartition() + "@" + round);
        partitions.add(records.getPartition());
      }
    }
    assertThat(partitions).doesNotHaveDuplicates();
  }

  /** Returns when the record is readable. */
  private void produce(String value) {
    ProducerServiceGrpc.newBlockingStub(cluster.channelTo(1))
        .produce(DataServicesTest.request(topic, 0, value));
    ConsumerServiceGrpc.newBlockingStub(cluster.channelTo(1))
        .fetch(poll(0).getFetchBuilder().setMaxWaitMs(30_000).build());
  }

  private PartitionPoll.Builder poll(long offset) {
    var poll = PartitionPoll.newBuilder().setRaftGroupId(cluster.groupOf(topic, 0));
    poll.getFetchBuilder().setTopic(topic).getPositionBuilder().setOffset(offset);
    return poll;
  }

  private Map<Integer, OpaqueFetchResponse> pollAtLeader(PartitionPoll.Builder... polls) {
    return pollAt(cluster.leaderOf(topic, 0).brokerId(), polls);
  }

  private Map<Integer, OpaqueFetchResponse> pollAt(int brokerId, PartitionPoll.Builder... polls) {
    var request = PollPartitionsRequest.newBuilder().setAccessRevision(accessRevision);
    List.of(polls).forEach(request::addPolls);
    return new Forwarder(1, Deadline.getSystemTicker(), cluster::channelTo)
        .unary(
            Forwarder.Destination.of(brokerId),
            SharedPollServiceGrpc.getPollPartitionsMethod(),
            request.build(),
            Forwarder.Effect.READ,
            null)
        .join()
        .getReadsMap();
  }
}
