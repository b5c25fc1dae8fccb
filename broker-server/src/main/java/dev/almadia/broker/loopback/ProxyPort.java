// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.loopback;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;

/** One end of a proxied connection, with its inbound and outbound streams. Proxy thread only. */
final class ProxyPort {
  private final SocketChannel channel;
  private final SelectionKey key;
  private final ProxyStream sent;
  private final ProxyStream received;

  /** The other end; both are set before anything is read. */
  private ProxyPort other = this;

  private ProxyPort(
      Selector selector, SocketChannel channel, ProxyStream sent, ProxyStream received)
      throws IOException {
    this.channel = channel;
    this.sent = sent;
    this.received = received;
    this.key = channel.register(selector, 0, this);
  }

  /** Joins two channels. Bytes flow once {@link #watch} is called on both. */
  static ProxyPort join(
      Selector selector,
      SocketChannel opener,
      SocketChannel target,
      Direction way,
      WriteDetector writes)
      throws IOException {
    ProxyStream forth = new ProxyStream(way, writes);
    ProxyStream back = new ProxyStream(new Direction(way.to(), way.from()), WriteDetector.NONE);
    ProxyPort first = new ProxyPort(selector, opener, forth, back);
    ProxyPort second = new ProxyPort(selector, target, back, forth);
    first.other = second;
    second.other = first;
    return second;
  }

  ProxyPort other() {
    return other;
  }

  ProxyStream sent() {
    return sent;
  }

  ProxyStream received() {
    return received;
  }

  SocketChannel channel() {
    return channel;
  }

  int write(ByteBuffer bytes) throws IOException {
    return channel.write(bytes);
  }

  void watch() {
    if (!key.isValid()) {
      return;
    }
    if (channel.isConnectionPending()) {
      key.interestOps(SelectionKey.OP_CONNECT);
    } else if (channel.isConnected()) {
      boolean reads = sent.wantsBytes() && other.channel.isConnected();
      key.interestOps(
          (reads ? SelectionKey.OP_READ : 0)
              | (received.waitsForSink() ? SelectionKey.OP_WRITE : 0));
    }
  }

  void close() {
    for (ProxyPort port : new ProxyPort[] {this, other}) {
      try {
        port.channel.close();
      } catch (IOException e) {
        // It is gone, which is what was wanted.
      }
    }
  }
}
