// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/**
 * All metrics of a broker. Meters are registered only through these constants, so the reference
 * page generated from them is complete.
 *
 * <p>Names are API, because dashboards and alerts use them. A released name never changes.
 */
public enum Metric {
  BROKER_REACHABLE(
      Kind.GAUGE,
      "almadia.broker.reachable",
      "",
      "1 if this broker reaches a member of the cluster, or is that member, else 0",
      "peer"),
  METADATA_HAS_LEADER(
      Kind.GAUGE,
      "almadia.metadata.has.leader",
      "",
      "1 if this broker reaches the metadata leader"),
  PARTITIONS(
      Kind.GAUGE,
      "almadia.partitions",
      "partitions",
      "Partitions in the cluster, with coordinators"),
  PARTITIONS_LED(
      Kind.GAUGE, "almadia.partitions.led", "partitions", "Partitions led by this broker"),
  PARTITIONS_WITHOUT_LEADER(
      Kind.GAUGE,
      "almadia.partitions.without.leader",
      "partitions",
      "Partitions in the cluster for which this broker reaches no leader"),
  PARTITIONS_UNDER_REPLICATED(
      Kind.GAUGE,
      "almadia.partitions.under.replicated",
      "partitions",
      "Partitions led by this broker that have too few in-sync replicas"),
  LEADER_CHANGES(
      Kind.COUNTER,
      "almadia.leader.changes",
      "changes",
      "Elections and leader transfers in the cluster that this broker has seen"),
  REPLICAS_DAMAGED(
      Kind.GAUGE, "almadia.replicas.damaged", "replicas", "Damaged replicas on this broker"),
  REPAIRED_ENTRIES(
      Kind.COUNTER,
      "almadia.repaired.entries",
      "",
      "Damaged entries that this broker has replaced by intact copies"),
  REPAIRED_BYTES(
      Kind.COUNTER,
      "almadia.repaired.bytes",
      "bytes",
      "Payloads of the entries that this broker has repaired"),
  OPERATIONS_BLOCKED(
      Kind.GAUGE,
      "almadia.operations.blocked",
      "operations",
      "Operations that need an operator; only the metadata leader counts them"),

  TOPICS(Kind.GAUGE, "almadia.topics", "topics", "Topics in the cluster"),
  TOPICS_OMITTED(
      Kind.GAUGE, "almadia.topics.omitted", "topics", "Topics without series of their own"),
  RECORDS_IN(
      Kind.COUNTER, "almadia.in.records", "records", "Records stored by leaders on this broker"),
  BYTES_IN(
      Kind.COUNTER,
      "almadia.in.bytes",
      "bytes",
      "Bytes of records stored by leaders on this broker"),
  RECORDS_OUT(
      Kind.COUNTER,
      "almadia.out.records",
      "records",
      "Records read for clients from local replicas"),
  BYTES_OUT(
      Kind.COUNTER, "almadia.out.bytes", "bytes", "Bytes read for clients from local replicas"),
  TOPIC_RECORDS_IN(
      Kind.COUNTER, "almadia.topic.in.records", "records", "Records stored, by topic", "topic"),
  TOPIC_BYTES_IN(
      Kind.COUNTER, "almadia.topic.in.bytes", "bytes", "Bytes stored, by topic", "topic"),
  TOPIC_RECORDS_OUT(
      Kind.COUNTER, "almadia.topic.out.records", "records", "Records read, by topic", "topic"),
  TOPIC_BYTES_OUT(
      Kind.COUNTER, "almadia.topic.out.bytes", "bytes", "Bytes read, by topic", "topic"),

  PROCESSORS(Kind.GAUGE, "system.processors", "processors", "Processors that the JVM may use"),
  PROCESS_CPU_TIME(Kind.COUNTER, "process.cpu.seconds", "seconds", "Processor time of the process"),

  GRPC_SERVER_CALLS(
      Kind.TIMER,
      "almadia.grpc.server.calls",
      "seconds",
      "Calls by the status that the client saw; streams count when they end",
      "port",
      "method",
      "status"),

