// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.cluster.membership.SecurityState;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.core.StartupException;
import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.DirectoryPreview;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * Refuses a start that would expose the data or run without it. Any thread.
 *
 * <p>The rules run before the data directory is opened, and change nothing. So the previous release
 * can still start a broker that was refused during an upgrade.
 */
final class StartRules {
  private StartRules() {}

  /**
   * Checks the settings against the data directory.
   *
   * @return false if the directory cannot be read, so that only the settings were checked
   */
  static boolean check(BrokerConfig config) throws StartupException {
    DirectoryPreview directory;
    try {
      directory = DirectoryPreview.of(config.data());
    } catch (IOException _) {
      checkPorts(config);
      return false;
    }
    checkVolume(config, directory);
    checkSecurity(config, directory);
    return true;
  }

  /**
   * A volume that is not mounted looks like a new disk. Without a record elsewhere, a broker that
   * has no peers would form a new cluster, whose records vanish when the volume returns.
   */
  private static void checkVolume(BrokerConfig config, DirectoryPreview directory)
      throws StartupException {
    Path marker = config.volumeMarker();
    if (marker != null && !directory.isUsed() && !Files.notExists(marker)) {
      throw new StartupException(
          "data directory "
              + config.data()
              + " has no data, but this broker has run before: mount its volume, or correct the setting data; to start on a new disk, delete "
              + marker);
    }
  }

  /** Creates the file of the setting volume-marker. Call it when the data directory exists. */
  static void markVolume(BrokerConfig config) {
    Path marker = config.volumeMarker();
    if (marker == null || Files.exists(marker)) {
      return;
    }
    try {
      Files.writeString(
          marker,
          "While this file exists, the broker refuses to start on an empty data directory.\n",
          StandardOpenOption.CREATE,
          StandardOpenOption.SYNC);
    } catch (IOException e) {
      throw new StoreException(
          StoreException.Reason.IO,
          "cannot create "
              + marker
              + " ("
              + e
              + "): set volume-marker to a file in a directory that the broker may write to",
          e);
    }
  }

  private static void checkSecurity(BrokerConfig config, DirectoryPreview directory)
      throws StartupException {
    boolean hasCerts = config.security().certs() != null;
    if (directory.isSecured() && !hasCerts) {
      throw new StartupException(
          "data directory "
              + config.data()
              + " belongs to a cluster that enforces security: set certs to this broker's certificates");
    }
    checkPorts(config);
    // Whoever gives a broker certificates expects security, also on loopback.
    if (hasCerts
        && !config.security().insecure()
        && directory.hasEntered()
        && !directory.isSecured()
        && !directory.hasNote(SecurityState.LOWERED_NOTE)) {
      throw new StartupException(
          "data directory "
              + config.data()
              + " belongs to a cluster that does not enforce security, so anyone could read and delete all data despite certs:"
              + " set insecure to true until 'almadia security enforce' has reached this broker; see 'almadia explain OPEN_TO_NETWORK'");
    }
  }

  private static void checkPorts(BrokerConfig config) throws StartupException {
    List<String> open = config.portsBeyondLoopback();
    if (!open.isEmpty() && config.security().certs() == null && !config.security().insecure()) {
      throw new StartupException(
          "other machines could reach this broker without credentials ("
              + String.join(", ", open)
              + "): set certs to enforce security, or set insecure to true if you trust the network; see 'almadia explain OPEN_TO_NETWORK'");
    }
  }
}
