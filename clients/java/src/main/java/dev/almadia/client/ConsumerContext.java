// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.ConsumeOpen;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;

/**
 * The dependencies and settings of a consumer.
 *
 * @param brokers the client's connections
 * @param leaders the client's direct routes to leaders
 * @param timer the client's timer
 * @param timeout how long to wait for the first connection, and for a response
 * @param options the caller's options
 * @param isPolled true if the application polls, false if it has a handler
 * @param tracer the client's tracer
 * @param output the records that the client's producers have queued
 * @param members the client's open consumers and workers
 */
record ConsumerContext(
    BrokerConnections brokers,
    LeaderLocator leaders,
    ScheduledExecutorService timer,
    Duration timeout,
    ConsumerOptions options,
    boolean isPolled,
    SafeTracer tracer,
    OutputLedger output,
    OpenMembers members) {
  /**
   * Default interval of the broker's progress messages. Three intervals are shorter than the 6 s
   * after which a group gives up a member whose broker is silent.
   */
  static final int PROGRESS_INTERVAL_MS = 1_500;

  /** With the default resume window, a dead machine's partitions move within Kafka's 45 s. */
  private static final int SESSION_TIMEOUT_MS = 40_000;

  /**
   * The open message for all streams. The client generates a missing member id itself: with a
   * broker-assigned id, a lost response would leave an orphaned member.
   */
  ConsumeOpen opening() {
    ConsumeOpen.Builder opening =
        options.membership().toBuilder().clearAcceptCodecs().addAllAcceptCodecs(Batches.ACCEPTED);
    if (opening.getProgressIntervalMs() == 0) {
      opening.setProgressIntervalMs(PROGRESS_INTERVAL_MS);
    }
    if (opening.getSessionTimeoutMs() == 0) {
      opening.setSessionTimeoutMs(SESSION_TIMEOUT_MS);
    }
    opening.setPartitionCreditBytes(options.partitionBytes());
    return opening.getMemberId().isEmpty()
        ? opening.setMemberId(ProducerContext.randomName()).build()
        : opening.build();
  }
}
