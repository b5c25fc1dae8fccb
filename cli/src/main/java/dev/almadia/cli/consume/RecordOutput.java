// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.text.Units;
import dev.almadia.client.ReadRecord;
import dev.almadia.v1.DecodedRecord;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes records to standard output. With a decoder they wait until {@link #flush}, so that one
 * call decodes many. One thread.
 */
final class RecordOutput {
  private static final int WAITING_RECORDS_MAX = 5_000;
  private static final int WAITING_BYTES_MAX = 512 << 10;
  private static final int FAILURES_NAMED = 10;

  private final Console console;
  private final Form form;
  private final @Nullable Decoder decoder;
  private final List<ReadRecord> waiting = new ArrayList<>();
  private String waitingTopic = "";
  private long waitingBytes;
  private long failures;
  private boolean isBegun;

  /** The bytes that stand for a record. */
  interface Form {
    byte[] format(String topic, ReadRecord read, DecodedRecord decoded);

    /** The text before the first record. */
    default String head() {
      return "";
    }
  }

  /** Without a decoder, it prints each record at once, as it is stored. */
  RecordOutput(Console console, Form form, @Nullable Decoder decoder) {
    this.console = console;
    this.form = form;
    this.decoder = decoder;
  }

  void write(String topic, ReadRecord read) {
    if (decoder == null) {
      print(topic, read, DecodedRecord.getDefaultInstance());
      return;
    }
    if (!topic.equals(waitingTopic)
        || waiting.size() >= WAITING_RECORDS_MAX
        || waitingBytes >= WAITING_BYTES_MAX) {
      printWaiting();
    }
    waitingTopic = topic;
    waiting.add(read);
    waitingBytes += read.record().getSerializedSize();
  }

  /** Writes out all records; false if nobody reads them any more. */
  boolean flush() {
    printWaiting();
    return console.flush();
  }

  /**
   * Ends a read that succeeded. Says how many records were not decoded, unless each of them was
   * named.
   */
  void end() {
    begin();
    if (failures > FAILURES_NAMED) {
      console.say("almadia: " + Units.records(failures) + " could not be decoded");
    }
  }

  private void printWaiting() {
    if (decoder == null || waiting.isEmpty()) {
      return;
    }
    List<ReadRecord> records = List.copyOf(waiting);
    waiting.clear();
    waitingBytes = 0;
    List<DecodedRecord> decoded =
        decoder.decode(waitingTopic, records.stream().map(ReadRecord::record).toList());
    for (int i = 0; i < records.size(); i++) {
      print(waitingTopic, records.get(i), decoded.get(i));
      noteFailure(records.get(i), decoded.get(i));
    }
  }

  /** The head waits for a record or the end, so that a read that fails at once prints nothing. */
  private void begin() {
    if (!isBegun) {
      isBegun = true;
      console.out().print(form.head());
    }
  }

  private void print(String topic, ReadRecord read, DecodedRecord decoded) {
    begin();
    byte[] bytes = form.format(topic, read, decoded);
    if (console.outIsTerminal()) {
      String text = new String(bytes, StandardCharsets.UTF_8);
      console.out().print(console.escaped(text.replace("\r\n", "\n")));
    } else {
      console.out().write(bytes, 0, bytes.length);
    }
  }

  private void noteFailure(ReadRecord read, DecodedRecord decoded) {
    boolean isValue = !decoded.getValue().getError().isEmpty();
    String error = (isValue ? decoded.getValue() : decoded.getKey()).getError();
    if (error.isEmpty()) {
      return;
    }
    if (++failures <= FAILURES_NAMED) {
      console.say(
          ("almadia: the " + (isValue ? "value" : "key") + " at " + waitingTopic)
              + ("/" + read.partition() + " offset " + read.offset())
              + (" is not decoded: " + Errors.oneLine(error)));
    } else if (failures == FAILURES_NAMED + 1) {
      console.say("almadia: further records that are not decoded are only counted");
    }
  }
}
