// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

/**
 * Processes the records of an {@link ExactlyOnceConsumer}, one at a time. What it sends to the
 * output is committed together with the record's offset.
 */
@FunctionalInterface
public interface ExactlyOnceHandler {
  /**
   * Processes a record. It may run again for the same record, but only one run's output counts.
   *
   * @throws Exception if processing failed; the record then comes again after a backoff
   */
  void handle(ConsumedRecord record, TransactionWriter output) throws Exception;
}
