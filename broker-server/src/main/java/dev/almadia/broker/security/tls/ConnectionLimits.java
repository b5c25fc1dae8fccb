// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.config.Setting;
import dev.almadia.broker.core.Caller;
import io.netty.channel.Channel;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Admits the connections of one port. At a limit of the whole port, the oldest unfinished handshake
 * makes room: refusing the newest would let silent sockets lock everyone out. Authenticated
 * principals have {@link FairShares} of the connections. Any thread.
 */
public final class ConnectionLimits {
  /** An unfinished TLS handshake holds memory for a peer that has proved nothing. */
  static final int HANDSHAKES_MAX = 2_048;

  private final long connectionsMax;
  private final int perAddressMax;
  private final int handshakesMax;
  private final Multiset<String> addresses = HashMultiset.create();
  private final Map<Channel, Admitted> connections = new HashMap<>();
  private final Set<Admitted> handshakes = new LinkedHashSet<>();

  /** The handshakes, and the connections that have yet to show credentials. */
  private final Set<Admitted> unproven = new LinkedHashSet<>();

  private final Map<Channel, String> owners = new HashMap<>();
  private final FairShares shares;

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
    this.shares = new FairShares(connectionsMax);
    this.perAddressMax = perAddressMax == 0 ? Integer.MAX_VALUE : perAddressMax;
  }

  /** Returns as many connections as these shares of the heap and of the file descriptors allow. */
  public static int automatic(int files, long heapBytes, int bytesEach) {
    return (int) Math.min(files, heapBytes / bytesEach);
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
    unproven.add(admitted);
    var _ = channel.closeFuture().addListener(closed -> release(admitted));
    if (connections.size() > connectionsMax) {
      closeOldest(unproven, "the port's limit of " + connectionsMax + " connections is reached");
    } else if (handshakes.size() > handshakesMax) {
      closeOldest(handshakes, "too many handshakes are unfinished");
    }
    return connections.containsKey(channel);
  }

  private void closeOldest(Set<Admitted> candidates, String reason) {
    Admitted oldest = candidates.iterator().next();
    release(oldest);
    oldest.close.accept(reason);
  }

  private synchronized void release(Admitted admitted) {
    if (connections.remove(admitted.channel) != null) {
      addresses.remove(admitted.address);
      handshakes.remove(admitted);
      unproven.remove(admitted);
      String owner = owners.remove(admitted.channel);
      if (owner != null) {
        shares.release(owner, 1);
      }
    }
  }

  /** From now on the connection makes room for no other. */
  public synchronized void endHandshake(Channel channel) {
    endTlsHandshake(channel);
    unproven.remove(connections.get(channel));
  }

  /** The connection still makes room on a full port, until a principal claims it. */
  synchronized void endTlsHandshake(Channel channel) {
    handshakes.remove(connections.get(channel));
  }

  /**
   * Counts a connection for its first principal and ends its handshake, unless that one has used up
   * its share. Callers without credentials can fill the port.
   */
  public synchronized boolean tryClaim(Channel channel, String principal) {
    if (connections.containsKey(channel) && !owners.containsKey(channel)) {
      if (!principal.equals(Caller.NOBODY) && !shares.admits(principal, 1)) {
        return false;
      }
      shares.add(principal, 1);
      owners.put(channel, principal);
      endHandshake(channel);
    }
    return true;
  }

  /** Lets health warn when the port is nearly full. */
  public void reportTo(MemoryBounds memory, String port) {
    memory.watch(
        "connections of the " + port + " port",
        "limit the principal's connections with 'almadia quotas set --connections'",
        shares::usage);
  }

  long connectionsMax() {
    return connectionsMax;
  }

  /** The number of admitted connections that are open. */
  public synchronized int connections() {
    return connections.size();
  }
}
