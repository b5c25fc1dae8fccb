// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/** Finds ports for the servers of a site. */
final class FreePorts {
  /**
   * Below the ports that systems give to outgoing connections: one of those could else take that of
   * a broker that is down.
   */
  private static final int PORT_MIN = 15_000;

  private static final int PORT_MAX = 32_000;
  private static final int ATTEMPTS = 1_000;

  /** Ports are taken in turn, because that of a broker looks free until the broker runs. */
  private static final AtomicInteger TURN =
      new AtomicInteger(ThreadLocalRandom.current().nextInt(PORT_MAX - PORT_MIN));

  private FreePorts() {}

  static ServerSocketChannel bind(InetAddress address) throws IOException {
    IOException last = new IOException("none tried");
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      ServerSocketChannel channel = ServerSocketChannel.open();
      int port = PORT_MIN + Math.floorMod(TURN.getAndIncrement(), PORT_MAX - PORT_MIN);
      try {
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
