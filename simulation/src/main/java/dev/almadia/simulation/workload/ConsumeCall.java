// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload;

import dev.almadia.simulation.kernel.EventLoop;
import dev.almadia.v1.ConsumeCommit;
import dev.almadia.v1.ConsumeCredit;
import dev.almadia.v1.ConsumeLeave;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.ConsumePause;
import dev.almadia.v1.ConsumeRequest;
import dev.almadia.v1.ConsumeResponse;
import dev.almadia.v1.ConsumeResume;
import dev.almadia.v1.ConsumeRevokeDone;
import dev.almadia.v1.ConsumeSeek;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.Position;
import io.grpc.ClientInterceptors;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import org.jspecify.annotations.Nullable;

/** One Consume stream, from its opening to its end. */
final class ConsumeCall implements ClientResponseObserver<ConsumeRequest, ConsumeResponse> {
  /** A stream that says nothing for so long has lost its broker. */
  private static final long SILENCE_MILLIS_MAX = 8_000;

  private static final long PAUSE_MILLIS_MAX = 4_000;

  /** Hears what the stream brings. */
  interface Listener {
    /** Something for the member; not that the broker goes away. */
    void received(ConsumeResponse message, String where);

    /** Nothing more comes; null if the member ended it, or left. */
    void ended(@Nullable CallError problem);
  }

  private final Caller caller;
  private final int broker;
  private final double slowness;
  private final Listener listener;
  private final Caller.Sent sent = new Caller.Sent();
  private @Nullable ClientCallStreamObserver<ConsumeRequest> call;
  private EventLoop.@Nullable Event silence;
  private boolean opened;
  private boolean leaving;
  private boolean cancelled;
  private boolean over;

  /**
   * A stream that is not open yet.
   *
   * @param broker where to open it
   * @param slowness share of the messages after which nothing is read for a while
   */
  ConsumeCall(Caller caller, int broker, double slowness, Listener listener) {
    this.caller = caller;
    this.broker = broker;
    this.slowness = slowness;
    this.listener = listener;
  }

  void open(ConsumeOpen terms) {
    var unused =
        ConsumerServiceGrpc.newStub(ClientInterceptors.intercept(caller.channel(broker), sent))
            .consume(this);
    send(ConsumeRequest.newBuilder().setOpen(terms));
    listen();
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<ConsumeRequest> started) {
    call = started;
    started.disableAutoRequestWithInitial(1);
  }

  private void send(ConsumeRequest.Builder message) {
    ClientCallStreamObserver<ConsumeRequest> open = call;
    if (open != null && !over && !cancelled && !leaving) {
      open.onNext(message.build());
    }
  }

  void grant(ConsumeCredit.Builder credit) {
    send(ConsumeRequest.newBuilder().setCredit(credit));
  }

  void commit(ConsumeCommit commit) {
    send(ConsumeRequest.newBuilder().setCommit(commit));
  }

  void letGo(long partitionSessionId) {
    send(
        ConsumeRequest.newBuilder()
            .setRevokeDone(
                ConsumeRevokeDone.newBuilder().addPartitionSessionIds(partitionSessionId)));
  }

  void seek(long partitionSessionId, Position.Builder position) {
    send(
        ConsumeRequest.newBuilder()
            .setSeek(
                ConsumeSeek.newBuilder()
                    .setPartitionSessionId(partitionSessionId)
                    .setPosition(position)));
  }

  /** Wants nothing more of a partition, or goes on with it. */
  void pause(long partitionSessionId, boolean paused) {
    ConsumeRequest.Builder message = ConsumeRequest.newBuilder();
    if (paused) {
      message.setPause(ConsumePause.newBuilder().addPartitionSessionIds(partitionSessionId));
    } else {
      message.setResume(ConsumeResume.newBuilder().addPartitionSessionIds(partitionSessionId));
    }
    send(message);
  }

  /** Leaves the group; the stream ends when the broker has done all that it was asked for. */
  void leave() {
    send(ConsumeRequest.newBuilder().setLeave(ConsumeLeave.getDefaultInstance()));
    leaving = true;
  }

  /** Breaks the stream, as a member that dies. */
  void cancel(String why) {
    ClientCallStreamObserver<ConsumeRequest> open = call;
    if (open != null && !over && !cancelled) {
      cancelled = true;
      open.cancel(why, null);
    }
  }

  private String where() {
    return caller.where("Consume", broker);
  }

  private void listen() {
    deaf();
    silence = caller.process().afterMillis(SILENCE_MILLIS_MAX, () -> cancel("no word"));
  }

  private void deaf() {
    EventLoop.Event waiting = silence;
    if (waiting != null) {
      waiting.cancel();
    }
  }

  @Override
  public void onNext(ConsumeResponse message) {
    if (message.hasOpened() == opened) {
      caller
          .world()
          .responseChecks()
          .wrong("a stream is opened first, and once", where() + ": " + message);
    }
    opened = true;
    switch (message.getMessageCase()) {
      case GOING_AWAY -> goingAway(message.getGoingAway().getGraceMs());
      case MESSAGE_NOT_SET ->
          caller.world().responseChecks().wrong("a message says something", where());
      default -> listener.received(message, where());
    }
    if (dawdles()) {
      deaf();
      var unused =
          caller
              .process()
              .afterMillis(caller.random().between(1, PAUSE_MILLIS_MAX), this::requestNext);
    } else {
      requestNext();
    }
  }

  /**
   * Much may still be on its way to a slow member when the broker has ended the stream. When all
   * clients stop, it takes that at once: how long it would take else is no fault of the broker.
   */
  private boolean dawdles() {
    return !caller.world().isStopping() && caller.random().chance(slowness);
  }

  /** A good client leaves within the grace; another one is told to. */
  private void goingAway(int graceMillis) {
    caller.failed(broker);
    if (caller.random().chance(0.7)) {
      var unused =
          caller
              .process()
              .afterMillis(
                  caller.random().between(0, Math.max(1, graceMillis)),
                  () -> cancel("the broker goes away"));
    }
  }

  private void requestNext() {
    ClientCallStreamObserver<ConsumeRequest> open = call;
    if (open != null && !over) {
      open.request(1);
      listen();
    }
  }

  @Override
  public void onError(Throwable error) {
    CallError problem = CallError.ofCall(error, sent.happened());
    caller.world().responseChecks().check(where(), problem, cancelled);
    if (problem.mayPass() && !cancelled) {
      caller.failed(broker);
    }
    end(cancelled ? null : problem);
  }

  @Override
  public void onCompleted() {
    if (!leaving) {
      caller.world().responseChecks().wrong("a membership has no end of its own", where());
    }
    end(null);
  }

  private void end(@Nullable CallError problem) {
    over = true;
    deaf();
    listener.ended(problem);
  }
}
