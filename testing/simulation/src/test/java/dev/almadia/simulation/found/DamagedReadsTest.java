// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.found;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.partition.log.PartitionSegments;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.FetchKafkaRequest;
import dev.almadia.internal.v1.KafkaDataServiceGrpc;
import dev.almadia.internal.v1.Segment;
import dev.almadia.simulation.cluster.BrokerLimits;
import dev.almadia.simulation.cluster.ClusterOptions;
import dev.almadia.simulation.cluster.Convergence;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.disk.Flaw;
import dev.almadia.simulation.disk.SimSegments;
import dev.almadia.simulation.kernel.SimProcess;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.CompactPartitionRequest;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.DamagedRange;
import dev.almadia.v1.DataLoss;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.FetchResponse;
import dev.almadia.v1.GetLatestRequest;
import dev.almadia.v1.GetLatestResponse;
import dev.almadia.v1.GiveUpBatchesRequest;
import dev.almadia.v1.GiveUpBatchesResponse;
import dev.almadia.v1.OnDataLoss;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.SubscribeRequest;
import dev.almadia.v1.SubscribeResponse;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TrimPartitionRequest;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Readers of five batches, some of which are damaged. Record N has the key kN and the time N + 1.
 */
@Tag("integration")
class DamagedReadsTest {
  private static final String NAME = "orders";
  private static final int RECORDS = 5;
  private static final int VALUE_BYTES = 10_000;
  private static final long WAIT_MILLIS = 60_000;

  private SimCluster cluster;
  private SimProcess client;
  private long groupId;

  private void start(int brokers) {
    start(brokers, 1);
  }

  private void start(int brokers, int partitions) {
    cluster =
        new SimCluster(
            new SimRandom(1),
            new ClusterOptions(brokers, 1, BrokerLimits.usual(), 200, 20, false, 0, 0),
            null);
    cluster.brokers().forEach(SimBroker::start);
    Convergence convergence = Convergence.atRest(cluster, cluster.deployed());
    await(() -> convergence.missing() == null);
    client = cluster.newClient();
    var create = CreateTopicRequest.newBuilder();
    create
        .getTopicBuilder()
        .setTopic(NAME)
        .setPartitions(partitions)
        .getConfigBuilder()
        .setCompaction(Compaction.COMPACTION_ON)
        .setCompactionMinAgeMs(0);
    call(TopicServiceGrpc.getCreateTopicMethod(), create.build());
    groupId = cluster.image().topic(NAME).partitions().get(0).raftGroupId();
    IntStream.range(0, RECORDS).forEach(this::produce);
  }

  @AfterEach
  void noInvariantIsBroken() {
    assertThat(cluster.world().violations().first()).isNull();
  }

  private void await(BooleanSupplier holds) {
    assertThat(cluster.runUntil(WAIT_MILLIS, holds)).isTrue();
  }

