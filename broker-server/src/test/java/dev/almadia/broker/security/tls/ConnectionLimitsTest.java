// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Which connection gives way at each limit. */
class ConnectionLimitsTest {
  private final Map<Channel, String> closed = new HashMap<>();

  private Channel connect(ConnectionLimits limits, String address) {
    Channel channel = new EmbeddedChannel();
    boolean isAdmitted = limits.admit(channel, address, reason -> closed.put(channel, reason));
    assertThat(isAdmitted).isNotEqualTo(closed.containsKey(channel));
    return channel;
  }

  @Test
  void refusesAtALimitUntilAConnectionCloses() {
    ConnectionLimits limits = new ConnectionLimits(2, 1, false);
    Channel first = connect(limits, "a");
    limits.endHandshake(first);
    assertThat(closed.get(connect(limits, "a"))).contains("max-connections-per-address");
    limits.endHandshake(connect(limits, "b"));
    assertThat(closed.get(connect(limits, "c"))).contains("limit of 2 connections");
    var unused = first.close();
    connect(limits, "a");
    assertThat(closed).hasSize(2);
  }

  @Test
  void aSilentConnectionMakesRoomOnAFullPortAndIsReleasedOnce() {
    ConnectionLimits limits = new ConnectionLimits(1, 0, false);
    Channel silent = connect(limits, "a");
    connect(limits, "a");
    assertThat(closed).containsOnlyKeys(silent);
    var unused = silent.close();
    assertThat(limits.connections()).isOne();
  }

  @Test
  void theOldestUnfinishedHandshakeMakesRoom() {
    ConnectionLimits limits = new ConnectionLimits(10_000, 0, true);
    List<Channel> channels =
        Stream.generate(() -> connect(limits, "a")).limit(ConnectionLimits.HANDSHAKES_MAX).toList();
    limits.endHandshake(channels.get(0));
    connect(limits, "a");
    assertThat(closed).isEmpty();
    connect(limits, "a");
    assertThat(closed).containsOnlyKeys(channels.get(1));
  }

  @Test
  void onePrincipalCannotKeepAnotherFromConnecting() {
    ConnectionLimits limits = new ConnectionLimits(8, 0, true);
    for (int i = 0; i < 20; i++) {
      Channel channel = connect(limits, "a");
      limits.endTlsHandshake(channel);
      assertThat(limits.tryClaim(channel, "ann")).isEqualTo(i < 7);
    }

    Channel ofBob = connect(limits, "a");
    assertThat(limits.tryClaim(ofBob, "bob")).isTrue();
    assertThat(closed).hasSize(13).doesNotContainKey(ofBob);
  }
}