  SHARD_GROUPS(Kind.GAUGE, "almadia.shard.groups", "groups", "Raft groups of the shard", "shard"),
  SHARD_LED_GROUPS(
      Kind.GAUGE, "almadia.shard.led.groups", "groups", "Raft groups led by this broker", "shard"),
  SHARD_SLEEPING_GROUPS(
      Kind.GAUGE,
      "almadia.shard.sleeping.groups",
      "groups",
      "Idle Raft groups, which send no heartbeats",
      "shard"),
  SHARD_MAILBOX_DEPTH(
      Kind.GAUGE,
      "almadia.shard.mailbox.depth",
      "messages",
      "Messages and requests that wait for the shard's thread",
      "shard"),
  SHARD_TURN_MAX(
      Kind.GAUGE,
      "almadia.shard.turn.max.seconds",
      "seconds",
      "Longest turn of the shard's loop in the last 10 seconds",
      "shard"),
  SHARD_COMMIT_MAX(
      Kind.GAUGE,
      "almadia.shard.commit.max.seconds",
      "seconds",
      "Longest time from append to commit in the last 10 seconds",
      "shard"),
  SHARD_TURNS(
      Kind.COUNTER,
      "almadia.shard.turns",
      "turns",
      "Turns of the shard's loop that found work",
      "shard"),
  SHARD_DROPPED_MESSAGES(
      Kind.COUNTER,
      "almadia.shard.dropped.messages",
      "messages",
      "Raft messages dropped because the shard's mailbox was full; their senders repeat them",
      "shard"),
  SHARD_REFUSED_REQUESTS(
      Kind.COUNTER,
      "almadia.shard.refused.requests",
      "requests",
      "Requests refused because the shard's mailbox was full",
      "shard"),
  SHARD_UNSENT_MESSAGES(
      Kind.COUNTER,
      "almadia.shard.unsent.messages",
      "messages",
      "Raft messages not sent because the queue to their broker was full or closed",
      "shard"),
  SHARD_SENT_FRAMES(
      Kind.COUNTER,
      "almadia.shard.sent.frames",
      "frames",
      "Frames of Raft messages handed to the links",
      "shard"),
  SHARD_ROUNDS(
      Kind.COUNTER,
      "almadia.shard.rounds",
      "rounds",
      "Rounds of log changes given to the log writer",
      "shard"),
  SHARD_ROUND_ENTRIES(
      Kind.COUNTER, "almadia.shard.round.entries", "entries", "Log entries in rounds", "shard"),
  SHARD_ROUND_BYTES(
      Kind.COUNTER, "almadia.shard.round.bytes", "bytes", "Bytes of entries in rounds", "shard"),
  SHARD_LATE_TICKS(
      Kind.COUNTER, "almadia.shard.late.ticks", "ticks", "Raft ticks that came late", "shard"),
  SHARD_STALLS(
      Kind.COUNTER,
      "almadia.shard.stalls",
      "stalls",
      "Long pauses after which the shard delayed its elections (GC, suspended machine)",
      "shard"),
  SHARD_COMMITS(Kind.COUNTER, "almadia.shard.commits", "entries", "Committed entries", "shard"),
  SHARD_COMMIT_TIME(
      Kind.COUNTER,
      "almadia.shard.commit.seconds",
      "seconds",
      "Time from append to commit, summed over all committed entries",
      "shard"),

  LOG_WRITES(
      Kind.COUNTER,
      "almadia.log.writes",
      "rounds",
      "Rounds (group commits) written to the journal; one serves all partitions that wait"),
  LOG_SYNCS(Kind.COUNTER, "almadia.log.syncs", "rounds", "Rounds written with fsync"),
  LOG_SYNC_TIME(
      Kind.HISTOGRAM, "almadia.log.sync", "seconds", "Duration of each fsync of the journal"),
  LOG_WRITE_TIME(
      Kind.COUNTER,
      "almadia.log.write.seconds",
      "seconds",
      "Time spent writing rounds, fsync included"),
  LOG_WRITE_MAX(
      Kind.GAUGE,
      "almadia.log.write.max.seconds",
      "seconds",
      "Longest write of a round since the start"),

