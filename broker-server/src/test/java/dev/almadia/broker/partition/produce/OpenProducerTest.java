// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.HANG_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.server.BrokerClusterTest;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.OpenProducerRequest;
import dev.almadia.v1.OpenProducerResponse;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProduceStreamOpen;
import dev.almadia.v1.ProducerPosition;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.WriteOutcome;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Producers that are opened, and so end their earlier instances; through generated stubs only. */
@Tag("integration")
class OpenProducerTest {
  @TempDir Path folder;

  private static ProducerServiceGrpc.ProducerServiceBlockingStub stub(
      TestCluster cluster, int broker) {
    return ProducerServiceGrpc.newBlockingStub(cluster.channel(broker)).withDeadlineAfter(HANG);
  }

  private static OpenProducerResponse open(
      TestCluster cluster, int broker, String id, Integer... partitions) {
    return stub(cluster, broker)
        .openProducer(
            OpenProducerRequest.newBuilder()
                .setTopic("orders")
                .setProducerId(id)
                .addAllPartitions(List.of(partitions))
                .build());
  }

  /** One call of an opening that may be repeated. */
  private static long repeat(
      TestCluster cluster, long openingId, String id, Integer... partitions) {
    return stub(cluster, (int) (1 + openingId % 3))
        .openProducer(
            OpenProducerRequest.newBuilder()
                .setTopic("orders")
                .setProducerId(id)
                .addAllPartitions(List.of(partitions))
                .setOpeningId(openingId)
                .build())
        .getProducerEpoch();
  }

  private static PartitionResult produce(
      TestCluster cluster, int broker, int partition, long epoch, long sequence) {
    Record record =
        Record.newBuilder().setValue(ByteString.copyFromUtf8(epoch + "-" + sequence)).build();
    return stub(cluster, broker)
        .produce(
            ProduceRequest.newBuilder()
                .setTopic("orders")
                .setPartition(partition)
                .setBatch(
                    RecordBatch.newBuilder().setRecords(RecordSet.newBuilder().addRecords(record)))
                .setProducerId("p")
                .setProducerEpoch(epoch)
                .setFirstSequence(sequence)
                .build())
        .getResults(0);
  }

  private static Map<String, String> refused(ErrorReason reason, ThrowingCallable call) {
    StatusRuntimeException thrown = catchThrowableOfType(StatusRuntimeException.class, call);
    assertThat(thrown).as("%s", reason).isNotNull();
    BrokerError error = Statuses.errorOf(thrown);
    assertThat(error.reason()).isEqualTo(reason);
    return error.metadata();
  }

  @Test
  void anOpeningEndsTheInstanceBeforeEverywhereAndTellsWhereItStood() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      cluster.createTopic("orders", 6);
      produce(cluster, 1, 2, 0, 1);
      produce(cluster, 1, 2, 0, 2);

      OpenProducerResponse first = open(cluster, 1, "p");

