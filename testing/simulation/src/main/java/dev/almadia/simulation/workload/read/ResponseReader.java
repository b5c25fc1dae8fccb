// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.read;

import dev.almadia.simulation.kernel.EventLoop;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.v1.ConsumerServiceGrpc;
import io.grpc.ClientInterceptors;
import io.grpc.stub.ClientCallStreamObserver;
import org.jspecify.annotations.Nullable;

/**
 * The reading end of a Subscribe or Consume stream. It asks for one message at a time, and ends a
 * silent stream.
 */
public final class ResponseReader {
  /** A stream that says nothing for so long has lost its broker. */
  private static final long SILENCE_MILLIS_MAX = 8_000;

  private static final long PAUSE_MILLIS_MAX = 4_000;

  private final Caller caller;
  private final int broker;
  private final String method;
  private final Caller.Sent sent = new Caller.Sent();
  private @Nullable ClientCallStreamObserver<?> call;
  private EventLoop.@Nullable Event silence;
  private boolean cancelled;
  private boolean over;

  public ResponseReader(Caller caller, int broker, String method) {
    this.caller = caller;
    this.broker = broker;
    this.method = method;
  }

  public ConsumerServiceGrpc.ConsumerServiceStub stub() {
    return ConsumerServiceGrpc.newStub(ClientInterceptors.intercept(caller.channel(broker), sent));
  }

  public void beforeStart(ClientCallStreamObserver<?> started) {
    call = started;
    started.disableAutoRequestWithInitial(1);
  }

  public boolean isOpen() {
    return !over && !cancelled;
  }

  /** Breaks the stream, as a client that dies. */
  public void cancel(String why) {
    if (call != null && isOpen()) {
      cancelled = true;
      call.cancel(why, null);
    }
  }

  public String where() {
    return caller.where(method, broker);
  }

  /** Reports a response that breaks a rule. */
  public void wrong(String rule) {
    caller.world().responseChecks().wrong(rule, where());
  }

  /** Starts the wait for the next message. */
  public void listen() {
    stopListening();
    silence = caller.process().afterMillis(SILENCE_MILLIS_MAX, () -> cancel("no word"));
  }

  private void stopListening() {
    if (silence != null) {
      silence.cancel();
    }
  }

  /** Asks for the next message, at once or after a pause. */
  public void readOn(boolean pauses) {
    if (pauses) {
      stopListening();
      caller
          .process()
          .afterMillis(caller.random().between(1, PAUSE_MILLIS_MAX), () -> readOn(false));
    } else if (call != null && !over) {
      call.request(1);
      listen();
    }
  }

  /**
   * Most clients leave within the grace period. The others wait until the broker ends the stream.
   */
  public void goingAway(int graceMillis) {
    caller.failed(broker);
    if (caller.random().chance(0.7)) {
      caller
          .process()
          .afterMillis(
              caller.random().between(0, Math.max(1, graceMillis)),
              () -> cancel("the broker goes away"));
    }
  }

  /** Checks the error that ended the stream. Returns null if the client itself cancelled it. */
  public @Nullable CallError check(Throwable error) {
    CallError problem = CallError.ofCall(error, sent.happened());
    caller.world().responseChecks().check(where(), problem, cancelled);
    if (problem.mayPass() && !cancelled) {
      caller.failed(broker);
    }
    return cancelled ? null : problem;
  }

  public void ended() {
    over = true;
    stopListening();
  }
}