  STORE_WRITTEN_BYTES(
      Kind.COUNTER, "almadia.store.written.bytes", "bytes", "Bytes written to the journal"),
  STORE_MOVED_BYTES(
      Kind.COUNTER,
      "almadia.store.moved.bytes",
      "bytes",
      "Bytes copied from payload files into RocksDB to free disk space"),
  STORE_SYNC_TIME(
      Kind.COUNTER, "almadia.store.sync.seconds", "seconds", "Time in fsync of the journal"),
  STORE_READ_ENTRIES(
      Kind.COUNTER, "almadia.store.read.entries", "entries", "Log entries read from local storage"),
  STORE_READ_BYTES(
      Kind.COUNTER,
      "almadia.store.read.bytes",
      "bytes",
      "Bytes of entries read from local storage"),
  STORE_CORRUPT_READS(
      Kind.COUNTER,
      "almadia.store.corrupt.reads",
      "reads",
      "Reads that found corrupt data on the disk"),
  SCRUB_BYTES(Kind.COUNTER, "almadia.scrub.bytes", "bytes", "Bytes that the scrub has checked"),
  SCRUB_PROGRESS(
      Kind.GAUGE,
      "almadia.scrub.progress",
      "",
      "Estimated part of the scrub's pass that is done, from 0 to 1"),
  SCRUB_COMPLETED(
      Kind.GAUGE,
      "almadia.scrub.completed.timestamp.seconds",
      "seconds",
      "When the scrub's last complete pass ended, since 1970; 0 if there was none"),
  SCRUB_DAMAGES(
      Kind.COUNTER,
      "almadia.scrub.damages",
      "",
      "Damaged table files, segment files and replicas' payloads that the scrub has found"),

  CERTIFICATE_EXPIRY(
      Kind.GAUGE,
      "almadia.certificate.expiry.seconds",
      "seconds",
      "Time until the certificate in use expires; kind is broker or ca",
      "kind"),
  CERTIFICATE_RELOAD_FAILURES(
      Kind.COUNTER,
      "almadia.certificate.reload.failures",
      "attempts",
      "Checks that found the certificate files unusable"),
  CONNECTIONS_REFUSED(
      Kind.COUNTER,
      "almadia.connections.refused",
      "connections",
      "gRPC connections closed for a limit, a failed handshake or the lack of TLS",
      "port"),
  PEER_SENT_FRAMES(
      Kind.COUNTER, "almadia.peer.sent.frames", "frames", "Frames sent to other brokers"),
  PEER_SENT_BYTES(Kind.COUNTER, "almadia.peer.sent.bytes", "bytes", "Bytes of sent frames"),
  PEER_DROPPED_BATCHES(
      Kind.COUNTER,
      "almadia.peer.dropped.batches",
      "batches",
      "Batches of Raft messages dropped because the queue to a broker was full"),
  PEER_RECEIVED_FRAMES(
      Kind.COUNTER, "almadia.peer.received.frames", "frames", "Frames received from other brokers"),
  PEER_DAMAGED_FRAMES(
      Kind.COUNTER,
      "almadia.peer.damaged.frames",
      "frames",
      "Received frames that failed their checksum; they are sent again"),
  PEER_QUEUED_BYTES(
      Kind.GAUGE,
      "almadia.peer.queued.bytes",
      "bytes",
      "Bytes that wait to be sent to a broker",
      "peer"),
  PEER_CONNECTED(
      Kind.GAUGE,
      "almadia.peer.connected",
      "",
      "1 if the links to and from a broker are up, else 0",
      "peer"),
  DAMAGED_MESSAGES(
      Kind.COUNTER,
      "almadia.damaged.messages",
      "messages",
      "Calls between brokers that failed their checksum; they are retried where that is safe"),

