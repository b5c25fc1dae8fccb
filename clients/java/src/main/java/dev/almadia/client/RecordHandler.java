// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

/**
 * Processes the records of a {@link GroupConsumer}: sequentially within a partition, and
 * concurrently across partitions. A record counts as processed when the handler returns.
 */
@FunctionalInterface
public interface RecordHandler {
  /**
   * Processes a record. May block indefinitely.
   *
   * @throws Exception if processing failed; {@link ConsumerOptions#retry} decides what happens next
   */
  void handle(ConsumedRecord record) throws Exception;
}
