// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import dev.almadia.client.ReadRecord;

/** Receives the records that {@code consume} reads. One thread. */
interface RecordSink {
  /** Writes a record. False if nothing more is wanted, this record included. */
  boolean write(String topic, ReadRecord record);

  boolean wantsMore();

  /** Writes out what is buffered; false if nobody reads it any more. */
  boolean flush();

  /** Whether somebody still reads the output; for times without records. */
  boolean hasReader();

  void say(String line);

  /** A message for a person at a terminal, who else would wonder what the command does. */
  void hint(String line);
}
