// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.group;

import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.ConsumeRecords;
import dev.almadia.v1.ConsumeRequest;
import dev.almadia.v1.ConsumeResponse;
import dev.almadia.v1.ConsumerServiceGrpc;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The consumer of the guide: it handles one message after the other, and answers each. */
final class StubMember implements StreamObserver<ConsumeResponse> {
  /** The messages that it has reached. */
  final List<ConsumeResponse> handled = new ArrayList<>();

  /** It never finishes these records, and goes on with its other messages. */
  Predicate<ConsumeRecords> ignores = records -> false;

  /** It hangs at its first message after so many records. */
  long recordsMax = Long.MAX_VALUE;

  boolean releases = true;
  long processedRecords;
  @Nullable Throwable failure;

  private final StubCluster cluster;
  private final long recordMillis;
  private final StreamObserver<ConsumeRequest> stream;
  private final Deque<ConsumeResponse> waiting = new ArrayDeque<>();
  private boolean isOver;

  StubMember(StubCluster cluster, long recordMillis, ConsumeOpen.Builder open) {
    this.cluster = cluster;
    this.recordMillis = recordMillis;
    stream = ConsumerServiceGrpc.newStub(cluster.channel()).consume(this);
    send(request -> request.setOpen(open.setGroup(StubCluster.GROUP).addTopics(StubCluster.TOPIC)));
    send(request -> request.getCreditBuilder().setBytes(1 << 20));
  }

  void send(Consumer<ConsumeRequest.Builder> message) {
    ConsumeRequest.Builder request = ConsumeRequest.newBuilder();
    message.accept(request);
    if (!isOver) {
      stream.onNext(request.build());
    }
  }

  void leave() {
    send(request -> request.getLeaveBuilder());
    cluster.await(20_000, () -> isOver);
  }

  List<ConsumeResponse> all(Predicate<ConsumeResponse> isWanted) {
    return handled.stream().filter(isWanted).toList();
  }

  boolean has(Predicate<ConsumeResponse> isWanted) {
    return handled.stream().anyMatch(isWanted);
  }

  @Override
  public void onNext(ConsumeResponse message) {
    waiting.add(message);
    if (waiting.size() == 1) {
      work();
    }
  }

  private void work() {
    if (!waiting.isEmpty() && processedRecords < recordsMax) {
      long millis = recordMillis * waiting.element().getRecords().getChargedRecords();
      cluster.client.afterMillis(millis, this::answer);
    }
  }

  private void answer() {
    ConsumeResponse message = waiting.remove();
    handled.add(message);
    ConsumeRecords records = message.getRecords();
    if (message.hasRevoking() && releases) {
      long sessionId = message.getRevoking().getPartitionSessionId();
      send(request -> request.getRevokeDoneBuilder().addPartitionSessionIds(sessionId));
    } else if (message.hasRecords() && !ignores.test(records)) {
      processedRecords += records.getChargedRecords();
      send(request ->
          request
              .getCommitBuilder()
              .addOffsetsBuilder()
              .setPartitionSessionId(records.getPartitionSessionId())
              .setNextOffset(records.getNextOffset()));
      send(request -> request.getCreditBuilder().setBytes(records.getChargedBytes()));
    }
    work();
  }

  @Override
  public void onError(Throwable error) {
    failure = error;
    isOver = true;
  }

  @Override
  public void onCompleted() {
    isOver = true;
  }
}
