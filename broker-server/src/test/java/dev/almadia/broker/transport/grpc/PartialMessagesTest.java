// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.config.MemoryBounds;
import io.grpc.Context;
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
import java.util.Map;
import org.junit.jupiter.api.Test;

class PartialMessagesTest {
  private static final int MIB = 1 << 20;

  private long nowNanos;
  private final MemoryBounds memory =
      new MemoryBounds(
          1,
          new BrokerConfig.Memory(
              0, 0, 0, 0, 0, 0, 0, Map.of(Bound.REQUESTS.setting().key(), 10L * MIB)));
  private final FairShares requests = memory.of(Bound.REQUESTS);
  private final PartialMessages messages = new PartialMessages(memory, () -> nowNanos);

  private ServerStreamTracer arrive(int mebibytes) {
    return arrive("", mebibytes);
  }

  private ServerStreamTracer arrive(String principal, int mebibytes) {
    ServerStreamTracer call = messages.newServerStreamTracer("service/method", new Metadata());
    call.filterContext(Context.ROOT).run(() -> PartialMessages.assign(principal));
    call.inboundWireSize((long) mebibytes * MIB);
    return call;
  }

  @Test
  void theNewestMessageYieldsSoThatTheOthersCanFinish() {
    ServerStreamTracer first = arrive(6);
    ServerStreamTracer refused = arrive(5);
    refused.inboundWireSize(MIB);
    assertThat(requests.used()).isEqualTo(6 * MIB);

    first.inboundMessageRead(0, 6 * MIB, 6 * MIB);

    assertThat(requests.used()).isZero();
  }

  @Test
  void aStalledMessageYieldsToANewOne() {
    arrive(6);
    nowNanos += PartialMessages.STALLED_NANOS;

    ServerStreamTracer second = arrive(5);

    assertThat(requests.used()).isEqualTo(5 * MIB);
    second.streamClosed(Status.CANCELLED);
    assertThat(requests.used()).isZero();
  }

  @Test
  void aCallOnARealPortIsRefusedAtTheLimitAndTheNextOneIsServed() throws Exception {
    requests.add("", 8 * MIB);
    PartialMessages limit = new PartialMessages(memory, System::nanoTime);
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

      assertThatThrownBy(() -> health.check(large)).hasMessageContaining("requests in progress");
      assertThat(requests.used()).isEqualTo(8 * MIB);
      assertThat(health.check(HealthCheckRequest.getDefaultInstance()).getStatus())
          .isEqualTo(HealthCheckResponse.ServingStatus.SERVING);
    } finally {
      channel.shutdownNow();
      server.shutdownNow();
    }
  }

  @Test
  void theLargestUserYieldsFirst() {
    arrive("ann", 4);
    arrive("ann", 4);
    arrive("bob", 1);
    arrive("bob", 1);

    assertThat(requests.heldBy("ann")).isEqualTo(4 * MIB);
    assertThat(requests.heldBy("bob")).isEqualTo(2 * MIB);
  }
}
