// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static dev.almadia.client.Hang.HANG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.DataLoss;
import dev.almadia.v1.Filter;
import dev.almadia.v1.OnDataLoss;
import dev.almadia.v1.ReadConsistency;
import dev.almadia.v1.SubscribeProgress;
import dev.almadia.v1.SubscribeRequest;
import dev.almadia.v1.SubscribeResponse;
import dev.almadia.v1.SubscribedRecords;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** What a subscription asks for, and that it keeps to it when it has to begin again. */
class ReadOptionsTest {
  private static final Filter FILTER =
      Filter.newBuilder().setKeyPrefix(ByteString.copyFromUtf8("k")).build();

  @Test
  void everyStreamAsksForTheSameAndALossIsToldOnce() throws Exception {
    List<SubscribeRequest> asked = new CopyOnWriteArrayList<>();
    var service =
        new ConsumerServiceGrpc.ConsumerServiceImplBase() {
          @Override
          public void subscribe(SubscribeRequest request, StreamObserver<SubscribeResponse> out) {
            asked.add(request);
            if (asked.size() == 1) {
              DataLoss.Builder loss =
                  DataLoss.newBuilder().setFromOffset(2).setNextOffset(6).setLostRecords(4);
              out.onNext(SubscribeResponse.newBuilder().setDataLoss(loss).build());
              out.onError(Status.UNAVAILABLE.withDescription("cut").asRuntimeException());
            } else {
              out.onNext(
                  SubscribeResponse.newBuilder()
                      .setProgress(SubscribeProgress.newBuilder().setNextOffset(9).setDone(true))
                      .build());
              out.onCompleted();
            }
          }
        };
    ReadOptions options =
        ReadOptions.defaults()
            .withOnDataLoss(OnDataLoss.ON_DATA_LOSS_SKIP)
            .withFilter(FILTER)
            .withMaxStaleness(Duration.ofSeconds(2));
    try (var server = new ScriptedServer(service);
        var client = new ManualClock().client(server);
        var subscription = client.subscribe("t", List.of(new Stretch(0, 2, 9)), options)) {
      List<Long> lost = new ArrayList<>();
      while (!subscription.isDone()) {
        var chunk = subscription.poll(HANG);
        if (chunk != null && chunk.lostRecords() > 0) {
          lost.add(chunk.lostRecords());
          assertThat(chunk.nextOffset()).isEqualTo(6);
        }
      }
      assertThat(lost).containsExactly(4L);
    }
    assertThat(asked).extracting(request -> request.getStart().getOffset()).containsExactly(2L, 6L);
    assertThat(asked)
        .allSatisfy(request -> {
          assertThat(request.getFilter()).isEqualTo(FILTER);
          assertThat(request.getOnDataLoss()).isEqualTo(OnDataLoss.ON_DATA_LOSS_SKIP);
          assertThat(request.getConsistency())
              .isEqualTo(ReadConsistency.READ_CONSISTENCY_BOUNDED_STALENESS);
          assertThat(request.getMaxStalenessMs()).isEqualTo(2_000);
        });
  }

  @Test
  void aSearchFailsAtABrokerThatIgnoresIt() throws Exception {
    var service =
        new ConsumerServiceGrpc.ConsumerServiceImplBase() {
          @Override
          public void subscribe(SubscribeRequest request, StreamObserver<SubscribeResponse> out) {
            var withoutReport = SubscribedRecords.newBuilder().setNextOffset(1);
            out.onNext(SubscribeResponse.newBuilder().setRecords(withoutReport).build());
          }
        };
    ReadOptions options =
        ReadOptions.defaults().withFilter(Filter.newBuilder().setText("x").build());
    try (var server = new ScriptedServer(service);
        var client = new ManualClock().client(server);
        var subscription = client.subscribe("t", List.of(new Stretch(0, 0, 9)), options)) {
      assertThatThrownBy(() -> subscription.poll(HANG)).hasMessageContaining("cannot search");
    }
  }

  @Test
  void patienceGrowsWhereLeavingASilentBrokerDidNotHelp() throws Exception {
    try (var server = new ScriptedServer();
        var brokers = new ManualClock().connections(server)) {
      var partition = new SubscribedPartition(new Stretch(0, 0, Stretch.NO_END));
      List<Integer> patience = new ArrayList<>();
      for (int i = 0; i < 4; i++) {
        var stream =
            new SubscribeStream(brokers.current(), false, List.of(partition), 1_000, event -> {});
        patience.add(stream.silenceMsMax());
        partition.failed(i);
      }
      assertThat(patience).containsExactly(3_000, 6_000, 12_000, 12_000);
    }
  }

  @Test
  void stalenessHasBounds() {
    for (Duration bad :
        List.of(Duration.ofMillis(99), Duration.ofHours(25), Duration.ofMillis(-1))) {
      assertThatThrownBy(() -> ReadOptions.defaults().withMaxStaleness(bad))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }
}
