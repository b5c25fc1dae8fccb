// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import java.util.stream.Stream;

/**
 * The parts of the heap that clients can fill. Each has a setting, whose default {@code auto} is a
 * percentage of half the heap. The other half is for the settings with a fixed default, for
 * replicas and connections, and for the garbage collector.
 *
 * <p>The first five are the kinds of stored state. They put their percentages into one pool, {@link
 * #STATE}, and their own settings are only caps.
 */
public enum Bound {
  GROUPS(
      Setting.GROUP_MEMORY_BYTES,
      10,
      16,
      "consumer groups and their offsets",
      "delete idle groups with 'almadia groups prune'"),
  PRODUCERS(
      Setting.PRODUCER_MEMORY_BYTES,
      12,
      16,
      "producers and record ids",
      "delete idle names with 'almadia producers prune', or shorten dedup.window"),
  TRANSACTIONS(
      Setting.TRANSACTION_MEMORY_BYTES,
      5,
      8,
      "transactions and transactional ids",
      "end open transactions, which 'almadia transactions list' shows, or use shorter timeouts"),
  JOBS(
      Setting.JOB_MEMORY_BYTES,
      12,
      16,
      "unfinished and delayed jobs",
      "finish jobs, or delete unused queues with 'almadia queues delete'"),
  METADATA(
      Setting.METADATA_MEMORY_BYTES,
      3,
      16,
      "definitions of topics and queues",
      "delete unused topics, labels or queues"),
  STATE(Setting.STATE_MEMORY_BYTES, 0, 0, "stored state", "delete what is no longer needed"),
  CALLS(
      Setting.CALL_MEMORY_BYTES,
      11,
      16,
      "open calls, streams and sessions",
      "limit the principal's calls with 'almadia quotas set --calls'"),
  REQUESTS(
      Setting.REQUEST_MEMORY_BYTES,
      16,
      32,
      "requests in progress",
      "limit the principal's writes with 'almadia quotas set --in'"),
  RESPONSES(
      Setting.RESPONSE_MEMORY_BYTES,
      13,
      32,
      "responses that clients have not read",
      "limit the principal's reads with 'almadia quotas set --out'"),
  PEERS(
      Setting.PEER_MEMORY_BYTES,
      5,
      32,
      "the send queues to all other brokers",
      "check the network between the brokers"),
  CACHES(
      Setting.CACHE_MEMORY_BYTES,
      13,
      16,
      "parsed schemas, segment indexes and read buffers",
      "retry later"),

  SCHEMAS(Setting.SCHEMA_MEMORY_BYTES, 0, 0, "schemas", "delete unused versions permanently");

  private final Setting setting;
  private final int percent;
  private final int leastMib;
  private final String content;
  private final String remedy;

  Bound(Setting setting, int percent, int leastMib, String content, String remedy) {
    this.setting = setting;
    this.percent = percent;
    this.leastMib = leastMib;
    this.content = content;
    this.remedy = remedy;
  }

  public Setting setting() {
    return setting;
  }

  /** What this memory holds, in words for messages. */
  public String content() {
    return content;
  }

  /** How to make room without raising the setting. */
  public String remedy() {
    return remedy;
  }

  /** Whether it holds replicated state, which stays until it is deleted or expires. */
  public boolean isReplicated() {
    return switch (this) {
      case GROUPS, PRODUCERS, TRANSACTIONS, JOBS, METADATA, STATE, SCHEMAS -> true;
      case CALLS, REQUESTS, RESPONSES, PEERS, CACHES -> false;
    };
  }

  /** Whether it draws on {@link #STATE}. */
  public boolean isPooled() {
    return isReplicated() && this != STATE && this != SCHEMAS;
  }

  /** Whether its setting has another value than {@code auto}. */
  boolean isSet(BrokerConfig.Memory memory) {
    return memory.bounds().containsKey(setting.key());
  }

  /** The limit in bytes. For a kind of stored state, it is what the kind adds to the pool. */
  public long limit(BrokerConfig.Memory memory) {
    if (this == SCHEMAS) {
      return memory.schemaBytes();
    }
    if (this == STATE && !isSet(memory)) {
      return Stream.of(values()).filter(Bound::isPooled).mapToLong(one -> one.limit(memory)).sum();
    }
    long bytes = Math.max(leastMib, (memory.heapBytes() >> 20) / 2 * percent / 100) << 20;
    // Requests and send queues grow with the older settings for them, so those keep their effect.
    long raised =
        switch (this) {
          case REQUESTS -> memory.inflightBytes() - (64 << 20);
          case PEERS -> memory.peerQueueBytes() - (32 << 20);
          default -> 0;
        };
    return memory.bounds().getOrDefault(setting.key(), bytes + Math.max(0, raised));
  }
}