  CACHE_BYTES(
      Kind.GAUGE, "almadia.cache.bytes", "bytes", "Recent entries in memory (tail-cache-bytes)"),
  MEMORY_USED_BYTES(
      Kind.GAUGE,
      "almadia.memory.used.bytes",
      "bytes",
      "Estimated heap that counts toward a memory setting",
      "bound"),
  MEMORY_LIMIT_BYTES(
      Kind.GAUGE,
      "almadia.memory.limit.bytes",
      "bytes",
      "Value of a memory setting, also if it is auto",
      "bound"),
  READ_ALLOCATED_BYTES(
      Kind.COUNTER,
      "almadia.read.allocated.bytes",
      "bytes",
      "Memory allocated for reads from the disk or from other brokers because no buffer could be reused"),
  RAFT_LOADING_BYTES(
      Kind.GAUGE,
      "almadia.raft.loading.bytes",
      "bytes",
      "Memory reserved by running reads for lagging replicas"),
  RAFT_LOADS(
      Kind.COUNTER, "almadia.raft.loads", "reads", "Reads from local storage for lagging replicas"),
  RAFT_REFUSED_LOADS(
      Kind.COUNTER,
      "almadia.raft.refused.loads",
      "reads",
      "Log reads, for a lagging replica or a replay, that waited because too many ran"),
  READ_QUEUE(Kind.GAUGE, "almadia.read.queue", "reads", "Reads that wait for a read thread"),
  READ_ACTIVE(Kind.GAUGE, "almadia.read.active", "threads", "Busy read threads"),
  TIMER_QUEUE(Kind.GAUGE, "almadia.timer.queue", "tasks", "Scheduled timer tasks"),
  INCIDENTS(
      Kind.COUNTER,
      "almadia.incidents",
      "incidents",
      "Unexpected exceptions that the broker has survived; its log has their stack traces"),
  VIEW_LISTENED_GROUPS(
      Kind.GAUGE,
      "almadia.view.listened.groups",
      "partitions",
      "Partitions with waiting long polls or subscriptions"),
  DISK_WAIT(
      Kind.GAUGE,
      "almadia.disk.wait.seconds",
      "seconds",
      "Age of the oldest unfinished write or read of the disk"),
  DISK_STALLED(
      Kind.GAUGE,
      "almadia.disk.stalled",
      "",
      "1 while the disk does not answer and the other brokers' disks do"),
  DISK_SLOW(
      Kind.GAUGE,
      "almadia.disk.slow",
      "",
      "1 while the disk is much slower than the other brokers' disks"),
  DISK_SIZE_BYTES(
      Kind.GAUGE, "almadia.disk.size.bytes", "bytes", "Size of the disk of the data directory"),
  DISK_RESERVE_BYTES(
      Kind.GAUGE,
      "almadia.disk.reserve.bytes",
      "bytes",
      "Free space below which writes are refused"),
  DISK_FREE_BYTES(
      Kind.GAUGE,
      "almadia.disk.free.bytes",
      "bytes",
      "Free space on the disk of the data directory"),

  PRODUCE_TIME(
      Kind.HISTOGRAM,
      "almadia.produce",
      "seconds",
      "Time from accepting a client's batch to acknowledging it, forwarding included"),
  PRODUCE_HELD_BYTES(
      Kind.GAUGE,
      "almadia.produce.held.bytes",
      "bytes",
      "Writes held in memory until they are answered (inflight-bytes)"),
  PRODUCE_DUPLICATES(
      Kind.COUNTER,
      "almadia.produce.duplicates",
      "records",
      "Duplicate records that were not appended, detected by sequence number or record id"),
  PRODUCE_REFUSALS(
      Kind.COUNTER,
      "almadia.produce.refusals",
      "writes",
      "Writes refused by the partition's leader or a schema check, or for lack of memory, disk space or a leader",
      "reason"),
  KAFKA_CONVERTED_BYTES(
      Kind.COUNTER,
      "almadia.kafka.converted.bytes",
      "bytes",
      "Records converted for readers of the other protocol: to kafka or to grpc",
      "to"),
  KAFKA_SENDFILE_BYTES(
      Kind.COUNTER,
      "almadia.kafka.sendfile.bytes",
      "bytes",
      "Records sent straight from their files, because another fetch had just checked them"),
  KAFKA_FETCH_HELD_BYTES(
      Kind.GAUGE,
      "almadia.kafka.fetch.held.bytes",
      "bytes",
      "Records in responses that Kafka consumers have not read yet"),
  PRODUCER_OPENINGS(
      Kind.COUNTER, "almadia.producer.openings", "openings", "Idempotent producers opened"),
  PRODUCERS(
      Kind.GAUGE,
      "almadia.producers",
      "producers",
      "Producers remembered by this broker's replicas, counted once per partition"),
  RECORD_IDS(
      Kind.GAUGE, "almadia.record.ids", "ids", "Record ids remembered by this broker's replicas"),
  RECORD_IDS_DROPPED(
      Kind.COUNTER,
      "almadia.record.ids.dropped",
      "ids",
      "Record ids that topics with the default dedup.window forgot early, because they had no room"),

