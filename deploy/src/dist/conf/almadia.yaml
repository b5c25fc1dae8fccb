# SPDX-License-Identifier: Apache-2.0
#
# Settings of one broker: almadia server --config conf/almadia.yaml
#
# An environment variable (ALMADIA_BROKER_ID for broker-id) overrides this file, and an option (--set KEY=VALUE) overrides
# both. An unknown key or variable stops the start; "almadia server --check" lists them. Commented-out lines show the
# defaults. A key without a value has its default. Values are read as text, so off, no and 0123 need no quotes.

# --- Identity: these have no default --------------------------------------------------------------------------------------

# Id of this broker in the cluster, 1 to 65535 and different on each broker.
broker-id: 1

# Data directory. It records the broker and cluster that it belongs to.
data: /var/lib/almadia/data

# A file outside the data's volume, which the broker creates at its first start. While it exists, the broker refuses an empty
# data directory, such as that of a volume that is not mounted. The systemd unit, the chart and the Compose file set it.
# volume-marker: /var/lib/almadia-marker/has-data

# The brokers that form the cluster, with their internal addresses. Use the same value on every broker.
# A broker that is not in the list joins their cluster.
# Three brokers survive the loss of one: 1=10.0.0.1:9401,2=10.0.0.2:9401,3=10.0.0.3:9401
initial-brokers: 1=127.0.0.1:9401

# To join an existing cluster, list internal addresses of its brokers here and leave out initial-brokers.
# join: 10.0.0.1:9401,10.0.0.2:9401

# The broker's rack, room or data center. A partition's replicas are spread across zones if there are enough.
# zone: rack-1

# --- Addresses ------------------------------------------------------------------------------------------------------------
# An address beyond loopback needs enforced security (see certs), or the setting insecure.

# Public gRPC port. 0.0.0.0:9400 listens on all addresses; then advertise must be set.
# listen: 127.0.0.1:9400

# gRPC port for the other brokers.
# internal-listen: 127.0.0.1:9401

# HTTP port for the console, the HTTP API, /metrics, /health/live and /health/ready; or: off
# http-listen: 127.0.0.1:9402

# Address for clients that speak Kafka's protocol, such as 127.0.0.1:9092. Set it on all brokers.
# For clients in several networks, name a listener for each: inside=10.0.0.1:9092,outside=0.0.0.0:9094
# kafka-listen: off

# The address that Kafka's clients are told, or NAME=HOST:PORT,... by listener. Default: kafka-listen.
# kafka-advertise: broker-1.example.org:9092

# leaders: Kafka's clients connect to each leader. proxy: they need only kafka-advertise, and the broker forwards.
# Listeners may differ: inside=leaders,outside=proxy
# kafka-route: leaders

# Kafka listeners of a secured cluster that take SCRAM without TLS, as behind a service mesh. An unnamed one is called default.
# kafka-plaintext-listeners: inside

# on: recently verified records go to Kafka clients with sendfile (zero copy). off: each fetch verifies their checksums.
# kafka-sendfile: on

# Partitions of a topic that is created when a Kafka client asks for it. 0 creates none.
# kafka-auto-create-partitions: 0

# Partitions of a topic that is created at its first use over gRPC or HTTP, while security is off; 0: none is created.
# auto-create-partitions: 0

# Id of broker 1 for Kafka's clients, 0 or 1; the others follow. The same on all brokers.
# kafka-first-node-id: 1

# Shortest session timeout that a Kafka consumer may ask for.
# kafka-session-timeout-min-ms: 6000

# Longest transaction timeout that a Kafka producer may ask for.
# kafka-transaction-timeout-max-ms: 3600000

# Console and HTTP API: on, read (no changes) or off. auto is on if http-listen is a loopback address or security is enforced.
# http-api: auto

# Confluent's schema registry API on the HTTP port: on, read (no changes) or off. auto is the same as http-api.
# schema-registry: auto

# Other sites whose pages may call the HTTP API.
# http-origins: https://app.example.org

