// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import static dev.almadia.cli.testing.Hang.HANG;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.cli.testing.RealCluster;
import dev.almadia.client.Acknowledged;
import dev.almadia.client.ProducerOptions;
import dev.almadia.v1.OpenProducerRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Short-lived producers, such as those of a cron job, push a running one out of the partitions. */
@Tag("integration")
class EvictedProducerTest {
  @RegisterExtension static final RealCluster CLUSTER = new RealCluster();

  private static final int PARTITIONS = 3;

  @Test
  void anEvictedProducerStoresItsNextBurstOnceAndInOrder() throws Exception {
    CLUSTER.run("topics create logs --partitions " + PARTITIONS, "").succeeds();
    List<CompletableFuture<Acknowledged>> sent = new ArrayList<>();
    try (var producer =
        CLUSTER.client().producer("logs", ProducerOptions.defaults().withBatchBytes(1))) {
      for (int i = 0; i < 60; i++) {
        if (i == 30) {
          assertThat(producer.flush(HANG)).isTrue();
          openOthers();
        }
        sent.add(
            producer.send(
                Record.newBuilder().setValue(ByteString.copyFromUtf8("v" + i)).build(),
                i % PARTITIONS));
      }
    }

    for (int i = 0; i < sent.size(); i++) {
      assertThat(sent.get(i).join().offset()).isEqualTo(i / PARTITIONS);
    }
    assertThat(
            CLUSTER
                .run("consume logs --offset start --until-end -f %v\\n", "")
                .succeeds()
                .out()
                .lines())
        .hasSize(sent.size());
  }

  private static void openOthers() throws Exception {
    ManagedChannel channel =
        Grpc.newChannelBuilder(
                CLUSTER.servers().split(",", -1)[0], InsecureChannelCredentials.create())
            .build();
    try {
      var stub = ProducerServiceGrpc.newFutureStub(channel).withDeadlineAfter(HANG);
      for (int first = 0; first < FrozenLimits.TRANSIENT_PRODUCERS_MAX; first += 50) {
        Futures.allAsList(
                IntStream.range(first, first + 50)
                    .mapToObj(i ->
                        stub.openProducer(
                            OpenProducerRequest.newBuilder()
                                .setTopic("logs")
                                .setProducerId("~cron" + i)
                                .build()))
                    .toList())
            .get();
      }
    } finally {
      channel.shutdownNow();
    }
  }
}
