// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.race;

import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.Position;
import dev.almadia.v1.StoredBatch;
import dev.almadia.v1.SubscribeRequest;
import dev.almadia.v1.SubscribeResponse;
import io.grpc.Metadata;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.MetadataUtils;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** One Subscribe stream from offset 0. It is never opened again, which would hide a stuck one. */
final class Subscriber implements ClientResponseObserver<SubscribeRequest, SubscribeResponse> {
  /** Small responses make the broker read a short log in several pieces. */
  private static final int MESSAGE_BYTES_MAX = 16 << 10;

  private final Caller caller;
  private final String where;
  private @Nullable ClientCallStreamObserver<SubscribeRequest> call;
  private long nextOffset;
  private boolean hasEnded;

  private Subscriber(Caller caller, int broker) {
    this.caller = caller;
    this.where = caller.where("Subscribe", broker);
  }

  /** Subscribes to a topic with one partition. It takes no message until {@link #resume}. */
  static Subscriber openPaused(Caller caller, int broker, String topic) {
    Subscriber subscriber = new Subscriber(caller, broker);
    Metadata headers = new Metadata();
    headers.put(CallContext.MESSAGE_BYTES_MAX, String.valueOf(MESSAGE_BYTES_MAX));
    ConsumerServiceGrpc.newStub(caller.channel(broker))
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
        .subscribe(
            SubscribeRequest.newBuilder()
                .setTopic(topic)
                .setStart(Position.newBuilder().setOffset(0))
                .build(),
            subscriber);
    return subscriber;
  }

  void resume() {
    Objects.requireNonNull(call).request(1);
  }

  long nextOffset() {
    return nextOffset;
  }

  boolean hasEnded() {
    return hasEnded;
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<SubscribeRequest> started) {
    call = started;
    started.disableAutoRequestWithInitial(0);
  }

  @Override
  public void onNext(SubscribeResponse message) {
    for (StoredBatch batch : message.getRecords().getBatchesList()) {
      checkNext(batch.getFirstOffset());
      nextOffset += batch.getRecordCount();
    }
    if (message.hasProgress()) {
      checkNext(message.getProgress().getNextOffset());
    }
    resume();
  }

  private void checkNext(long offset) {
    if (offset != nextOffset) {
      String text = where + " goes from offset " + nextOffset + " to " + offset;
      caller.world().responseChecks().broken("G10", "a subscription never jumps", text);
    }
  }

  @Override
  public void onError(Throwable error) {
    hasEnded = true;
    caller.world().responseChecks().check(where, CallError.ofCall(error, true), false);
  }

  @Override
  public void onCompleted() {
    caller.world().responseChecks().wrong("a subscription without stop has no end", where);
  }
}
