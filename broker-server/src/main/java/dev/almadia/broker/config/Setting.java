// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** A broker setting with its key, default and help text. */
public enum Setting {
  BROKER_ID("broker-id", "", "id of this broker in the cluster, above 0"),
  DATA("data", "", "data directory"),
  VOLUME_MARKER(
      "volume-marker",
      "",
      "file outside the data's volume, created at the first start; while it exists, the broker refuses an empty data directory"),
  LISTEN("listen", "127.0.0.1:9400", "public gRPC address; port 0 lets the system choose"),
  INTERNAL_LISTEN("internal-listen", "127.0.0.1:9401", "gRPC address for the other brokers"),
  HTTP_LISTEN(
      "http-listen", "127.0.0.1:9402", "HTTP address for console, API, metrics and health, or off"),
  HTTP_API(
      "http-api",
      "auto",
      "API and console on the HTTP port: on, read or off; auto: on if http-listen is loopback or security is enforced"),
  HTTP_ORIGINS(
      "http-origins",
      "",
      "other sites whose pages may call the HTTP API: https://app.example.org,…"),
  HTTP_HOSTS(
      "http-hosts",
      "",
      "further host names under which the HTTP port is reached: almadia.example.org,*.example.net,…"),
  SCHEMA_REGISTRY(
      "schema-registry",
      "auto",
      "Confluent's schema registry API on the HTTP port: on, read or off; auto: as http-api"),
  GRPC_REFLECTION(
      "grpc-reflection",
      "on",
      "whether the public port describes its API to tools such as grpcurl: on or off"),
  ADVERTISE("advertise", "", "public address advertised to clients; default: listen"),
  INTERNAL_ADVERTISE(
      "internal-advertise", "", "internal address advertised to brokers; default: internal-listen"),
  KAFKA_LISTEN(
      "kafka-listen",
      "off",
      "address for clients that speak Kafka's protocol, or off; several listeners: NAME=HOST:PORT,…"),
  KAFKA_ADVERTISE(
      "kafka-advertise",
      "",
      "address advertised to Kafka's clients, or NAME=HOST:PORT,… by listener; default: kafka-listen"),
  KAFKA_ROUTE(
      "kafka-route",
      "leaders",
      "leaders: Kafka's clients connect to each leader; proxy: they need only kafka-advertise; or NAME=ROUTE,… by listener"),
  KAFKA_PLAINTEXT_LISTENERS(
      "kafka-plaintext-listeners",
      "",
      "Kafka listeners of a secured cluster that take SCRAM without TLS: NAME,…; default names a listener without a name"),
  KAFKA_SENDFILE(
      "kafka-sendfile",
      "on",
      "on: recently verified records go to Kafka clients with sendfile (zero copy); off: each fetch verifies their checksums"),
  KAFKA_AUTO_CREATE_PARTITIONS(
      "kafka-auto-create-partitions",
      "0",
      "partitions of a topic that is created when a Kafka client asks for it; 0: none is created"),
  AUTO_CREATE_PARTITIONS(
      "auto-create-partitions",
      "0",
      "partitions of a topic that is created at its first use over gRPC or HTTP, while security is off; 0: none is created"),
  KAFKA_FIRST_NODE_ID(
      "kafka-first-node-id",
      "1",
      "id of broker 1 for Kafka's clients, 0 or 1; the others follow. The same on all brokers"),
  KAFKA_SESSION_TIMEOUT_MIN_MS(
      "kafka-session-timeout-min-ms",
      "6000",
      "shortest session timeout that a Kafka consumer may ask for"),
  KAFKA_TRANSACTION_TIMEOUT_MAX_MS(
      "kafka-transaction-timeout-max-ms",
      "3600000",
      "longest transaction timeout that a Kafka producer may ask for"),
  INITIAL_BROKERS(
      "initial-brokers",
      "",
      "brokers that form the cluster: 1=host:internalport,2=…; the same on all. Others join them"),
  JOIN(
      "join",
      "",
      "brokers of the cluster to join, host:internalport. Initial brokers contact them before forming a new one"),
  ZONE("zone", "", "rack or availability zone; replicas of a partition are spread over zones"),
  CERTS("certs", "", "directory with ca.crt, tls.crt and tls.key; turns on TLS on all ports"),
  INSECURE(
      "insecure",
      "false",
      "while security is not enforced, this allows ports beyond loopback, the setting certs, and the restore of a secured cluster; a new cluster then starts with security off"),
  ADMINS("admins", SecurityConfig.ADMIN_DEFAULT, "principals that are always administrators"),
  BROKER_NAMES(
      "broker-names",
      SecurityConfig.BROKER_PREFIX + "*",
      "certificate names that are brokers: URIs or cn:NAME, each with an optional * at its end"),
  JWT_ISSUER("jwt-issuer", "", "issuer (iss) of accepted JWTs; without it, JWTs are refused"),
  JWT_AUDIENCE("jwt-audience", "", "audience (aud) that JWTs must have"),
  JWT_KEYS(
      "jwt-keys",
      "",
      "file or https URL of the issuer's keys (JWKS); default: found by OpenID discovery"),
  JWT_CONSOLE_CLIENT(
      "jwt-console-client", "", "OAuth client id with which the console logs in at the issuer"),
  JWT_SCOPE(
      "jwt-scope", "openid", "scopes that the console asks the issuer for, such as: openid groups"),
  JWT_GROUPS_CLAIM(
      "jwt-groups-claim",
      "groups",
      "claim with a JWT's groups: its name, or a path such as realm_access.roles"),
  JWT_CA(
      "jwt-ca",
      "",
      "file with the CA of the issuer's https certificate; default: the JVM's trust store"),
  METRICS_OPEN(
      "metrics-open", "false", "whether /metrics needs no credentials when security is enforced"),
  LOG_FORMAT("log-format", "text", "text or json"),
  TICK_MS("tick-ms", "50", "length of a Raft tick"),
  ELECTION_TIMEOUT_MS(
      "election-timeout-ms",
      "1000",
      "time without a message from the leader before a replica starts an election"),
  HEARTBEAT_MS("heartbeat-ms", "100", "interval between Raft heartbeats"),
  STOP_MS(
      "stop-ms", "5000", "maximum time that a graceful stop spends on transferring leaderships"),
  DISK_STALL_LIMIT_MS(
      "disk-stall-limit-ms",
      "60000",
      "time after which the broker exits if its disk does not answer and the others' disks do; 0: never"),
  TAIL_CACHE_BYTES(
      "tail-cache-bytes", "16MiB", "cache of recent log entries, shared by all partitions"),
  SCHEMA_MEMORY_BYTES(
      "schema-memory-bytes",
      "128MiB",
      "limit of all registered schemas, which each broker holds in its heap"),
  STATE_MEMORY_BYTES(
      "state-memory-bytes",
      "auto",
      "heap that groups, producers, transactions, jobs and definitions of topics share"),
  GROUP_MEMORY_BYTES("group-memory-bytes", "auto", "cap for consumer groups and their offsets"),
  PRODUCER_MEMORY_BYTES("producer-memory-bytes", "auto", "cap for producers and record ids"),
  TRANSACTION_MEMORY_BYTES(
      "transaction-memory-bytes", "auto", "cap for transactions and transactional ids"),
  JOB_MEMORY_BYTES("job-memory-bytes", "auto", "cap for unfinished and delayed jobs"),
  METADATA_MEMORY_BYTES(
      "metadata-memory-bytes", "auto", "cap for definitions of topics and queues"),
  CALL_MEMORY_BYTES("call-memory-bytes", "auto", "heap for open calls, streams and sessions"),
  REQUEST_MEMORY_BYTES("request-memory-bytes", "auto", "heap for requests in progress"),
  RESPONSE_MEMORY_BYTES(
      "response-memory-bytes", "auto", "heap for responses that clients have not read"),
  PEER_MEMORY_BYTES("peer-memory-bytes", "auto", "heap for the send queues to all other brokers"),
  CACHE_MEMORY_BYTES(
      "cache-memory-bytes", "auto", "heap for parsed schemas, segment indexes and read buffers"),
  INFLIGHT_BYTES(
      "inflight-bytes", "64MiB", "memory for uncommitted writes, shared by all partitions"),
  PEER_QUEUE_BYTES("peer-queue-bytes", "32MiB", "size of the send queue to each other broker"),
  MEMTABLE_BYTES("memtable-bytes", "32MiB", "size of one RocksDB write buffer"),
  BLOCK_CACHE_BYTES("block-cache-bytes", "64MiB", "size of RocksDB's read cache"),
  SHARDS("shards", "0", "threads that run Raft groups; 0: half of the processors"),
  READ_THREADS("read-threads", "4", "threads that read from local storage for clients"),
  READ_QUEUE_MAX("read-queue-max", "1000", "maximum number of reads that wait for a read thread"),
  MAX_PARTITIONS("max-partitions", "10000", "maximum number of partitions in the cluster"),
  MAX_BATCH_BYTES("max-batch-bytes", "10MiB", "largest batch that a topic may allow"),
  MAX_PRODUCERS_PER_PARTITION(
      "max-producers-per-partition", "100000", "named producers that each partition remembers"),
  MAX_RECORD_IDS_PER_PARTITION(
      "max-record-ids-per-partition",
      "200000",
      "record ids that each partition remembers for its dedup.window"),
  GROUP_EXPIRY_MS(
      "group-expiry-ms",
      "0",
      "deletes a consumer group that has had no members and no commit for this long; 0 never does"),
  TRANSACTION_TIMEOUT_MAX_MS(
      "transaction-timeout-max-ms", "900000", "longest timeout that a transaction may ask for"),
  MAX_CALLS_PER_CONNECTION(
      "max-calls-per-connection",
      "1000",
      "maximum number of concurrent calls on one client connection"),
  MAX_CLIENT_CONNECTIONS(
      "max-client-connections",
      "0",
      "maximum number of connections on the public port; 0: as many as open files and heap allow"),
  MAX_CONNECTIONS_PER_ADDRESS(
      "max-connections-per-address",
      "0",
      "maximum number of connections from one IP address on the public or Kafka port; 0: no limit"),
  DEFAULT_REPLICATION_FACTOR(
      "default-replication-factor",
      "0",
      "replication factor of topics created without one, as soon as there are enough brokers; 0: 3"),
  REBUILD_AFTER_MS(
      "rebuild-after-ms",
      "0",
      "how long a broker may be down before its replicas are rebuilt on the others; 0: never"),
  CATCH_UP_RATE(
      "catch-up-rate",
      "100MiB",
      "bytes per second that the broker reads for lagging replicas; 0: no limit"),
  SEGMENT_RATE(
      "segment-rate",
      "100MiB",
      "bytes per second that the broker spends on compaction and on making segments from stored records, for all its replicas, followers too; 0: no limit"),
  MIRROR_SOURCES(
      "mirror-sources",
      "",
      "directory with a file NAME.properties for each source of a mirror that needs TLS or credentials"),
  SCRUB_INTERVAL_MS(
      "scrub-interval-ms",
      "604800000",
      "how often all data on the disk and in the object store is read, to find damage; 0: never"),
  SCRUB_RATE(
      "scrub-rate",
      "16MiB",
      "most bytes per second that the scrub reads from the disk; the object store gets a sixteenth of that"),
  OBJECT_STORE(
      "object-store",
      "",
      "where topics with tiering upload: s3://BUCKET/PREFIX or file:DIRECTORY; by default objects/ in the data directory"),
  OBJECT_ENDPOINT(
      "object-endpoint",
      "",
      "URL of an object store other than Amazon S3, such as https://s3.example.org"),
  OBJECT_REGION("object-region", "", "region of the bucket; us-east-1 if only an endpoint is set"),
  OBJECT_CREDENTIALS(
      "object-credentials",
      "",
      "where the bucket's credentials come from, with no fallback: file:PATH, env, web-identity, container or instance"),
  OBJECT_ADDRESSING(
      "object-addressing",
      "",
      "where requests name the bucket: path or virtual-host; by default path if an endpoint is set"),
  OBJECT_ENCRYPTION(
      "object-encryption",
      "",
      "server-side encryption to ask for: s3, kms or kms:KEY; by default the bucket decides"),
  OBJECT_TLS_CA(
      "object-tls-ca",
      "",
      "file with the CA of the object store's https certificate, trusted besides the JVM's trust store"),
  OBJECT_CACHE_BYTES("object-cache-bytes", "64MiB", "memory for reads from the object store"),
  OBJECT_KEEP_MS(
      "object-keep-ms",
      "3600000",
      "how long trimmed and replaced segments stay in the object store"),
  OBJECT_KEEP_DELETED_MS(
      "object-keep-deleted-ms",
      "86400000",
      "how long a deleted topic can be restored from the object store"),
  DISK_RESERVE_BYTES(
      "disk-reserve-bytes",
      "auto",
      "free space below which writes are refused; auto: the space for RocksDB's compaction plus"
          + " up to 512MiB");

