// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.RaftNode;
import dev.almadia.raft.store.StoreException;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.FetchResponse;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.WriteOutcome;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Readers of a partition whose log was cut at its start. */
@Tag("integration")
class CutLogTest {
  private static FetchResponse fetch(LiveCluster cluster, int broker, Position.Builder position) {
    return ConsumerServiceGrpc.newBlockingStub(cluster.channelTo(broker))
        .fetch(FetchRequest.newBuilder().setTopic("cut").setPosition(position).build());
  }

  private static Position.Builder at(long offset) {
    return Position.newBuilder().setOffset(offset);
  }

  @Test
  void whoAsksForWhatIsGoneIsToldHowMuchIsLost(@TempDir Path directory) throws Exception {
    try (LiveCluster cluster = new LiveCluster(directory, 3, LiveCluster.LIMITS)) {
      cluster.createTopic("cut", 1);
      for (int i = 0; i < 10; i++) {
        var unused =
            ProducerServiceGrpc.newBlockingStub(cluster.channelTo(1))
                .produce(DataServicesTest.request("cut", 0, "a" + i, "b" + i));
      }
      RaftNode leader = cluster.leaderOf("cut", 0).node();
      long group = cluster.groupOf("cut", 0);
      // Each request is an entry of two records.
      long index = leader.view(group).lastIndex() - 6;
      leader.advanceLogStart(group, index);
      await().until(() -> leader.view(group).firstIndex() == index + 1);

      for (int broker = 1; broker <= 3; broker++) {
        int asked = broker;
        StatusRuntimeException below =
            catchThrowableOfType(StatusRuntimeException.class, () -> fetch(cluster, asked, at(3)));
        assertThat(Statuses.errorOf(below).reason())
            .isEqualTo(ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE);
        assertThat(Statuses.errorOf(below).metadata())
            .containsEntry("requested", "3")
            .containsEntry("log_start_offset", "8")
            .containsEntry("high_watermark", "20")
            .containsEntry("lost_records", "5");
        FetchResponse left =
            fetch(
                cluster, broker, Position.newBuilder().setEarliest(Earliest.getDefaultInstance()));
        assertThat(left.getLogStartOffset()).isEqualTo(8);
        assertThat(DataServicesTest.values(left)).startsWith("a4", "b4").hasSize(12);
        assertThat(DataServicesTest.values(fetch(cluster, broker, at(9)))).startsWith("b4");
      }
    }
  }

  /** A log that was cut may begin with an entry without records, such as the one that cut it. */
  @Test
  void whoMeasuresALogThatIsCutMeanwhileHearsThatItIsGone(@TempDir Path directory)
      throws Exception {
    try (LiveCluster cluster = new LiveCluster(directory, 1, LiveCluster.LIMITS)) {
      cluster.createTopic("cut", 1);
      var unused =
          ProducerServiceGrpc.newBlockingStub(cluster.channelTo(1))
              .produce(DataServicesTest.request("cut", 0, "a", "b"));
      LiveBroker leader = cluster.leaderOf("cut", 0);
      GroupView before = leader.node().view(cluster.groupOf("cut", 0));
      leader.node().advanceLogStart(before.groupId(), before.lastIndex());
      await().until(() -> leader.node().view(before.groupId()).firstIndex() > before.lastIndex());
      var alsoUnused =
          ProducerServiceGrpc.newBlockingStub(cluster.channelTo(1))
              .produce(DataServicesTest.request("cut", 0, "c"));

      StoreException gone =
          catchThrowableOfType(
              StoreException.class,
              () -> leader.partitions().get(before.groupId()).sizeBytes(before));

      assertThat(gone.reason()).isEqualTo(StoreException.Reason.NOT_FOUND);
    }
  }

  private static PartitionResult send(LiveCluster cluster, int broker, long sequence) {
    return ProducerServiceGrpc.newBlockingStub(cluster.channelTo(broker))
        .withDeadlineAfter(HANG)
        .produce(
            DataServicesTest.request("cut", 0, "p" + sequence).toBuilder()
                .setProducerId("p")
                .setFirstSequence(sequence)
                .build())
        .getResults(0);
  }

  private static void assertDuplicate(LiveCluster cluster, int broker, long sequence) {
    PartitionResult result = send(cluster, broker, sequence);
    assertThat(result.getOutcome()).isEqualTo(WriteOutcome.WRITE_OUTCOME_DUPLICATE);
    assertThat(result.getFirstOffset()).isEqualTo(sequence - 1);
  }

  @Test
  void whatWasCutIsKnownToBeThereAlsoByWhoOnlyGotTheRest(@TempDir Path directory) throws Exception {
    try (LiveCluster cluster = new LiveCluster(directory, 3, LiveCluster.LIMITS)) {
      cluster.createTopic("cut", 1);
      long group = cluster.groupOf("cut", 0);
      for (long sequence = 1; sequence <= 10; sequence++) {
        assertThat(send(cluster, 1, sequence).getFirstOffset()).isEqualTo(sequence - 1);
      }
      int leader = cluster.leaderOf("cut", 0).brokerId();
      int late = 1 + leader % 3;
      cluster.kill(late);
      assertThat(send(cluster, leader, 11).getFirstOffset()).isEqualTo(10);
      RaftNode node = cluster.broker(leader).node();
      long index = node.view(group).commitIndex();
      node.advanceLogStart(group, index);
      await().until(() -> node.view(group).logStartOffset() == 11);
      assertDuplicate(cluster, leader, 3);

      cluster.restart(late);
      RaftNode filled = cluster.broker(late).node();
      await()
          .until(() ->
              filled.view(group) != null
                  && filled.view(group).logStartOffset() == 11
                  && filled.view(group).commitIndex() == node.view(group).commitIndex());
      cluster.kill(leader);
      cluster.restart(leader);
      List<Integer> others = List.of(late, 6 - leader - late);
      cluster.kill(others.get(1));
      assertThat(cluster.leaderOf("cut", 0).brokerId()).isIn(leader, late);
      for (int broker : List.of(late, leader)) {
        cluster.broker(broker).raft().transferLeadership(group, broker);
        assertDuplicate(cluster, broker, 10);
        assertDuplicate(cluster, broker, 11);
      }
      assertThat(send(cluster, late, 12).getFirstOffset()).isEqualTo(11);
      cluster.leaderOf("cut", 0).raft().transferLeadership(group, late);
      await()
          .until(() -> {
            cluster.leaderOf("cut", 0).raft().transferLeadership(group, late);
            return cluster.leaderOf("cut", 0).brokerId() == late;
          });
      assertDuplicate(cluster, leader, 1);
      assertDuplicate(cluster, leader, 12);
    }
  }
}
