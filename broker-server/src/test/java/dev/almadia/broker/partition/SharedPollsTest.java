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

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    cluster = new LiveCluster(directory, 3, LiveCluster.LIMITS);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void aBrokerOfThePreviousReleaseIsToldToFetchEachPartitionAlone() {
    var poll = PartitionPoll.getDefaultInstance();

    var response =
        new Forwarder(1, Deadline.getSystemTicker(), cluster::channelTo)
            .unary(
                Forwarder.Destination.of(2),
                SharedPollServiceGrpc.getPollPartitionsMethod(),
                PollPartitionsRequest.newBuilder().addPolls(poll).addPolls(poll).build(),
                Forwarder.Effect.READ,
                null)
            .join();

    var empty = OpaqueFetchResponse.getDefaultInstance();
    assertThat(response.getReadsMap()).isEqualTo(Map.of(0, empty, 1, empty));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aWideStreamGetsEachRecordOnceWhileLeadersMove(boolean sharedCallsFail) throws Exception {
    cluster.createTopic(topic, WIDE);
    cluster.sharedCalls.fail = sharedCallsFail;
    cluster.sharedCalls.count.set(0);
    try (var call = Context.current().withCancellation()) {
      var request = SubscribeRequest.newBuilder().setTopic(topic);
      request.getStartBuilder().getEarliestBuilder();
      var stub =
          ConsumerServiceGrpc.newBlockingStub(cluster.channelTo(1))
              .withDeadlineAfter(HANG_MS, TimeUnit.MILLISECONDS);
      var stream = call.call(() -> stub.subscribe(request.build()));

      // Whether two polls meet depends on timing, so the rounds go on until some have.
      for (int round = 0; round < ROUNDS || cluster.sharedCalls.count.get() == 0; round++) {
        if (round == ROUNDS / 2) {
          IntStream.range(0, WIDE / 2).forEach(this::moveLeader);
        }
        produceToAll(round);
        assertRound(stream, round);
      }
    } finally {
      cluster.sharedCalls.fail = false;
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
}