  /** The first response; throws the call's error. */
  private <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
    return stream(method, request).get(0);
  }

  private <Q, R> List<R> stream(MethodDescriptor<Q, R> method, Q request) {
    List<R> responses = new ArrayList<>();
    CompletableFuture<List<R>> done = new CompletableFuture<>();
    ClientCalls.asyncServerStreamingCall(
        cluster.channel(client, 1).newCall(method, CallOptions.DEFAULT),
        request,
        new StreamObserver<R>() {
          @Override
          public void onNext(R response) {
            responses.add(response);
          }

          @Override
          public void onError(Throwable thrown) {
            done.completeExceptionally(thrown);
          }

          @Override
          public void onCompleted() {
            done.complete(responses);
          }
        });
    await(done::isDone);
    return done.join();
  }

  private void produce(int number) {
    produce(0, number);
  }

  private void produce(int partition, int number) {
    var request = ProduceRequest.newBuilder().setTopic(NAME).setPartition(partition);
    request
        .getBatchBuilder()
        .getRecordsBuilder()
        .addRecordsBuilder()
        .setKey(ByteString.copyFromUtf8("k" + number))
        .setTimestampMs(number + 1L)
        .setValue(ByteString.copyFromUtf8("v".repeat(VALUE_BYTES)));
    call(ProducerServiceGrpc.getProduceMethod(), request.build());
  }

  private void compact() {
    call(
        TopicServiceGrpc.getCompactPartitionMethod(),
        CompactPartitionRequest.newBuilder().setTopic(NAME).build());
  }

  private GetLatestResponse latest(int number) {
    return call(
        ConsumerServiceGrpc.getGetLatestMethod(),
        GetLatestRequest.newBuilder()
            .setTopic(NAME)
            .setKey(ByteString.copyFromUtf8("k" + number))
            .build());
  }

  private FetchResponse fetch(Position.Builder position) {
    return call(
        ConsumerServiceGrpc.getFetchMethod(),
        FetchRequest.newBuilder().setTopic(NAME).setPosition(position).build());
  }

  /**
   * The offsets that a reader gets, and each error with the offset at which it lets the reader go
   * on.
   */
  private String readAll() {
    List<String> seen = new ArrayList<>();
    for (long offset = 0; offset < RECORDS; ) {
      try {
        FetchResponse response = fetch(Position.newBuilder().setOffset(offset));
        response
            .getBatchesList()
            .forEach(batch -> seen.add(String.valueOf(batch.getFirstOffset())));
        offset = response.getNextOffset();
      } catch (CompletionException e) {
        BrokerError error = Statuses.errorOf(e);
        assertThat(error.metadata().keySet())
            .as(error.message())
            .containsAnyOf("to_offset", "given_up");
        offset =
            Long.parseLong(
                error
                    .metadata()
                    .getOrDefault("to_offset", error.metadata().get("log_start_offset")));
        seen.add(error.reason().name().replace("ERROR_REASON_", "") + ">" + offset);
      }
    }
    return String.join(" ", seen);
  }

  private PartitionSegments segments(int broker) {
    return cluster.broker(broker).running().partitions().get(groupId).segments();
  }

  private Segment segment() {
    return Iterables.getOnlyElement(segments(1).list().segments());
  }

  private void damageSegment(int broker, int offset, Flaw flaw) {
    cluster
        .broker(broker)
        .disk()
        .segments()
        .damage(groupId, segment().getName(), offset * VALUE_BYTES + VALUE_BYTES / 2, flaw);
  }

  /** A restart empties the caches first. */
  private void damageLogs(int... offsets) {
    long lastIndex = cluster.broker(1).running().node().view(groupId).lastIndex();
    cluster.runFor(1_000);
    cluster.brokers().forEach(SimBroker::stop);
    await(() -> cluster.brokers().stream().noneMatch(SimBroker::isUp));
    cluster.brokers().forEach(SimBroker::start);
    cluster.runFor(3_000);
    for (SimBroker broker : cluster.brokers()) {
      for (int offset : offsets) {
        broker.disk().damagePayload(groupId, lastIndex - RECORDS + 1 + offset, Flaw.WRONG_BYTES);
      }
    }
  }

  private long giveUp() {
    var request = GiveUpBatchesRequest.newBuilder().setTopic(NAME);
    GiveUpBatchesResponse plan =
        call(ClusterServiceGrpc.getGiveUpBatchesMethod(), request.setValidateOnly(true).build());
    return call(
            ClusterServiceGrpc.getGiveUpBatchesMethod(),
            request.setValidateOnly(false).setConfirm(plan.getConfirm()).build())
        .getRecords();
  }

  private void assertAllAreToldThatOneAndTwoAreLost() {
    assertThat(readAll()).startsWith("0 OFFSET_OUT_OF_RANGE>3 3");
    assertThatThrownBy(() -> fetch(Position.newBuilder().setTimestampMs(2)))
        .hasMessageContaining("lost 2 records at offset 1");
    assertThat(latest(0).getLostRecords()).isEqualTo(2);
    assertThat(latest(1).hasRecord()).isFalse();
    assertThat(latest(3).getLostRecords()).isZero();
    var skipping =
        SubscribeRequest.newBuilder()
            .setTopic(NAME)
            .addPartitions(0)
            .setStart(Position.newBuilder().setOffset(0))
            .setStop(Position.newBuilder().setOffset(RECORDS))
            .setOnDataLoss(OnDataLoss.ON_DATA_LOSS_SKIP);
    assertThat(stream(ConsumerServiceGrpc.getSubscribeMethod(), skipping.build()))
        .filteredOn(SubscribeResponse::hasDataLoss)
        .extracting(SubscribeResponse::getDataLoss)
        .containsExactly(
            DataLoss.newBuilder().setFromOffset(1).setNextOffset(3).setLostRecords(2).build());
    var kafka = FetchKafkaRequest.newBuilder().setMaxBytes(1 << 20);
    kafka.addReadsBuilder().setGroupId(groupId).setOffset(1).setMaxBytes(1 << 20);
    ByteString piece =
        call(KafkaDataServiceGrpc.getFetchKafkaMethod(), kafka.build()).getResults(0).getPieces(0);
    assertThat(piece.asReadOnlyByteBuffer().getLong()).as("Kafka's base offset").isEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void theLastCopyOfAnEntryFailsOnlyTheReadsThatNeedIt(int brokers) {
    start(brokers);
    damageLogs(2);
    assertThat(readAll()).isEqualTo("0 1 DATA_CORRUPTION>3 3 4");
    assertThat(latest(3).getOffset()).isEqualTo(3);
    assertThatThrownBy(() -> latest(1)).hasMessageContaining("almadia partitions give-up orders 0");
  }

  @Test
  void aQueueDeliversTheJobsBeforeTheDamageAndThoseOfOtherPartitions() {
    start(1, 2);
    damageLogs(2);
    var create = CreateQueueGroupRequest.newBuilder().setGroup("workers").addTopics(NAME);
    call(QueueServiceGrpc.getCreateQueueGroupMethod(), create.build());
    var request =
        ReceiveRequest.newBuilder().setGroup("workers").setTopic(NAME).setMaxRecords(RECORDS);
    IntSupplier receive =
        () -> call(QueueServiceGrpc.getReceiveMethod(), request.build()).getRecordsCount();

    assertThat(receive.getAsInt()).isEqualTo(2);
    produce(1, 0);
    assertThat(receive.getAsInt()).isEqualTo(1);
    assertThatThrownBy(receive::getAsInt).hasMessageContaining("give-up orders 0");
  }

  @Test
  void aLossInTheLogStaysKnownAfterARollAndAPass() {
    start(1);
    damageLogs(1, 2);
    assertThat(readAll()).isEqualTo("0 DATA_CORRUPTION>2 DATA_CORRUPTION>3 3 4");
    assertThat(giveUp()).isEqualTo(2);
    assertAllAreToldThatOneAndTwoAreLost();

    produce(4);
    compact();
    assertThat(segment().getRecords()).isEqualTo(3);
    assertAllAreToldThatOneAndTwoAreLost();
  }

  @Test
  void aLogThatHasLostAllIsStillRolledAndTrimmed() {
    start(1);
    damageLogs(0, 1, 2, 3, 4);
    assertThat(readAll()).endsWith("DATA_CORRUPTION>5");
    assertThat(giveUp()).isEqualTo(RECORDS);
    var trim = TrimPartitionRequest.newBuilder().setTopic(NAME).setBeforeOffset(2).build();
    assertThat(call(TopicServiceGrpc.getTrimPartitionMethod(), trim).getLogStartOffset())
        .isEqualTo(2);

    compact();
    assertThat(segment().getLastAppendMs()).isPositive();
    assertThatThrownBy(() -> fetch(Position.newBuilder().setOffset(2)))
        .hasMessageContaining("lost 3 records");
  }

  @Test
  void replicasWithDamageInDifferentPlacesOfASegmentHealEachOther() {
    start(3);
    compact();
    cluster
        .deployed()
        .forEach(broker ->
            damageSegment(broker, broker, broker == 2 ? Flaw.WRONG_BYTES : Flaw.BAD_SECTOR));
    assertThat(readAll()).isEqualTo("0 1 2 3 4");
    await(() ->
        cluster.brokers().stream()
            .allMatch(broker -> broker.disk().segments().hasIntact(groupId, segment())));
  }

  @Test
  void aSegmentLosesOnlyTheBatchesThatNoReplicaHas() {
    start(3);
    compact();
    for (int broker : cluster.deployed()) {
      List.of(1, 2, (broker + 2) % RECORDS)
          .forEach(offset -> damageSegment(broker, offset, Flaw.WRONG_BYTES));
    }
    assertThat(readAll()).isEqualTo("0 DATA_CORRUPTION>3 3 4");
    assertThat(segments(1).damage()).extracting(DamagedRange::getFromOffset).containsExactly(1L);
    assertThat(latest(3).getOffset()).isEqualTo(3);
    var damaged = new SimSegments.Name(groupId, segment().getName());

    assertThat(giveUp()).isEqualTo(2);
    assertThat(cluster.brokers()).allMatch(broker -> broker.disk().segments().isSetAside(damaged));
    assertAllAreToldThatOneAndTwoAreLost();
    await(() ->
        cluster.brokers().stream()
            .allMatch(broker -> broker.disk().segments().names().size() == 1));
  }

  @Test
  void aPassingErrorInTheLastCopyOfASegmentEndsByItself() {
    start(1);
    compact();
    damageSegment(1, 2, Flaw.PASSING_ERROR);
    assertThat(readAll()).isEqualTo("0 1 DATA_CORRUPTION>3 3 4");

    cluster.broker(1).disk().endPassingErrors();
    await(() -> segments(1).damage().isEmpty());
    assertThat(readAll()).isEqualTo("0 1 2 3 4");
  }
}
