// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.config.FairShares;
import dev.almadia.internal.v1.PeerFrame;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class OutboundLaneTest {
  private final FairShares queues = new FairShares(1_000);

  private static final class StalledCall extends ClientCall<PeerFrame, Void> {
    @Override
    public boolean isReady() {
      return false;
    }

    @Override
    public void start(Listener<Void> listener, Metadata headers) {}

    @Override
    public void request(int messages) {}

    @Override
    public void cancel(String message, Throwable cause) {}

    @Override
    public void halfClose() {}

    @Override
    public void sendMessage(PeerFrame message) {}
  }

  private OutboundLane<PeerFrame> fill(int peer) {
    OutboundLane<PeerFrame> lane =
        new OutboundLane<>(new StalledCall(), frame -> frame, 500, queues, "peer " + peer);
    lane.opened();
    IntStream.range(0, 100).forEach(i -> lane.offer(List.of(), 10));
    return lane;
  }

  @Test
  void stalledPeersShareOneBoundAndEachStillTakesABatch() {
    List<OutboundLane<PeerFrame>> lanes = IntStream.range(0, 6).mapToObj(this::fill).toList();

    assertThat(lanes)
        .extracting(OutboundLane::queuedBytes)
        .containsExactly(500L, 430L, 60L, 10L, 10L, 10L);
    lanes.forEach(OutboundLane::end);
    assertThat(queues.used()).isZero();
  }
}
