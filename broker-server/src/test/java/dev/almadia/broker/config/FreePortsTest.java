// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.channels.ServerSocketChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class FreePortsTest {
  @Test
  void aPortThatItsBrokerHasYetToBindIsNotGivenAgain() throws IOException {
    List<Integer> ports = new ArrayList<>();
    for (int i = 0; i < 500; i++) {
      try (ServerSocketChannel channel = FreePorts.bind(InetAddress.getLoopbackAddress())) {
        ports.add(FreePorts.of(channel));
      }
    }

    assertThat(ports).doesNotHaveDuplicates();
  }
}
