// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage.objects;

import java.util.List;

/**
 * Stores immutable objects by key. A key is names with slashes between them. Every call blocks, and
 * fails with an {@link ObjectStoreException}. Any thread.
 *
 * <p>A put is atomic and durable when it returns, and later calls see it. A call that fails may
 * still take effect. A bucket times a call out if it falls silent, never because it is slow.
 */
public interface ObjectStore extends AutoCloseable {
  /**
   * An object or a folder in a listing.
   *
   * @param name without its folder; that of a folder ends with a slash
   * @param writtenMs by the store's clock, in milliseconds since 1970
   */
  record Item(String name, long bytes, long writtenMs) {}

  /** Creates a directory store that is missing, even if it has existed before. */
  default void create() {}

  /** The store refuses content that differs from its MD5. */
  void put(String key, Content content);

  /** Exactly this range, which is not empty. */
  byte[] get(String key, long position, int length);

  /** As {@link #get(String, long, int)}, and runs a step whenever a part of the range arrives. */
  default byte[] get(String key, long position, int length, Runnable onBytes) {
    return get(key, position, length);
  }

  void copy(String fromKey, String toKey);

  /** All that lies directly in a folder, by name. The folder is empty text or ends with a slash. */
  List<Item> list(String folder);

  /** Deletes an object if it exists. */
  void delete(String key);

  @Override
  default void close() {}
}
