// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import dev.almadia.cli.common.Console;

/** Gives the output what it needs besides the records, from the brokers or from a bucket. */
interface TopicLookup {
  /**
   * Called only if the user wants JSON.
   *
   * @param message says how to read an ambiguous record; may be empty
   */
  Decoder decoder(String message, Console console);

  /** Returns a topic's number of partitions, or 0 if that is unknown. */
  int partitionsOf(String topic);
}
