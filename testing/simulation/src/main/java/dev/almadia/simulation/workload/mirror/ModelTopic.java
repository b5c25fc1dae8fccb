// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.mirror;

import dev.almadia.v1.Compaction;
import dev.almadia.v1.TopicConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** One topic of the source. A topic that is created again is another one. */
final class ModelTopic {
  /** A group's offset in the first partition; null after its deletion. */
  record Commit(@Nullable Long offset, long timeMs) {}

  final String id;
  final List<SourceLog> logs = new ArrayList<>();
  final SortedMap<String, Commit> commits = new TreeMap<>();
  TopicConfig config;

  /** When it last got other settings or partitions. */
  long changedMs;

  /** The highest offset that the group of its hold has ever committed. */
  long heldFrom;

  /** Whether a gRPC transaction has records for it that have no offsets yet. */
  boolean hasStaged;

  ModelTopic(String id, TopicConfig config, long nowMs) {
    this.id = id;
    this.config = config;
    changedMs = nowMs;
  }

  boolean isCompacted() {
    return config.getCompaction() == Compaction.COMPACTION_ON;
  }

  @Nullable Long offsetOf(String group) {
    Commit commit = commits.get(group);
    return commit == null ? null : commit.offset();
  }
}