  SUBSCRIPTIONS(Kind.GAUGE, "almadia.subscriptions", "streams", "Open Subscribe streams"),
  GROUP_LAG_RECORDS(
      Kind.GAUGE,
      "almadia.group.lag.records",
      "records",
      "Records after the committed offsets of a group that this broker coordinates",
      "group",
      "topic"),
  GROUP_LAG_TIME(
      Kind.GAUGE,
      "almadia.group.lag.seconds",
      "seconds",
      "Time by which the group is behind in the topic's slowest partition",
      "group",
      "topic"),
  GROUP_IDLE_TIME(
      Kind.GAUGE,
      "almadia.group.idle.seconds",
      "seconds",
      "Time since the group's last commit in a topic that none of its members reads",
      "group",
      "topic"),
  GROUP_LAGS_OMITTED(
      Kind.GAUGE,
      "almadia.group.lags.omitted",
      "pairs",
      "Pairs of group and topic without lag series"),
  GROUP_SESSIONS(
      Kind.GAUGE, "almadia.group.sessions", "streams", "Open streams of consumer group members"),
  GROUP_STALLED_MEMBERS(
      Kind.GAUGE,
      "almadia.group.stalled.members",
      "members",
      "Members connected to this broker that report a stopped partition, or hold records and have"
          + " shown no progress for a minute"),
  GROUP_DELIVERED_RECORDS(
      Kind.COUNTER,
      "almadia.group.delivered.records",
      "records",
      "Records sent to members of consumer groups"),

