// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.peer;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.security.tls.PeerIdentity;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.ControlRequest;
import dev.almadia.internal.v1.ControlResponse;
import dev.almadia.internal.v1.DataRequest;
import dev.almadia.internal.v1.DataResponse;
import dev.almadia.internal.v1.PeerFrame;
import dev.almadia.internal.v1.PeerHello;
import dev.almadia.internal.v1.PeerServiceGrpc;
import dev.almadia.raft.link.Lane;
import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts the inbound streams of other brokers. One event loop at a time uses a stream. A corrupted
 * frame is dropped and counted, and ends its stream, because later data on that connection cannot
 * be trusted. The sender then opens a new stream.
 */
final class PeerServer implements BindableService {
  private static final Logger LOG = LoggerFactory.getLogger(PeerServer.class);

  private final GrpcPeerLinks links;

  PeerServer(GrpcPeerLinks links) {
    this.links = links;
  }

  @Override
  public ServerServiceDefinition bindService() {
    MethodDescriptor<DataRequest, DataResponse> data = PeerServiceGrpc.getDataMethod();
    return ServerServiceDefinition.builder(PeerServiceGrpc.SERVICE_NAME)
        .addMethod(
            PeerServiceGrpc.getControlMethod(), ServerCalls.asyncBidiStreamingCall(this::control))
        .addMethod(
            data.toBuilder(new DataMarshaller(), data.getResponseMarshaller()).build(),
            ServerCalls.asyncBidiStreamingCall(this::data))
        .build();
  }

  private StreamObserver<ControlRequest> control(StreamObserver<ControlResponse> answers) {
    return new Inbound<>(
        Lane.CONTROL,
        new Shape<>(
            request -> request.hasHello() ? request.getHello() : null,
            request -> request.hasFrame() ? request.getFrame() : null,
            hello -> ControlResponse.newBuilder().setHello(hello).build()),
        answers);
  }

  private StreamObserver<DataRequest> data(StreamObserver<DataResponse> answers) {
    return new Inbound<>(
        Lane.DATA,
        new Shape<>(
            request -> request.hasHello() ? request.getHello() : null,
            request -> request.hasFrame() ? request.getFrame() : null,
            hello -> DataResponse.newBuilder().setHello(hello).build()),
        answers);
  }

  /** The two kinds of streams differ in these functions. */
  private record Shape<Q, R>(
      Function<Q, @Nullable PeerHello> helloOf,
      Function<Q, @Nullable PeerFrame> frameOf,
      Function<PeerHello, R> answer) {}

  final class Inbound<Q, R> implements StreamObserver<Q>, InboundStream {
    private final Lane lane;
    private final Shape<Q, R> shape;
    private final StreamObserver<R> answers;
    private final ReceivedFrames received = new ReceivedFrames(links.self());
    private @Nullable PeerHello hello;
    // Set by whichever thread ends the stream first; the others do nothing then.
    private volatile boolean ended;

    private Inbound(Lane lane, Shape<Q, R> shape, StreamObserver<R> answers) {
      this.lane = lane;
      this.shape = shape;
      this.answers = answers;
    }

    @Override
    public void onNext(Q request) {
      if (ended) {
        return;
      }
      PeerHello known = hello;
      if (known == null) {
        begin(shape.helloOf().apply(request));
        return;
      }
      PeerFrame frame = shape.frameOf().apply(request);
      if (frame == null) {
        end(Status.INVALID_ARGUMENT.withDescription("a hello is only the first message"));
        return;
      }
      receive(known.getBrokerId(), frame);
    }

    private void begin(@Nullable PeerHello first) {
      if (first == null) {
        end(Status.INVALID_ARGUMENT.withDescription("the first message must be a hello"));
        return;
      }
      Decision<Ok> checked =
          PeerIdentity.checkCaller(first.getBrokerId()).then(ok -> links.rules().check(first));
      if (checked.isRefused()) {
        links.refused(first.getBrokerId(), checked.error());
        ended = true;
        answers.onError(Statuses.toException(checked.error()));
        return;
      }
      links.rules().met(first);
      hello = first;
      answers.onNext(shape.answer().apply(links.rules().helloTo(first.getBrokerId())));
      links.inboundBegan(first.getBrokerId(), lane, this);
    }

    private void receive(int from, PeerFrame frame) {
      PeerFrameCodec.Decoded decoded = received.decode(from, frame);
      if (decoded instanceof PeerFrameCodec.Decoded.Sound sound) {
        links.received(from, sound.batch());
      } else if (decoded instanceof PeerFrameCodec.Decoded.Damaged damaged) {
        links.countDamaged();
        LOG.error("dropped a damaged frame of broker {}: {}", from, damaged.why());
        end(Status.DATA_LOSS.withDescription("damaged frame: " + damaged.why()));
      }
    }

    @Override
    public void onError(Throwable thrown) {
      leave();
    }

    @Override
    public void onCompleted() {
      leave();
      answers.onCompleted();
    }

    @Override
    public @Nullable PeerHello hello() {
      return hello;
    }

    @Override
    public void end(Status status) {
      if (!ended) {
        leave();
        answers.onError(status.asRuntimeException());
      }
    }

    private void leave() {
      ended = true;
      PeerHello known = hello;
      if (known != null) {
        links.inboundEnded(known.getBrokerId(), lane, this);
      }
    }
  }

  /** A stream as the links see it. */
  interface InboundStream {
    /** The peer's hello; null until it has arrived. */
    @Nullable PeerHello hello();

    /** Ends it. Any thread. */
    void end(Status status);
  }
}
