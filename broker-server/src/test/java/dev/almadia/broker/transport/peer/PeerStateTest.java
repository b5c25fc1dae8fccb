// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.internal.v1.PeerHello;
import dev.almadia.raft.link.Lane;
import dev.almadia.raft.link.PeerBatch;
import dev.almadia.raft.link.PeerInbox;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PeerStateTest {
  private static final class Stream implements PeerServer.InboundStream {
    @Override
    public PeerHello hello() {
      return PeerHello.getDefaultInstance();
    }

    @Override
    public void end(Status status) {}
  }

  private final class Raft implements PeerInbox {
    @Override
    public void receive(int fromBroker, PeerBatch batch) {}

    @Override
    public void connected(int brokerId) {
      notices.add("connected");
    }

    @Override
    public void disconnected(int brokerId) {
      notices.add("disconnected");
    }
  }

  private final List<String> notices = new ArrayList<>();
  private final PeerState state = new PeerState(2, new Raft());
  private final Object attempt = new Object();
  private final Stream control = new Stream();
  private final Stream data = new Stream();

  @BeforeEach
  void connect() {
    state.outboundBegan(attempt);
    state.inboundBegan(Lane.CONTROL, control);
    assertThat(notices).isEmpty();
    state.inboundBegan(Lane.DATA, data);
    assertThat(notices).containsExactly("connected");
    notices.clear();
  }

  @Test
  void onlyTheFirstEndDisconnects() {
    state.inboundEnded(Lane.DATA, data);
    assertThat(state.isConnected()).isFalse();
    state.inboundEnded(Lane.CONTROL, control);
    state.outboundEnded(attempt);
    assertThat(notices).containsExactly("disconnected");
    assertThat(state.inboundStreams()).isEmpty();
  }

  @Test
  void raftHearsOfAReplacedStream() {
    Stream newer = new Stream();
    assertThat(state.inboundBegan(Lane.DATA, newer)).isSameAs(data);
    assertThat(notices).containsExactly("disconnected", "connected");
    assertThat(state.inboundStreams()).containsExactly(control, newer);
  }

  @Test
  void theLateEndOfAReplacedStreamLeavesThePeerConnected() {
    state.inboundBegan(Lane.DATA, new Stream());
    state.inboundEnded(Lane.DATA, data);
    assertThat(state.isConnected()).isTrue();
    assertThat(notices).endsWith("connected");
  }

  @Test
  void theLateEndOfAnEarlierAttemptLeavesThePeerConnected() {
    state.outboundEnded(attempt);
    state.outboundBegan(new Object());
    state.outboundEnded(attempt);
    assertThat(state.isConnected()).isTrue();
    assertThat(notices).containsExactly("disconnected", "connected");
  }
}