  TRANSACTION_STAGED_ENTRIES(
      Kind.GAUGE,
      "almadia.transaction.staged.entries",
      "entries",
      "Batches that are staged in partitions led here"),
  TRANSACTION_STAGED_BYTES(
      Kind.GAUGE,
      "almadia.transaction.staged.bytes",
      "bytes",
      "Size of the batches that are staged in partitions led here"),
  TRANSACTION_OLDEST_STAGED(
      Kind.GAUGE,
      "almadia.transaction.oldest.staged.seconds",
      "seconds",
      "Longest time for which this leader has seen one transaction staged"),
  TRANSACTION_OLDEST_KAFKA(
      Kind.GAUGE,
      "almadia.transaction.oldest.kafka.seconds",
      "seconds",
      "Age of the oldest Kafka transaction that is open in a partition led here"),
  TRANSACTION_UNDELIVERED(
      Kind.GAUGE,
      "almadia.transaction.undelivered",
      "transactions",
      "Committed transactions of coordinators led here that wait for a partition"),
  TRANSACTION_PENDING_TIME(
      Kind.GAUGE,
      "almadia.transaction.pending.seconds",
      "seconds",
      "Longest time for which a coordinator led here has been trying to make committed records visible in a partition"),
  TRANSACTION_EXPIRED(
      Kind.COUNTER,
      "almadia.transaction.expired",
      "transactions",
      "Transactions found past their deadline, counted in each partition led here"),
  TRANSACTION_LOST_RECORDS(
      Kind.COUNTER,
      "almadia.transaction.lost.records",
      "records",
      "Committed records that a partition had lost before they became visible"),
  AUDIT_CHANGES(Kind.COUNTER, "almadia.audit.changes", "calls", "Changes written to the audit log"),
  AUDIT_REFUSALS(
      Kind.COUNTER,
      "almadia.audit.refusals",
      "calls",
      "Calls that security refused, or would refuse once enforced",
      "reason",
      "verdict"),
  AUTHENTICATION_DELAYS(
      Kind.COUNTER,
      "almadia.authentication.delays",
      "calls",
      "Refusals delayed because their address sent many wrong credentials"),
  JWT_KEY_FAILURES(
      Kind.COUNTER,
      "almadia.jwt.key.failures",
      "attempts",
      "Failed attempts to load the JWT issuer's keys"),
  QUOTA_DELAY(
      Kind.COUNTER,
      "almadia.quota.delay.seconds",
      "seconds",
      "Time that calls waited for a rate quota; principal is * for the default quota",
      "principal",
      "quota"),
  QUOTA_REFUSALS(
      Kind.COUNTER,
      "almadia.quota.refusals",
      "calls",
      "Calls refused by a quota on rates, connections or calls",
      "principal",
      "quota"),
  KAFKA_REQUESTS(
      Kind.TIMER,
      "almadia.kafka.requests",
      "seconds",
      "Time to answer requests on the Kafka port, long polls included",
      "api",
      "error"),
  KAFKA_CONNECTIONS(
      Kind.GAUGE, "almadia.kafka.connections", "connections", "Open connections on the Kafka port"),
  KAFKA_HELD_BYTES(
      Kind.GAUGE,
      "almadia.kafka.held.bytes",
      "bytes",
      "Requests and responses that the Kafka port holds"),
  KAFKA_REFUSED(
      Kind.COUNTER,
      "almadia.kafka.refused",
      "connections",
      "Connections that the Kafka port closed because of a bound, a bad request or security",
      "reason"),
  RETENTION_CUTS(
      Kind.COUNTER,
      "almadia.retention.cuts",
      "cuts",
      "Trims by retention in partitions that this broker leads"),
  RETENTION_RECORDS(
      Kind.COUNTER, "almadia.retention.records", "records", "Records removed by retention"),
  RETENTION_BYTES(
      Kind.COUNTER, "almadia.retention.bytes", "bytes", "Bytes of records removed by retention"),
  SEGMENTS(Kind.GAUGE, "almadia.segments", "segments", "Segment files on this broker"),
  SEGMENT_BYTES(
      Kind.GAUGE, "almadia.segment.bytes", "bytes", "Size of the segment files on this broker"),
  OPEN_SEGMENTS(
      Kind.GAUGE,
      "almadia.segments.open",
      "",
      "Open segments, into which busy partitions copy their newest records"),
  OPEN_SEGMENT_BYTES(
      Kind.GAUGE,
      "almadia.segment.open.bytes",
      "bytes",
      "Size of the open segments on this broker"),
  SEGMENTS_MISSING(
      Kind.GAUGE,
      "almadia.segments.missing",
      "segments",
      "Segments of its replicas that this broker has yet to copy"),
  SEGMENTS_LOST(
      Kind.GAUGE,
      "almadia.segments.lost",
      "segments",
      "Missing segments of which no replica has an intact copy"),
  SEGMENTS_DAMAGED(
      Kind.COUNTER,
      "almadia.segments.damaged",
      "segments",
      "Segment files that were found damaged or gone"),
  SEGMENT_WRITTEN_BYTES(
      Kind.COUNTER,
      "almadia.segment.written.bytes",
      "bytes",
      "Bytes written to segment files; job is roll, rewrite or copy",
      "job"),
  SEGMENT_FAILURES(
      Kind.COUNTER,
      "almadia.segment.failures",
      "jobs",
      "Segment rolls and compaction passes that failed in partitions led here"),
  COMPACTION_PASSES(
      Kind.COUNTER,
      "almadia.compaction.passes",
      "passes",
      "Passes of compaction that ended in partitions led here"),
  COMPACTION_RECORDS(
      Kind.COUNTER, "almadia.compaction.records", "records", "Records removed by compaction"),
  COMPACTION_LATE_TIME(
      Kind.GAUGE,
      "almadia.compaction.late.seconds",
      "seconds",
      "Longest time for which compaction has been due in a partition led here"),
  UPLOAD_LATE_TIME(
      Kind.GAUGE,
      "almadia.upload.late.seconds",
      "seconds",
      "Longest time by which the backup lag exceeds tiering.lag plus the interval between manifest uploads"),
  BACKUP_AGE(
      Kind.GAUGE,
      "almadia.backup.age.seconds",
      "seconds",
      "Backup lag: age of the oldest acknowledged record that a restore would lack, of the tiered partitions led here"),
  OBJECT_REQUESTS(
      Kind.COUNTER,
      "almadia.object.requests",
      "",
      "Calls of the object store: put, get, copy, list or delete",
      "call"),
  OBJECT_BYTES(
      Kind.COUNTER,
      "almadia.object.bytes",
      "bytes",
      "Bytes sent to the object store, or received: put or get",
      "call"),
  OBJECT_FAILURES(
      Kind.COUNTER,
      "almadia.object.failures",
      "",
      "Calls of the object store that got no response, or were refused"),
  OBJECTS_LOST(
      Kind.COUNTER,
      "almadia.objects.lost",
      "",
      "Uploaded segments that were found missing or damaged"),
  QUEUE_RECORDS(
      Kind.GAUGE,
      "almadia.queue.records",
      "records",
      "Unfinished records in partitions led here; state is backlog, its parts leased, waiting and dead, or kept for the dead jobs that a share group keeps",
      "group",
      "topic",
      "state"),
  QUEUE_OLDEST_TIME(
      Kind.GAUGE,
      "almadia.queue.oldest.seconds",
      "seconds",
      "Age of the oldest unfinished record in partitions led here",
      "group",
      "topic"),
  QUEUE_DUE_TIME(
      Kind.GAUGE,
      "almadia.queue.oldest.due.seconds",
      "seconds",
      "Time for which the oldest unfinished record in partitions led here has been due",
      "group",
      "topic"),
  QUEUE_READY(
      Kind.GAUGE,
      "almadia.queue.ready.records",
      "records",
      "Records that a worker could lease now in partitions led here; 0 while paused",
      "group",
      "topic"),
  QUEUE_WORKERS(
      Kind.GAUGE,
      "almadia.queue.workers",
      "workers",
      "Workers of the last minute that this broker knows; take the maximum over brokers",
      "group",
      "topic"),
  QUEUE_BLOCKED(
      Kind.GAUGE,
      "almadia.queue.blocked.partitions",
      "partitions",
      "Partitions led here whose queue is held up; cause is open_limit or dead_letters",
      "group",
      "topic",
      "cause"),
  QUEUE_DELIVERIES(
      Kind.COUNTER,
      "almadia.queue.deliveries",
      "records",
      "Records leased by this broker",
      "group",
      "topic"),
  QUEUE_FINISHED(
      Kind.COUNTER,
      "almadia.queue.finished",
      "records",
      "Records finished in partitions led here; how is accepted, dead_lettered, discarded or lost",
      "group",
      "topic",
      "how"),

