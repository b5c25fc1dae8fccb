// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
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
}
