// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli;

import dev.almadia.cli.access.AccessCommand;
import dev.almadia.cli.access.KeysCommand;
import dev.almadia.cli.access.QuotasCommand;
import dev.almadia.cli.access.SecurityCommand;
import dev.almadia.cli.apply.ApplyCommand;
import dev.almadia.cli.bench.BenchCommand;
import dev.almadia.cli.brokers.BrokersCommand;
import dev.almadia.cli.certs.CertsCommand;
import dev.almadia.cli.cluster.ClusterCommand;
import dev.almadia.cli.cluster.StoreCommand;
import dev.almadia.cli.consume.ConsumeCommand;
import dev.almadia.cli.consume.GetCommand;
import dev.almadia.cli.demo.DemoCommand;
import dev.almadia.cli.groups.GroupsCommand;
import dev.almadia.cli.help.CompletionCommand;
import dev.almadia.cli.help.ExplainCommand;
import dev.almadia.cli.help.VersionCommand;
import dev.almadia.cli.mirrors.MirrorsCommand;
import dev.almadia.cli.monitor.DoctorCommand;
import dev.almadia.cli.monitor.TopCommand;
import dev.almadia.cli.operations.OperationsCommand;
import dev.almadia.cli.partitions.PartitionsCommand;
import dev.almadia.cli.produce.ProduceCommand;
import dev.almadia.cli.produce.ProducersCommand;
import dev.almadia.cli.profile.LoginCommand;
import dev.almadia.cli.profile.LogoutCommand;
import dev.almadia.cli.profile.ProfileCommand;
import dev.almadia.cli.queues.QueuesCommand;
import dev.almadia.cli.schemas.SchemasCommand;
import dev.almadia.cli.server.RepairCommand;
import dev.almadia.cli.server.ServerCommand;
import dev.almadia.cli.topics.TopicsCommand;
import dev.almadia.cli.transactions.TransactionsCommand;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** The root of the command tree. */
@Command(
    name = "almadia",
    description = "Almadia: an event-streaming broker, and the CLI to run and use it.",
    footer = {
      "  almadia demo  # three brokers to try out",
      "  almadia topics create orders --partitions 6",
      "  echo hello | almadia produce orders",
      "  almadia consume orders --offset start --until-end",
      "  almadia cluster health",
      ""
    },
    synopsisSubcommandLabel = "COMMAND",
    versionProvider = VersionCommand.Provider.class,
    commandListHeading = "",
    optionListHeading = "%nOptions:%n")
@SuppressWarnings("unused") // Fields are read by picocli.
final class RootCommand {
  /** Commands that need no other part of the tree, in the order of the reference. */
  private static final List<Class<?>> EVERYDAY =
      List.of(
          DemoCommand.class,
          ServerCommand.class,
          RepairCommand.class,
          CertsCommand.class,
          ProduceCommand.class,
          ConsumeCommand.class,
          GetCommand.class,
          TopicsCommand.class,
          ApplyCommand.class,
          SchemasCommand.class,
          MirrorsCommand.class,
          PartitionsCommand.class,
          ProducersCommand.class,
          GroupsCommand.class,
          QueuesCommand.class,
          TransactionsCommand.class,
          ClusterCommand.class,
          StoreCommand.class,
          BrokersCommand.class,
          OperationsCommand.class,
          AccessCommand.class,
          KeysCommand.class,
          QuotasCommand.class,
          SecurityCommand.class,
          ProfileCommand.class,
          LoginCommand.class,
          LogoutCommand.class,
          TopCommand.class,
          DoctorCommand.class);

  private static final List<String> ABOUT_ROOT = List.of("-h", "--help", "help", "-V", "--version");

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  @Option(
      names = {"-V", "--version"},
      versionHelp = true,
      description = "Show the version")
  private boolean version;

  /**
   * Builds the part of the tree that a command line needs. Inspecting all commands would slow every
   * start.
   *
   * @param first the word that should name a command; the whole tree is built unless it names an
   *     everyday command, or the line only asks for the root's help or version
   * @param typed the whole command line
   */
  static CommandLine tree(CommandLine.IFactory factory, String first, List<String> typed) {
    CommandLine root = new CommandLine(RootCommand.class, factory);
    Optional<Class<?>> everyday = named(EVERYDAY, first);
    if (everyday.isPresent()) {
      Class<?> command = everyday.get();
      String second = typed.size() > 1 && typed.getFirst().equals(first) ? typed.get(1) : "";
      return named(List.of(command.getAnnotation(Command.class).subcommands()), second)
          .map(below -> root.addSubcommand(summary(command, factory).addSubcommand(below)))
          .orElseGet(() -> root.addSubcommand(command));
    }
    boolean isAboutRoot = typed.size() == 1 && ABOUT_ROOT.contains(typed.getFirst());
    Function<Class<?>, CommandLine> build =
        command -> isAboutRoot ? summary(command, factory) : new CommandLine(command, factory);
    EVERYDAY.forEach(command -> root.addSubcommand(build.apply(command)));
    root.addSubcommand(build.apply(BenchCommand.class));
    LabCommands.addTo(root, build);
    List.of(ExplainCommand.class, CompletionCommand.class, VersionCommand.class)
        .forEach(command -> root.addSubcommand(build.apply(command)));
    return root;
  }

  private static Optional<Class<?>> named(List<Class<?>> commands, String word) {
    for (Class<?> command : commands) {
      Command named = command.getAnnotation(Command.class);
      if (named.name().equals(word) || List.of(named.aliases()).contains(word)) {
        return Optional.of(command);
      }
    }
    return Optional.empty();
  }

  /** Returns a command's names and description, without its options and the commands below it. */
  private static CommandLine summary(Class<?> command, CommandLine.IFactory factory) {
    Command named = command.getAnnotation(Command.class);
    CommandSpec spec = CommandSpec.create().name(named.name()).aliases(named.aliases());
    spec.usageMessage().description(named.description());
    return new CommandLine(spec, factory);
  }
}
