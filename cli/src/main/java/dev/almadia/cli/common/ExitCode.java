// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

/** The exit codes. Scripts rely on them: never change a number. */
public final class ExitCode {
  public static final int OK = 0;
  public static final int FAILED = 1;
  public static final int USAGE = 2;
  public static final int NOT_FOUND = 3;

  /** A conflict or a failed precondition. */
  public static final int PRECONDITION = 4;

  public static final int AUTH = 5;

  /** Unavailable or timed out, and nothing was done: safe to run again. */
  public static final int UNAVAILABLE = 6;

  public static final int PARTLY_DONE = 7;
  public static final int OUTCOME_UNKNOWN = 8;
  public static final int UNHEALTHY = 10;

  /** The check was inconclusive. */
  public static final int PROVES_NOTHING = 11;

  private ExitCode() {}
}
