// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload;

import dev.almadia.history.PartitionId;
import dev.almadia.history.Recorder;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * State shared by the clients of one run.
 */
final class ClientWorld {
  private final Surroundings surroundings;
  private final Recorder recorder;
  private final TopicBook topics = new TopicBook();
  private final OperationCounts counts = new OperationCounts();
  private final Conduct conduct;
  private final SortedMap<PartitionId, Long> acknowledgedEnds = new TreeMap<>();
  private long sessions;
  private boolean stopping;

  ClientWorld(Surroundings surroundings) {
    this.surroundings = surroundings;
    this.recorder = new Recorder(surroundings::nowNanos);
    this.conduct = new Conduct(surroundings::broken);
  }

  Surroundings surroundings() {
    return surroundings;
  }

  Recorder recorder() {
    return recorder;
  }

  /** The clock of the history. */
  long nowNanos() {
    return surroundings.nowNanos();
  }

  TopicBook topics() {
    return topics;
  }

  OperationCounts counts() {
    return counts;
  }

  Conduct conduct() {
    return conduct;
  }

  /** How many brokers may be given new replicas; at least 1. */
  int activeBrokers() {
    return Math.max(1, surroundings.activeBrokers());
  }

  /** Number of a new session of some client. */
  long newSession() {
    return ++sessions;
  }

  /** No client begins anything new. */
  void stop() {
    stopping = true;
  }

  boolean isStopping() {
    return stopping;
  }

  /** Up to where some client was told that the partition has records. */
  long acknowledgedEnd(PartitionId partition) {
    return acknowledgedEnds.getOrDefault(partition, 0L);
  }

  /** A client was told that records are in a partition. */
  void acknowledged(PartitionId partition, long firstOffset, int records) {
    acknowledgedEnds.merge(partition, firstOffset + records, Math::max);
    surroundings.acknowledged(partition, firstOffset, records);
  }

  /** Of a name that was never used for another topic. */
  long topicId(String topic) {
    return surroundings.topicId(topic).orElseGet(() -> topics.idOf(topic));
  }
}
