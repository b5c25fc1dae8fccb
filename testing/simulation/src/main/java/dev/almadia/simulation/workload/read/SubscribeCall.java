// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.read;

import dev.almadia.simulation.kernel.EventLoop;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.v1.SubscribeProgress;
import dev.almadia.v1.SubscribeRequest;
import dev.almadia.v1.SubscribeResponse;
import dev.almadia.v1.SubscribedRecords;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import org.jspecify.annotations.Nullable;

/** One Subscribe stream, from its opening to its end. */
public final class SubscribeCall
    implements ClientResponseObserver<SubscribeRequest, SubscribeResponse> {

  /** Hears what the stream brings. */
  public interface Listener {
    /** Records of a partition. */
    void records(SubscribedRecords message, String where);

    void progress(SubscribeProgress message, String where);

    /** Nothing more comes; null if the client or the broker ended it in peace. */
    void ended(@Nullable CallError problem);
  }

  /**
   * How it is read.
   *
   * @param slowness share of the messages after which nothing is asked for during a while
   * @param millis after so long the client has enough
   * @param stops the request says where to stop
   */
  public record Reader(double slowness, long millis, boolean stops) {}

  private final Caller caller;

  private final Reader reader;
  private final Listener listener;
  private final ResponseReader responses;

  private EventLoop.@Nullable Event end;

  public SubscribeCall(Caller caller, int broker, Reader reader, Listener listener) {
    this.caller = caller;
    this.responses = new ResponseReader(caller, broker, "Subscribe");
    this.reader = reader;
    this.listener = listener;
  }

  public void open(SubscribeRequest request) {
    responses.stub().subscribe(request, this);
    responses.listen();
    end = caller.process().afterMillis(reader.millis(), () -> cancel("enough"));
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<SubscribeRequest> started) {

    responses.beforeStart(started);
  }

  public void cancel(String why) {
    responses.cancel(why);
  }

  @Override
  public void onNext(SubscribeResponse message) {
    switch (message.getMessageCase()) {
      case RECORDS -> listener.records(message.getRecords(), responses.where());
      case PROGRESS -> listener.progress(message.getProgress(), responses.where());
      case GOING_AWAY -> responses.goingAway(message.getGoingAway().getGraceMs());
      case DATA_LOSS -> responses.wrong("a loss is skipped only for who asks for it");
      case MESSAGE_NOT_SET -> responses.wrong("a message says something");
    }
    // What a broken connection has left behind comes even so; who has cancelled takes it at once.
    responses.readOn(caller.random().chance(reader.slowness()) && responses.isOpen());
  }

  @Override
  public void onError(Throwable error) {
    end(responses.check(error));
  }

  @Override
  public void onCompleted() {
    if (!reader.stops()) {
      responses.wrong("a subscription without stop has no end");
    }
    end(null);
  }

  private void end(@Nullable CallError problem) {
    responses.ended();
    EventLoop.Event waiting = end;
    if (waiting != null) {
      waiting.cancel();
    }
    listener.ended(problem);
  }
}
