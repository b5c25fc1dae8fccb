// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.sun.management.UnixOperatingSystemMXBean;
import dev.almadia.broker.config.Setting;
import io.netty.channel.Channel;
import java.lang.management.ManagementFactory;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Counts the connections of a port, and those that have not finished their handshake. Any thread.
 */
final class ConnectionLimits {
  /** An unfinished handshake holds memory for a peer that has proved nothing. */
  static final int HANDSHAKES_MAX = 2_048;

  /** Less than a connection needs, so the automatic limit refuses nothing that would have fit. */
  private static final long CONNECTION_HEAP_BYTES = 8 << 10;

  /** Files left for the store and the other ports. */
  private static final long RESERVED_FILES = 4_096;

  private final long connectionsMax;
  private final int perAddressMax;
  private final Multiset<String> addresses = HashMultiset.create();
  private final Set<Channel> handshakes = new LinkedHashSet<>();

  /** Takes the values of max-client-connections and max-connections-per-address. */
  ConnectionLimits(int connectionsMax, int perAddressMax) {
    this.connectionsMax = connectionsMax == 0 ? processCapacity() : connectionsMax;
    this.perAddressMax = perAddressMax == 0 ? Integer.MAX_VALUE : perAddressMax;
  }

  private static long processCapacity() {
    long files =
        ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
            ? system.getMaxFileDescriptorCount()
            : 0;
    long byHeap = Runtime.getRuntime().maxMemory() / CONNECTION_HEAP_BYTES;
    return files <= 0 ? byHeap : Math.min(byHeap, files - Math.min(files / 8, RESERVED_FILES));
  }

  /** Counts a connection until it closes, or returns the setting that has no room for it. */
  synchronized Optional<Setting> admit(Channel channel, String address) {
    if (addresses.count(address) >= perAddressMax) {
      return Optional.of(Setting.MAX_CONNECTIONS_PER_ADDRESS);
    }
    if (addresses.size() >= connectionsMax) {
      return Optional.of(Setting.MAX_CLIENT_CONNECTIONS);
    }
    addresses.add(address);
    var unused = channel.closeFuture().addListener(closed -> release(channel, address));
    return Optional.empty();
  }

  private synchronized void release(Channel channel, String address) {
    addresses.remove(address);
    handshakes.remove(channel);
  }

  /**
   * Returns the oldest handshake if it must make room. Refusing the newest instead would let silent
   * sockets lock everyone out.
   */
  synchronized Optional<Channel> beginHandshake(Channel channel) {
    handshakes.add(channel);
    if (handshakes.size() <= HANDSHAKES_MAX) {
      return Optional.empty();
    }
    Channel oldest = handshakes.iterator().next();
    handshakes.remove(oldest);
    return Optional.of(oldest);
  }

  synchronized void endHandshake(Channel channel) {
    handshakes.remove(channel);
  }
}
