// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.features;

/**
 * A feature above {@link FeatureLevels#OLDEST}. A cluster enables it when all its brokers have it.
 */
public enum Feature {
  /**
   * A default replication factor is a goal, and a new topic may have followers on drained brokers.
   */
  REPLICATION_GOALS("replication-goals", 6),
  /** A job's row says whether one of its leases has expired. */
  ISOLATED_JOBS("isolated-jobs", 6),
  /** Jobs that wait for a time are stored packed, and do not count for max_open. */
  PARKED_JOBS("parked-jobs", 6),
  /** A partition keeps any number of Kafka producers, until they expire or memory is short. */
  KAFKA_PRODUCER_EXPIRY("kafka-producer-expiry", 6),
  /** A Kafka group remembers which partitions a topic had at its first commit there. */
  KAFKA_TOPIC_STARTS("kafka-topic-starts", 6),
  /** A share group without a dead-letter topic keeps the jobs that have used their attempts. */
  KEPT_JOBS("kept-jobs", 6),
  /** The marks of redriven dead letters may be stored packed. */
  PACKED_MARKS("packed-marks", 6),
  /** A group's offset records from where the group needs tombstones. */
  MISSED_DELETES("missed-deletes", 6),
  /** A look-up of a key asks all partitions. The previous release does not report tombstones. */
  KEY_SEARCH("key-search", 6),
  /** Record ids have a default window, and a topic whose window is off refuses them. */
  DEFAULT_DEDUP("default-dedup", 6),
  /**
   * RedriveDeadLetters can republish, name its consumer group and only validate, and Redrive probes
   * its jobs first. The previous release would ignore the options, and redrive.
   */
  REDRIVE_OPTIONS("redrive-options", 6),
  /** A filter can search. The previous release would ignore those conditions. */
  SEARCH("search", 6);

  private final String apiName;
  private final int level;

  Feature(String apiName, int level) {
    this.apiName = apiName;
    this.level = level;
  }

  public String apiName() {
    return apiName;
  }

  /** Feature level from which it is used. */
  public int level() {
    return level;
  }
}
