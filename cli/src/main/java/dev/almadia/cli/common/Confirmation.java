// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import dev.almadia.codec.text.Terminal;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** Asks the user to confirm a destructive action by typing the name of its target. */
public final class Confirmation {
  private static final int TYPED_MAX = 1_000;

  private Confirmation() {}

  /**
   * Asks for confirmation on a terminal.
   *
   * @param warning describes what will happen
   * @param name the text to type
   * @param needs the error line if there is no terminal
   * @throws CliException if the name does not match, or there is no terminal
   */
  public static void ask(Console console, String warning, String name, String needs) {
    if (!console.inIsTerminal()) {
      throw CliException.usage(needs);
    }
    console.err().print(Terminal.escapeLines(warning + " Type " + name + " to continue: "));
    console.err().flush();
    if (!line(console).strip().equals(name)) {
      throw new CliException(ExitCode.FAILED, "nothing was done: you did not type '" + name + "'");
    }
  }

  private static String line(Console console) {
    ByteArrayOutputStream typed = new ByteArrayOutputStream();
    byte[] one = new byte[1];
    try {
      while (typed.size() < TYPED_MAX && console.in().read(one) == 1 && one[0] != '\n') {
        typed.write(one[0]);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return typed.toString(StandardCharsets.UTF_8);
  }
}
