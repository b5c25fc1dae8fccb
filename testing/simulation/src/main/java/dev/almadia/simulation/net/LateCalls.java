// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.net;

import dev.almadia.simulation.kernel.SimProcess;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Holds unary calls back, as a stalled proxy would. The caller sees a broken connection. The server
 * gets the call much later, even if the caller has died since. Simulation thread only.
 */
public final class LateCalls {
  /** The delay of a call that is lost. */
  public static final long NEVER = Long.MAX_VALUE;

  private static final long DEADLINE_MILLIS = 5_000;

  /**
   * Selects the calls to hold back.
   *
   * @param proxy the process that delivers them
   * @param delayMillis the delay for a call of the method with this full name; 0 lets it pass
   */
  public record Rule(SimProcess proxy, ToLongFunction<String> delayMillis) {}

  private final List<Rule> rules = new ArrayList<>();
  private int held;

  /** Adds a rule for the rest of the run. */
  public void add(Rule rule) {
    rules.add(rule);
  }

  /** Whether all held calls have been delivered and have ended. */
  public boolean isIdle() {
    return held == 0;
  }

  <Q, R> ClientCall<Q, R> newCall(
      SimChannel channel, MethodDescriptor<Q, R> method, CallOptions options) {
    for (Rule rule : rules) {
      long delayMillis = rule.delayMillis().applyAsLong(method.getFullMethodName());
      if (delayMillis > 0) {
        return new HeldCall<>(channel, method, options, rule.proxy(), delayMillis);
      }
    }
    return new SimClientCall<>(channel, method, options);
  }

  private final class HeldCall<Q, R> extends ClientCall<Q, R> {
    private final SimChannel channel;
    private final MethodDescriptor<Q, R> method;
    private final CallOptions options;
    private final SimProcess proxy;
    private final long delayMillis;
    private Metadata headers = new Metadata();

    HeldCall(
        SimChannel channel,
        MethodDescriptor<Q, R> method,
        CallOptions options,
        SimProcess proxy,
        long delayMillis) {
      this.channel = channel;
      this.method = method;
      this.options = options;
      this.proxy = proxy;
      this.delayMillis = delayMillis;
    }

    @Override
    public void start(Listener<R> listener, Metadata given) {
      headers = Wire.copy(given);
      for (ClientStreamTracer.Factory factory : options.getStreamTracerFactories()) {
        ClientStreamTracer tracer =
            factory.newClientStreamTracer(
                ClientStreamTracer.StreamInfo.newBuilder().build(), headers);
        tracer.streamCreated(Attributes.EMPTY, headers);
        tracer.outboundHeaders();
      }
      channel
          .host()
          .process()
          .afterMillis(
              1,
              Context.current()
                  .wrap(() ->
                      listener.onClose(
                          Status.UNAVAILABLE.withDescription("a proxy stalls"), new Metadata())));
    }

    @Override
    public void sendMessage(Q message) {
      if (delayMillis == NEVER) {
        return;
      }
      held++;
      channel
          .host()
          .network()
          .trace()
          .add(
              channel.host().id(), "a call to {} is held for {} ms", channel.toHost(), delayMillis);
      proxy.afterMillis(delayMillis, () -> deliver(message));
    }

    private void deliver(Q message) {
      SimChannel onward = channel.from(proxy);
      ClientCall<Q, R> call =
          new SimClientCall<>(
              onward,
              method,
              CallOptions.DEFAULT.withDeadline(
                  Deadline.after(DEADLINE_MILLIS, TimeUnit.MILLISECONDS, onward.host().ticker())));
      call.start(
          new Listener<>() {
            @Override
            public void onClose(Status status, Metadata trailers) {
              held--;
              var _ = onward.shutdown();
            }
          },
          headers);
      call.request(2);
      call.sendMessage(message);
      call.halfClose();
    }

    @Override
    public void request(int messages) {
      // The caller gets no answer.
    }

    @Override
    public void halfClose() {
      // A unary call is complete with its message.
    }

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {
      // The proxy does not hear of it.
    }
  }
}
