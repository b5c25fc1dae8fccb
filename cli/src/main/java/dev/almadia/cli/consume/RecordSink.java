// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import dev.almadia.client.ReadRecord;

/** Receives the records that {@code consume} reads. One thread. */
interface RecordSink {
  /** Writes a record. False if nothing more is wanted, this record included. */
  boolean write(String topic, ReadRecord record);

  /** How many more records it takes. */
  long wanted();

  default boolean wantsMore() {
    return wanted() > 0;
  }

  /** Prints the summary, after the last record was flushed. */
  void end();

  /** Writes out what is buffered; false if nobody reads it any more. */
  boolean flush();

  /** Whether somebody still reads the output; for times without records. */
  boolean hasReader();

  /** Any thread may call this one. */
  void say(String line);

  /** A message for a person at a terminal, who else would wonder what the command does. */
  void hint(String line);
}
