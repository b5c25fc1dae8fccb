// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import java.util.concurrent.Callable;

/** A command of the command line. {@code CommandFactory} gives it the console before it runs. */
@SuppressWarnings("NullAway.Init")
public abstract class ConsoleCommand implements Callable<Integer> {
  protected Console console;

  public final void useConsole(Console console) {
    this.console = console;
  }
}
