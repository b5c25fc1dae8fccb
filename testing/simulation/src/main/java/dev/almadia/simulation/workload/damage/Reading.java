// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.damage;

import com.google.protobuf.ByteString;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.DataLoss;
import dev.almadia.v1.OnDataLoss;
import dev.almadia.v1.Position;
import dev.almadia.v1.StoredBatch;
import dev.almadia.v1.SubscribeRequest;
import dev.almadia.v1.SubscribeResponse;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** What one subscription to a range of the {@link KnownPartition} gets. It skips losses. */
final class Reading implements StreamObserver<SubscribeResponse> {
  private static final long CALL_MILLIS = 10_000;

  final NavigableMap<Long, ByteString> values = new TreeMap<>();
  final List<DataLoss> losses = new ArrayList<>();

  /** Null once it has reached its end. */
  @Nullable String failure = "no end";

  private boolean hasEnded;

  private Reading() {}

  /** Runs the cluster until the subscription ends. */
  static Reading of(SimCluster cluster, Caller caller, long fromOffset, long toOffset) {
    Reading reading = new Reading();
    int broker =
        caller.random().pick(cluster.brokers().stream().filter(SimBroker::isUp).toList()).id();
    ConsumerServiceGrpc.newStub(caller.channel(broker))
        .withDeadline(caller.deadlineAfter(CALL_MILLIS))
        .subscribe(
            SubscribeRequest.newBuilder()
                .setTopic(KnownPartition.TOPIC)
                .addPartitions(0)
                .setStart(Position.newBuilder().setOffset(fromOffset))
                .setStop(Position.newBuilder().setOffset(toOffset))
                .setOnDataLoss(OnDataLoss.ON_DATA_LOSS_SKIP)
                .build(),
            reading);
    cluster.runUntil(2 * CALL_MILLIS, () -> reading.hasEnded);
    return reading;
  }

  @Override
  public void onNext(SubscribeResponse response) {
    if (response.hasDataLoss()) {
      losses.add(response.getDataLoss());
    }
    for (StoredBatch batch : response.getRecords().getBatchesList()) {
      for (int i = 0; i < batch.getRecords().getRecordsCount(); i++) {
        values.put(batch.getFirstOffset() + i, batch.getRecords().getRecords(i).getValue());
      }
    }
    hasEnded |= response.hasGoingAway();
  }

  @Override
  public void onError(Throwable thrown) {
    failure = CallError.ofCall(thrown, true).toString();
    hasEnded = true;
  }

  @Override
  public void onCompleted() {
    failure = hasEnded ? "the broker goes away" : null;
    hasEnded = true;
  }
}
