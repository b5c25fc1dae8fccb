// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.StandardStreams;
import dev.almadia.cli.help.Candidates;
import dev.almadia.cli.help.HelpLayout;
import dev.almadia.cli.server.LogStream;
import dev.almadia.client.AlmadiaException;
import io.netty.util.internal.logging.InternalLoggerFactory;
import io.netty.util.internal.logging.JdkLoggerFactory;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.security.Security;
import java.util.List;
import java.util.Locale;
import java.util.logging.LogManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.helpers.NOP_FallbackServiceProvider;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Entry of the {@code almadia} command.
 *
 * <p>Data goes to standard output, messages to standard error, and every failure is one line and an
 * {@link ExitCode}; a stack trace never reaches the user.
 */
public final class Main {
  /** Java substitutes this for characters that it cannot decode. */
  private static final char UNREADABLE = '\uFFFD';

  private static final int NAME_LENGTH_SHOWN = 60;

  private static final String LOG_CONFIGURATION = "log4j2.configurationFile";

  private final Console console;

  private Main(Console console) {
    this.console = console;
  }

  /** Runs the command and ends the process with its exit code. */
  public static void main(String[] args) {
    prepareProcess(args);
    int exitCode = run(Console.ofProcess(), args);
    // Not System.exit on success of a server: its threads are gone by then, or it was stopped.
    System.exit(exitCode);
  }

  static void prepareProcess(String[] args) {
    rememberNamesBriefly();
    quietLogs(args);
  }

  /**
   * Shortens DNS caching, so that a broker with a new address is found quickly. By default Java
   * caches lookups for 30 s and failures for 10 s, and gRPC adds 30 s. This must run before the
   * first lookup.
   */
  private static void rememberNamesBriefly() {
    String property = "networkaddress.cache.ttl";
    Security.setProperty(property, "1");
    Security.setProperty("networkaddress.cache.negative.ttl", "1");
    System.setProperty(property, "1");
  }

  /** Silences library logs for client commands. A server logs as configured. */
  private static void quietLogs(String[] args) {
    String command = args.length > 0 ? args[0] : "";
    if (command.equals("server")) {
      LogStream.install();
    } else {
      LogManager.getLogManager().reset();
    }
    // The demo has its own, and says so itself.
    if (command.equals("demo") || System.getProperty(LOG_CONFIGURATION) != null) {
      return;
    }
    String watched = StandardStreams.isTerminal(2) ? "terminal" : "server";
    String name = command.equals("server") ? watched : "cli";
    System.setProperty(LOG_CONFIGURATION, "classpath:almadia-" + name + "-log4j2.xml");
    if (name.equals("cli")) {
      bypassLog4j();
    }
  }

  /** Log4j would load 600 classes only to drop every message. */
  private static void bypassLog4j() {
    System.setProperty("slf4j.provider", NOP_FallbackServiceProvider.class.getName());
    System.setProperty("slf4j.internal.verbosity", "WARN");
    // Netty turns to Log4j if SLF4J drops messages.
    InternalLoggerFactory.setDefaultFactory(JdkLoggerFactory.INSTANCE);
  }

  /** Runs the command in this process; for tests. */
  public static int run(Console console, String... args) {
    return run(console, new CommandFactory(console), args);
  }

  /** Runs the command with a custom factory, so that a test can replace its dependencies. */
  public static int run(Console console, CommandLine.IFactory factory, String... args) {
    for (String arg : args) {
      if (arg.indexOf(UNREADABLE) >= 0) {
        console.say(
            String.format(
                Locale.ROOT,
                "almadia: '%s' has characters that this system's encoding, %s, cannot"
                    + " represent; set LC_ALL=C.UTF-8",
                Errors.oneLine(arg),
                System.getProperty("sun.jnu.encoding")));
        return ExitCode.USAGE;
      }
    }
    List<String> typed = List.of(args);
    if (args.length > 1 && args[0].equals(Candidates.REQUEST)) {
      Candidates candidates = new Candidates(console, typed.subList(1, args.length));
      Invocation partial = invocation(console, factory, candidates.markedWords());
      candidates.print(partial.root(), partial.words());
      return flushed(console, ExitCode.OK);
    }
    Invocation whole = invocation(console, factory, typed);
    return flushed(console, whole.root().execute(whole.words().toArray(String[]::new)));
  }

  /** A command line in the form that the parser takes, with the commands that it needs. */
  private record Invocation(CommandLine root, List<String> words) {}

  private static Invocation invocation(
      Console console, CommandLine.IFactory factory, List<String> typed) {
    CommandWords words = new CommandWords(console, typed);
    CommandLine root = commandLine(console, factory, words.first(), typed);
    // "-k @home" is a key and not a file of arguments, which only a broker's command line needs.
    root.setExpandAtFiles(words.first().matches("server|@.*"));
    String[] ordered = words.ordered(root).toArray(String[]::new);
    return new Invocation(root, List.of(KafkaHabits.rewrite(root, ordered)));
  }

