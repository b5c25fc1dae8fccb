// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the process that opened a loopback connection, using {@code /proc}, since all have the same
 * address. Any thread.
 */
final class SocketOwners {
  private static final Path PROC = Path.of("/proc");

  private volatile Map<Integer, Long> processIds = Map.of();

  static boolean canTell() {
    return Files.isReadable(PROC.resolve("self/net/tcp"));
  }

  /** Replaces whom to look for: process ids by broker. */
  void running(Map<Integer, Long> newProcessIds) {
    processIds = newProcessIds;
  }

  /** The broker whose socket has this local port; {@link Network#CLIENTS} if none has. */
  int ownerOf(int port) {
    try {
      Optional<String> inode = inodeOf("tcp", port);
      if (inode.isEmpty()) {
        inode = inodeOf("tcp6", port);
      }
      if (inode.isPresent()) {
        String link = "socket:[" + inode.get() + "]";
        for (Map.Entry<Integer, Long> broker : processIds.entrySet()) {
          if (holds(broker.getValue(), link)) {
            return broker.getKey();
          }
        }
      }
    } catch (IOException e) {
      // The opener has gone already.
    }
    return Network.CLIENTS;
  }

  private static Optional<String> inodeOf(String table, int port) throws IOException {
    Path file = PROC.resolve("self/net").resolve(table);
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    String ending = String.format(Locale.ROOT, ":%04X", port);
    // Number, local address, remote address, state, queues, timer, retransmits, user, timeout,
    // inode.
    return Files.readAllLines(file).stream()
        .map(line -> line.strip().split("\\s+"))
        .filter(fields -> fields.length > 9 && fields[1].endsWith(ending) && !fields[9].equals("0"))
        .map(fields -> fields[9])
        .findFirst();
  }

  private static boolean holds(long processId, String link) {
    try (DirectoryStream<Path> files =
        Files.newDirectoryStream(PROC.resolve("" + processId).resolve("fd"))) {
      for (Path file : files) {
        if (isLinkTo(file, link)) {
          return true;
        }
      }
    } catch (IOException e) {
      // That process has ended.
    }
    return false;
  }

  private static boolean isLinkTo(Path file, String link) {
    try {
      return Files.readSymbolicLink(file).toString().equals(link);
    } catch (IOException e) {
      // Closed since it was listed.
      return false;
    }
  }
}
