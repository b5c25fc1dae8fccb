// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import com.google.protobuf.ByteString;
import dev.almadia.codec.Murmur2;

/**
 * Maps keys to partitions like Kafka's default partitioner: 32-bit murmur2 with the same seed,
 * without the sign bit, modulo the partition count. Brokers use the same mapping when a request
 * names no partition. Stateless and thread-safe.
 */
public final class KeyHash {
  private KeyHash() {}

  /** Returns the partition of a key. {@code partitions} must be at least 1. */
  public static int partition(ByteString key, int partitions) {
    return Murmur2.partition(key, partitions);
  }
}
