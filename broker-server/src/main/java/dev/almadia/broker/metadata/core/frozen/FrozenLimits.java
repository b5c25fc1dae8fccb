// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.frozen;

/** Limits on the state that log entries create. They never change; see the package description. */
public final class FrozenLimits {
  /** Partitions of a cluster; a configured limit is checked before proposing. */
  public static final int PARTITIONS_OF_CLUSTER_MAX = 100_000;

  /** Groups of a coordinator: 16 of them hold 160,000, and a list of all is still a few MiB. */
  public static final int GROUPS_OF_COORDINATOR_MAX = 10_000;

  /** Members of a group: each one that comes or goes has the whole group assigned anew. */
  public static final int MEMBERS_OF_GROUP_MAX = 1_000;

  /** Partitions of a group: twice what a broker holds by default; about 2 MiB of state. */
  public static final int PARTITIONS_OF_GROUP_MAX = 20_000;

  /**
   * Kafka's joins and syncs may grow a coordinator's groups, with their offsets, to this size. A
   * checkpoint travels in one message of 16 MiB. Other Raft messages may take 1 MiB of it, and 3
   * MiB are left for transactions.
   */
  public static final long KAFKA_JOIN_BYTES_MAX = 12L << 20;

  /** Kafka's commits may grow the groups to this size. It is lower, so that members can join. */
  public static final long KAFKA_COMMIT_BYTES_MAX = 10L << 20;

  /**
   * Departed members that are remembered, so that their sessions learn the reason. Sessions ask
   * within seconds; a later one is told that it expired.
   */
  public static final int DEPARTED_MEMBERS_MAX = 16;

  /** Resets that a group remembers by their request id: as many as may be repeated at a time. */
  public static final int RESETS_OF_GROUP_MAX = 20;

  /** Topics of which a group remembers the first subscription: twice what a member may name. */
  public static final int SUBSCRIPTION_STARTS_MAX = 2_000;

  /** How long a reset's request id is remembered; far longer than any retry. */
  public static final long RESET_KNOWN_MS = 3_600_000;

  /**
   * Characters of a note of an offset: a note is a hint, such as a host or a checksum, and no place
   * for data.
   */
  public static final int NOTE_CHARS_MAX = 512;

  /**
   * Transient producers that a partition remembers. It remembers as many Kafka producers beside
   * them, until an entry lifts that limit.
   */
  public static final int TRANSIENT_PRODUCERS_MAX = 1_000;

  /**
   * Recent sequence runs that a partition keeps per producer. A producer resends only its
   * unacknowledged window, usually one or two runs. An older duplicate's offset is unknown.
   */
  public static final int RUNS_OF_PRODUCER_MAX = 16;

  /**
   * Recent gapless spans that a partition keeps per producer. A new span starts when a stream
   * starts after records that may or may not have been routed to this partition.
   */
  public static final int SPANS_OF_PRODUCER_MAX = 16;

  /**
   * Most outcomes of transactions that a deciding log holds; each takes 24 bytes of a checkpoint.
   */
  public static final int OUTCOMES_MAX = 200_000;

  /** How long after its deadline the outcome of a transaction is kept. */
  public static final long OUTCOME_KEPT_MS = 600_000;

  /** A log with more outcomes than this forgets them from their deadlines on. */
  public static final int OUTCOMES_KEPT = 50_000;

  /** A coordinator refuses commits while so many committed ranges wait for their partitions. */
  public static final int UNDELIVERED_RANGES_MAX = 50_000;

  /** Most producers of transactions that a coordinator knows by name. */
  public static final int TRANSACTIONAL_PRODUCERS_MAX = 2_000;

  /** At that limit, producers without a note are forgotten if they were idle for so long. */
  public static final long PRODUCER_IDLE_MS = 86_400_000;

  /** Most transactional ids of Kafka producers that a coordinator keeps. */
  public static final int TRANSACTIONAL_IDS_MAX = 20_000;

  /** Most bytes of their names. */
  public static final int TRANSACTIONAL_ID_BYTES_MAX = 2 << 20;

  /** An id is forgotten after so long without a change: Kafka's transactional.id.expiration.ms. */
  public static final long TRANSACTIONAL_ID_IDLE_MS = 604_800_000;

  /**
   * When room is short, a new id replaces one with at most one transaction that was idle for so
   * long.
   */
  public static final long CASUAL_ID_IDLE_MS = 900_000;

  /**
   * When room is short, one entry forgets idle transactional ids whose names have so many bytes.
   */
  public static final int SURPLUS_ID_BYTES = 4_096;

  /** Most partitions and coordinators of one Kafka transaction. */
  public static final int PARTICIPANTS_MAX = 10_000;

  /** Most markers that a coordinator owes, counting those of open transactions. */
  public static final int MARKERS_MAX = 100_000;

  /** Outcomes of Kafka transactions that a coordinator remembers, for markers that were lost. */
  public static final int KAFKA_OUTCOMES_KEPT = 10_000;

  /** Producers whose last marker a participant remembers. */
  public static final int RECENT_MARKERS_MAX = 1_000;

  private FrozenLimits() {}
}
