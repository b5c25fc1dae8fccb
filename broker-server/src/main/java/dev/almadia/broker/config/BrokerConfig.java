// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import dev.almadia.v1.BrokerSetting;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Everything that can be set for a broker, checked by {@link ConfigLoader}. {@link Setting} holds
 * names, defaults and descriptions.
 *
 * @param brokerId id, above 0
 * @param data data directory
 * @param network addresses
 * @param kafka the Kafka port
 * @param initialBrokers internal addresses of the brokers that form the cluster, by id; empty if
 *     this one only joins
 * @param join internal addresses of brokers of the cluster to join. A founder asks them too, and
 *     forms no cluster if one of them has one
 * @param zone where the broker stands, such as a rack; empty if none
 * @param logFormat format of the log
 * @param timing ticks and timeouts
 * @param memory bounds in bytes
 * @param threads numbers of threads
 * @param limits what users may ask for
 * @param security certificates and callers
 * @param settings the text and source of each setting, for display
 * @param objects the object store
 * @param scrub the check of all stored bytes
 * @param mirrorSources the directory with the addresses and credentials of mirrors' sources
 * @param volumeMarker the file which records that this broker has had a data directory
 */
public record BrokerConfig(
    int brokerId,
    Path data,
    Network network,
    KafkaConfig kafka,
    SortedMap<Integer, Endpoint> initialBrokers,
    List<Endpoint> join,
    String zone,
    LogFormat logFormat,
    Timing timing,
    Memory memory,
    Threads threads,
    Limits limits,
    SecurityConfig security,
    List<BrokerSetting> settings,
    ObjectStoreConfig objects,
    Scrub scrub,
    @Nullable Path mirrorSources,
    @Nullable Path volumeMarker) {
  /** Copies map and list. */
  public BrokerConfig {
    initialBrokers = Collections.unmodifiableSortedMap(new TreeMap<>(initialBrokers));
    join = List.copyOf(join);
    settings = List.copyOf(settings);
  }

  /** The ports that other machines can reach, each as {@code SETTING=ADDRESS}. */
  public List<String> portsBeyondLoopback() {
    List<String> open = new ArrayList<>();
    BiConsumer<Setting, @Nullable Endpoint> check =
        (setting, address) -> {
          if (address != null && !address.isLoopback()) {
            open.add(setting.key() + "=" + address);
          }
        };
    check.accept(Setting.LISTEN, network.listen());
    check.accept(Setting.INTERNAL_LISTEN, network.internalListen());
    check.accept(Setting.HTTP_LISTEN, network.httpListen());
    kafka.listeners().forEach(listener -> check.accept(Setting.KAFKA_LISTEN, listener.listen()));
    return open;
  }

  public enum LogFormat {
    /** A line of text. */
    TEXT,
    /** A JSON object per line. */
    JSON
  }

  /**
   * The broker listens on these addresses and advertises them.
   *
   * @param listen public gRPC port
   * @param internalListen gRPC port for brokers
   * @param httpListen HTTP port, null if off
   * @param advertise public address told to clients; null: listen, with the port that was bound
   * @param internalAdvertise address told to brokers; null: internalListen, likewise
   * @param httpAccess who may use the API on the HTTP port
   * @param servesReflection whether the public port serves gRPC reflection
   */
  public record Network(
      Endpoint listen,
      Endpoint internalListen,
      @Nullable Endpoint httpListen,
      @Nullable Endpoint advertise,
      @Nullable Endpoint internalAdvertise,
      HttpAccess httpAccess,
      boolean servesReflection) {
    /** Whether other machines can reach a port that serves the API. */
    public boolean isBeyondLoopback() {
      return !listen.isLoopback()
          || !internalListen.isLoopback()
          || (httpListen != null
              && !httpListen.isLoopback()
              && httpAccess.mode() != HttpAccess.Mode.OFF);
    }
  }

  /**
   * Times in milliseconds.
   *
   * @param tickMs length of a Raft tick
   * @param electionTimeoutMs silence after which a replica seeks election
   * @param heartbeatMs pause between heartbeats
   * @param stopMs most time that a graceful stop spends on handing over
   * @param diskStallLimitMs the stall of the disk after which the broker ends; 0: never
   * @param rebuildAfterMs downtime after which a broker's replicas are rebuilt elsewhere; 0: never
   */
  public record Timing(
      int tickMs,
      int electionTimeoutMs,
      int heartbeatMs,
      int stopMs,
      int diskStallLimitMs,
      long rebuildAfterMs) {}

  /**
   * Bounds in bytes.
   *
   * @param tailCacheBytes recent entries of all Raft groups, for tail reads and slow followers
   * @param inflightBytes proposals of all Raft groups that are not committed yet
   * @param peerQueueBytes what waits to be sent to one peer
   * @param memtableBytes a write buffer of the store
   * @param blockCacheBytes blocks that the store read
   * @param schemaBytes all schemas of the registry
   * @param heapBytes the heap that settings with the value {@code auto} divide
   * @param bounds the other {@code *-memory-bytes} settings by name, except those that are {@code
   *     auto}
   */
  public record Memory(
      long tailCacheBytes,
      long inflightBytes,
      long peerQueueBytes,
      long memtableBytes,
      long blockCacheBytes,
      long schemaBytes,
      long heapBytes,
      Map<String, Long> bounds) {
    public Memory {
      bounds = Map.copyOf(bounds);
    }
  }

  /**
   * The pace of the scrub.
   *
   * @param intervalMs from the start of one pass to the next; 0 if the scrub is off
   * @param bytesPerSecond the most that it reads
   */
  public record Scrub(long intervalMs, long bytesPerSecond) {
    /** Once a week. */
    public static final Scrub DEFAULT = new Scrub(604_800_000, 16 << 20);
  }

  /**
   * Numbers of threads.
   *
   * @param shards threads that run Raft groups
   * @param readThreads threads that read from the store for clients
   * @param readQueueMax reads that may wait for them
   */
  public record Threads(int shards, int readThreads, int readQueueMax) {}

  /**
   * These settings limit requests.
   *
   * @param maxPartitions partitions of the cluster
   * @param maxBatchBytes largest batch that a topic may allow
   * @param maxCallsPerConnection calls at once on one connection
   * @param defaultReplicationFactor 0: 3, or the number of brokers if there are fewer
   * @param diskReserveBytes free space below which writes are refused; {@link #DISK_RESERVE_AUTO}
   *     for what the store needs
   * @param catchUpBytesPerSecond read for replicas that are behind, all together; 0: no limit
   * @param maxProducersPerPartition producers that each partition remembers; all of them together,
   *     with the record ids, have to fit into one message between brokers
   * @param maxRecordIdsPerPartition record ids that each partition remembers
   * @param transactionTimeoutMaxMs longest timeout of a transaction
   * @param maxConnections connections on the public port; 0: as many as the process can hold
   * @param maxConnectionsPerAddress connections from one address on the public or Kafka port; 0: no
   *     limit
   * @param segmentBytesPerSecond for compaction and for making segments; 0: no limit
   * @param groupExpiryMs how long a consumer group may be idle before it is deleted; 0: for ever
   */
  public record Limits(
      int maxPartitions,
      int maxBatchBytes,
      int maxCallsPerConnection,
      int defaultReplicationFactor,
      long diskReserveBytes,
      long catchUpBytesPerSecond,
      int maxProducersPerPartition,
      int maxRecordIdsPerPartition,
      int transactionTimeoutMaxMs,
      int maxConnections,
      int maxConnectionsPerAddress,
      long segmentBytesPerSecond,
      int autoCreatePartitions,
      long groupExpiryMs) {

    /** The reserve follows from what is stored. */
    public static final long DISK_RESERVE_AUTO = -1;
  }
}
