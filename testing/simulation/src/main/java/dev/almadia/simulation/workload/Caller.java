// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload;

import dev.almadia.simulation.cluster.SimCertificates;
import dev.almadia.simulation.kernel.EventLoop;
import dev.almadia.simulation.kernel.SimProcess;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.transaction.PiecesWriter;
import dev.almadia.v1.AccessServiceGrpc;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ClientStreamTracer;
import io.grpc.ConnectivityState;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Makes one client's calls. It keeps a channel per broker, sets deadlines on the client's clock and
 * checks responses.
 */
public final class Caller {
  private static final double STAYS = 0.9;
  private static final long HOLD_MILLIS = 200;

  /** Clocks are wrong by less than the rest of the time. */
  private static final double NEARLY_OVER = 0.9;

  private static final Metadata.Key<String> ROUTING =
      Metadata.Key.of("almadia-routing", Metadata.ASCII_STRING_MARSHALLER);

  private final ClientWorld world;
  private final SimProcess process;
  private final Deadline.Ticker ticker;
  private final SortedMap<Integer, ManagedChannel> channels = new TreeMap<>();
  private final PiecesWriter pieces;
  private int broker;
  private BooleanSupplier isHeld = () -> false;
  private @Nullable Metadata ownCredentials;

  public Caller(ClientWorld world, SimProcess process) {
    this.world = world;
    this.process = process;
    this.ticker = world.environment().ticker(process);
    this.pieces = new PiecesWriter(process.random().split("pieces", process.id()));
    this.broker = anyBroker();
  }

  /**
   * How to call.
   *
   * @param method for people
   * @param broker to ask
   * @param deadlineMillis from now, positive
   * @param direct the broker must not forward it
   */
  public record Ask(String method, int broker, long deadlineMillis, boolean direct) {}

  /** Number of the client, from 1. */
  public int client() {
    return -process.id();
  }

  public SimProcess process() {
    return process;
  }

  public SimRandom random() {
    return process.random();
  }

  public ClientWorld world() {
    return world;
  }

  /** Runs a client's next operation after a pause, which repeats while the client skips turns. */
  public void afterPause(long millis, Runnable operation) {
    process.afterMillis(
        millis,
        () -> {
          if (world.environment().skipsTurn()) {
            afterPause(millis, operation);
          } else {
            operation.run();
          }
        });
  }

  /** Unary calls are not sent while this holds. */
  void holdWhile(BooleanSupplier holds) {
    isHeld = holds;
  }

  boolean isHeld() {
    return isHeld.getAsBoolean();
  }

  /** Makes this client the administrator, if the simulated cluster has security. */
  public Caller asAdmin() {
    if (world.credentials() != null) {
      ownCredentials = new Metadata();
      ownCredentials.put(SimCertificates.HEADER, SimCertificates.ADMIN);
    }
    return this;
  }

  /** A broker to ask: mostly the one that served before. */
  public int broker() {
    if (!random().chance(STAYS)) {
      broker = anyBroker();
    }
    return broker;
  }

  public int anyBroker() {
    return random().pick(world.environment().brokers());
  }

  /** A broker did not serve: the next calls go elsewhere. */
  public void failed(int failing) {
    if (broker == failing) {
      broker = anyBroker();
    }
  }

  /** A channel to a broker, woken up if it sleeps after a failure. */
  public Channel channel(int brokerId) {
    ManagedChannel known = channels.get(brokerId);
    if (known == null) {
      known = world.environment().channel(process, brokerId);
      channels.put(brokerId, known);
    } else if (known.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      // gRPC pauses for up to two minutes; a good client has a back-off of its own.
      known.resetConnectBackoff();
    }
    Metadata credentials = ownCredentials == null ? world.credentials() : ownCredentials;
    return credentials == null
        ? ClientInterceptors.intercept(known, pieces)
        : ClientInterceptors.intercept(
            known, pieces, MetadataUtils.newAttachHeadersInterceptor(credentials));
  }

  public Deadline deadlineAfter(long millis) {
    return Deadline.after(millis, TimeUnit.MILLISECONDS, ticker);
  }

  public String where(String method, int brokerId) {
    return "client " + client() + ", " + method + " at broker " + brokerId;
  }

