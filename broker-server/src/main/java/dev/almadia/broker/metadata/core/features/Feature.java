// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.features;

/** A feature that a cluster enables only when all its brokers support it. */
public enum Feature {
  /** ResetOffsets with {@code shift} is carried out once for each {@code request_id}. */
  RESET_REQUEST_IDS("reset-request-ids", 1),

  /**
   * The time of a log that is far ahead falls back, and record ids do not age by its jumps.
   * Replicas of older versions would go on with the later time, and remember other record ids.
   */
  LOG_TIME_CORRECTION("log-time-correction", 1),

  /** TransactionService, staged writes and DELIVERY_MODE_EXACTLY_ONCE. */
  TRANSACTIONS("transactions", 1),

  /** The security mode, bindings, API keys, quotas and refused certificates. */
  SECURITY("security", 1),

  /** Partitions can be added to a topic. */
  TOPIC_GROWTH("topic-growth", 1),
  /** The Kafka port, its batches and groups, and replica assignments in CreateTopic. */
  KAFKA("kafka", 1),

  /** Large batches are written to disk once. Earlier versions cannot open such a data directory. */
  PAYLOAD_FILES("payload-files", 1),

  /** A replica fetches a large checkpoint in pieces. */
  LARGE_STATES("large-states", 2),

  /** Topics may allow records and batches of up to 10 MiB. */
  LARGE_BATCHES("large-batches", 2),

  /** Older records move into segments, and topics can be compacted. */
  SEGMENTS("segments", 2),

  /** Kafka's transactions, with their markers and held offsets. */
  KAFKA_TRANSACTIONS("kafka-transactions", 2),

  /** Kafka's group.protocol=consumer, and the configs of groups. */
  KAFKA_CONSUMER_PROTOCOL("kafka-consumer-protocol", 2),

  /** Users with a password. */
  PASSWORDS("passwords", 2),

  /** Kafka's ACLs. */
  ACLS("acls", 2),
  /** Idle Raft groups send no heartbeats. */
  SLEEPING_GROUPS("sleeping-groups", 2),
  /** The metadata has checkpoints, and its log is trimmed. */
  METADATA_CHECKPOINTS("metadata-checkpoints", 2),
  /** Segments can be uploaded, and topics restored from them. */
  OBJECT_STORE("object-store", 2),
  /** Queue groups, their entries, and accepts in transactions. */
  QUEUES("queues", 2),
  /** A move that was planned just before its operation was cancelled does not begin. */
  MOVE_PRECONDITIONS("move-preconditions", 2),
  /** The ids by which Kafka's clients know new topics differ between clusters. */
  UNIQUE_TOPIC_IDS("unique-topic-ids", 3),
  /** ACLs can deny, and name hosts, whole subjects, all users and each operation. */
  FULL_ACLS("full-acls", 3),
  /** A list says how far a pass has looked before that ends, so a restore knows what it lacks. */
  UNFINISHED_PASSES("unfinished-passes", 3),
  /** A restored topic names the manifests that its partitions adopt. */
  PINNED_RESTORES("pinned-restores", 3),
  /** Lists and catalogs record their epochs, which proves whose an object is. */
  LINEAGE("lineage", 3),
  /** A segment's index has a checksum. Earlier versions would roll another file from one log. */
  INDEX_CHECKSUMS("index-checksums", 3),
  /** A partition whose replicas are all lost can be restored in place. */
  PARTITION_RESTORES("partition-restores", 3),
  /** A topic's labels can hold all of Kafka's configs, and long values. */
  LONG_CONFIGS("long-configs", 3),
  /** A negative offset that a Kafka client commits is stored, with its metadata. */
  NEGATIVE_OFFSETS("negative-offsets", 3),
  /** Topics, groups and transactional ids can have longer names. */
  LONG_NAMES("long-names", 3),
  /**
   * Jobs can be postponed and changed. An earlier leader would take a postponement for a failure.
   */
  JOB_CONTROL("job-control", 3),

