// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import dev.almadia.broker.config.Setting;
import io.netty.channel.Channel;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Admits the connections of one port. At a limit of the whole port, the oldest unfinished handshake
 * makes room: refusing the newest would let silent sockets lock everyone out. Any thread.
 */
public final class ConnectionLimits {
  /** An unfinished TLS handshake holds memory for a peer that has proved nothing. */
  static final int HANDSHAKES_MAX = 2_048;

  /** Less than a connection needs, so the automatic limit refuses nothing that would have fit. */
  private static final long CONNECTION_HEAP_BYTES = 8 << 10;

  private final long connectionsMax;
  private final int perAddressMax;
  private final int handshakesMax;
  private final Multiset<String> addresses = HashMultiset.create();
  private final Map<Channel, Admitted> connections = new HashMap<>();
  private final Set<Admitted> handshakes = new LinkedHashSet<>();

  private record Admitted(Channel channel, String address, Consumer<String> close) {}

  /**
   * Creates the limits of a port.
   *
   * @param connectionsMax see {@link #automatic}
   * @param perAddressMax 0: no limit
   */
  public ConnectionLimits(int connectionsMax, int perAddressMax, boolean hasTls) {
    this.handshakesMax = hasTls ? HANDSHAKES_MAX : Integer.MAX_VALUE;
    this.connectionsMax = connectionsMax;
    this.perAddressMax = perAddressMax == 0 ? Integer.MAX_VALUE : perAddressMax;
  }

  /** Returns as many connections as the heap and this share of the file descriptors allow. */
  static int automatic(int files) {
    return (int) Math.min(files, Runtime.getRuntime().maxMemory() / CONNECTION_HEAP_BYTES);
  }

  /**
   * Counts a connection until it closes, and its handshake until {@link #endHandshake}.
   *
   * @param close gets the reason if the connection is refused, or later must make room; it must not
   *     block
   * @return whether the connection is admitted
   */
  public synchronized boolean admit(Channel channel, String address, Consumer<String> close) {
    if (addresses.count(address) >= perAddressMax) {
      close.accept("the limit " + Setting.MAX_CONNECTIONS_PER_ADDRESS.key() + " is reached");
      return false;
    }
    Admitted admitted = new Admitted(channel, address, close);
    addresses.add(address);
    connections.put(channel, admitted);
    handshakes.add(admitted);
    var unused = channel.closeFuture().addListener(closed -> release(admitted));
    if (connections.size() > connectionsMax) {
      closeOldestHandshake("the port's limit of " + connectionsMax + " connections is reached");
    } else if (handshakes.size() > handshakesMax) {
      closeOldestHandshake("too many handshakes are unfinished");
    }
    return connections.containsKey(channel);
  }

  private void closeOldestHandshake(String reason) {
    Admitted oldest = handshakes.iterator().next();
    release(oldest);
    oldest.close.accept(reason);
  }

  private synchronized void release(Admitted admitted) {
    if (connections.remove(admitted.channel) != null) {
      addresses.remove(admitted.address);
      handshakes.remove(admitted);
    }
  }

  /** From now on the connection makes room for no other. */
  public synchronized void endHandshake(Channel channel) {
    handshakes.remove(connections.get(channel));
  }

  /** The number of admitted connections that are open. */
  public synchronized int connections() {
    return connections.size();
  }
}
