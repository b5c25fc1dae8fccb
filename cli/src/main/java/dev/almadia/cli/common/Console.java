// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import dev.almadia.cli.text.LineWrapper;
import dev.almadia.codec.text.Terminal;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/**
 * The streams and environment of one run of a command.
 *
 * @param in standard input
 * @param out data; buffered, so flush it
 * @param err messages; flushed line by line
 * @param environment environment variables
 * @param inIsTerminal whether standard input is a terminal
 * @param outIsTerminal whether standard output is a terminal
 * @param errIsTerminal whether standard error is a terminal
 */
public record Console(
    InputStream in,
    PrintStream out,
    PrintStream err,
    Map<String, String> environment,
    boolean inIsTerminal,
    boolean outIsTerminal,
    boolean errIsTerminal) {
  /** No terminal in use is narrower. */
  private static final int SHORT_LINE_CHARS = 60;

  public static Console ofProcess() {
    FileOutputStream out = new FileOutputStream(FileDescriptor.out);
    PrintStream err =
        new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8);
    return new Console(
        new FileInputStream(FileDescriptor.in),
        StandardStreams.isPipe(1)
            ? CheckedPrintStream.toPipe(out, () -> StandardStreams.isReaderGone(FileDescriptor.out))
            : CheckedPrintStream.toFile(out),
        err,
        System.getenv(),
        StandardStreams.isTerminal(0),
        StandardStreams.isTerminal(1),
        StandardStreams.isTerminal(2));
  }

  /** Whether err may show colours and signs that plain logs would not. */
  public boolean mayDecorate(GlobalOptions.Color color) {
    return switch (color) {
      case always -> true;
      case never -> false;
      case auto -> errIsTerminal && environment.getOrDefault("NO_COLOR", "").isEmpty();
    };
  }

  /** Characters that fit on a line of the data; a program that reads them has no such limit. */
  public int columns() {
    return outIsTerminal ? Stty.size().columns() : Integer.MAX_VALUE;
  }

  /** Returns data as standard output may get it: escaped on a terminal, and exact elsewhere. */
  public String escaped(String data) {
    return outIsTerminal ? Terminal.escapeLines(data) : data;
  }

  /** Prints a message. It is always escaped, because logs are read on terminals too. */
  public void say(String message) {
    String line = Terminal.escapeLines(message);
    // Where the terminal ends is asked only if that matters.
    boolean isLong = errIsTerminal && line.length() >= SHORT_LINE_CHARS;
    err.println(isLong ? LineWrapper.parts(line, Stty.size().columns()) : line);
  }

  /** Prints a hint, but only if standard error is a terminal. */
  public void hint(String line) {
    if (errIsTerminal) {
      say("almadia: " + line);
    }
  }

  /** Prints a line break after Ctrl-C, so that the shell prompt does not follow ^C. */
  public ExitHook endsByInterrupt() {
    return new ExitHook(
        "almadia-end-of-line",
        () -> {
          if (errIsTerminal) {
            err.println();
          }
        });
  }

  /** Prints the final message after Ctrl-C, on a new line. */
  public void sayLast(String line) {
    say((errIsTerminal ? "\n" : "") + "almadia: " + line);
  }

  /**
   * Flushes the data.
   *
   * @return false if nobody reads it any more (a closed pipe): then stop quietly
   * @throws CliException if not all of it could be written, as on a full disk
   */
  public boolean flush() {
    boolean isWritten = !out.checkError();
    IOException failure = out instanceof CheckedPrintStream data ? data.failure() : null;
    if (failure != null) {
      throw new CliException(
          ExitCode.FAILED, "cannot write all of the output: " + Errors.why(failure));
    }
    return isWritten;
  }

  /**
   * Whether the output still has a reader. A waiting command must poll this to notice that {@code
   * head} has exited.
   */
  public boolean hasReader() {
    return !(out instanceof CheckedPrintStream data) || data.hasReader();
  }
}
