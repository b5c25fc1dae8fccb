// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.config.Setting;
import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Which connection gives way at each limit. */
class ConnectionLimitsTest {
  @Test
  void refusesAtALimitUntilAConnectionCloses() {
    ConnectionLimits limits = new ConnectionLimits(2, 1);
    Channel first = new EmbeddedChannel();
    assertThat(limits.admit(first, "a")).isEmpty();
    assertThat(limits.admit(new EmbeddedChannel(), "a"))
        .contains(Setting.MAX_CONNECTIONS_PER_ADDRESS);
    assertThat(limits.admit(new EmbeddedChannel(), "b")).isEmpty();
    assertThat(limits.admit(new EmbeddedChannel(), "c")).contains(Setting.MAX_CLIENT_CONNECTIONS);
    var unused = first.close();
    assertThat(limits.admit(new EmbeddedChannel(), "a")).isEmpty();
  }

  @Test
  void theOldestUnfinishedHandshakeMakesRoom() {
    ConnectionLimits limits = new ConnectionLimits(0, 0);
    List<EmbeddedChannel> channels =
        Stream.generate(EmbeddedChannel::new).limit(ConnectionLimits.HANDSHAKES_MAX).toList();
    channels.forEach(channel -> assertThat(limits.beginHandshake(channel)).isEmpty());
    limits.endHandshake(channels.get(0));
    assertThat(limits.beginHandshake(new EmbeddedChannel())).isEmpty();
    assertThat(limits.beginHandshake(new EmbeddedChannel())).containsSame(channels.get(1));
  }
}