  /** Fails the command if its output was cut short, whatever its own exit code. */
  private static int flushed(Console console, int exitCode) {
    try {
      boolean _ = console.flush();
      return exitCode;
    } catch (CliException e) {
      // If it failed, it has said why.
      if (exitCode != ExitCode.FAILED) {
        console.say("almadia: " + e.line());
      }
      return e.exitCode();
    }
  }

  /** The whole command with its tree. */
  public static CommandLine commandLine(Console console) {
    return commandLine(console, new CommandFactory(console), "", List.of());
  }

  private static CommandLine commandLine(
      Console console, CommandLine.IFactory factory, String first, List<String> typed) {
    Main main = new Main(console);
    CommandLine commandLine = RootCommand.tree(factory, first, typed);
    commandLine
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setOut(new PrintWriter(console.out(), true, StandardCharsets.UTF_8))
        .setErr(new PrintWriter(console.err(), true, StandardCharsets.UTF_8))
        .setUsageHelpAutoWidth(true)
        .setUsageHelpLongOptionsMaxWidth(34)
        .setAbbreviatedOptionsAllowed(false)
        .setParameterExceptionHandler(main::usageError)
        .setExecutionExceptionHandler(main::failure);
    addShortYes(commandLine);
    HelpLayout.apply(commandLine, console);
    return commandLine;
  }

  /** Every {@code --yes} is also {@code -y}. */
  private static void addShortYes(CommandLine command) {
    CommandSpec spec = command.getCommandSpec();
    OptionSpec yes = spec.findOption("--yes");
    if (yes != null && spec.findOption('y') == null) {
      spec.remove(yes).addOption(yes.toBuilder().names("-y", "--yes").build());
    }
    command.getSubcommands().values().forEach(Main::addShortYes);
  }

  private int usageError(ParameterException e, String[] args) {
    CommandLine command = e.getCommandLine();
    if (String.valueOf(e.getMessage()).contains("required subcommand")) {
      command.usage(console.err());
      return ExitCode.USAGE;
    }
    console.say("almadia: " + UsageErrors.line(e, List.of(args)));
    return ExitCode.USAGE;
  }

  private int failure(Exception e, CommandLine command, ParseResult parsed) {
    console.out().flush();
    String name = command.getCommandSpec().qualifiedName().replaceFirst("^almadia ", "");
    if (e instanceof CliException cli) {
      console.say("almadia: " + Errors.oneLine(cli.line()).replace("'?; ", "'? "));
      return cli.exitCode();
    }
    if (e instanceof AlmadiaException almadia) {
      console.say(Errors.line(what(name, parsed), almadia));
      if (isVerbose(parsed)) {
        Errors.details(almadia).forEach(console::say);
      }
      return Errors.exitCode(almadia);
    }
    IOException trouble = troubleWithFiles(e);
    if (trouble != null) {
      console.say("almadia: " + name + " failed: " + Errors.whereAndWhy(trouble));
      return ExitCode.FAILED;
    }
    console.say(
        "almadia: " + name + " failed: " + Errors.oneLine(e.toString()) + "; this is a defect");
    if (isVerbose(parsed)) {
      for (StackTraceElement element : e.getStackTrace()) {
        console.say("  at " + element);
      }
    }
    return ExitCode.FAILED;
  }

  /** Extracts an I/O failure such as a full disk, which is not reported as a defect. */
  private static @Nullable IOException troubleWithFiles(Exception e) {
    if (e instanceof UncheckedIOException unchecked) {
      return unchecked.getCause();
    }
    return e instanceof IOException direct ? direct : null;
  }

  private static String what(String name, ParseResult parsed) {
    ParseResult leaf = parsed;
    while (leaf.hasSubcommand()) {
      leaf = leaf.subcommand();
    }
    Object first = leaf.hasMatchedPositional(0) ? leaf.matchedPositionalValue(0, null) : null;
    if (first instanceof List<?> several && !several.isEmpty()) {
      first = several.get(0);
    }
    return first instanceof String text ? name + " " + shown(text) : name;
  }

  private static String shown(String name) {
    String line = Errors.oneLine(name);
    if (line.isEmpty()) {
      return "''";
    }
    return line.length() <= NAME_LENGTH_SHOWN ? line : line.substring(0, NAME_LENGTH_SHOWN) + "…";
  }

  private static boolean isVerbose(ParseResult parsed) {
    ParseResult leaf = parsed;
    while (leaf.hasSubcommand()) {
      leaf = leaf.subcommand();
    }
    return leaf.hasMatchedOption("--verbose");
  }
}