  /**
   * A key within this edit distance of a setting counts as a typo. A new setting must differ by
   * more from all others; otherwise 0.6.0 refuses to start with it after a roll-back.
   */
  static final int TYPO_CHARS = 2;

  private final String key;
  private final String defaultValue;
  private final String description;

  Setting(String key, String defaultValue, String description) {
    this.key = key;
    this.defaultValue = defaultValue;
    this.description = description;
  }

  /** Name in the file, and of the command line option. */
  public String key() {
    return key;
  }

  /** Text of the default, empty if there is none. */
  public String defaultValue() {
    return defaultValue;
  }

  /** Describes the setting in one line. */
  public String description() {
    return description;
  }

  public String variable() {
    return "ALMADIA_" + key.replace('-', '_').toUpperCase(Locale.ROOT);
  }

  public static Optional<Setting> of(String key) {
    for (Setting setting : values()) {
      if (setting.key.equals(key)) {
        return Optional.of(setting);
      }
    }
    return Optional.empty();
  }

  /** The setting of which this text is a typo or a prefix. */
  static Optional<Setting> mistyped(String text) {
    String key = text.replace('_', '-').toLowerCase(Locale.ROOT);
    return Arrays.stream(values())
        .filter(one -> one.key.startsWith(key) || distance(key, one.key) <= TYPO_CHARS)
        .findFirst();
  }

  /** The key that is most like this one, if one is near. */
  static Optional<Setting> near(String key) {
    Setting best = null;
    int bestDistance = Math.max(2, key.length() / 3) + 1;
    for (Setting setting : values()) {
      int distance = distance(key.replace('_', '-').toLowerCase(Locale.ROOT), setting.key);
      if (distance < bestDistance) {
        best = setting;
        bestDistance = distance;
      }
    }
    return Optional.ofNullable(best);
  }

  static int distance(String a, String b) {
    int[] row = new int[b.length() + 1];
    for (int j = 0; j <= b.length(); j++) {
      row[j] = j;
    }
    for (int i = 1; i <= a.length(); i++) {
      int diagonal = row[0];
      row[0] = i;
      for (int j = 1; j <= b.length(); j++) {
        int replaced = diagonal + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
        diagonal = row[j];
        row[j] = Math.min(replaced, Math.min(row[j], row[j - 1]) + 1);
      }
    }
    return row[b.length()];
  }
}
