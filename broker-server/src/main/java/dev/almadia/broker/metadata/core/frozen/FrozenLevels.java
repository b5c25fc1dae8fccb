// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.frozen;

/**
 * The feature levels at which a rule for applying the metadata log or a checkpoint begins. A stored
 * log may begin at any level, so each rule keeps its old behavior below its level.
 */
public final class FrozenLevels {
  /** Removing a broker refuses its certificate. */
  public static final int REFUSED_CERTIFICATES = 1;

  /** The metadata has checkpoints, and its log is trimmed. */
  public static final int CHECKPOINTS = 2;

  /** A topic's name may have 249 characters instead of 200. */
  public static final int LONG_TOPIC_NAMES = 3;

  /** The ids by which Kafka's clients know new topics differ between clusters. */
  public static final int UNIQUE_TOPIC_IDS = 3;

  /** A replaced disk is remembered and may return, instead of being given up. */
  public static final int RETURNING_DISKS = 3;

  /** A forced recovery of the metadata skips the revisions and ids that may have been given. */
  public static final int SKIPPED_IDS = 3;

  /** A lost replica of the metadata gets its next life. */
  public static final int METADATA_REBUILDS = 3;

  /** A broker's registration keeps the addresses of its Kafka listeners. */
  public static final int KAFKA_LISTENERS = 5;

  /** Existing topics get replication goals, and new ones may have replicas on drained brokers. */
  public static final int REPLICATION_GOALS = 6;

  private FrozenLevels() {}
}
