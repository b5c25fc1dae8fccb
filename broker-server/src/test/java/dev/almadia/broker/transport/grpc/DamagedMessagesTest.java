// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import static dev.almadia.broker.Waits.HANG_MS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.internal.v1.AskClusterRequest;
import dev.almadia.internal.v1.AskClusterResponse;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.CoordinatorServiceGrpc;
import dev.almadia.internal.v1.KeyServiceGrpc;
import dev.almadia.internal.v1.OpeningServiceGrpc;
import dev.almadia.internal.v1.PeerServiceGrpc;
import dev.almadia.internal.v1.PlaceServiceGrpc;
import dev.almadia.internal.v1.SchemaLogServiceGrpc;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.TopicServiceGrpc;
import io.grpc.CallOptions;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Calls between two brokers over a real connection on which bits flip. */
@Tag("integration")
class DamagedMessagesTest {
  private static final AskClusterRequest REQUEST =
      AskClusterRequest.newBuilder().setBrokerId(1).setIncarnation("me").build();
  private static final AskClusterResponse ANSWER =
      AskClusterResponse.newBuilder().setBrokerId(2).setClusterId("c").build();

  /** More than any message here has. */
  private static final int BITS = 20 * Byte.SIZE;

  private final List<AskClusterRequest> done = new CopyOnWriteArrayList<>();
  private final List<String> topicIds = new CopyOnWriteArrayList<>();
  private final FlippingChannel.Changes changes = new FlippingChannel.Changes();
  private final List<ManagedChannel> opened = new ArrayList<>();
  private ErrorReason failure = ErrorReason.UNRECOGNIZED;
  private ChecksumChannel channel;
  private Server server;

  @AfterEach
  void close() {
    opened.forEach(ManagedChannel::shutdownNow);
    if (server != null) {
      server.shutdownNow();
    }
  }

  private void serve(boolean withChecksums) throws IOException {
    ServerServiceDefinition service =
        ServerInterceptors.intercept(
            ServerServiceDefinition.builder(BrokerServiceGrpc.SERVICE_NAME)
                .addMethod(
                    BrokerServiceGrpc.getAskClusterMethod(),
                    ServerCalls.asyncUnaryCall((request, out) -> {
                      done.add(request);
                      if (failure != ErrorReason.UNRECOGNIZED) {
                        out.onError(Statuses.toException(BrokerError.of(failure, "no")));
                        return;
                      }
                      out.onNext(ANSWER);
                      out.onCompleted();
                    }))
                .build(),
            new TopicIds());
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .directExecutor()
            .addService(withChecksums ? ChecksumService.around(service, () -> {}) : service)
            .build()
            .start();
  }