      assertThat(first.getProducerEpoch()).isEqualTo(1);
      assertThat(first.getTopicId()).isPositive();
      assertThat(first.getPositionsList())
          .extracting(ProducerPosition::getPartition)
          .containsExactly(0, 1, 2, 3, 4, 5);
      for (ProducerPosition position : first.getPositionsList()) {
        boolean isWritten = position.getPartition() == 2;
        assertThat(position.getProducerEpoch()).isEqualTo(1);
        assertThat(position.getLastSequence()).isEqualTo(isWritten ? 2 : 0);
        assertThat(position.getLastOffset()).isEqualTo(isWritten ? 1 : -1);
        assertThat(position.getLastAppendTimeMs() > 0).isEqualTo(isWritten);
      }
      for (int partition = 0; partition < 6; partition++) {
        int written = partition;
        long next = partition == 2 ? 3 : 1;
        for (int broker = 1; broker <= 3; broker++) {
          int asked = broker;
          assertThat(
                  refused(
                      ErrorReason.ERROR_REASON_PRODUCER_FENCED,
                      () -> produce(cluster, asked, written, 0, next)))
              .containsEntry("your_epoch", "0")
              .containsEntry("current_epoch", "1")
              .containsEntry("partition", String.valueOf(partition));
        }
        assertThat(produce(cluster, 2, partition, 1, next).getFirstOffset()).isEqualTo(next - 1);
      }
      assertThat(open(cluster, 2, "p").getProducerEpoch()).isEqualTo(2);
      assertThat(open(cluster, 3, "q").getProducerEpoch()).isEqualTo(1);
    }
  }

  /** The calls before it had no answer, or come late. */
  @Test
  void anOpeningThatIsRepeatedIsTheSameAndEndsNobody() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      cluster.createTopic("orders", 3);
      for (String id : List.of("p", "~p")) {
        long before = repeat(cluster, 70, id, 1);
        assertThat(repeat(cluster, 71, id, 1)).isGreaterThan(before);
        // As if it had come only to some of the partitions.
        long inPart = repeat(cluster, 72, id, 0, 2);
        long epoch = repeat(cluster, 72, id);
        assertThat(epoch).isGreaterThanOrEqualTo(inPart);

        assertThat(repeat(cluster, 72, id)).isEqualTo(epoch);
        assertThat(repeat(cluster, 72, id, 0, 2)).isEqualTo(epoch);
        assertThat(repeat(cluster, 73, id)).isGreaterThan(epoch);
      }
      long epoch = repeat(cluster, 80, "p");
      produce(cluster, 1, 0, epoch, 1);
      assertThat(repeat(cluster, 80, "p")).isEqualTo(epoch);
      assertThat(produce(cluster, 2, 0, epoch, 2).getFirstOffset()).isEqualTo(1);
    }
  }

  @Test
  void whoWasFencedStaysFencedWhoeverLeadsAndAfterARestart() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      cluster.createTopic("orders", 1);
      open(cluster, 1, "p");
      produce(cluster, 1, 0, 1, 1);
      assertThat(open(cluster, 1, "p").getPositions(0).getLastSequence()).isEqualTo(1);

      cluster.kill(BrokerClusterTest.leaderOf(cluster.channel(1), "orders"));
      cluster.awaitSettled();
      int left = cluster.running().get(0);
      refused(ErrorReason.ERROR_REASON_PRODUCER_FENCED, () -> produce(cluster, left, 0, 1, 2));
      assertThat(produce(cluster, left, 0, 2, 1).getOutcome())
          .as("a resend of the new instance")
          .isEqualTo(WriteOutcome.WRITE_OUTCOME_DUPLICATE);

      cluster.running().forEach(cluster::kill);
      cluster.startAll();
      refused(ErrorReason.ERROR_REASON_PRODUCER_FENCED, () -> produce(cluster, 2, 0, 1, 2));
      assertThat(produce(cluster, 2, 0, 2, 2).getFirstOffset()).isEqualTo(1);
      assertThat(open(cluster, 3, "p").getProducerEpoch()).isEqualTo(3);
      assertThat(BrokerClusterTest.fetch(cluster.channel(1), "orders", 0))
          .containsExactly("1-1", "2-2");
    }
  }

  @Test
  void ofManyThatOpenAtOnceEachHasItsOwnEpochAndTheLastCanWrite() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      cluster.createTopic("orders", 4);
      List<CompletableFuture<Long>> calls = new ArrayList<>();
      for (int i = 0; i < 6; i++) {
        int broker = 1 + i % 3;
        calls.add(
            CompletableFuture.supplyAsync(() -> {
              try {
                return open(cluster, broker, "p").getProducerEpoch();
              } catch (StatusRuntimeException e) {
                assertThat(Statuses.errorOf(e).reason())
                    .isEqualTo(ErrorReason.ERROR_REASON_PRODUCER_FENCED);
                return 0L;
              }
            }));
      }
      List<Long> epochs = new ArrayList<>();
      for (CompletableFuture<Long> call : calls) {
        epochs.add(call.get(HANG_MS, TimeUnit.MILLISECONDS));
      }
      assertThat(epochs.stream().filter(epoch -> epoch > 0)).isNotEmpty().doesNotHaveDuplicates();

      long last = open(cluster, 1, "p").getProducerEpoch();
      assertThat(epochs).allMatch(epoch -> epoch < last);
      for (int partition = 0; partition < 4; partition++) {
        assertThat(produce(cluster, 2, partition, last, 1).getOutcome())
            .isEqualTo(WriteOutcome.WRITE_OUTCOME_APPLIED);
      }
    }
  }

  @Test
  void partitionsThatAreNotNamedKeepTheirEpochAndBadCallsAreRefused() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 1).startAll()) {
      cluster.createTopic("orders", 3);
      OpenProducerResponse some = open(cluster, 1, "p", 2, 0);
      assertThat(some.getPositionsList())
          .extracting(ProducerPosition::getPartition)
          .containsExactly(2, 0);
      assertThat(produce(cluster, 1, 1, 0, 1).getFirstOffset()).isZero();
      refused(ErrorReason.ERROR_REASON_UNKNOWN_PRODUCER_EPOCH, () -> produce(cluster, 1, 1, 1, 2));
      assertThat(open(cluster, 1, "p").getProducerEpoch()).as("above all of them").isEqualTo(2);

      refused(ErrorReason.ERROR_REASON_INVALID_ARGUMENT, () -> open(cluster, 1, ""));
      refused(ErrorReason.ERROR_REASON_INVALID_ARGUMENT, () -> open(cluster, 1, "a/b"));
      refused(ErrorReason.ERROR_REASON_INVALID_ARGUMENT, () -> open(cluster, 1, "p", 1, 1));
      refused(ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND, () -> open(cluster, 1, "p", 3));
      refused(ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND, () -> open(cluster, 1, "p", -1));
    }
  }

  @Test
  void aNewTransientProducerOpensAPartitionWithoutLeaderAtItsFirstBatchThere() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      CreateTopicRequest.Builder create = CreateTopicRequest.newBuilder();
      create.getTopicBuilder().setTopic("orders").setPartitions(2).setReplicationFactor(1);
      create.addAssignmentsBuilder().addBrokerIds(1);
      create.addAssignmentsBuilder().addBrokerIds(3);
      var unused = TopicServiceGrpc.newBlockingStub(cluster.channel(1)).createTopic(create.build());
      cluster.stop(3);
      var opening = ProduceStreamOpen.newBuilder().setProducerId("~new").setSkipUnavailable(true);
      NamedStream first = NamedStream.open(cluster, 1, opening);
      var opened = first.awaitOpened();
      assertThat(opened.getPositionsList())
          .extracting(ProducerPosition::getSkipped)
          .containsExactly(false, true);
      first.awaitAck(first.send(NamedStream.batch(1, 2).setPartition(0)));
      first.send(NamedStream.batch(1, 2).setPartition(1));
      assertThat(first.awaitRefusal(ErrorReason.ERROR_REASON_NO_LEADER))
          .containsEntry("later_batches_in_doubt", "");
      NamedStream.open(cluster, 1, opening).awaitRefusal(ErrorReason.ERROR_REASON_NO_LEADER);

      cluster.start(3);
      cluster.awaitSettled();
      opening = ProduceStreamOpen.newBuilder().setProducerId("~other").setSkipUnavailable(true);
      assertThat(NamedStream.open(cluster, 1, opening).awaitOpened().getPositionsList())
          .noneMatch(ProducerPosition::getSkipped);
      opening.setProducerId("~new").setProducerEpoch(opened.getProducerEpoch());
      for (WriteOutcome outcome :
          List.of(WriteOutcome.WRITE_OUTCOME_APPLIED, WriteOutcome.WRITE_OUTCOME_DUPLICATE)) {
        NamedStream next = NamedStream.open(cluster, 1, opening.clone().addSkippedPartitions(1));
        assertThat(next.awaitAck(next.send(NamedStream.batch(1, 2).setPartition(1))))
            .extracting(PartitionResult::getOutcome)
            .containsExactly(outcome);
      }
    }
  }
}
