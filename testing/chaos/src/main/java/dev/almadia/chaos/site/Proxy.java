// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * A loopback proxy in front of the brokers' ports. It holds back bytes of cut or delayed
 * directions; connections stay open and neither end is notified. One thread moves all bytes, and
 * any thread may configure directions.
 *
 * <p>A cut differs from packet loss in two ways. New connections are accepted and then stay silent.
 * The reverse direction keeps working, because no TCP acknowledgement is lost.
 */
final class Proxy implements AutoCloseable {
  /** Says who has opened a connection, by its port. */
  interface Origin {
    int of(int port);
  }

  /** A port that brokers or clients connect to. */
  private record Door(int broker, int brokerPort, Origin origin) {}

  private static final int READ_BYTES = 256 << 10;

  private final Selector selector;
  private final Thread thread = new Thread(this::run, "chaos-proxy");
  private final Map<Direction, ProxyStream.Trouble> troubles = new ConcurrentHashMap<>();
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(READ_BYTES);

  /** The receiving ports of streams that hold something. Proxy thread only. */
  private final Set<ProxyPort> held = new HashSet<>();

  Proxy() {
    try {
      selector = Selector.open();
    } catch (IOException e) {
      throw new SiteException("cannot wait for connections", e);
    }
    thread.setDaemon(true);
    thread.start();
  }

  /** Opens a port that leads to one of a broker. */
  void open(ServerSocketChannel port, int broker, int brokerPort, Origin origin)
      throws IOException {
    port.configureBlocking(false);
    port.register(selector, SelectionKey.OP_ACCEPT, new Door(broker, brokerPort, origin));
    selector.wakeup();
  }

  void trouble(Direction way, ProxyStream.Trouble trouble) {
    troubles.put(way, trouble);
    selector.wakeup();
  }

  void heal() {
    troubles.clear();
    selector.wakeup();
  }

  private void run() {
    try {
      while (selector.isOpen()) {
        long waitNanos = waitNanos();
        if (waitNanos == Long.MAX_VALUE) {
          selector.select();
        } else if (waitNanos > 0) {
          selector.select(TimeUnit.NANOSECONDS.toMillis(waitNanos) + 1);
        } else {
          selector.selectNow();
        }
        if (selector.isOpen()) {
          serve();
        }
      }
    } catch (ClosedSelectorException e) {
      // It was closed between two looks.
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void serve() {
    for (SelectionKey key : selector.selectedKeys()) {
      if (!key.isValid()) {
        continue;
      }
      if (key.attachment() instanceof Door door) {
        accept((ServerSocketChannel) key.channel(), door);
      } else if (key.attachment() instanceof ProxyPort port) {
        serve(port, key.readyOps());
      }
    }
    selector.selectedKeys().clear();
    for (ProxyPort port : List.copyOf(held)) {
      pass(port);
    }
  }

  private void accept(ServerSocketChannel server, Door door) {
    try {
      SocketChannel opener = server.accept();
      if (opener == null) {
        return;
      }
      opener.configureBlocking(false);
      opener.setOption(StandardSocketOptions.TCP_NODELAY, true);
      int from = door.origin().of(((InetSocketAddress) opener.getRemoteAddress()).getPort());
      SocketChannel target = SocketChannel.open();
      target.configureBlocking(false);
      target.setOption(StandardSocketOptions.TCP_NODELAY, true);
      ProxyPort port = ProxyPort.join(selector, opener, target, new Direction(from, door.broker()));
      connect(port, new InetSocketAddress(InetAddress.getLoopbackAddress(), door.brokerPort()));
    } catch (IOException e) {
      // The opener has gone again, or there are no more sockets: it will come back.
    }
  }

  private static void connect(ProxyPort port, InetSocketAddress address) {
    try {
      port.channel().connect(address);
      port.watch();
      port.other().watch();
    } catch (IOException e) {
      port.close();
    }
  }

  private void serve(ProxyPort port, int operations) {
    if ((operations & SelectionKey.OP_CONNECT) != 0) {
      try {
        port.channel().finishConnect();
      } catch (IOException e) {
        // Nobody listens there: the broker is down.
        port.close();
        return;
      }
    }
    if ((operations & SelectionKey.OP_WRITE) != 0) {
      port.received().sinkHasRoom();
    }
    if ((operations & SelectionKey.OP_READ) != 0) {
      read(port);
      pass(port.other());
    }
    port.watch();
    port.other().watch();
  }

  private void read(ProxyPort port) {
    buffer.clear();
    try {
      if (port.channel().read(buffer) < 0) {
        port.sent().end();
        return;
      }
    } catch (IOException e) {
      port.sent().end();
      return;
    }
    buffer.flip();
    try {
      port.sent().take(buffer, port.other(), troubles.get(port.sent().way()));
    } catch (IOException e) {
      broken(port.other());
    }
  }

  /** Passes on what this port is to receive, as far as its way allows. */
  private void pass(ProxyPort port) {
    ProxyStream stream = port.received();
    ProxyStream.Trouble trouble = troubles.get(stream.way());
    if (trouble == null || !trouble.cut()) {
      try {
        stream.pass(port);
      } catch (IOException e) {
        broken(port);
      }
      if (stream.isOver()) {
        held.remove(port);
        held.remove(port.other());
        port.close();
        return;
      }
    }
    if (stream.isHolding()) {
      held.add(port);
    } else {
      held.remove(port);
    }
    port.watch();
    port.other().watch();
  }

  /**
   * This end has gone. What was for it is void; that it ended is told to the other as soon as its
   * way is open.
   */
  private void broken(ProxyPort port) {
    port.received().drop();
    port.sent().end();
    held.add(port.other());
  }

  private long waitNanos() {
    long waitNanos = Long.MAX_VALUE;
    for (ProxyPort port : held) {
      ProxyStream.Trouble trouble = troubles.get(port.received().way());
      if (trouble == null || !trouble.cut()) {
        waitNanos = Math.min(waitNanos, port.received().isOver() ? 0 : port.received().waitNanos());
      }
    }
    return waitNanos;
  }

  /** Closes all ports and connections. May be repeated. */
  @Override
  public void close() {
    if (!selector.isOpen()) {
      return;
    }
    try {
      List<SelectionKey> keys = List.copyOf(selector.keys());
      selector.close();
      thread.join();
      for (SelectionKey key : keys) {
        key.channel().close();
      }
    } catch (IOException e) {
      // They end with this process.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