# Host names under which the HTTP port is reached, besides IP addresses, names without a dot and the advertised name.
# http-hosts: almadia.example.org

# Address advertised to clients, if it differs from listen.
# advertise: broker-1.example.org:9400

# Address advertised to other brokers, if it differs from internal-listen.
# internal-advertise: 10.0.0.1:9401

# --- Security ---------------------------------------------------------------------------------------------------------------

# Directory with ca.crt, tls.crt and tls.key, as 'almadia certs init' writes it. The broker reloads the files when they change.
# A new cluster with certs enforces security from the start. An existing one needs insecure until 'almadia security enforce'.
# certs: /etc/almadia/certs

# Accepts that security is not enforced, so that anyone who reaches a port may read and delete all data. It allows ports beyond
# loopback, certs, and the restore of a secured cluster. A new cluster then starts with security off, even with certs.
# insecure: false

# Principals that are always administrators, separated by commas.
# admins: spiffe://almadia/client/admin

# Certificate names that are brokers: URIs or cn:NAME, each with an optional * at its end.
# broker-names: spiffe://almadia/broker/*

# Accept JWTs with this issuer and audience.
# jwt-issuer: https://login.example.org
# jwt-audience: almadia

# File or https URL of the issuer's keys (JWKS). Without it, the broker finds them by OpenID discovery.
# jwt-keys: /etc/almadia/jwks.json

# OAuth client id with which the console logs in at the issuer.
# jwt-console-client: almadia-console

# Scopes that the console asks the issuer for.
# jwt-scope: openid

# Claim with a JWT's groups: its name, or a path such as realm_access.roles.
# jwt-groups-claim: groups

# File with the CA of the issuer's https certificate. Without it, Java's CAs verify the issuer.
# jwt-ca: /etc/almadia/issuer-ca.crt

# Serve /metrics without credentials even when security is enforced.
# metrics-open: false

# --- Logs -----------------------------------------------------------------------------------------------------------------

# text or json. For levels see log4j2.xml beside this file.
# log-format: text

# --- Times, in milliseconds -----------------------------------------------------------------------------------------------

# Length of a Raft tick. The next two times are counted in ticks.
# tick-ms: 50

# A replica starts an election after this much silence from its leader. A lost connection starts one at once, so this covers
# hung brokers and dropped packets. A lower value gives faster failover, and more elections on slow disks.
# election-timeout-ms: 1000

# Interval between heartbeats. One message per broker covers all partitions.
# heartbeat-ms: 100

# Maximum time that a graceful stop spends on transferring leadership.
# stop-ms: 5000

# The broker exits if its disk does not answer for this long, while the other brokers' disks do. 0: never.
# disk-stall-limit-ms: 60000

# The replicas of a broker that is down for this long are rebuilt on the others. 0: never. Set it on all brokers.
# rebuild-after-ms: 0

# --- Memory ---------------------------------------------------------------------------------------------------------------
# Keep their sum well below the memory left beside the Java heap (ALMADIA_HEAP_OPTS). With less than 2 GiB in the machine or
# container, memtable-bytes and block-cache-bytes have smaller defaults.

# Cache of the recent entries of all partitions, for tailing readers and slightly lagging followers.
# tail-cache-bytes: 16MiB

# Limit on the uncommitted writes of all partitions. Above it, producers are throttled.
# inflight-bytes: 64MiB

# Limit of the send queue to each other broker.
# peer-queue-bytes: 32MiB

# Size of one RocksDB write buffer.
# memtable-bytes: 32MiB

# Size of RocksDB's read cache.
# block-cache-bytes: 64MiB

# Limit on all registered schemas. Each broker holds them in its Java heap.
# schema-memory-bytes: 128MiB

# A consumer group without members and commits expires after so many milliseconds; 0 means never. Set it alike on all brokers.
# group-expiry-ms: 0

