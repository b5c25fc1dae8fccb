// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.TopicPartition;

/**
 * Receives consumer events, for logs and metrics. Methods run on client threads, outside all locks,
 * in order and one at a time per consumer. They must not block. Their exceptions are logged and
 * ignored.
 *
 * <p>Consumers may share a listener.
 */
public interface ConsumerListener {
  /** Ignores all events. */
  ConsumerListener NONE = new ConsumerListener() {};

  /** A consumer was created. */
  default void opened(GroupConsumer consumer) {}

  /** A broker has accepted the consumer into its group, at first or after a lost connection. */
  default void joined(String group) {}

  /** A consumer was closed, or has ended with a failure. */
  default void closed(GroupConsumer consumer) {}

  /**
   * A partition was assigned to this consumer.
   *
   * @param nextOffset the offset at which delivery starts
   */
  default void assigned(TopicPartition partition, long nextOffset) {}

  /**
   * A partition has been handed to another member. To store and commit before that, use {@link
   * ConsumerOptions#withOnRevoke}.
   */
  default void revoked(TopicPartition partition) {}

  /**
   * A partition was taken away, because the consumer exceeded its resume window or revoke timeout.
   * The next owner gets the uncommitted records again.
   */
  default void lost(TopicPartition partition) {}

  /**
   * Retention removed unread records, and the consumer skips them.
   *
   * @param fromOffset first lost offset
   * @param toOffset the offset at which reading continues
   */
  default void dataLost(TopicPartition partition, long fromOffset, long toOffset) {}

  /**
   * Compaction has removed a tombstone before the consumer read it, because the consumer was more
   * than {@code compaction.deletes} behind. A table that was built from the records may have
   * deleted keys. Only a consumer with {@link ConsumerOptions#withSkippedDataLoss} reads on and
   * hears this; for any other the partition stops with DELETES_MISSED.
   */
  default void deletesMissed(TopicPartition partition) {}

  /**
   * A partition has stopped until the application calls {@link GroupConsumer#resume} or {@link
   * GroupConsumer#seek}.
   *
   * @param offset the offset at which the handler or the read failed
   * @param failure the handler's exception, or an {@link AlmadiaException}
   */
  default void stopped(TopicPartition partition, long offset, Throwable failure) {}

  /**
   * The handler failed, and will get the same record again after a backoff.
   *
   * @param tries number of attempts so far
   */
  default void retried(ConsumedRecord record, int tries, Throwable failure) {}

  /** Records of a partition were processed; {@code nanos} is the processing time. */
  default void processed(TopicPartition partition, int records, long nanos) {}

  /** Offsets were committed; {@code nanos} is the commit's round-trip time. */
  default void committed(String group, long nanos) {}

  /** The connection to a broker failed. The consumer fails over to the next broker. */
  default void streamFailed(String group, AlmadiaException failure) {}
}
