// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import dev.almadia.client.ReadRecord;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/** Receives the records that {@code consume} reads. One thread. */
interface RecordSink {
  /** Writes a record. False if nothing more is wanted, this record included. */
  boolean write(String topic, ReadRecord record);

  /** How many more records it takes. */
  long wanted();

  default boolean wantsMore() {
    return wanted() > 0;
  }

  /** Comes before the first record. The sink takes the decoder only if the user wants JSON. */
  void offerDecoder(Function<String, Decoder> forMessage);

  /** Comes before the first record. The sink asks only if its output needs the number. */
  void offerPartitions(ToIntFunction<String> ofTopic);

  /** Writes out what is buffered; false if nobody reads it any more. */
  boolean flush();

  /** Whether somebody still reads the output; for times without records. */
  boolean hasReader();

  /** Any thread may call this one. */
  void say(String line);

  /** A message for a person at a terminal, who else would wonder what the command does. */
  void hint(String line);
}