  /** Record ids remove duplicates also from batches with sequences. */
  NUMBERED_RECORD_IDS("numbered-record-ids", 3),
  /** A damaged replica of the metadata gets a new life. */
  METADATA_REBUILDS("metadata-rebuilds", 3),

  /** Catalogs hold the queue groups. */
  QUEUE_BACKUPS("queue-backups", 3),
  /** An unsafe recovery is bound to disks, and brings back partitions without a survivor. */
  DISK_RECOVERY("disk-recovery", 3),
  /** A forced recovery of the metadata skips the revisions and ids that may have been given. */
  SKIPPED_IDS("skipped-ids", 3),
  /** The replicas of a broker that stays down can be rebuilt on the others. */
  REBUILDS("rebuilds", 3),
  /** A disk that was replaced may return. */
  RETURNING_DISKS("returning-disks", 3),

  /** The schema registry, checked topics, and bindings that name subjects. */
  SCHEMAS("schemas", 3),
  /** Mirrors, their entries with gaps, and copied offsets of groups. */
  MIRRORS("mirrors", 3),
  /** A damaged entry is copied from any replica that has it. */
  ENTRY_REPAIRS("entry-repairs", 4),
  /** A batch that no replica can read can be given up. */
  LOST_BATCHES("lost-batches", 4),
  /** The registry's mode READONLY_OVERRIDE. Earlier versions would take it for READWRITE. */
  READONLY_OVERRIDE("readonly-override", 4),
  /** Encode frames records as Confluent's clients do. Earlier versions would misread some. */
  CONFLUENT_FRAMING("confluent-framing", 4),
  /** Mirrors also copy all topic settings, schemas, queue groups and deletions of groups. */
  WHOLE_MIRRORS("whole-mirrors", 4),
  /** A quota can take the limits that it does not set from the default quota. */
  QUOTA_DEFAULTS("quota-defaults", 4),
  /** Groups, transactional ids, queues and schemas record the principal that they belong to. */
  OWNERS("owners", 4),
  /** An at-most-once member can lower the committed offset to its first unprocessed record. */
  GIVE_BACKS("give-backs", 5),
  /** A group remembers since when it names each topic. */
  SUBSCRIPTION_STARTS("subscription-starts", 5),
  /** Groups that have been idle for long can expire. */
  GROUP_EXPIRY("group-expiry", 5),
  /** The names of producers can be deleted, in partitions and in coordinators. */
  PRODUCER_DELETION("producer-deletion", 5),
  /** A coordinator's leader names the idle transactional ids that a new one replaces. */
  REPLACED_IDS("replaced-ids", 5),
  /** A catalog with many offsets holds its groups compressed. */
  COMPRESSED_CATALOGS("compressed-catalogs", 5),
  /** The manifest of a long list names pages, which hold most of its segments. */
  MANIFEST_PAGES("manifest-pages", 5),
  /** A mirror adopts a topic and gives it the source's settings in one command. */
  ADOPTED_SETTINGS("adopted-settings", 5),
  /** A broker registers the address of each of its Kafka listeners. */
  KAFKA_LISTENERS("kafka-listeners", 5),
  /** The cluster has defaults for new topics, and a topic remembers which of them it took. */
  TOPIC_DEFAULTS("topic-defaults", 5),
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
  /** A look-up of a key asks all partitions. Earlier versions do not report tombstones. */
  KEY_SEARCH("key-search", 6),
  /** Record ids have a default window, and a topic whose window is off refuses them. */
  DEFAULT_DEDUP("default-dedup", 6),
  /**
   * RedriveDeadLetters can republish, name its consumer group and only validate, and Redrive probes
   * its jobs first. Earlier versions would ignore the options, and redrive.
   */
  REDRIVE_OPTIONS("redrive-options", 6);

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
