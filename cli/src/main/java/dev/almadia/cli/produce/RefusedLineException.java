// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import java.io.IOException;

/** A line of the input cannot become a record. The message is the start of the user's error. */
final class RefusedLineException extends IOException {
  private final int exitCode;
  private final String reason;
  private final long openLine;

  /** The exit code is for a run that has stored nothing. The reason may be empty. */
  RefusedLineException(String message, String reason, int exitCode, long openLine) {
    super(message);
    this.openLine = openLine;
    this.reason = reason;
    this.exitCode = exitCode;
  }

  int exitCode() {
    return exitCode;
  }

  /** The line's number if the input ends within it, so that more may make it right; otherwise 0. */
  long openLine() {
    return openLine;
  }

  /** The whole line, with what became of the other records. */
  String line(String others) {
    return getMessage()
        + "; "
        + others
        + (reason.isEmpty() ? "" : "; see: almadia explain " + reason);
  }
}