  SCHEMAS(Kind.GAUGE, "almadia.schemas", "schemas", "Schemas in the registry"),
  SCHEMA_SUBJECTS(
      Kind.GAUGE, "almadia.schema.subjects", "subjects", "Subjects with a live version"),
  SCHEMA_BYTES(Kind.GAUGE, "almadia.schema.bytes", "bytes", "Memory that the registry takes"),
  SCHEMA_LIMIT_BYTES(
      Kind.GAUGE, "almadia.schema.limit.bytes", "bytes", "The setting schema-memory-bytes"),
  MIRROR_LAG_RECORDS(
      Kind.GAUGE,
      "almadia.mirror.lag.records",
      "records",
      "Offsets that the source is known to be ahead, in the partitions that this broker leads",
      "mirror",
      "topic"),
  MIRROR_LAG_SECONDS(
      Kind.GAUGE,
      "almadia.mirror.lag.seconds",
      "seconds",
      "Time by which the partitions led here are behind the source; it rises while the source is unreachable",
      "mirror",
      "topic"),
  MIRROR_STOPPED_PARTITIONS(
      Kind.GAUGE,
      "almadia.mirror.stopped.partitions",
      "partitions",
      "Partitions led here whose mirroring needs an operator; 1 on the metadata leader for any other problem that does, with the topic * if it concerns the whole mirror",
      "mirror",
      "topic"),
  MIRROR_INCOMPLETE_SECONDS(
      Kind.GAUGE,
      "almadia.mirror.incomplete.seconds",
      "seconds",
      "On the metadata leader: how long the copy has lacked records, settings, groups or schemas; the topic * stands for the whole mirror",
      "mirror",
      "topic"),
  MIRROR_BYTES(
      Kind.COUNTER,
      "almadia.mirror.bytes",
      "bytes",
      "Bytes that this broker has copied",
      "mirror",
      "topic");

