// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.loopback;

import dev.almadia.broker.config.Endpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Tells a broker in a {@link LoopbackNetwork} through which door it reaches a peer. All other
 * brokers connect directly. Any thread.
 *
 * <p>Brokers advertise and store only their real addresses, so their data outlives a network.
 */
public final class PeerDoors {
  /** Names the file that lists the doors of a network in another process. */
  private static final String VARIABLE = "ALMADIA_LOOPBACK_DOORS";

  /** The ports of this process's doors, by {@link #key}. */
  private static final Map<String, Integer> PORTS = new ConcurrentHashMap<>();

  private PeerDoors() {}

  /** Returns the address that a broker dials. The host stays, because TLS checks it. */
  public static Endpoint route(int from, Endpoint peer) {
    String key = key(from, peer);
    String file = System.getenv(VARIABLE);
    if (file == null) {
      return peer.withPort(PORTS.getOrDefault(key, peer.port()));
    }
    // The file is read each time, because it grows when a broker is added.
    try (Stream<String> lines = Files.lines(Path.of(file))) {
      return lines
          .filter(line -> line.startsWith(key))
          .findFirst()
          .map(line -> peer.withPort(Integer.parseInt(line.substring(key.length()))))
          .orElse(peer);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the file in " + VARIABLE, e);
    }
  }

  /**
   * Writes this process's doors to a file, and returns the environment of brokers that use them.
   */
  public static Map<String, String> export(Path file) throws IOException {
    Path next = file.resolveSibling(file.getFileName() + ".next");
    Files.write(
        next, PORTS.entrySet().stream().map(door -> door.getKey() + door.getValue()).toList());
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    return Map.of(VARIABLE, file.toString());
  }

  static void add(int from, Endpoint peer, int port) {
    PORTS.put(key(from, peer), port);
  }

  static void remove(int from, Endpoint peer) {
    PORTS.remove(key(from, peer));
  }

  private static String key(int from, Endpoint peer) {
    return from + " " + peer + " ";
  }
}
