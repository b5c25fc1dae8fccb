// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import dev.almadia.cli.common.ExitCode;
import dev.almadia.codec.text.BadInputException;
import dev.almadia.codec.text.RecordInput;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/** Reads the input once, to check it or to send it. One thread. */
final class InputPass {
  /** Takes a record with all that the input options say of it. */
  interface Step {
    /** Returns whether to read on. */
    boolean take(RecordInput.Item item) throws BadInputException;
  }

  private final ProduceInput input;
  private final RecordInput records;
  private final boolean waitsForLineEnd;
  private long unfinishedLine;

  InputPass(ProduceInput input, RecordInput records, SendOptions options) {
    this.input = input;
    this.records = records;
    this.waitsForLineEnd = options.resumes() && options.followsGrowth() && input.isFile();
  }

  /**
   * Gives each record to the step.
   *
   * @throws RefusedLineException at a bad line, unless a later run may find the rest of that line
   */
  void forEach(Step step) throws IOException {
    try {
      readAll(step);
    } catch (RefusedLineException e) {
      if (e.openLine() == 0 || !leavesForLater(e.openLine())) {
        throw e;
      }
    }
  }

  private void readAll(Step step) throws IOException {
    try {
      RecordInput.Item item = records.next();
      while (item != null && step.take(input.complete(item))) {
        item = records.next();
      }
    } catch (BadInputException e) {
      String place =
          e.lineNumber() == 0
              ? input.name() + " cannot be read: "
              : "line " + e.lineNumber() + " is not a valid record: ";
      throw new RefusedLineException(
          place + input.advice(e), "", ExitCode.FAILED, e.isCutOff() ? e.lineNumber() : 0);
    }
  }

  /**
   * Whether a line without an end has to wait, which is then noted. A later run with --resume would
   * take what is sent now for all of it.
   */
  boolean leavesForLater(long openLine) {
    if (waitsForLineEnd) {
      unfinishedLine = openLine;
    }
    return waitsForLineEnd;
  }

  /** The number of a last line that waits for its end; 0 if there is none. */
  long unfinishedLine() {
    return unfinishedLine;
  }

  boolean isFile() {
    return input.isFile();
  }

  boolean hasGrown() {
    try {
      return input.hasGrown();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  boolean hasBuffered() {
    return records.hasBuffered();
  }

  List<String> remarks() {
    return records.remarks();
  }
}
