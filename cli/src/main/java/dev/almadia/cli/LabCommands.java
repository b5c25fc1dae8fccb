// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ExitCode;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Adds the commands of the optional artifact {@code almadia-lab}. If it is not installed, they say
 * where to get it.
 *
 * <p>The classes are loaded by name, because a service loader would search every jar at every
 * start.
 */
final class LabCommands {
  private LabCommands() {}

  static void addTo(CommandLine root, Function<Class<?>, CommandLine> build) {
    CommandLine bench = Objects.requireNonNull(root.getSubcommands().get("bench"));
    add(bench, "steady", "dev.almadia.lab.verify.BenchSteadyCommand", build);
    add(root, "verify", "dev.almadia.lab.verify.VerifyCommand", build);
    add(root, "chaos", "dev.almadia.lab.chaos.ChaosCommand", build);
    add(root, "simulate", "dev.almadia.lab.simulate.SimulateCommand", build);
  }

  private static void add(
      CommandLine parent, String name, String className, Function<Class<?>, CommandLine> build) {
    try {
      parent.addSubcommand(
          name, build.apply(Class.forName(className, false, LabCommands.class.getClassLoader())));
    } catch (ClassNotFoundException | NoClassDefFoundError e) {
      parent.addSubcommand(
          name, notInstalled(parent.getCommandSpec().qualifiedName() + " " + name));
    }
  }

  /** Returns a command that accepts any arguments, including --help, and fails with one line. */
  private static CommandLine notInstalled(String name) {
    Callable<Integer> refusal =
        () -> {
          throw new CliException(
              ExitCode.FAILED,
              "'"
                  + name
                  + "' is not installed; copy the jars almadia-{lab,simulation,chaos,history}"
                  + " from lib/ of the full distribution (almadia-VERSION.tar.gz)");
        };
    CommandSpec spec = CommandSpec.wrapWithoutInspection(refusal);
    spec.usageMessage().description("Not installed: needs almadia-lab.");
    return new CommandLine(spec).setUnmatchedArgumentsAllowed(true);
  }
}
