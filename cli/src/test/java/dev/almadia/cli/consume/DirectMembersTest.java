// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import static dev.almadia.cli.testing.Hang.HANG;
import static dev.almadia.cli.testing.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.almadia.cli.testing.RealCluster;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ConsumedRecord;
import dev.almadia.client.ConsumerOptions;
import dev.almadia.client.GroupConsumer;
import dev.almadia.client.ProducerOptions;
import dev.almadia.v1.Position;
import dev.almadia.v1.Record;
import dev.almadia.v1.TopicPartition;
import java.io.IOException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Java members whose stream goes to broker 1, and who read from the other brokers directly. */
@Tag("integration")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class DirectMembersTest {
  private static final int PARTITIONS = 6;
  private static final int LEADER = 3;

  @RegisterExtension static final RealCluster CLUSTER = new RealCluster();
  private static int tests;

  private final String name = "t" + ++tests;

  // A slow machine must not cost a member its partitions, which would repeat records.
  private final ConsumerOptions options =
      ConsumerOptions.of(name, name).withResumeWindow(HANG).withRevokeTimeout(HANG);
  private final Queue<ConsumedRecord> handled = new ConcurrentLinkedQueue<>();
  private AlmadiaClient client;

  /** The number of records in each partition. */
  private int end;

  @BeforeEach
  void create() {
    client = CLUSTER.connect(CLUSTER.servers().split(",", -1)[0]);
    CLUSTER.run("topics create " + name + " --partitions " + PARTITIONS, "").succeeds();
  }

  @AfterEach
  void close() {
    client.close();
  }

  private void produce(int each) {
    try (var producer = CLUSTER.client().producer(name, ProducerOptions.defaults())) {
      for (int i = 0; i < each * PARTITIONS; i++) {
        var unused = producer.send(Record.getDefaultInstance(), i % PARTITIONS);
      }
      assertThat(producer.flush(HANG)).isTrue();
    }
    end += each;
  }

  private static List<String> fetchesAtLeader() throws IOException {
    return CLUSTER
        .metrics(LEADER)
        .lines()
        .filter(line ->
            line.startsWith("almadia_grpc_server_calls_seconds_count")
                && line.contains("FetchPartitions"))
        .toList();
  }

  private void produceUntilReadDirectly() throws IOException {
    List<String> before = fetchesAtLeader();
    await()
        .until(() -> {
          produce(5);
          return !fetchesAtLeader().equals(before);
        });
  }

  private List<Long> offsets(int partition) {
    return handled.stream()
        .filter(record -> record.partition() == partition)
        .map(ConsumedRecord::offset)
        .toList();
  }

  private void awaitAllCommitted() {
    await()
        .untilAsserted(() -> CLUSTER.run("groups lag " + name + " --fail-above 0", "").succeeds());
  }

  @Test
  void noRecordIsLostOrReorderedIfALeaderIsKilledDuringARebalance() throws IOException {
    CountDownLatch revoking = new CountDownLatch(1);
    CountDownLatch killed = new CountDownLatch(1);
    ConsumerOptions slowToLeave =
        options.withOnRevoke(partition -> {
          revoking.countDown();
          Uninterruptibles.awaitUninterruptibly(killed, HANG);
        });
    try (GroupConsumer first = client.consumer(slowToLeave, handled::add)) {
      produceUntilReadDirectly();
      try (GroupConsumer second = client.consumer(options, handled::add)) {
        await().until(() -> revoking.getCount() == 0);
        produce(100);
        CLUSTER.kill(LEADER);
        try {
          killed.countDown();
          produce(100);
          await().until(() -> first.assignment().size() == 3 && second.assignment().size() == 3);
          awaitAllCommitted();
        } finally {
          CLUSTER.restart(LEADER);
        }
      }
    }

    for (int partition = 0; partition < PARTITIONS; partition++) {
      assertThat(offsets(partition).stream().distinct())
          .containsExactlyElementsOf(LongStream.range(0, end).boxed().toList());
    }
  }

  /** Runs before the kill, while each broker leads its share of a new topic. */
  @Test
  @Order(1)
  void aPauseAndASeekHoldForPartitionsThatAreReadDirectly() throws IOException {
    try (GroupConsumer member = client.consumer(options, handled::add)) {
      produceUntilReadDirectly();
      awaitAllCommitted();
      List<TopicPartition> all = member.assignment();
      member.pause(all);
      handled.clear();

      produce(5);
      all.forEach(one -> member.seek(one, Position.newBuilder().setOffset(2).build()));
      member.resume(all);

      awaitAllCommitted();
    }
    for (int partition = 0; partition < PARTITIONS; partition++) {
      assertThat(offsets(partition))
          .containsExactlyElementsOf(LongStream.range(2, end).boxed().toList());
    }
  }
}
