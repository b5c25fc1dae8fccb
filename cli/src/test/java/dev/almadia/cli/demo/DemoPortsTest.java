// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import org.junit.jupiter.api.Test;

class DemoPortsTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  @Test
  void portsAreClaimedBeforeABrokerRuns() throws IOException {
    List<Integer> ports = DemoPorts.choose(3);

    assertThatThrownBy(() -> new DatagramSocket(ports.get(0), LOOPBACK).close())
        .isInstanceOf(BindException.class);
    assertThat(DemoPorts.choose(3)).hasSize(9).doesNotContainAnyElementsOf(ports);
  }

  @Test
  void aPortInUseIsNotClaimed() throws IOException {
    try (ServerSocket used = new ServerSocket(0, 1, LOOPBACK)) {
      assertThat(DemoPorts.claim(List.of(used.getLocalPort()))).isFalse();
    }
  }
}
