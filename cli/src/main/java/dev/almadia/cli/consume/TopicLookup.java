// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import dev.almadia.cli.common.Console;
import dev.almadia.v1.DecodeRequest;

/** Gives the output what it needs besides the records, from the brokers or from a bucket. */
interface TopicLookup {
  /**
   * Called only if the user wants JSON.
   *
   * @param choices the views and the message name, without topic and records
   */
  Decoder decoder(DecodeRequest choices, Console console);

  /** Returns a topic's number of partitions, or 0 if that is unknown. */
  int partitionsOf(String topic);
}
