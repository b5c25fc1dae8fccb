// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.peer;

import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.security.tls.PeerIdentity;
import dev.almadia.broker.transport.grpc.GrpcLoops;
import dev.almadia.broker.transport.grpc.GrpcServers;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.ControlRequest;
import dev.almadia.internal.v1.ControlResponse;
import dev.almadia.internal.v1.DataRequest;
import dev.almadia.internal.v1.DataResponse;
import dev.almadia.internal.v1.PeerFrame;
import dev.almadia.internal.v1.PeerHello;
import dev.almadia.internal.v1.PeerServiceGrpc;
import dev.almadia.net.BulkTransfer;
import dev.almadia.net.HostTargets;
import dev.almadia.raft.link.Lane;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ChannelCredentials;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the two outbound streams to one peer. It reconnects with a backoff from 50 ms to 1 s,
 * and tries the next known address after each failure. Each attempt uses a new channel: a channel's
 * own backoff grows to minutes, and would fail calls that a new connection could serve.
 *
 * <p>An attempt opens a channel, sends a hello on both streams and checks both responses. It ends
 * when either stream ends. Everything except {@link #send} runs on the timer thread.
 */
final class OutboundPeer {
  private static final long BACKOFF_MIN_MS = 50;
  private static final long BACKOFF_MAX_MS = 1000;
  private static final long HELLO_TIMEOUT_MS = 5000;

  /** A live peer responds within this time, so an older attempt targets a dead address. */
  private static final long HANGING_NANOS = 1_000_000_000L;

  private static final long PING_SECONDS = 10;

  /** Raft notices a silent peer long before; a busy machine may well be silent for two seconds. */
  private static final long PING_TIMEOUT_SECONDS = 4;

  private static final int WINDOW_BYTES = 4 << 20;
  private static final int READY_BYTES = 1 << 20;

  private final int brokerId;
  private final PeerContext peerContext;
  private final Function<Endpoint, ManagedChannel> channels;
  private final PeerState state;
  private final PeerProblemLog problems;
  private final ScheduledExecutorService timers;
  private long backoffMs = BACKOFF_MIN_MS;

  /** Failed attempts since the last successful one. */
  private int failures;

  private boolean closed;
  // Written on the timer thread, read by senders.
  private volatile @Nullable Attempt current;

  /**
   * A peer that nothing is connected to yet.
   *
   * @param channels makes a new channel to an address; it is shut down with the attempt
   */
  OutboundPeer(
      int brokerId,
      PeerContext peerContext,
      PeerState state,
      Function<Endpoint, ManagedChannel> channels) {
    this.brokerId = brokerId;
    this.channels = channels;
    this.peerContext = peerContext;
    this.state = state;
    this.timers = peerContext.timers();
    this.problems = new PeerProblemLog(brokerId, peerContext.nanoTime());
  }

  /** A channel over the machine's own network. */
  static ManagedChannel nettyChannel(
      Endpoint address, ChannelCredentials credentials, GrpcLoops loops) {
    String target = HostTargets.of(address.host(), address.port());
    return loops.open(
        NettyChannelBuilder.forTarget(target, credentials)
            .directExecutor()
            .disableRetry()
            .maxInboundMessageSize(GrpcServers.INTERNAL_MESSAGE_BYTES_MAX)
            .flowControlWindow(WINDOW_BYTES)
            .withOption(ChannelOption.WRITE_BUFFER_WATER_MARK, BulkTransfer.WRITE_MARKS)
            .keepAliveTime(PING_SECONDS, TimeUnit.SECONDS)
            .keepAliveTimeout(PING_TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .keepAliveWithoutCalls(true));
  }

  void start() {
    later(this::attempt, 0);
  }

  /** Any thread may call it. */
  boolean send(Lane lane, List<PeerFrame> frames, long bytes) {
    Attempt attempt = current;
    if (attempt == null) {
      return false;
    }
    return switch (lane) {
      case CONTROL -> attempt.control.offer(frames, bytes);
      case DATA -> attempt.data.offer(frames, bytes);
    };
  }

  /** Bytes that wait. Any thread. */
  long queuedBytes() {
    Attempt attempt = current;
    return attempt == null ? 0 : attempt.control.queuedBytes() + attempt.data.queuedBytes();
  }

  /** The peer has connected to us, so it is up: try at once. Any thread. */
  void nudge() {
    later(
        () -> {
          backoffMs = BACKOFF_MIN_MS;
          Attempt attempt = current;
          if (attempt != null && !attempt.isUp() && attempt.ageNanos() > HANGING_NANOS) {
            ended(attempt, Status.DEADLINE_EXCEEDED);
          }
          attempt();
        },
        0);
  }

  /** Checks the peer again with the newest metadata. Any thread. */
  void recheck() {
    later(
        () -> {
          Attempt attempt = current;
          PeerHello hello = attempt == null ? null : attempt.hello;
          Decision<Ok> checked = hello == null ? Decision.ok() : peerContext.rules().check(hello);
          if (attempt != null && checked.isRefused()) {
            ended(attempt, Statuses.toException(checked.error()).getStatus());
          }
        },
        0);
  }

  /** Any thread; at once. */
  void close() {
    later(
        () -> {
          closed = true;
          Attempt attempt = current;
          if (attempt != null) {
            attempt.end();
          }
        },
        0);
  }

  private void attempt() {
    List<Endpoint> addresses = peerContext.addresses().of(brokerId);
    if (closed || current != null || addresses.isEmpty()) {
      return;
    }
    Attempt attempt = new Attempt(addresses.get(failures % addresses.size()));
    current = attempt;
    attempt.begin();
    later(
        () -> {
          if (current == attempt && !attempt.isUp()) {
            ended(attempt, Status.DEADLINE_EXCEEDED.withDescription("no answer to the hello"));
          }
        },
        HELLO_TIMEOUT_MS);
  }

  /** Runs on the timer thread. */
  private void ended(Attempt attempt, Status status) {
    if (current != attempt) {
      return;
    }
    current = null;
    boolean wasUp = attempt.isUp();
    attempt.end();
    state.outboundEnded(attempt);
    if (closed) {
      return;
    }
    problems.report(attempt.address, status, wasUp);
    failures = wasUp ? 0 : failures + 1;
    long pauseMs = backoffMs;
    backoffMs = Math.min(BACKOFF_MAX_MS, backoffMs * 2);
    later(this::attempt, pauseMs);
  }

  private void answered(
      Attempt attempt, OutboundLane<?> lane, PeerHello hello, Attributes connection) {
    if (current != attempt) {
      return;
    }
    Decision<Ok> checked =
        PeerIdentity.check(connection, hello.getBrokerId())
            .then(ok -> peerContext.rules().check(hello));
    if (checked.isRefused() || hello.getBrokerId() != brokerId) {
      Status status =
          checked.isRefused()
              ? Statuses.toException(checked.error()).getStatus()
              : Status.FAILED_PRECONDITION.withDescription(
                  "the address is that of broker " + hello.getBrokerId());
      ended(attempt, status);
      return;
    }
    peerContext.rules().met(hello);
    attempt.hello = hello;
    lane.opened();
    if (attempt.isUp()) {
      backoffMs = BACKOFF_MIN_MS;
      failures = 0;
      problems.solved(attempt.address);
      peerContext.addresses().reached(brokerId, attempt.address);
      state.outboundBegan(attempt);
    }
  }

  private void later(Runnable task, long delayMs) {
    try {
      var _ = timers.schedule(task, delayMs, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      // The broker is closing, and the timers went first: end what is open, start nothing.
      closed = true;
      Attempt attempt = current;
      if (attempt != null) {
        attempt.end();
      }
    }
  }

  /** One try, from its channel to its end. */
  private final class Attempt {
    private final long startNanos = peerContext.nanoTime().getAsLong();
    private final Endpoint address;
    private final ManagedChannel channel;
    private final ClientCall<ControlRequest, ControlResponse> controlCall;
    private final ClientCall<DataRequest, DataResponse> dataCall;
    private final OutboundLane<ControlRequest> control;
    private final OutboundLane<DataRequest> data;
    private @Nullable PeerHello hello;

    Attempt(Endpoint address) {
      this.address = address;
      channel = channels.apply(address);
      controlCall = newCall(PeerServiceGrpc.getControlMethod());
      dataCall = newCall(PeerServiceGrpc.getDataMethod());
      control =
          new OutboundLane<>(
              controlCall,
              frame -> ControlRequest.newBuilder().setFrame(frame).build(),
              peerContext.queueBytesMax(),
              peerContext.queues(),
              "control to " + address);
      data =
          new OutboundLane<>(
              dataCall,
              frame -> DataRequest.newBuilder().setFrame(frame).build(),
              peerContext.queueBytesMax(),
              peerContext.queues(),
              "data to " + address);
    }

    private <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method) {
      return channel.newCall(method, CallOptions.DEFAULT.withOnReadyThreshold(READY_BYTES));
    }

    void begin() {
      PeerHello own = peerContext.rules().helloTo(brokerId);
      begin(
          controlCall,
          control,
          ControlRequest.newBuilder().setHello(own).build(),
          ControlResponse::getHello);
      begin(dataCall, data, DataRequest.newBuilder().setHello(own).build(), DataResponse::getHello);
    }

    private <Q, R> void begin(
        ClientCall<Q, R> call, OutboundLane<Q> lane, Q first, Function<R, PeerHello> helloOf) {
      call.start(
          new ClientCall.Listener<>() {
            @Override
            public void onMessage(R message) {
              Attributes connection = call.getAttributes();
              later(() -> answered(Attempt.this, lane, helloOf.apply(message), connection), 0);
            }

            @Override
            public void onReady() {
              lane.drain();
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
              lane.end();
              // Raft hears it here, not after the timer thread's turn.
              state.outboundEnded(Attempt.this);
              BrokerError refusal = Statuses.errorOf(status.asRuntimeException(trailers));
              if (refusal != null) {
                peerContext.rules().refused(refusal);
              }
              later(() -> ended(Attempt.this, status), 0);
            }
          },
          new Metadata());
      call.request(2);
      lane.begin(first);
    }

    long ageNanos() {
      return peerContext.nanoTime().getAsLong() - startNanos;
    }

    boolean isUp() {
      return control.isOpen() && data.isOpen();
    }

    void end() {
      control.end();
      data.end();
      channel.shutdownNow();
    }
  }
}
