// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.loopback;

import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.config.FreePorts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Connects brokers on 127.0.0.1 through a {@link Proxy}, so that their links can fail. Any thread.
 *
 * <p>Each broker has its own door to each peer, and finds it in {@link PeerDoors}. Faults hit
 * clients only if they use the doors from {@link #addClientDoor}.
 */
public final class LoopbackNetwork implements AutoCloseable {
  /** The host number of all clients. Brokers have their ids. */
  public static final int CLIENTS = 0;

  private record ClientDoor(int broker, int port, int targetPort, Supplier<WriteDetector> writes) {}

  private final Proxy proxy = new Proxy();
  private final Map<Integer, Endpoint> brokers = new TreeMap<>();
  private final List<ClientDoor> clientDoors = new ArrayList<>();
  private final Set<Integer> refusing = new HashSet<>();

  /** Links a broker with all earlier ones. Call it before the broker starts. */
  public synchronized void add(int broker, Endpoint internal) throws IOException {
    for (Map.Entry<Integer, Endpoint> peer : brokers.entrySet()) {
      link(new Direction(broker, peer.getKey()), peer.getValue());
      link(new Direction(peer.getKey(), broker), internal);
    }
    brokers.put(broker, internal);
  }

  private void link(Direction way, Endpoint target) throws IOException {
    PeerDoors.add(way.from(), target, open(way, target, () -> WriteDetector.NONE));
  }

  private int open(Direction way, Endpoint target, Supplier<WriteDetector> writes)
      throws IOException {
    ServerSocketChannel door = FreePorts.bind(FreePorts.LOOPBACK);
    proxy.open(door, way, target.port(), writes);
    return FreePorts.of(door);
  }

  /** Returns the address at which clients reach a broker's port through this network. */
  public synchronized Endpoint addClientDoor(
      int broker, Endpoint target, Supplier<WriteDetector> writes) throws IOException {
    int port = open(new Direction(CLIENTS, broker), target, writes);
    clientDoors.add(new ClientDoor(broker, port, target.port(), writes));
    return target.withPort(port);
  }

  /** Makes a broker's client doors refuse connections, as the ports of a dead process do. */
  public synchronized void refuseClients(int broker) {
    refusing.add(broker);
    proxy.closeDoors(new Direction(CLIENTS, broker));
  }

  /** Undoes {@link #refuseClients}. */
  public synchronized void admitClients(int broker) throws IOException {
    if (!refusing.contains(broker)) {
      return;
    }
    for (ClientDoor door : clientDoors) {
      if (door.broker() == broker) {
        ServerSocketChannel channel = ServerSocketChannel.open();
        try {
          channel.bind(new InetSocketAddress(FreePorts.LOOPBACK, door.port()), FreePorts.BACKLOG);
          proxy.open(channel, new Direction(CLIENTS, broker), door.targetPort(), door.writes());
        } catch (IOException e) {
          channel.close();
          refuseClients(broker);
          throw e;
        }
      }
    }
    refusing.remove(broker);
  }

  /** Whether a client has ever connected through a door. */
  public synchronized boolean hasSeenClient() {
    return brokers.keySet().stream()
        .anyMatch(broker -> proxy.wasUsed(new Direction(CLIENTS, broker)));
  }

  /** Replaces the trouble of one direction. */
  public void trouble(Direction way, Trouble trouble) {
    proxy.trouble(way, trouble);
  }

  /** Cuts a broker's links to all other brokers. Clients still reach it. */
  public synchronized void isolate(int broker) {
    split(Set.of(broker), brokers.keySet());
  }

  /** Cuts the links between two groups of brokers, in both directions. */
  public synchronized void split(Set<Integer> some, Set<Integer> others) {
    for (int one : some) {
      for (int other : others) {
        if (one != other) {
          proxy.trouble(new Direction(one, other), Trouble.CUT);
          proxy.trouble(new Direction(other, one), Trouble.CUT);
        }
      }
    }
  }

  public boolean isCut(int from, int to) {
    return proxy.isCut(new Direction(from, to));
  }

  /** Delays all that a broker sends to brokers and clients. Cut links stay cut. */
  public synchronized void delay(int broker, int millis) {
    Stream.concat(Stream.of(CLIENTS), brokers.keySet().stream())
        .filter(to -> !isCut(broker, to))
        .forEach(to -> proxy.trouble(new Direction(broker, to), new Trouble(false, millis, 0)));
  }

  /** Lets clients' writes reach a broker. A connection hears nothing more after its next write. */
  public void loseAnswers(int broker) {
    proxy.loseAnswers(new Direction(broker, CLIENTS));
  }

  /**
   * Ends cuts, delays and the loss of answers. It closes the connections that have lost answers.
   */
  public void heal() {
    proxy.heal();
  }

  @Override
  public synchronized void close() {
    for (int from : brokers.keySet()) {
      brokers.values().forEach(peer -> PeerDoors.remove(from, peer));
    }
    brokers.clear();
    proxy.close();
  }
}
