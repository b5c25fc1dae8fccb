// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

/** Ends the command with one line for the user and an exit code. */
public final class CliException extends RuntimeException {
  private final int exitCode;

  public CliException(int exitCode, String line) {
    super(line);
    this.exitCode = exitCode;
  }

  /** A wrong value on the command line. */
  public static CliException usage(String line) {
    return new CliException(ExitCode.USAGE, line);
  }

  public int exitCode() {
    return exitCode;
  }

  public String line() {
    return String.valueOf(getMessage());
  }
}
