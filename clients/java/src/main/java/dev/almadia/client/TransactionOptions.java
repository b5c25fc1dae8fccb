// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.BeginTransactionRequest;
import dev.almadia.v1.TopicPartition;
import java.time.Duration;

/** Settings of a {@link Transaction}. Immutable. Set at most one of group, producer id and only. */
public final class TransactionOptions {
  private static final TransactionOptions DEFAULTS =
      new TransactionOptions(
          BeginTransactionRequest.getDefaultInstance(), forStaging(ProducerOptions.defaults()));

  private final BeginTransactionRequest begin;
  private final ProducerOptions producer;

  private TransactionOptions(BeginTransactionRequest begin, ProducerOptions producer) {
    this.begin = begin;
    this.producer = producer;
  }

  /** Returns the defaults: any partitions, no offsets, no fencing, and a timeout of 60 s. */
  public static TransactionOptions defaults() {
    return DEFAULTS;
  }

  /** Sets the consumer group whose offsets {@link Transaction#setOffset} commits. */
  public TransactionOptions withGroup(String group) {
    return with(begin.toBuilder().setGroup(named("group", group)));
  }

  /**
   * Names the producer. Each {@link AlmadiaClient#transaction(TransactionOptions)} with the name
   * takes the producer over: it fences all earlier instances, and gets their {@link
   * Transaction#note}. {@link Transaction#next} continues the same instance.
   */
  public TransactionOptions withProducerId(String id) {
    return with(begin.toBuilder().setProducerId(named("producerId", id)));
  }

  /** Sends all records to one partition. The commit then takes one synced write instead of two. */
  public TransactionOptions withOnly(String topic, int partition) {
    return with(
        begin.toBuilder()
            .setOnly(
                TopicPartition.newBuilder()
                    .setTopic(named("topic", topic))
                    .setPartition(partition)));
  }

  /**
   * Sets the time from the beginning until the deadline. The most is the broker setting {@code
   * transaction-timeout-max-ms}. A transaction that closely follows another may get up to a tenth
   * less, because it uses the handle that the last commit returned.
   */
  public TransactionOptions withTimeout(Duration timeout) {
    if (timeout.toMillis() < 1 || timeout.toMillis() > Integer.MAX_VALUE) {
      throw new IllegalArgumentException(
          "timeout: 1 ms to the broker's transaction-timeout-max-ms");
    }
    return with(begin.toBuilder().setTimeoutMs((int) timeout.toMillis()));
  }

  /**
   * Sets how records are batched, compressed and sent. The delivery timeout also limits the retries
   * of a commit. Linger, resend and producer id have no effect.
   */
  public TransactionOptions withProducerOptions(ProducerOptions options) {
    return new TransactionOptions(begin, forStaging(options));
  }

  TransactionOptions withEpoch(long epoch) {
    return with(begin.toBuilder().setProducerEpoch(epoch));
  }

  BeginTransactionRequest begin() {
    return begin;
  }

  ProducerOptions producer() {
    return producer;
  }

  private TransactionOptions with(BeginTransactionRequest.Builder changed) {
    BeginTransactionRequest request = changed.build();
    if (scopesOf(request) > 1) {
      throw new IllegalArgumentException("set at most one of group, producerId and only");
    }
    return new TransactionOptions(request, producer);
  }

  private static int scopesOf(BeginTransactionRequest request) {
    return (request.getGroup().isEmpty() ? 0 : 1)
        + (request.getProducerId().isEmpty() ? 0 : 1)
        + (request.hasOnly() ? 1 : 0);
  }

  private static String named(String option, String name) {
    if (name.isEmpty()) {
      throw new IllegalArgumentException(option + ": must not be empty");
    }
    return name;
  }

  private static ProducerOptions forStaging(ProducerOptions options) {
    return options.withoutIdempotence().withDirect(options.direct()).withResend(true);
  }
}
