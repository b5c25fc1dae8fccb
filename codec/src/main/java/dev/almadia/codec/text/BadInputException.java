// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import java.io.IOException;

/** Reports invalid user input with its line number, for one line on standard error. */
public final class BadInputException extends IOException {
  private final long lineNumber;
  private final boolean isCutOff;

  /**
   * Something that is wrong.
   *
   * @param lineNumber from 1; 0 if it is about the input as a whole
   * @param problem what was found and what to do, without the line
   */
  public BadInputException(long lineNumber, String problem) {
    this(lineNumber, problem, false);
  }

  /**
   * Reports a problem in a line.
   *
   * @param isCutOff whether the input ended early, so that more input could make it valid
   */
  public BadInputException(long lineNumber, String problem, boolean isCutOff) {
    super(problem);
    this.lineNumber = lineNumber;
    this.isCutOff = isCutOff;
  }

  /** The line in which it is, from 1; 0 if it is about the input as a whole. */
  public long lineNumber() {
    return lineNumber;
  }

  /** Whether the input ended too early: more of it may make it right. */
  public boolean isCutOff() {
    return isCutOff;
  }

  /** Describes the problem and its remedy. */
  public String problem() {
    return String.valueOf(getMessage());
  }
}
