// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import static dev.almadia.broker.Waits.await;
import static dev.almadia.broker.coordinator.TransactionCalls.commitOf;
import static dev.almadia.broker.coordinator.TransactionCalls.first;
import static dev.almadia.broker.coordinator.TransactionCalls.options;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.server.BrokerClusterTest;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.v1.CommitTransactionRequest;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TransactionState;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What is staged or decided survives the death of brokers. */
@Order(1)
@Tag("integration")
class TransactionFailoverTest {
  @Test
  void aPartitionThatIsDownAtTheCommitGetsItsPartAfterAllBrokersRestart(@TempDir Path folder)
      throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      TransactionCalls first = new TransactionCalls(cluster.channel(1));
      first.create("safe", 1);
      first.create(Topic.newBuilder().setTopic("single").setPartitions(1).setReplicationFactor(1));
      cluster.awaitSettled();
      ByteString tx = first.begin(options().setTimeoutMs(600_000));
      CommitTransactionRequest.Builder commit =
          commitOf(tx, first.stage(tx, "safe", 0, "a"), first.stage(tx, "single", 0, "b"));
      ByteString open = first.begin(options().setTimeoutMs(600_000));
      ByteString staged = first.stage(open, "safe", 0, "c");
      int down = BrokerClusterTest.leaderOf(first.channel(), "single");
      cluster.kill(down);
      cluster.awaitSettled();

      TransactionCalls survivor = new TransactionCalls(cluster.channel(down % 3 + 1));
      assertThat(survivor.commit(commit).getPendingList()).containsExactly(first("single"));
      assertThat(survivor.read("safe", 0)).containsExactly("a");
      assertThat(survivor.get(tx).getState())
          .isEqualTo(TransactionState.TRANSACTION_STATE_COMMITTED);
      // One comes back from checkpoints, the others from their logs.
      cluster.stop(down % 3 + 1);
      cluster.running().forEach(cluster::kill);
      TransactionCalls later = new TransactionCalls(cluster.startAll().channel(1));

      await().ignoreExceptions().until(() -> later.read("single", 0).equals(List.of("b")));
      assertThat(later.commit(commit).getPendingList()).isEmpty();
      later.commit(open, staged);
      assertThat(later.read("safe", 0)).containsExactly("a", "c");
    }
  }
}
