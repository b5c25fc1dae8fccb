// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import dev.almadia.storage.objects.StoreAddress;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/**
 * The settings of the object store.
 *
 * @param cacheBytes for ranges that readers wait for
 * @param keepMs how long an object stays after the last manifest that needs it
 * @param keepDeletedMs how long the objects of a deleted topic stay
 */
public record ObjectStoreConfig(
    StoreAddress address, long cacheBytes, long keepMs, long keepDeletedMs) {
  /** The folder in the data directory that serves a single broker. */
  static final String FOLDER = "objects";

  /** The defaults of a broker with this data directory. */
  public static ObjectStoreConfig in(Path data) {
    return new ObjectStoreConfig(
        StoreAddress.of(data.resolve(FOLDER)),
        64 << 20,
        TimeUnit.HOURS.toMillis(1),
        TimeUnit.DAYS.toMillis(1));
  }

  /** The shortest time between two manifests of a partition: a minute by default. */
  public long manifestMs() {
    return Math.min(TimeUnit.MINUTES.toMillis(1), keepMs / 10);
  }

  /** How often consumer offsets are saved: every five minutes by default. */
  public long catalogMs() {
    return 5 * manifestMs();
  }
}
