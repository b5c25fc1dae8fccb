// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

/** What a group tells without being unpacked. Shard thread only. */
sealed interface StoredGroup permits ConsumerGroup, PackedGroup {
  GroupOffsets offsets();

  /** The principal that last made it grow. */
  String owner();

  /** Milliseconds since 1970. */
  long createTimeMs();

  /** The time of its last commit, or of its creation. */
  default long activeTimeMs() {
    return Math.max(createTimeMs(), offsets().commitTimeMs());
  }
}