# Limits on what clients can make a broker hold in its heap. With auto, they divide half of the heap; see docs/memory.md.
# The first is a pool, and the next five are optional caps within it.
# state-memory-bytes: auto
# group-memory-bytes: auto
# producer-memory-bytes: auto
# transaction-memory-bytes: auto
# job-memory-bytes: auto
# metadata-memory-bytes: auto
# call-memory-bytes: auto
# request-memory-bytes: auto
# response-memory-bytes: auto
# peer-memory-bytes: auto
# cache-memory-bytes: auto

# --- Threads --------------------------------------------------------------------------------------------------------------

# Threads that run Raft groups; 0 means half of the processors.
# shards: 0

# Threads that read from local storage for clients, and the maximum number of queued reads.
# read-threads: 4
# read-queue-max: 1000

# --- Limits ---------------------------------------------------------------------------------------------------------------

# Maximum number of partitions in the cluster.
# max-partitions: 10000

# Largest batch that a topic may allow.
# max-batch-bytes: 10MiB

# Producers that each partition tracks to deduplicate resends. They never expire, so keep producer names stable across
# restarts. At most 20000.
# max-producers-per-partition: 100000

# Record ids that each partition of a topic with dedup.window tracks. Each takes about 40 bytes of memory on every replica. At
# the limit, a partition refuses new ids until the oldest leave the window. At most 300000.
# max-record-ids-per-partition: 200000

# Longest timeout that a transaction may ask for. An open transaction keeps the logs of its partitions on disk, whatever
# their retention says. At most 86400000.
# transaction-timeout-max-ms: 900000

# Whether the public port describes its API to tools such as grpcurl.
# grpc-reflection: on

# Maximum number of concurrent calls on one connection.
# max-calls-per-connection: 1000

# Maximum number of connections on the public port. 0: as many as the limit of open files and the heap allow.
# max-client-connections: 0

# Maximum number of connections from one IP address on the public or Kafka port. 0: no limit, for clients behind a NAT or proxy.
# max-connections-per-address: 0

# Replication factor of topics that specify none, which they get as soon as there are enough brokers; 0 means 3.
# default-replication-factor: 0

# Total bytes per second that this broker reads from disk for lagging replicas; 0 means no limit. Entries served from memory
# do not count. An operation with --throttle can lower the rate while it runs.
# catch-up-rate: 100MiB

# Bytes per second that this broker spends on compaction and on making segments from stored records, for all its replicas,
# followers too; 0 means no limit.
# segment-rate: 100MiB

# A directory with a file NAME.properties for each source of a mirror that needs TLS or credentials.
# mirror-sources: /etc/almadia/mirror-sources

# How often all data on the disk and in the object store is read, to find damage. 0: never.
# scrub-interval-ms: 604800000

# The most bytes per second that this scrub reads from the disk. The object store gets a sixteenth of that.
# scrub-rate: 16MiB

# Where topics with tiering upload: s3://BUCKET/PREFIX or file:DIRECTORY. All brokers need the same one. The default,
# objects/ in the data directory, serves a single broker.
# object-store: s3://streams/production

# The URL of an object store other than Amazon S3, and the bucket's region.
# object-endpoint: https://s3.example.org
# object-region: eu-west-1

# Where the bucket's credentials come from, with no fallback: file:PATH, env, web-identity, container or instance.
# object-credentials: file:/etc/almadia/s3-credentials

# Where requests name the bucket: path or virtual-host. The default is path if an endpoint is set.
# object-addressing: virtual-host

# The server-side encryption to ask for: s3, kms or kms:KEY. By default the bucket decides.
# object-encryption: kms:alias/streams

# The CA of the object store's https certificate, if the JVM does not trust it.
# object-tls-ca: /etc/almadia/s3-ca.crt

# Memory for reads from the object store.
# object-cache-bytes: 64MiB

# How long trimmed and replaced segments stay in the object store, and how long a deleted topic can be restored.
# object-keep-ms: 3600000
# object-keep-deleted-ms: 86400000

# Writes are refused when the data disk has less free space than this. Reads and requests that free space still work. "auto"
# is the space that RocksDB needs for compaction, plus up to 512MiB.
# disk-reserve-bytes: auto
