// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition;

import static dev.almadia.broker.Waits.HANG_MS;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.util.concurrent.ListenableFuture;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.partition.produce.DataLimits;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.ProduceResponse;
import dev.almadia.v1.ProducerServiceGrpc;
import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A broker that holds as many writes as it may: two of three are gone, and all writes wait. */
@Tag("integration")
class FullBudgetTest {
  private static final int BUDGET_BYTES = 100_000;
  private static final String HALF = "x".repeat(45_000);

  @Test
  void whatFindsNoRoomIsToldToComeAgainAndHarmsNothing(@TempDir Path directory) throws Exception {
    DataLimits limits = new DataLimits(BUDGET_BYTES, BUDGET_BYTES, 10, HANG_MS);
    List<ManagedChannel> clients = new ArrayList<>();
    try (LiveCluster cluster = new LiveCluster(directory, 3, limits)) {
      cluster.createTopic("full", 1);
      cluster.kill(2);
      cluster.kill(3);
      long group = cluster.groupOf("full", 0);
      await().until(() -> !isLedBy(cluster.broker(1).node().view(group)));
      for (int i = 0; i < 3; i++) {
        clients.add(LiveBroker.channel(cluster.broker(1).port()));
      }

      List<ListenableFuture<ProduceResponse>> waiting = new ArrayList<>();
      waiting.add(produce(clients.get(0), HALF));
      awaitHeld(cluster, 45_000);
      BrokerError second = refusal(produce(clients.get(0), HALF));
      waiting.add(produce(clients.get(1), HALF));
      awaitHeld(cluster, 90_000);
      BrokerError third = refusal(produce(clients.get(2), HALF));
      waiting.add(produce(clients.get(2), "small"));
      awaitHeld(cluster, 90_001);
      for (BrokerError refusal : List.of(second, third)) {
        assertThat(refusal.reason()).isEqualTo(ErrorReason.ERROR_REASON_THROTTLED);
        assertThat(refusal.retryAfterMs()).isPositive();
      }

      cluster.restart(2);
      cluster.restart(3);
      for (ListenableFuture<ProduceResponse> write : waiting) {
        assertThat(write.get(HANG_MS, TimeUnit.MILLISECONDS).getResultsCount()).isEqualTo(1);
      }
      assertThat(ProduceStreamTest.readAll(cluster, 1, "full").get(0))
          .containsExactlyInAnyOrder(HALF, HALF, "small");
      await().until(() -> cluster.broker(1).heldBytes() == 0);
    } finally {
      clients.forEach(ManagedChannel::shutdownNow);
    }
  }

  private static boolean isLedBy(GroupView view) {
    return view != null && view.confirmed();
  }

  private static void awaitHeld(LiveCluster cluster, int bytes) {
    await().until(() -> cluster.broker(1).heldBytes() >= bytes);
  }

  private static ListenableFuture<ProduceResponse> produce(ManagedChannel client, String value) {
    return ProducerServiceGrpc.newFutureStub(client)
        .produce(DataServicesTest.request("full", 0, value));
  }

  private static BrokerError refusal(ListenableFuture<ProduceResponse> write) {
    return Statuses.errorOf(catchThrowable(() -> write.get(HANG_MS, TimeUnit.MILLISECONDS)));
  }
}
