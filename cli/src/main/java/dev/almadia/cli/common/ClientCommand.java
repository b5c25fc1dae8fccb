// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import picocli.CommandLine.Mixin;

/** A command with the options for reaching brokers and for the form of the output. */
public abstract class ClientCommand extends ConsoleCommand {
  @Mixin protected GlobalOptions global;

  protected final Output output() {
    return new Output(console, global);
  }
}