  public enum Kind {
    /** Only rises; begins at 0 with the process. */
    COUNTER,
    /** A current value. */
    GAUGE,
    /** Number, sum and recent maximum of durations. */
    TIMER,
    /** Number, sum and buckets of durations; see {@link LatencyHistogram}. */
    HISTOGRAM
  }

  private final Kind kind;
  private final String meterName;
  private final String unit;
  private final String description;

  @SuppressWarnings("ImmutableEnumChecker") // List.of cannot be changed.
  private final List<String> labels;

  Metric(Kind kind, String meterName, String unit, String description, String... labels) {
    this.kind = kind;
    this.meterName = meterName;
    this.unit = unit;
    this.description = description;
    this.labels = List.of(labels);
  }

  public Kind kind() {
    return kind;
  }

  /** Name in Micrometer, with dots. */
  public String meterName() {
    return meterName;
  }

  /** Returns the unit; it is empty for a state. */
  public String unit() {
    return unit;
  }

  /** One line for people, served as help text. */
  public String description() {
    return description;
  }

  /** Names of its labels, in the order in which values are given. */
  public List<String> labels() {
    return labels;
  }

  /** The name on /metrics; timers and histograms add suffixes such as _count and _sum. */
  public String servedName() {
    String name = meterName.replace('.', '_');
    return switch (kind) {
      case COUNTER -> name + "_total";
      case GAUGE -> name;
      case TIMER, HISTOGRAM -> name + "_seconds";
    };
  }

  /** A counter that its caller raises. */
  public Counter counter(MeterRegistry meters, String... labelValues) {
    demand(Kind.COUNTER);
    return Counter.builder(meterName)
        .description(description)
        .tags(tags(labelValues))
        .register(meters);
  }

  /** A timer that its caller feeds. */
  public Timer timer(MeterRegistry meters, String... labelValues) {
    demand(Kind.TIMER);
    return Timer.builder(meterName)
        .description(description)
        .tags(tags(labelValues))
        .register(meters);
  }

  /** A gauge whose caller replaces all series at once. {@link #row} makes each series. */
  public MultiGauge rows(MeterRegistry meters) {
    demand(Kind.GAUGE);
    return MultiGauge.builder(meterName).description(description).register(meters);
  }

  /** A series for {@link #rows}; a scrape reads its value. */
  public MultiGauge.Row<?> row(Supplier<Number> value, String... labelValues) {
    return MultiGauge.Row.of(tags(labelValues), value);
  }

  /** A gauge or counter whose value is read when somebody scrapes. */
  public <T> void read(
      MeterRegistry meters, T source, ToDoubleFunction<T> value, String... labelValues) {
    Meter _ = register(meters, source, value, labelValues);
  }

  /** As {@link #read}, for a series that is removed later. */
  public <T> Meter register(
      MeterRegistry meters, T source, ToDoubleFunction<T> value, String... labelValues) {
    if (kind == Kind.COUNTER) {
      return FunctionCounter.builder(meterName, source, value)
          .description(description)
          .tags(tags(labelValues))
          .register(meters);
    } else {
      demand(Kind.GAUGE);
      return Gauge.builder(meterName, source, value)
          .description(description)
          .tags(tags(labelValues))
          .strongReference(true)
          .register(meters);
    }
  }

  private void demand(Kind needed) {
    if (kind != needed) {
      throw new IllegalArgumentException(name() + " is a " + kind + ", not a " + needed);
    }
  }

  private Tags tags(String... values) {
    if (values.length != labels.size()) {
      throw new IllegalArgumentException(name() + " has the labels " + labels);
    }
    Tags tags = Tags.empty();
    for (int i = 0; i < values.length; i++) {
      tags = tags.and(labels.get(i), values[i]);
    }
    return tags;
  }
}
