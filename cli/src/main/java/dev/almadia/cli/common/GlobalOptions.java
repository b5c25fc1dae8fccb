// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import dev.almadia.cli.text.Units;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.HostAndPort;
import dev.almadia.v1.Broker;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Options that every command has. Filled in by picocli. */
public final class GlobalOptions {
  /** Form of the output. */
  public enum Format {
    table,
    json,
    jsonl,
    yaml,
    csv
  }

  /** Marks the commands that take {@code -o csv}. */
  public interface PrintsRecords {}

  /** When to use colours and signs. */
  public enum Color {
    auto,
    always,
    never
  }

  /** A broker's default address. */
  public static final String SERVER_DEFAULT = "127.0.0.1:9400";

  private static final Duration TIMEOUT_DEFAULT = Duration.ofSeconds(5);

  @Option(
      names = "--server",
      paramLabel = "HOST:PORT[,...]",
      defaultValue = "${env:ALMADIA_SERVER:-" + SERVER_DEFAULT + "}",
      description =
          "Brokers to connect to; any broker works, and the next is used if one fails"
              + " (env ALMADIA_SERVER; default "
              + SERVER_DEFAULT
              + ")")
  String server = SERVER_DEFAULT;

  @Option(
      names = "--profile",
      paramLabel = "NAME",
      description = "Take brokers and credentials from this profile (env ALMADIA_PROFILE)")
  @Nullable String profile;

  @Mixin CredentialOptions credentials = new CredentialOptions();

  public @Nullable Format output;

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description =
          "table, json, jsonl or yaml, and csv for consume and get; JSON follows the API's messages")
  void setOutput(@Nullable Format wanted) {
    if (wanted == Format.csv
        && command != null
        && !(command.userObject() instanceof PrintsRecords)) {
      throw new ParameterException(
          command.commandLine(),
          "only consume and get write CSV; use -o table, json, jsonl or yaml");
    }
    output = wanted;
  }

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description = "Maximum wait for a response, such as 500ms, 10s, 2m (default 5s)")
  @Nullable Duration timeout;

  @Option(
      names = {"-v", "--verbose"},
      description = "On an error, show all details from the server")
  public boolean verbose;

  @Option(names = "--color", paramLabel = "WHEN", description = "auto, always or never")
  public Color color = Color.auto;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  boolean help;

  @Spec(Spec.Target.MIXEE)
  @Nullable CommandSpec command;

  private final Console console;
  private @Nullable ClientOptions resolved;

  public GlobalOptions(Console console) {
    this.console = console;
  }

  /** Whether a command has these options. */
  public static boolean areIn(CommandSpec command) {
    return command.findOption("--profile") != null && command.findOption("--server") != null;
  }

  /** Describes these options apart from any command. */
  public static CommandSpec spec(Console console) {
    return CommandSpec.forAnnotatedObject(new GlobalOptions(console));
  }

  /** The form asked for, table if none. */
  public Format format() {
    return output == null ? Format.table : output;
  }

  /** The timeout asked for, 5 s if none. */
  public Duration timeoutOrDefault() {
    return timeoutOr(TIMEOUT_DEFAULT);
  }

  /** The timeout asked for, or another default. */
  public Duration timeoutOr(Duration other) {
    return timeout == null ? other : timeout;
  }

  public List<HostAndPort> addresses() {
    return resolved().servers();
  }

  /** Resolves once, because a token file may be a pipe. Commands call it from several threads. */
  private synchronized ClientOptions resolved() {
    if (resolved == null) {
      Map<ProfileKey, String> given = credentials.settings();
      if (command != null && command.commandLine().getParseResult().hasMatchedOption("--server")) {
        given.put(ProfileKey.SERVER, server);
      }
      resolved = ConnectionSettings.resolve(console, profile, given, server);
    }
    return resolved;
  }

  /** The brokers and credentials, with this timeout. */
  public ClientOptions clientOptions(Duration callTimeout) {
    try {
      return resolved().toBuilder().timeout(callTimeout).build();
    } catch (IllegalArgumentException e) {
      throw CliException.usage(String.valueOf(e.getMessage()));
    }
  }

  /** The brokers and credentials, with the timeout asked for. */
  public ClientOptions clientOptions() {
    return clientOptions(timeoutOrDefault());
  }

  /** A client with the timeout asked for. */
  public AlmadiaClient connect() {
    return connect(timeoutOrDefault());
  }

  /** A client with its own timeout. */
  public AlmadiaClient connect(Duration callTimeout) {
    return ConnectionSettings.connect(clientOptions(callTimeout));
  }

  /** A client of other brokers, with the same credentials and timeout. */
  public AlmadiaClient connect(List<HostAndPort> brokers) {
    return ConnectionSettings.connect(clientOptions().withServers(brokers));
  }

  /** A client that fails over to every broker of the cluster, so it outlives the given ones. */
  public AlmadiaClient connectToAll() {
    Set<HostAndPort> all = new LinkedHashSet<>(addresses());
    try (AlmadiaClient client = connect()) {
      client.admin().listBrokers().stream()
          .map(Broker::getEndpoint)
          .filter(address -> !address.isEmpty())
          .forEach(address -> all.add(HostAndPort.parse(address)));
    }
    return connect(List.copyOf(all));
  }
}
