// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.fault;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;

/**
 * A set of idle connections.
 *
 * @param channels open ones; a broker may have closed its end
 */
record Flood(List<SocketChannel> channels) implements AutoCloseable {
  static final Flood NONE = new Flood(List.of());

  /**
   * Each takes up to three files of this process where a proxy stands between; systems often allow
   * a few thousand.
   */
  private static final int CONNECTIONS = 1_000;

  /** Opens as many as it can. */
  static Flood begin(String address) {
    int colon = address.lastIndexOf(':');
    InetSocketAddress target =
        new InetSocketAddress(
            address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
    List<SocketChannel> channels = new ArrayList<>();
    try {
      for (int i = 0; i < CONNECTIONS; i++) {
        SocketChannel channel = SocketChannel.open();
        channels.add(channel);
        // Closed without the long goodbye that would keep its port.
        channel.setOption(StandardSocketOptions.SO_LINGER, 0);
        channel.configureBlocking(false);
        boolean _ = channel.connect(target);
      }
    } catch (IOException e) {
      // No more files or ports: this is as many as there can be.
    }
    return new Flood(List.copyOf(channels));
  }

  int count() {
    return channels.size();
  }

  @Override
  public void close() {
    for (SocketChannel channel : channels) {
      try {
        channel.close();
      } catch (IOException e) {
        // It was closed from the other end.
      }
    }
  }
}
