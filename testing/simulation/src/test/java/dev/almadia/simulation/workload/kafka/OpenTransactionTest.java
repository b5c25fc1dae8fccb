// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.codec.kafka.KafkaBatchWriter;
import dev.almadia.codec.kafka.KafkaCompression;
import dev.almadia.codec.kafka.KafkaRecords;
import dev.almadia.internal.v1.AppendKafkaRequest;
import dev.almadia.internal.v1.DecideRequest;
import dev.almadia.internal.v1.DecisionServiceGrpc;
import dev.almadia.internal.v1.KafkaDataServiceGrpc;
import dev.almadia.internal.v1.KafkaEnd;
import dev.almadia.internal.v1.KafkaTransactionRequest;
import dev.almadia.internal.v1.KafkaTransactionResponse;
import dev.almadia.internal.v1.KafkaTransactionSender;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.simulation.cluster.BrokerLimits;
import dev.almadia.simulation.cluster.ClusterOptions;
import dev.almadia.simulation.cluster.Convergence;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.SimEnvironment;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.FetchResponse;
import dev.almadia.v1.GetClusterHealthRequest;
import dev.almadia.v1.Position;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("integration")
class OpenTransactionTest {
  private final SimCluster cluster =
      new SimCluster(
          new SimRandom(1),
          new ClusterOptions(1, 1, BrokerLimits.usual(), 200, 20, false, 0, 0),
          null);
  private final Caller caller =
      new Caller(new ClientWorld(new SimEnvironment(cluster)), cluster.newClient());

  private <Q extends Message, R extends Message> R call(MethodDescriptor<Q, R> method, Q request) {
    List<R> answers = new ArrayList<>();
    caller.call(
        method,
        request,
        new Caller.Ask(method.getBareMethodName(), 1, 10_000, false),
        answers::add,
        problem -> {
          throw new AssertionError(problem);
        });
    assertThat(cluster.runUntil(10_000, () -> !answers.isEmpty())).isTrue();
    return answers.get(0);
  }

  private KafkaTransactionResponse decide(String name, KafkaTransactionRequest.Builder request) {
    return call(
            DecisionServiceGrpc.getDecideMethod(),
            DecideRequest.newBuilder().setKafka(request.setName(name).setEpochMax(5)).build())
        .getKafka();
  }

  private FetchResponse fetch() {
    return call(
        ConsumerServiceGrpc.getFetchMethod(),
        FetchRequest.newBuilder()
            .setTopic("orders")
            .setPosition(Position.newBuilder().setOffset(0))
            .build());
  }

  private long entries() {
    return cluster.broker(1).views().stream().mapToLong(GroupView::commitIndex).sum();
  }

  @BeforeEach
  void createTopic() {
    cluster.brokers().forEach(SimBroker::start);
    awaitLeaders();
    call(
        TopicServiceGrpc.getCreateTopicMethod(),
        CreateTopicRequest.newBuilder()
            .setTopic(Topic.newBuilder().setTopic("orders").setPartitions(2))
            .build());
  }

  private void awaitLeaders() {
    Convergence formed = Convergence.atRest(cluster, List.of(1));
    assertThat(cluster.runUntil(10_000, () -> formed.missing() == null)).isTrue();
  }

  private long init(String name, int timeoutMs) {
    return decide(name, KafkaTransactionRequest.newBuilder().setProducerId(-1).setInit(timeoutMs))
        .getId()
        .getProducerId();
  }

  private void write(String name, long producerId, int partition) {
    KafkaBatchWriter writer = new KafkaBatchWriter(KafkaRecords.NO_TIMESTAMP, Long.MAX_VALUE);
    writer.maybeAdd(dev.almadia.v1.Record.getDefaultInstance());
    KafkaBatch batch = writer.finish(KafkaCompression.NONE, producerId, 0, 0);
    batch.setTransactional();
    call(
        KafkaDataServiceGrpc.getAppendKafkaMethod(),
        AppendKafkaRequest.newBuilder()
            .setGroupId(cluster.image().topic("orders").partitions().get(partition).raftGroupId())
            .setBatches(ByteSlices.share(KafkaBatches.bytesOf(batch)))
            .setTransaction(KafkaTransactionSender.newBuilder().setName(name).setAdds(true))
            .build());
  }

  private void end(String name, long producerId, boolean isCommit) {
    KafkaTransactionRequest.Builder request =
        KafkaTransactionRequest.newBuilder()
            .setProducerId(producerId)
            .setEnd(KafkaEnd.newBuilder().setCommit(isCommit));
    assertThat(decide(name, request).getError()).isZero();
  }

  private long oldestMinutes() {
    return Math.round(cluster.broker(1).oldestKafkaTransactionSeconds() / 60.0);
  }

  @Test
  void oneThatIsOpenFor55MinutesCostsNothingIsNamedAndCommits() {
    long producerId = init("slow", 3_600_000);
    write("slow", producerId, 0);
    cluster.runFor(60_000);
    long entries = entries();

    cluster.runFor(54 * 60_000);
    assertThat(entries()).isEqualTo(entries);
    assertThat(fetch().getHighWatermark()).isZero();
    assertThat(oldestMinutes()).isEqualTo(55);
    assertThat(
            call(
                    ClusterServiceGrpc.getGetClusterHealthMethod(),
                    GetClusterHealthRequest.newBuilder().setAllChecks(true).build())
                .toString())
        .contains("TRANSACTION_LONG_RUNNING", "slow", "holds back the readers of 1 partition");

    end("slow", producerId, true);
    assertThat(fetch()).extracting("batchesCount", "nextOffset").containsExactly(1, 2L);
    assertThat(cluster.broker(1).oldestKafkaTransactionSeconds()).isZero();
    assertThat(cluster.world().violations().first()).isNull();
  }

  @Test
  void theGaugeFollowsTheOldestOneThroughARestartAnAbortAndATimeout() {
    long older = init("older", 3_600_000);
    long newer = init("newer", 180_000);
    write("older", older, 0);
    cluster.runFor(60_000);
    write("newer", newer, 1);
    write("older", older, 1);
    cluster.runFor(60_000);
    assertThat(oldestMinutes()).isEqualTo(2);

    cluster.broker(1).kill(false);
    cluster.broker(1).start();
    awaitLeaders();
    assertThat(oldestMinutes()).isEqualTo(2);

    end("older", older, false);
    assertThat(oldestMinutes()).isEqualTo(1);

    cluster.runFor(150_000);
    assertThat(cluster.broker(1).oldestKafkaTransactionSeconds()).isZero();
    assertThat(cluster.world().violations().first()).isNull();
  }
}
