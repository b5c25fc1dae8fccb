// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ThreadLocalRandom;

/** Finds ports for the servers of a site. */
final class FreePorts {
  /**
   * Below the ports that systems give to outgoing connections: one of those could else take that of
   * a broker that is down.
   */
  private static final int PORT_MIN = 15_000;

  private static final int PORT_MAX = 32_000;
  private static final int ATTEMPTS = 1_000;
  private static final int CLAIMS_MAX = 512;

  /**
   * A broker's port looks free until the broker runs. So this process keeps the UDP port of the
   * same number until it ends, as all checks do. The oldest claims make room in a long series of
   * runs.
   */
  private static final Queue<DatagramSocket> CLAIMS = new ArrayDeque<>();

  private FreePorts() {}

  static synchronized ServerSocketChannel bind(InetAddress address) throws IOException {
    IOException last = new IOException("none tried");
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      ServerSocketChannel channel = ServerSocketChannel.open();
      int port = ThreadLocalRandom.current().nextInt(PORT_MIN, PORT_MAX);
      try {
        CLAIMS.add(new DatagramSocket(port, address));
        if (CLAIMS.size() > CLAIMS_MAX) {
          CLAIMS.remove().close();
        }
        return channel.bind(new InetSocketAddress(address, port), 1_000);
      } catch (IOException e) {
        channel.close();
        last = e;
      }
    }
    throw last;
  }

  static int of(ServerSocketChannel channel) throws IOException {
    return ((InetSocketAddress) channel.getLocalAddress()).getPort();
  }
}
