// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/** Runs all brokers on 127.0.0.1. Every connection goes through a {@link Proxy}. */
final class LoopbackNetwork implements HostNetwork {
  /**
   * Below the ports that systems give to outgoing connections: one of those could else take that of
   * a broker that is down.
   */
  private static final int PORT_MIN = 15_000;

  private static final int PORT_MAX = 32_000;
  private static final int ATTEMPTS = 1_000;

  /** Holds a broker's ports and those of its proxies. */
  private record Ports(
      int open,
      int internal,
      int openBefore,
      int internalBefore,
      int http,
      int kafka,
      int kafkaBefore) {}

  private final Proxy proxy = new Proxy();
  private final SocketOwners owners = new SocketOwners();
  private final Map<Integer, Ports> ports = new ConcurrentHashMap<>();

  @Override
  public String text() {
    return "on loopback";
  }

  @Override
  public void add(int broker) {
    // All are held until all are known, so that they differ.
    try (ServerSocketChannel open = bind();
        ServerSocketChannel internal = bind();
        ServerSocketChannel http = bind();
        ServerSocketChannel kafka = bind()) {
      ServerSocketChannel kafkaBefore = bind();
      ServerSocketChannel openBefore = bind();
      ServerSocketChannel internalBefore = bind();
      ports.put(
          broker,
          new Ports(
              portOf(open),
              portOf(internal),
              portOf(openBefore),
              portOf(internalBefore),
              portOf(http),
              portOf(kafka),
              portOf(kafkaBefore)));
      proxy.open(kafkaBefore, broker, portOf(kafka), port -> CLIENTS);
      proxy.open(openBefore, broker, portOf(open), port -> CLIENTS);
      proxy.open(internalBefore, broker, portOf(internal), owners::ownerOf);
    } catch (IOException e) {
      throw new SiteException("no ports for broker " + broker, e);
    }
  }

  private static ServerSocketChannel bind() throws IOException {
    IOException last = new IOException("none tried");
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      ServerSocketChannel channel = ServerSocketChannel.open();
      int port = ThreadLocalRandom.current().nextInt(PORT_MIN, PORT_MAX);
      try {
        return channel.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 1_000);
      } catch (IOException e) {
        channel.close();
        last = e;
      }
    }
    throw last;
  }

  private static int portOf(ServerSocketChannel channel) throws IOException {
    return ((InetSocketAddress) channel.getLocalAddress()).getPort();
  }

  private Ports ports(int broker) {
    Ports found = ports.get(broker);
    if (found == null) {
      throw new IllegalArgumentException("no broker " + broker);
    }
    return found;
  }

  @Override
  public String address(int broker) {
    return at(ports(broker).openBefore());
  }

  @Override
  public String kafkaAddress(int broker) {
    return at(ports(broker).kafkaBefore());
  }

  @Override
  public String internalAddress(int broker) {
    return at(ports(broker).internalBefore());
  }

  private static String at(int port) {
    return "127.0.0.1:" + port;
  }

  @Override
  public String httpAddress(int broker) {
    return at(ports(broker).http());
  }

  @Override
  public List<String> flags(int broker) {
    return List.of(
        "--listen",
        at(ports(broker).open()),
        "--advertise",
        address(broker),
        "--internal-listen",
        at(ports(broker).internal()),
        "--internal-advertise",
        internalAddress(broker),
        "--kafka-listen",
        at(ports(broker).kafka()),
        "--set",
        "kafka-advertise=" + kafkaAddress(broker),
        "--http-listen",
        httpAddress(broker));
  }

  @Override
  public List<String> entry(int broker) {
    return List.of();
  }

  @Override
  public void running(Map<Integer, Long> processIds) {
    owners.running(processIds);
  }

  @Override
  public boolean canCut() {
    return SocketOwners.canTell();
  }

  @Override
  public boolean canDelay() {
    return canCut();
  }

  @Override
  public boolean canDegrade() {
    return false;
  }

  @Override
  public void cut(int from, int to) {
    proxy.trouble(new Direction(from, to), new ProxyStream.Trouble(true, 0, 0));
  }

  @Override
  public void degrade(int from, int to, double loss, int delayMillis, int jitterMillis) {
    if (loss > 0) {
      throw new IllegalArgumentException("a stream cannot lose packets");
    }
    proxy.trouble(
        new Direction(from, to), new ProxyStream.Trouble(false, delayMillis, jitterMillis));
  }

  @Override
  public void heal() {
    proxy.heal();
  }

  @Override
  public void close() {
    proxy.close();
  }
}
