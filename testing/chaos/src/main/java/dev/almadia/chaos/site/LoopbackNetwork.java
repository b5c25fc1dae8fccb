// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.channels.ServerSocketChannel;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Runs all brokers on 127.0.0.1. Every connection goes through a {@link Proxy}. */
final class LoopbackNetwork implements HostNetwork {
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
              FreePorts.of(open),
              FreePorts.of(internal),
              FreePorts.of(openBefore),
              FreePorts.of(internalBefore),
              FreePorts.of(http),
              FreePorts.of(kafka),
              FreePorts.of(kafkaBefore)));
      proxy.open(kafkaBefore, broker, FreePorts.of(kafka), port -> CLIENTS);
      proxy.open(openBefore, broker, FreePorts.of(open), port -> CLIENTS);
      proxy.open(internalBefore, broker, FreePorts.of(internal), owners::ownerOf);
    } catch (IOException e) {
      throw new SiteException("no ports for broker " + broker, e);
    }
  }

  private static ServerSocketChannel bind() throws IOException {
    return FreePorts.bind(InetAddress.getLoopbackAddress());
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

  @Override
  public String clientsHost() {
    return "127.0.0.1";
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
