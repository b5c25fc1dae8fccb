// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.demo;

import dev.almadia.cli.common.Console;
import java.io.IOException;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads the demo's commands from standard input. One thread. */
final class DemoInput {
  private static final Pattern COMMAND =
      Pattern.compile("(?i)heal|(kill|start|isolate)\\s+([1-" + DemoCluster.BROKERS + "])");
  private static final int LINE_BYTES_MAX = 200;

  /** After so many other lines in a row, a pipe is taken to be meant for another program. */
  private static final int OTHER_LINES_MAX = 20;

  private static final long RETRY_MS = 500;

  enum Verb {
    KILL,
    START,
    ISOLATE,
    HEAL
  }

  /** A command; the broker id of {@code heal} is 0. */
  record Action(Verb verb, int brokerId) {}

  private final Console console;

  DemoInput(Console console) {
    this.console = console;
  }

  /** Waits for the next command; null if no more will come. */
  @Nullable Action next() throws InterruptedException {
    for (int others = 0; others < OTHER_LINES_MAX || console.inIsTerminal(); others++) {
      String line = readLine();
      if (line == null) {
        return null;
      }
      Matcher command = COMMAND.matcher(line.strip());
      if (command.matches()) {
        return command.group(1) == null
            ? new Action(Verb.HEAL, 0)
            : new Action(
                Verb.valueOf(command.group(1).toUpperCase(Locale.ROOT)),
                Integer.parseInt(command.group(2)));
      }
      if (!line.isBlank()) {
        console.say(
            "almadia: type 'kill N', 'start N', 'isolate N' or 'heal', with N from 1 to 3;"
                + " Ctrl-C ends the demo");
      }
    }
    console.say("almadia: standard input has no commands for the demo, and is no longer read");
    return null;
  }

  private @Nullable String readLine() throws InterruptedException {
    StringBuilder line = new StringBuilder();
    int next = readByte();
    while (next >= 0 && next != '\n' && line.length() < LINE_BYTES_MAX) {
      line.append((char) next);
      next = readByte();
    }
    return next < 0 && line.isEmpty() ? null : line.toString();
  }

  private int readByte() throws InterruptedException {
    while (true) {
      try {
        return console.in().read();
      } catch (IOException e) {
        // A background job cannot read its terminal until `fg`. The launcher ignores SIGTTIN, so
        // the read fails instead of suspending the brokers.
        TimeUnit.MILLISECONDS.sleep(RETRY_MS);
      }
    }
  }
}
