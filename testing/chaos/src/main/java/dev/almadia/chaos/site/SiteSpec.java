// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The brokers to run and their directory.
 *
 * @param brokers how many form the cluster; their ids begin at 1
 * @param directory gets their data and logs; made if it is not there. The logs stay
 * @param command the broker command, {@code almadia server} with any common flags
 * @param environment additional environment variables for the brokers
 * @param keepData whether to keep their data for diagnosis
 * @param certificates null for a cluster without security
 * @param hasObjectStore whether the brokers share an object store
 */
public record SiteSpec(
    int brokers,
    Path directory,
    List<String> command,
    Map<String, String> environment,
    boolean keepData,
    @Nullable Certificates certificates,
    boolean hasObjectStore) {
  public SiteSpec {
    if (brokers < 1 || brokers > Site.BROKERS_MAX) {
      throw new IllegalArgumentException("brokers: 1 to " + Site.BROKERS_MAX + ", not " + brokers);
    }
    if (command.isEmpty()) {
      throw new IllegalArgumentException("no command");
    }
    directory = directory.toAbsolutePath().normalize();
    command = List.copyOf(command);
    environment = Map.copyOf(environment);
  }

  /** Without more environment; the data does not stay. */
  public static SiteSpec of(int brokers, Path directory, List<String> command) {
    return new SiteSpec(brokers, directory, command, Map.of(), false, null, false);
  }
}
