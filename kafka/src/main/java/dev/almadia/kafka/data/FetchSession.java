// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import dev.almadia.broker.config.ReaderMemory;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.IntSupplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchMetadata;

/**
 * A fetch session (KIP-227). Requests name only the partitions that changed, and so do responses.
 * Any thread; a request holds the session's lock from its check until it has read the update.
 */
final class FetchSession {
  /** The version from which topics are named by id. */
  static final short TOPIC_ID_VERSION = 13;

  /** Longest topic name in Kafka. A session with a longer one is not kept. */
  private static final int NAME_CHARS_MAX = 249;

  /** The heap of a partition in the session, and in its waiting fetch. */
  static final int PARTITION_BYTES = 512;

  /** A topic by name or id; the other one is empty. */
  record TopicKey(String name, Uuid id) {}

  record Key(TopicKey topic, int partition) {}

  /** The client's last request for a partition. */
  record Wanted(long offset, int bytesMax, int leaderEpoch) {}

  private record Told(long logStartOffset, long stableEnd, long highWatermark) {}

  private final ReaderMemory memory;

  private Map<Key, Wanted> partitions = new LinkedHashMap<>();
  private Map<Key, Told> told = new HashMap<>();
  private int id;
  private int nextEpoch;
  private boolean usesTopicIds;

  FetchSession(ReaderMemory memory) {
    this.memory = memory;
  }

  /** The id for the response; 0 without a session. */
  synchronized int id() {
    return id;
  }

  /** Checks that an incremental request is the next one of this session. */
  synchronized Errors check(FetchRequestData request, short version) {
    if (isFull(request)) {
      return Errors.NONE;
    }
    if (id == FetchMetadata.INVALID_SESSION_ID || request.sessionId() != id) {
      return Errors.FETCH_SESSION_ID_NOT_FOUND;
    }
    if (request.sessionEpoch() != nextEpoch) {
      return Errors.INVALID_FETCH_SESSION_EPOCH;
    }
    return usesTopicIds == (version >= TOPIC_ID_VERSION)
        ? Errors.NONE
        : Errors.FETCH_SESSION_TOPIC_ID_ERROR;
  }

  /**
   * Applies a checked request, and returns all partitions to read, in order. Without room, the
   * session ends.
   */
  synchronized Map<Key, Wanted> update(
      FetchRequestData request, short version, IntSupplier newIds) {
    if (isFull(request)) {
      close();
      id =
          request.sessionEpoch() == FetchMetadata.FINAL_EPOCH
              ? FetchMetadata.INVALID_SESSION_ID
              : newIds.getAsInt();
      usesTopicIds = version >= TOPIC_ID_VERSION;
    }
    nextEpoch = FetchMetadata.nextEpoch(request.sessionEpoch());
    boolean isKept = request.sessionEpoch() != FetchMetadata.FINAL_EPOCH;
    for (FetchTopic topic : request.topics()) {
      isKept &= topic.topic().length() <= NAME_CHARS_MAX;
      TopicKey key = new TopicKey(topic.topic(), topic.topicId());
      for (FetchPartition one : topic.partitions()) {
        partitions.put(
            new Key(key, one.partition()),
            new Wanted(one.fetchOffset(), one.partitionMaxBytes(), one.currentLeaderEpoch()));
      }
    }
    for (ForgottenTopic topic : request.forgottenTopicsData()) {
      for (int partition : topic.partitions()) {
        Key key = new Key(new TopicKey(topic.topic(), topic.topicId()), partition);
        partitions.remove(key);
        told.remove(key);
      }
    }
    Map<Key, Wanted> all = partitions;
    // Clients work without a session, so it takes only what its principal can spare.
    if (!isKept || all.isEmpty() || !memory.trySetFromSpare((long) all.size() * PARTITION_BYTES)) {
      close();
    }
    return all;
  }

  /**
   * Whether the response must have this answer. A partition with records moves to the end, so that
   * each is first in turn.
   */
  synchronized boolean isNews(Key key, PartitionData answer) {
    if (id == FetchMetadata.INVALID_SESSION_ID || !partitions.containsKey(key)) {
      return true;
    }
    boolean hasRecords = answer.records().sizeInBytes() > 0;
    if (hasRecords) {
      partitions.put(key, partitions.remove(key));
    }
    Told now = new Told(answer.logStartOffset(), answer.lastStableOffset(), answer.highWatermark());
    return !now.equals(told.put(key, now))
        || hasRecords
        || answer.preferredReadReplica() >= 0
        || answer.errorCode() != Errors.NONE.code();
  }

  synchronized void close() {
    // A full request goes on to use this object, so its holding stays open.
    boolean _ = memory.trySetFromSpare(0);
    id = FetchMetadata.INVALID_SESSION_ID;
    partitions = new LinkedHashMap<>();
    told = new HashMap<>();
  }

  static boolean isFull(FetchRequestData request) {
    return new FetchMetadata(request.sessionId(), request.sessionEpoch()).isFull();
  }
}
