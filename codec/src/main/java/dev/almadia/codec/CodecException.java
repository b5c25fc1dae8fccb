// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec;

/** Signals invalid compressed data. The message gives the reason in one line. */
public final class CodecException extends Exception {
  private static final long serialVersionUID = 1L;

  private final String problem;

  /** Creates the exception with a one-line reason. */
  public CodecException(String problem) {
    super(problem);
    this.problem = problem;
  }

  public String problem() {
    return problem;
  }
}
