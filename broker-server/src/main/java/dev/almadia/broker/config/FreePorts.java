// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import com.google.common.net.InetAddresses;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ThreadLocalRandom;

/** Finds ports for the servers of tests. Any thread. */
public final class FreePorts {
  /** The IPv4 address, even if the JVM prefers IPv6. */
  public static final InetAddress LOOPBACK = InetAddresses.forString("127.0.0.1");

  public static final int BACKLOG = 1_000;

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

  /** Returns an address on loopback for a server that binds it later. */
  public static Endpoint reserve() throws IOException {
    try (ServerSocketChannel channel = bind(LOOPBACK)) {
      return new Endpoint(LOOPBACK.getHostAddress(), of(channel));
    }
  }

  public static synchronized ServerSocketChannel bind(InetAddress address) throws IOException {
    IOException last = new IOException("none tried");
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      ServerSocketChannel channel = ServerSocketChannel.open();
      int port = ThreadLocalRandom.current().nextInt(PORT_MIN, PORT_MAX);
      try {
        CLAIMS.add(new DatagramSocket(port, address));
        if (CLAIMS.size() > CLAIMS_MAX) {
          CLAIMS.remove().close();
        }
        return channel.bind(new InetSocketAddress(address, port), BACKLOG);
      } catch (IOException e) {
        channel.close();
        last = e;
      }
    }
    throw last;
  }

  public static int of(ServerSocketChannel channel) throws IOException {
    return ((InetSocketAddress) channel.getLocalAddress()).getPort();
  }
}
