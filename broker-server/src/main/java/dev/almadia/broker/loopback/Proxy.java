// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.loopback;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.almadia.broker.config.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.CancelledKeyException;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A loopback proxy in front of the brokers' ports. It holds back bytes of cut or delayed
 * directions; connections stay open and neither end is notified. One thread moves all bytes, and
 * any thread may configure directions.
 *
 * <p>A cut differs from packet loss in two ways. New connections are accepted and then stay silent.
 * The reverse direction keeps working, because no TCP acknowledgement is lost.
 */
public final class Proxy implements AutoCloseable {
  /** A port for one sender and one receiver. The door that a connection uses tells its sender. */
  private record Door(Direction way, int targetPort, Supplier<WriteDetector> writes) {}

  /** Only a proxy whose thread has failed takes so long for a change. */
  private static final int CHANGE_SECONDS_MAX = 60;

  private static final int READ_BYTES = 256 << 10;

  private final Selector selector;
  private final Thread thread = new Thread(this::run, "almadia-loopback");
  private final Map<Direction, Trouble> troubles = new ConcurrentHashMap<>();
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(READ_BYTES);

  /** The receiving ports of streams that hold something. Proxy thread only. */
  private final Set<ProxyPort> held = new HashSet<>();

  /** The directions that drop the answers to writes. */
  private final Set<Direction> losing = ConcurrentHashMap.newKeySet();

  /** The directions in which a connection was ever opened. */
  private final Set<Direction> used = ConcurrentHashMap.newKeySet();

  /** Each caller waits for its change, so there is at most one for each thread. */
  private final Queue<Runnable> changes = new ConcurrentLinkedQueue<>();

  public Proxy() {
    try {
      selector = Selector.open();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot wait for connections", e);
    }
    thread.setDaemon(true);
    thread.start();
  }

  /** Opens a door that leads to a port on loopback. */
  public void open(
      ServerSocketChannel door, Direction way, int targetPort, Supplier<WriteDetector> writes)
      throws IOException {
    door.configureBlocking(false);
    door.register(selector, SelectionKey.OP_ACCEPT, new Door(way, targetPort, writes));
    selector.wakeup();
  }

  /** Closes the doors of a direction. Their ports refuse connections when this returns. */
  void closeDoors(Direction way) {
    changeKeys(key -> {
      if (key.attachment() instanceof Door door && door.way().equals(way)) {
        try {
          key.channel().close();
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    });
  }

  /** Replaces the trouble of a direction. */
  public void trouble(Direction way, Trouble trouble) {
    troubles.put(way, trouble);
    selector.wakeup();
  }

  boolean isCut(Direction way) {
    Trouble trouble = troubles.get(way);
    return trouble != null && trouble.cut();
  }

  boolean wasUsed(Direction way) {
    return used.contains(way);
  }

  /** From its next write on, a connection gets no more bytes in this direction. */
  void loseAnswers(Direction way) {
    losing.add(way);
  }

  /** Passes on what was held back, and closes the connections that have lost answers. */
  public void heal() {
    troubles.clear();
    losing.clear();
    changeKeys(key -> {
      if (key.attachment() instanceof ProxyPort port) {
        port.received().endDelay();
        if (port.received().isMuted()) {
          disconnect(port);
        }
      }
    });
  }

  /** Applies a change to each door and connection on the proxy's thread, and waits for it. */
  private synchronized void changeKeys(Consumer<SelectionKey> change) {
    if (!selector.isOpen()) {
      return;
    }
    FutureTask<Integer> task =
        new FutureTask<>(() -> {
          selector.keys().forEach(change);
          // A closed channel keeps its socket until the next selection.
          return selector.selectNow();
        });
    changes.add(task);
    selector.wakeup();
    try {
      Uninterruptibles.getUninterruptibly(task, CHANGE_SECONDS_MAX, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new IllegalStateException("the proxy on loopback has failed", e);
    }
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
    } catch (ClosedSelectorException | CancelledKeyException e) {
      // It was closed between two looks.
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void serve() {
    while (!changes.isEmpty()) {
      changes.remove().run();
    }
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
      used.add(door.way());
      SocketChannel target = SocketChannel.open();
      target.configureBlocking(false);
      target.setOption(StandardSocketOptions.TCP_NODELAY, true);
      ProxyPort port = ProxyPort.join(selector, opener, target, door.way(), door.writes().get());
      connect(port, new InetSocketAddress(FreePorts.LOOPBACK, door.targetPort()));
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
      port.sent().breakOff();
      return;
    }
    buffer.flip();
    if (port.sent().completesWrite(buffer) && losing.contains(port.received().way())) {
      port.received().mute();
    }
    try {
      port.sent().take(buffer, port.other(), troubles.get(port.sent().way()));
    } catch (IOException e) {
      broken(port.other());
    }
  }

  /** Passes on what this port is to receive, as far as its way allows. */
  private void pass(ProxyPort port) {
    ProxyStream stream = port.received();
    if (!isCut(stream.way())) {
      try {
        stream.pass(port);
      } catch (IOException e) {
        broken(port);
      }
      if (stream.isOver()) {
        held.remove(port);
        if (stream.maybeHalfClose(port)) {
          port.watch();
        } else {
          disconnect(port);
        }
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

  private void disconnect(ProxyPort port) {
    held.remove(port);
    held.remove(port.other());
    port.close();
  }

  /**
   * This end has gone. What was for it is void; that it ended is told to the other as soon as its
   * way is open.
   */
  private void broken(ProxyPort port) {
    port.received().drop();
    port.sent().breakOff();
    held.add(port.other());
  }

  private long waitNanos() {
    long waitNanos = Long.MAX_VALUE;
    for (ProxyPort port : held) {
      if (!isCut(port.received().way())) {
        waitNanos = Math.min(waitNanos, port.received().isOver() ? 0 : port.received().waitNanos());
      }
    }
    return waitNanos;
  }

  /** Closes all ports and connections. May be repeated. */
  @Override
  public synchronized void close() {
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