  private final class TopicIds implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      topicIds.add(headers.get(Forwarder.TOPIC_ID));
      return next.startCall(call, headers);
    }
  }

  private ManagedChannel plain() {
    ManagedChannel made =
        NettyChannelBuilder.forAddress("127.0.0.1", server.getPort()).usePlaintext().build();
    opened.add(made);
    return made;
  }

  /** As brokers do: another connection once bits flipped on the last one. */
  private ManagedChannel channel() {
    if (channel == null || channel.isSpoiled()) {
      channel = new ChecksumChannel(new FlippingChannel(plain(), changes), () -> {});
    }
    return channel;
  }

  private AskClusterResponse call(Forwarder.Effect effect, ManagedChannel fixed) {
    Forwarder forwarder =
        new Forwarder(7, Deadline.getSystemTicker(), id -> fixed == null ? channel() : fixed);
    return forwarder
        .unary(
            new Forwarder.Destination(2, 44, null),
            BrokerServiceGrpc.getAskClusterMethod(),
            REQUEST,
            effect,
            Deadline.after(HANG_MS, TimeUnit.MILLISECONDS))
        .join();
  }

  private ErrorReason reasonOfFailed(Forwarder.Effect effect) {
    try {
      throw new AssertionError("was answered with " + call(effect, null));
    } catch (CompletionException e) {
      return ((BrokerException) e.getCause()).error().reason();
    }
  }

  @Test
  void aRequestWithAnyFlippedBitDoesNothingAndIsSentAgain() throws IOException {
    serve(true);

    for (int bit = 0; bit < BITS; bit++) {
      changes.request = FlippingChannel.flip(bit);

      assertThat(call(Forwarder.Effect.WRITE, null)).isEqualTo(ANSWER);
    }

    assertThat(done).hasSize(BITS).containsOnly(REQUEST);
  }

  @ParameterizedTest
  @EnumSource(names = {"READ", "WRITE_ONCE"})
  void whatMayBeRepeatedIsWhenABitOfItsAnswerFlips(Forwarder.Effect effect) throws IOException {
    serve(true);

    for (int bit = 0; bit < BITS; bit += 3) {
      changes.answer = FlippingChannel.flip(bit);

      assertThat(call(effect, null)).isEqualTo(ANSWER);
    }
  }

  @Test
  void aResponseStaysReadableAfterTheTransportHasClosedItsStream() throws IOException {
    serve(false);
    // A blocking call returns the message only after the end of the call.
    try (InputStream response =
        ClientCalls.blockingUnaryCall(
            plain(),
            RawMethods.of(BrokerServiceGrpc.getAskClusterMethod()),
            CallOptions.DEFAULT,
            REQUEST.toByteString().newInput())) {
      assertThat(AskClusterResponse.parseFrom(response)).isEqualTo(ANSWER);
    }
  }

  @Test
  void recordsThatABrokerWithoutChecksumsFindsDamagedAreSentAgain() throws IOException {
    serve(false);
    failure = ErrorReason.ERROR_REASON_CHECKSUM_MISMATCH;
    assertThat(reasonOfFailed(Forwarder.Effect.WRITE))
        .isEqualTo(ErrorReason.ERROR_REASON_NO_LEADER);
    assertThat(done).hasSize(5);
  }

  @Test
  void theOutcomeOfAWriteIsUnknownWhenItsAnswerIsDamaged() throws IOException {
    serve(true);
    changes.answer = FlippingChannel.flip(9);

    assertThat(reasonOfFailed(Forwarder.Effect.WRITE))
        .isEqualTo(ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN);
    assertThat(done).hasSize(1);
  }

  @Test
  void aRefusalOfTheSecondTryDoesNotMeanThatTheFirstDidNothing() throws IOException {
    serve(true);
    changes.answer =
        bytes -> {
          failure = ErrorReason.ERROR_REASON_PRODUCER_FENCED;
          return FlippingChannel.flip(9).apply(bytes);
        };

    assertThat(reasonOfFailed(Forwarder.Effect.WRITE_ONCE))
        .isEqualTo(ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN);
    assertThat(done).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"almadia-forwarded", "almadia-topic-id", "almadia-call"})
  void whatABrokerSaysInItsHeadersIsUnderTheChecksumToo(String name) throws IOException {
    serve(true);
    Metadata.Key<String> key = Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    changes.headers =
        headers -> {
          headers.discardAll(key);
          headers.put(key, "45");
          return headers;
        };

    assertThat(call(Forwarder.Effect.WRITE, null)).isEqualTo(ANSWER);

    assertThat(done).hasSize(1);
    assertThat(topicIds.get(topicIds.size() - 1)).isEqualTo("44");
    assertThat(opened).as("HTTP/2 would bring the damaged header again").hasSize(2);
  }

  @Test
  void aDamagedReasonIsNotBelieved() throws IOException {
    serve(true);
    failure = ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN;
    changes.trailers =
        trailers -> {
          Metadata changed = new Metadata();
          changed.merge(trailers);
          Metadata.Key<byte[]> details =
              Metadata.Key.of("grpc-status-details-bin", Metadata.BINARY_BYTE_MARSHALLER);
          changed.discardAll(details);
          changed.put(details, FlippingChannel.flip(99).apply(trailers.get(details)));
          return changed;
        };

    assertThat(reasonOfFailed(Forwarder.Effect.WRITE))
        .isEqualTo(ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN);
  }

  @Test
  void aCallEndsWhenAllThatIsSentArrivesDamaged() throws IOException {
    serve(true);
    changes.request = FlippingChannel.flip(3);
    changes.lasting = true;

    assertThat(reasonOfFailed(Forwarder.Effect.WRITE))
        .isEqualTo(ErrorReason.ERROR_REASON_NO_LEADER);
    assertThat(done).isEmpty();
  }

  @Test
  void aBrokerThatKnowsNoChecksumsIsUnderstood() throws IOException {
    serve(false);

    assertThat(call(Forwarder.Effect.WRITE, null)).isEqualTo(ANSWER);

    assertThat(done.get(0).toBuilder().setUnknownFields(REQUEST.getUnknownFields()).build())
        .isEqualTo(REQUEST);
    assertThat(done.get(0).getUnknownFields().asMap()).containsOnlyKeys(MessageChecksum.FIELD);
  }

  @Test
  void aBrokerThatMakesNoChecksumsIsServed() throws IOException {
    serve(true);

    AskClusterResponse answer = call(Forwarder.Effect.WRITE, plain());

    assertThat(answer).isEqualTo(ANSWER);
    assertThat(answer.getUnknownFields().asMap()).isEmpty();
    assertThat(done).containsExactly(REQUEST);
  }

  /** Whoever adds a field of this number would have it taken for a checksum. */
  @Test
  void noMessageHasAFieldWhereTheChecksumIs() {
    int highest =
        Stream.of(
                BrokerServiceGrpc.getServiceDescriptor(),
                ClusterServiceGrpc.getServiceDescriptor(),
                ConsumerServiceGrpc.getServiceDescriptor(),
                CoordinatorServiceGrpc.getServiceDescriptor(),
                GroupServiceGrpc.getServiceDescriptor(),
                KeyServiceGrpc.getServiceDescriptor(),
                OpeningServiceGrpc.getServiceDescriptor(),
                PeerServiceGrpc.getServiceDescriptor(),
                PlaceServiceGrpc.getServiceDescriptor(),
                ProducerServiceGrpc.getServiceDescriptor(),
                SchemaLogServiceGrpc.getServiceDescriptor(),
                TopicServiceGrpc.getServiceDescriptor())
            .flatMap(service -> service.getMethods().stream())
            .flatMap(
                method -> Stream.of(method.getRequestMarshaller(), method.getResponseMarshaller()))
            .map(marshaller -> ((PrototypeMarshaller<?>) marshaller).getMessagePrototype())
            .flatMap(message -> ((Message) message).getDescriptorForType().getFields().stream())
            .mapToInt(FieldDescriptor::getNumber)
            .max()
            .orElseThrow();

    assertThat(highest).isLessThan(MessageChecksum.FIELD / 2);
  }
}
