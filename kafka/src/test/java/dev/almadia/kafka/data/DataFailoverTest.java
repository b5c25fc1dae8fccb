// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import static dev.almadia.broker.Waits.BEFORE_LONG_POLL_ENDS;
import static dev.almadia.broker.Waits.LONG_POLL_MS;
import static dev.almadia.broker.Waits.await;
import static dev.almadia.kafka.data.TestTopic.batches;
import static dev.almadia.kafka.data.TestTopic.numbered;
import static dev.almadia.kafka.data.TestTopic.only;
import static dev.almadia.kafka.data.TestTopic.partitions;
import static dev.almadia.kafka.data.TestTopic.values;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterators;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.kafka.KafkaCluster;
import dev.almadia.kafka.RawClient;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.ReadConsistency;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TransferLeadershipRequest;
import dev.almadia.v1.TrimPartitionRequest;
import dev.almadia.v1.UnsafeRecoverRequest;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.RequestHeader;
import org.awaitility.core.ConditionFactory;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Records and producers on three brokers: across a failover, a trim, a restart as proxies, and a
 * lost majority.
 */
@Tag("integration")
class DataFailoverTest {
  private static final int MIB = 1 << 20;
  private static final int PARTITIONS = 3;

  private KafkaCluster cluster;
  private TestCluster brokers;
  private TestTopic topic;

  @Test
  void nothingIsLostOrDoubled(@TempDir Path folder) throws Exception {
    try (KafkaCluster started = new KafkaCluster(folder, 3).startAll()) {
      cluster = started;
      brokers = cluster.brokers();
      topic = TestTopic.create(brokers.channel(1), "orders", PARTITIONS, Map.of());

      brokers.awaitSettled();
      resendIsKnownToTheNextLeader();
      producerOutlivesItsRecordsAndARestart();
      proxyWaitsForAllLeaders();
      lastBrokerRecoversBothForms();
    }
  }

  private void resendIsKnownToTheNextLeader() throws Exception {
    int first = writeAtLeader(numbered(7, 0, 0, 2), 0);
    try (RawClient follower = cluster.raw(first % 3 + 1)) {
      eventually(() -> {
        ProduceResponseData refused = follower.call(topic.produce(0, numbered(7, 0, 0, 2)));
        assertThat(only(refused))
            .extracting("errorCode", "currentLeader.leaderId")
            .containsExactly(Errors.NOT_LEADER_OR_FOLLOWER.code(), first);
        assertThat(refused.nodeEndpoints().find(first).port()).isEqualTo(cluster.port(first));
      });
      assertThat(topic.fetchOnce(follower, 0, MIB).currentLeader().leaderId()).isEqualTo(first);
    }
    brokers.kill(first);
    brokers.awaitSettled();

    writeAtLeader(numbered(7, 0, 0, 2), 0);
    writeAtLeader(numbered(7, 0, 2, 2), 2);
  }

  private void producerOutlivesItsRecordsAndARestart() throws Exception {
    TopicServiceGrpc.newBlockingStub(brokers.channel(brokers.running().get(0)))
        .trimPartition(
            TrimPartitionRequest.newBuilder().setTopic("orders").setBeforeOffset(4).build());
    writeAtLeader(numbered(8, 0, 0, 2), 4);
    brokers.running().forEach(brokers::kill);
    cluster.with("kafka-route", "proxy").startAll();

    for (int id : brokers.running()) {
      try (RawClient proxy = cluster.raw(id)) {
        eventually(
            () -> assertThat(topic.write(proxy, numbered(7, 0, 2, 2)).baseOffset()).isEqualTo(2));
        assertThat(topic.write(proxy, numbered(7, 0, 9, 1)).errorCode())
            .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER.code());
        assertThat(topic.deleteBefore(proxy, 5).lowWatermark()).isEqualTo(5);
        assertThat(topic.offsetAt(proxy, 0).offset()).isEqualTo(5);
      }
    }
  }

  private void proxyWaitsForAllLeaders() throws Exception {
    for (int partition = 0; partition < PARTITIONS; partition++) {
      var transfer =
          TransferLeadershipRequest.newBuilder()
              .setTopic("orders")
              .setPartition(partition)
              .setToBrokerId(partition + 1)
              .build();
      eventually(() ->
          ClusterServiceGrpc.newBlockingStub(brokers.channel(1)).transferLeadership(transfer));
    }
    brokers.awaitSettled();
    long[] ends = {6, 0, 0};
    try (RawClient reader = cluster.raw(1).waitingAtMost(BEFORE_LONG_POLL_ENDS);
        RawClient writer = cluster.raw(2)) {
      eventually(() ->
          assertThat(partitions(reader.call(topic.fetch(MIB, ends))))
              .allMatch(one -> one.errorCode() == 0));
      for (int partition = 0; partition < PARTITIONS; partition++) {
        RequestHeader waiting = reader.send(topic.fetch(MIB, ends).setMaxWaitMs(LONG_POLL_MS), 18);
        assertThat(only(writer.call(topic.produce(partition, numbered(9, 0, 0, 1)))).baseOffset())
            .isEqualTo(ends[partition]++);
        assertThat(Twins.read(batches(partitions(reader.receive(waiting)).get(partition))))
            .isEqualTo(values(0, 1));
      }
    }
  }

  private void lastBrokerRecoversBothForms() throws Exception {
    List<Record> ours = Twins.random(new Random(1), 1);
    topic.writeByGrpc(brokers.channel(3), RecordBatch.newBuilder().setRecords(Twins.set(ours)));
    var replica =
        FetchRequest.newBuilder()
            .setTopic("orders")
            .setMinOffset(8)
            .setConsistency(ReadConsistency.READ_CONSISTENCY_BOUNDED_STALENESS)
            .setMaxStalenessMs(60_000)
            .build();
    eventually(() ->
        assertThat(ConsumerServiceGrpc.newBlockingStub(brokers.channel(3)).fetch(replica))
            .extracting("servedBy", "nextOffset")
            .containsExactly(3, 8L));
    eventually(() -> assertThat(topic.verify(brokers.channel(3)).getEqual()).isTrue());
    brokers.kill(1);
    brokers.kill(2);

    var admin = ClusterServiceGrpc.newBlockingStub(brokers.channel(3));
    var recover = UnsafeRecoverRequest.newBuilder().addLostBrokerIds(1).addLostBrokerIds(2);
    eventually(() ->
        recover.setConfirm(
            admin.unsafeRecover(recover.clone().setValidateOnly(true).build()).getConfirm()));
    admin.unsafeRecover(recover.build());

    writeAtLeader(numbered(7, 0, 4, 1), 8);
    try (RawClient last = cluster.raw(3)) {
      assertThat(topic.readAll(last, 5, MIB))
          .containsExactly(
              values(1, 1).get(0),
              values(0, 1).get(0),
              Twins.simple(ours).get(0),
              values(4, 1).get(0));
    }
  }

  /** Resends to the brokers in turn, and returns the one that acknowledged. */
  private int writeAtLeader(MemoryRecords batch, long expectedOffset) {
    Iterator<Integer> ids = Iterators.cycle(brokers.running());
    return patiently()
        .until(
            () -> {
              int id = ids.next();
              try (RawClient client = cluster.raw(id)) {
                return topic.write(client, batch).baseOffset() == expectedOffset ? id : 0;
              }
            },
            id -> id != 0);
  }

  private static void eventually(ThrowingRunnable step) {
    patiently().untilAsserted(step);
  }

  private static ConditionFactory patiently() {
    return await().ignoreExceptions();
  }
}
