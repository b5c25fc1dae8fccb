// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import org.junit.jupiter.api.Test;

/** A link may reconnect at any moment of its broker's stop. These channels never connect. */
class GrpcLoopsTest {
  private final GrpcLoops loops = new GrpcLoops("test", 1);

  private ManagedChannel open() {
    return loops.open(NettyChannelBuilder.forAddress("127.0.0.1", 0).usePlaintext());
  }

  @Test
  void aChannelEndsBeforeItsLoop() {
    ManagedChannel channel = open();

    loops.close();

    assertThat(channel.isTerminated()).isTrue();
  }

  @Test
  void aChannelThatIsOpenedAfterTheEndIsShutDown() {
    loops.close();

    assertThat(open().isShutdown()).isTrue();
  }
}