  /**
   * A unary call.
   *
   * @param stub makes the generated stub
   * @param invoke calls the method on it
   * @param got takes the answer
   * @param failed takes the failure, which has been checked
   */
  public <S extends AbstractStub<S>, R> void call(
      Ask ask,
      Function<Channel, S> stub,
      BiConsumer<S, StreamObserver<R>> invoke,
      Consumer<R> got,
      Consumer<CallError> failed) {
    if (isHeld()) {
      process.afterMillis(HOLD_MILLIS, () -> call(ask, stub, invoke, got, failed));
      return;
    }
    Sent sent = new Sent();
    S ready =
        stub.apply(ClientInterceptors.intercept(channel(ask.broker()), sent))
            .withDeadline(deadlineAfter(ask.deadlineMillis()));
    invoke.accept(ask.direct() ? direct(ready) : ready, new Answer<>(ask, sent, got, failed));
  }

  /** A stub whose calls no broker forwards. */
  public static <S extends AbstractStub<S>> S direct(S stub) {
    Metadata headers = new Metadata();
    headers.put(ROUTING, "direct");
    return stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  /** A unary call of a method, for callers that treat several methods alike. */
  public <Q, R> void call(
      MethodDescriptor<Q, R> method,
      Q request,
      Ask ask,
      Consumer<R> got,
      Consumer<CallError> failed) {
    // Any stub will do: it only carries the channel and the deadline.
    this.<AccessServiceGrpc.AccessServiceStub, R>call(
        ask,
        AccessServiceGrpc::newStub,
        (stub, out) ->
            ClientCalls.asyncUnaryCall(
                stub.getChannel().newCall(method, stub.getCallOptions()), request, out),
        got,
        failed);
  }

  /** Waits for the one answer of a unary call. */
  private final class Answer<R> implements StreamObserver<R> {
    private final Ask ask;
    private final Sent sent;
    private final Consumer<R> got;
    private final Consumer<CallError> failed;
    private final EventLoop.Event watch;
    private final long begunNanos = process.nanoTime();
    private @Nullable R message;

    private Answer(Ask ask, Sent sent, Consumer<R> got, Consumer<CallError> failed) {
      this.ask = ask;
      this.sent = sent;
      this.got = got;
      this.failed = failed;
      this.watch =
          process.afterMillis(
              ask.deadlineMillis() + world.environment().lateMillisMax(),
              () ->
                  world
                      .responseChecks()
                      .wrong(
                          "a call ends at its deadline",
                          where() + ": nothing after " + ask.deadlineMillis() + " ms and more"));
    }

    private String where() {
      return Caller.this.where(ask.method(), ask.broker());
    }

    @Override
    public void onNext(R received) {
      if (message != null) {
        world.responseChecks().wrong("a unary call has one answer", where());
      }
      message = received;
    }

    @Override
    public void onError(Throwable error) {
      watch.cancel();
      CallError problem = CallError.ofCall(error, sent.happened);
      long lastedMillis = TimeUnit.NANOSECONDS.toMillis(process.nanoTime() - begunNanos);
      boolean nearlyOver = lastedMillis >= ask.deadlineMillis() * NEARLY_OVER;
      world.responseChecks().check(where(), problem, nearlyOver);
      if (problem.mayPass()) {
        Caller.this.failed(ask.broker());
      }
      failed.accept(problem);
    }

    @Override
    public void onCompleted() {
      watch.cancel();
      R received = message;
      if (received == null) {
        world.responseChecks().wrong("a unary call has one answer", where() + " has none");
      } else {
        got.accept(received);
      }
    }
  }

  /** Notes whether a request got as far as a connection; if not, no broker has seen it. */
  public static final class Sent implements ClientInterceptor {
    // Where brokers are real, a thread of the connection writes it.
    private volatile boolean happened;

    public boolean happened() {
      return happened;
    }

    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      ClientStreamTracer.Factory factory =
          new ClientStreamTracer.Factory() {
            @Override
            public ClientStreamTracer newClientStreamTracer(
                ClientStreamTracer.StreamInfo info, Metadata headers) {
              return new ClientStreamTracer() {
                @Override
                public void streamCreated(Attributes transport, Metadata sentHeaders) {
                  happened = true;
                }
              };
            }
          };
      return next.newCall(method, options.withStreamTracerFactory(factory));
    }
  }
}
