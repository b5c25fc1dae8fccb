// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;

class PartialMessagesTest {
  private static final int MIB = 1 << 20;

  private long nowNanos;
  private final PartialMessages messages = new PartialMessages(10 * MIB, () -> nowNanos);

  private ServerStreamTracer arrive(int mebibytes) {
    ServerStreamTracer call = messages.newServerStreamTracer("service/method", new Metadata());
    call.inboundWireSize((long) mebibytes * MIB);
    return call;
  }

  @Test
  void theNewestMessageYieldsSoThatTheOthersCanFinish() {
    ServerStreamTracer first = arrive(6);
    ServerStreamTracer refused = arrive(5);
    refused.inboundWireSize(MIB);
    assertThat(messages.heldBytes()).isEqualTo(6 * MIB);

    first.inboundMessageRead(0, 6 * MIB, 6 * MIB);

    assertThat(messages.heldBytes()).isZero();
  }

  @Test
  void aStalledMessageYieldsToANewOne() {
    arrive(6);
    nowNanos += PartialMessages.STALLED_NANOS;

    ServerStreamTracer second = arrive(5);

    assertThat(messages.heldBytes()).isEqualTo(5 * MIB);
    second.streamClosed(Status.CANCELLED);
    assertThat(messages.heldBytes()).isZero();
  }

  @Test
  void aCallOnARealPortIsRefusedAtTheLimitAndTheNextOneIsServed() throws Exception {
    PartialMessages limit = new PartialMessages(MIB, System::nanoTime);
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addStreamTracerFactory(limit)
            .intercept(limit)
            .addService(new HealthStatusManager().getHealthService())
            .build()
            .start();
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", server.getPort()).usePlaintext().build();
    try {
      var health = HealthGrpc.newBlockingStub(channel);
      var large = HealthCheckRequest.newBuilder().setService("x".repeat(2 * MIB)).build();

      assertThatThrownBy(() -> health.check(large)).hasMessageContaining("partly received");

      assertThat(limit.heldBytes()).isZero();
      assertThat(health.check(HealthCheckRequest.getDefaultInstance()).getStatus())
          .isEqualTo(HealthCheckResponse.ServingStatus.SERVING);
    } finally {
      channel.shutdownNow();
      server.shutdownNow();
    }
  }
}
