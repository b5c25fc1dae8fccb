// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.demo;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/**
 * Chooses the ports of a demo. A broker's ports look free while it is down or starts. So a demo
 * claims them with a lock that ends with its process: it binds its first port for UDP too.
 */
final class DemoPorts {
  static final int PER_BROKER = 3;
  static final List<Integer> KAFKA = List.of(9092, 9093, 9094);

  private static final int FIRST = 9400;
  private static final int END = 20_000;
  private static final int BROKER_STEP = 10;
  private static final int DEMO_STEP = 100;
  private static final List<DatagramSocket> CLAIMS = new ArrayList<>();

  private DemoPorts() {}

  /**
   * Returns the first free set of ports. They lie below the ephemeral ports, which an outgoing
   * connection could take while a broker is down.
   */
  static List<Integer> choose(int brokers) throws IOException {
    for (int first = FIRST; first < END; first += DEMO_STEP) {
      List<Integer> ports = new ArrayList<>();
      for (int i = 0; i < brokers * PER_BROKER; i++) {
        ports.add(first + i / PER_BROKER * BROKER_STEP + i % PER_BROKER);
      }
      if (claim(ports)) {
        return ports;
      }
    }
    throw new IOException(
        "cannot open TCP and UDP ports on loopback between " + FIRST + " and " + END);
  }

  /** Returns false if one of the ports is in use, or another demo has claimed them. */
  static synchronized boolean claim(List<Integer> ports) {
    DatagramSocket claim;
    try {
      claim = new DatagramSocket(ports.get(0), InetAddress.getLoopbackAddress());
    } catch (IOException taken) {
      return false;
    }
    if (!ports.stream().allMatch(DemoPorts::isFree)) {
      claim.close();
      return false;
    }
    CLAIMS.add(claim);
    return true;
  }

  private static boolean isFree(int port) {
    try (ServerSocket socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      return true;
    } catch (IOException taken) {
      return false;
    }
  }
}
