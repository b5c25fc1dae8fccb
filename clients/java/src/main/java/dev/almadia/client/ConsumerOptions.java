// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.DeliveryMode;
import dev.almadia.v1.Filter;
import dev.almadia.v1.OnDataLoss;
import dev.almadia.v1.Position;
import dev.almadia.v1.TopicPartition;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Settings of a {@link GroupConsumer}. Immutable.
 *
 * @param membership the settings sent to the broker when joining; see {@link ConsumeOpen}
 * @param bufferBytes approximate limit on buffered, unprocessed records; 64 KiB to 1 GiB
 * @param threads number of partitions that the handler processes concurrently; 1 to 1,000
 * @param pollRecords maximum records per poll; 1 to 1,000,000
 * @param commitInterval interval of automatic commits, from 100 ms to below 2 h; zero for manual
 *     commits
 * @param retry if true, a handler that throws gets the same record again, with a backoff from 100
 *     ms to 30 s. If false, the partition stops at that record
 * @param listener receives assignment changes and failures
 * @param onAssign runs before a partition's first record; null for nothing
 * @param onRevoke runs before a partition leaves the consumer; null for nothing
 */
public record ConsumerOptions(
    ConsumeOpen membership,
    long bufferBytes,
    int threads,
    int pollRecords,
    Duration commitInterval,
    boolean retry,
    ConsumerListener listener,
    @Nullable Consumer<TopicPartition> onAssign,
    @Nullable Consumer<TopicPartition> onRevoke) {
  private static final long BUFFER_BYTES_MIN = 64L << 10;
  private static final long BUFFER_BYTES_MAX = 1L << 30;
  private static final int NAME_CHARS_MAX = 200;

  /** The brokers' limit for the resume window and the revoke timeout. */
  private static final Duration MEMBER_TIME_MAX = Duration.ofHours(1);

  /** Validates the client-side settings. The broker validates {@code membership}. */
  public ConsumerOptions {
    check(
        bufferBytes >= BUFFER_BYTES_MIN && bufferBytes <= BUFFER_BYTES_MAX,
        "bufferBytes: 64 KiB to 1 GiB");
    check(threads >= 1 && threads <= 1_000, "threads: 1 to 1,000");
    check(pollRecords >= 1 && pollRecords <= 1_000_000, "pollRecords: 1 to 1,000,000");
    check(
        commitInterval.isZero()
            || (commitInterval.toMillis() >= 100 && commitInterval.toHours() < 2),
        "commitInterval: from 100 ms to below 2 h, or zero");
  }

  private static void check(boolean holds, String rule) {
    if (!holds) {
      throw new IllegalArgumentException(rule);
    }
  }

  /**
   * Returns the default options for reading these topics in a group: at-least-once delivery, a 16
   * MiB buffer, 4 threads, 500 records per poll and one commit per second. A partition without a
   * committed offset starts at its earliest record. A record whose handler fails comes again.
   */
  public static ConsumerOptions of(String group, String... topics) {
    return of(ConsumeOpen.newBuilder().setGroup(group).addAllTopics(List.of(topics)).build());
  }

  /**
   * Returns the default options for reading all present and future topics that match a pattern.
   *
   * @param glob {@code *} matches any characters, {@code ?} matches one
   */
  public static ConsumerOptions matching(String group, String glob) {
    return of(ConsumeOpen.newBuilder().setGroup(group).setTopicGlob(glob).build());
  }

  private static ConsumerOptions of(ConsumeOpen membership) {
    return new ConsumerOptions(
        membership.toBuilder().setReadsDirectly(true).build(),
        16 << 20,
        4,
        500,
        Duration.ofSeconds(1),
        true,
        ConsumerListener.NONE,
        null,
        null);
  }

  private ConsumerOptions with(ConsumeOpen.Builder changed) {
    return new ConsumerOptions(
        changed.build(),
        bufferBytes,
        threads,
        pollRecords,
        commitInterval,
        retry,
        listener,
        onAssign,
        onRevoke);
  }

  /**
   * Sets a stable member id; the default is random. A consumer that rejoins with the same id within
   * the resume window gets its partitions back, even from another process. The id must be unique
   * among the group's running consumers. Such a consumer does not leave its group when it is
   * closed, so its partitions wait for the resume window.
   */
  public ConsumerOptions withMemberId(String id) {
    check(!id.isEmpty() && id.length() <= NAME_CHARS_MAX, "memberId: 1 to 200 characters");
    return with(membership.toBuilder().setMemberId(id));
  }

  /** Sets a display name, such as the host name. */
  public ConsumerOptions withMemberName(String name) {
    return with(membership.toBuilder().setMemberName(name));
  }

  /** Sets where to start in partitions without a committed offset. */
  public ConsumerOptions withInitialPosition(Position position) {
    return with(membership.toBuilder().setInitialPosition(position));
  }

  /**
   * Selects at-most-once delivery. The broker commits before it sends, so no record reaches the
   * application twice. A crash loses the buffered records. When a partition moves or the consumer
   * is closed, they are given back to the group.
   */
  public ConsumerOptions withAtMostOnce() {
    return with(membership.toBuilder().setDelivery(DeliveryMode.DELIVERY_MODE_AT_MOST_ONCE));
  }

  /** Sets how long a disconnected consumer keeps its partitions; 0 to 1 h. */
  public ConsumerOptions withResumeWindow(Duration window) {
    return with(membership.toBuilder().setResumeWindowMs(millis(window)));
  }

  /** Sets how long the consumer may take to release a revoked partition; up to 1 h. */
  public ConsumerOptions withRevokeTimeout(Duration timeout) {
    return with(membership.toBuilder().setRevokeTimeoutMs(millis(timeout)));
  }

  /**
   * Sets how long the broker may hear nothing of this process before the consumer counts as
   * disconnected; 1 s to 1 h, and 40 s by default. A slow handler does not count, because
   * heartbeats are sent in the background.
   */
  public ConsumerOptions withSessionTimeout(Duration timeout) {
    check(
        timeout.compareTo(Duration.ofSeconds(1)) >= 0 && timeout.compareTo(MEMBER_TIME_MAX) <= 0,
        "sessionTimeout: 1 s to 1 h");
    return with(membership.toBuilder().setSessionTimeoutMs(millis(timeout)));
  }

  /**
   * Sets how long a partition's records may go without progress before the group removes the
   * consumer, which then ends with MEMBER_FENCED. By default it is only shown as stalled.
   */
  public ConsumerOptions withStallLimit(Duration limit) {
    check(limit.toMillis() >= 1, "stallLimit: at least 1 ms");
    return with(membership.toBuilder().setStallLimitMs(limit.toMillis()));
  }

  private static int millis(Duration duration) {
    check(
        !duration.isNegative()
            && duration.truncatedTo(ChronoUnit.MILLIS).compareTo(MEMBER_TIME_MAX) <= 0,
        "resumeWindow and revokeTimeout: 0 to 1 h");
    return (int) duration.toMillis();
  }

  /**
   * Logs a warning and reads on if records or tombstones were removed before they were read. By
   * default the partition stops.
   */
  public ConsumerOptions withSkippedDataLoss() {
    return with(membership.toBuilder().setOnDataLoss(OnDataLoss.ON_DATA_LOSS_SKIP));
  }

  /** Sets the consumer's zone. The assignor prefers partitions whose leader is in that zone. */
  public ConsumerOptions withZone(String zone) {
    return with(membership.toBuilder().setZone(zone));
  }

  /** Delivers only matching records. The others count as processed. */
  public ConsumerOptions withFilter(Filter filter) {
    return with(membership.toBuilder().setFilter(filter));
  }

  /**
   * Sets whether to read from reachable leaders directly, which is the default. Otherwise all
   * records come through the broker that the consumer is connected to.
   */
  public ConsumerOptions withDirect(boolean on) {
    return with(membership.toBuilder().setReadsDirectly(on));
  }

  /** Sets the limit on buffered, unprocessed records. */
  public ConsumerOptions withBufferBytes(long bytes) {
    return new ConsumerOptions(
        membership,
        bytes,
        threads,
        pollRecords,
        commitInterval,
        retry,
        listener,
        onAssign,
        onRevoke);
  }

  /** Sets how many partitions the handler processes concurrently. */
  public ConsumerOptions withThreads(int count) {
    return new ConsumerOptions(
        membership,
        bufferBytes,
        count,
        pollRecords,
        commitInterval,
        retry,
        listener,
        onAssign,
        onRevoke);
  }

  /** Sets the maximum number of records per poll. */
  public ConsumerOptions withPollRecords(int records) {
    return new ConsumerOptions(
        membership,
        bufferBytes,
        threads,
        records,
        commitInterval,
        retry,
        listener,
        onAssign,
        onRevoke);
  }

  /** Sets the interval of automatic commits. */
  public ConsumerOptions withCommitInterval(Duration interval) {
    check(!interval.isZero(), "commitInterval: from 100 ms to below 2 h");
    return new ConsumerOptions(
        membership,
        bufferBytes,
        threads,
        pollRecords,
        interval,
        retry,
        listener,
        onAssign,
        onRevoke);
  }

  /** Disables automatic commits. Only {@link GroupConsumer#commit} commits. */
  public ConsumerOptions withManualCommits() {
    return new ConsumerOptions(
        membership,
        bufferBytes,
        threads,
        pollRecords,
        Duration.ZERO,
        retry,
        listener,
        onAssign,
        onRevoke);
  }

  /**
   * Sets whether a handler that throws gets the same record again, which is the default. Otherwise
   * its partition stops until {@link GroupConsumer#resume} or {@link GroupConsumer#seek}.
   */
  public ConsumerOptions withRetry(boolean on) {
    return new ConsumerOptions(
        membership,
        bufferBytes,
        threads,
        pollRecords,
        commitInterval,
        on,
        listener,
        onAssign,
        onRevoke);
  }

  /** Sets the listener. */
  public ConsumerOptions withListener(ConsumerListener hears) {
    return new ConsumerOptions(
        membership,
        bufferBytes,
        threads,
        pollRecords,
        commitInterval,
        retry,
        hears,
        onAssign,
        onRevoke);
  }

  /**
   * Sets a callback that runs before the first record of each assigned partition, so that it can
   * load state or call {@link GroupConsumer#seek}. It runs inside {@code poll} or on a handler's
   * thread. If it throws, it runs again: in the next poll, or as a failed handler would.
   */
  public ConsumerOptions withOnAssign(Consumer<TopicPartition> callback) {
    return new ConsumerOptions(
        membership,
        bufferBytes,
        threads,
        pollRecords,
        commitInterval,
        retry,
        listener,
        callback,
        onRevoke);
  }

  /**
   * Sets a callback that runs before a partition leaves the consumer, so that it can store its work
   * and call {@link GroupConsumer#commit}. The partition moves when the callback returns. It runs
   * inside {@code poll}, on a handler's thread, or inside {@code close}, and never while a handler
   * works on that partition. So let the polling thread close its consumer. It also runs for a
   * partition that is already lost, whose records can no longer be committed.
   */
  public ConsumerOptions withOnRevoke(Consumer<TopicPartition> callback) {
    return new ConsumerOptions(
        membership,
        bufferBytes,
        threads,
        pollRecords,
        commitInterval,
        retry,
        listener,
        onAssign,
        callback);
  }

  /** The part of the buffer that one partition may fill. */
  long partitionBytes() {
    return bufferBytes / (threads + 1);
  }

  /** Whether the application chose the member id. */
  boolean hasStableId() {
    return !membership.getMemberId().isEmpty();
  }

  /** Whether the broker commits before it sends. */
  boolean isAtMostOnce() {
    return membership.getDelivery() == DeliveryMode.DELIVERY_MODE_AT_MOST_ONCE;
  }

  /** The options of an {@link ExactlyOnceConsumer}. */
  ConsumerOptions withExactlyOnce() {
    check(!isAtMostOnce(), "an exactly-once consumer cannot be at-most-once");
    return with(membership.toBuilder().setDelivery(DeliveryMode.DELIVERY_MODE_EXACTLY_ONCE))
        .withManualCommits();
  }

  /** Whether each commit is a transaction. */
  boolean isExactlyOnce() {
    return membership.getDelivery() == DeliveryMode.DELIVERY_MODE_EXACTLY_ONCE;
  }

  /** Whether the application commits. */
  boolean isManual() {
    return commitInterval.isZero();
  }
}
