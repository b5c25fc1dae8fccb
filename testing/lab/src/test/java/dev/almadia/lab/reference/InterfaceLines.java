// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.reference;

import dev.almadia.broker.config.Setting;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.cli.Main;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.topics.TopicConfigs;
import dev.almadia.client.micrometer.ClientMetric;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.ErrorsProto;
import dev.almadia.v1.ReasonInfo;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.TreeSet;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/**
 * Lists the stable interface, one line per item: commands, options, defaults, exit codes, settings,
 * error reasons, metrics, and the lines of {@link ServedLines}, {@link EmbeddingLines} and {@link
 * HelmLines}.
 */
final class InterfaceLines {
  static final String MUST = " must be given";

  private final Collection<String> lines = new TreeSet<>();

  private InterfaceLines() {}

  /** Writes the file of a release: {@code InterfaceLines FILE CHECKOUT EMPTY_DIRECTORY}. */
  public static void main(String[] args) throws Exception {
    Files.write(Path.of(args[0]), of(Path.of(args[1]), Path.of(args[2])));
  }

  /** The lines of this version, sorted. A broker runs in the data directory meanwhile. */
  static Collection<String> of(Path checkout, Path data) throws Exception {
    InterfaceLines all = new InterfaceLines();
    all.addCommand(Main.commandLine(Console.ofProcess()));
    all.addExitCodes();
    for (Setting setting : Setting.values()) {
      all.lines.add("setting " + setting.key() + " = " + setting.defaultValue());
    }
    TopicConfigs.KEYS.forEach(key -> all.lines.add("topic setting " + key));
    all.addReasons();
    all.addMetrics();
    all.lines.addAll(ServedLines.of(data));
    all.lines.addAll(EmbeddingLines.of());
    all.lines.addAll(HelmLines.of(checkout.resolve("deploy/helm")));
    return all.lines;
  }

  /** What nobody had to give before: a new line of this kind breaks released calls. */
  static boolean isDemand(String line) {
    return line.endsWith(MUST);
  }

  /** The command, Java type or Helm value that makes a demand. */
  static String ownerOf(String demand) {
    return demand.substring(0, demand.indexOf(": "));
  }

  private void addCommand(CommandLine command) {
    String name = command.getCommandSpec().qualifiedName();
    lines.add(name);
    for (OptionSpec option : command.getCommandSpec().options()) {
      for (String form : option.names()) {
        addArgument(name + ": " + form, option);
      }
    }
    for (PositionalParamSpec positional : command.getCommandSpec().positionalParameters()) {
      addArgument(name + ": argument " + positional.index(), positional);
    }
    // Aliases are commands of their own here, as they are for who types them.
    command.getSubcommands().values().stream().distinct().forEach(this::addCommand);
  }

  private void addArgument(String name, ArgSpec argument) {
    lines.add(name + " takes " + argument.arity());
    if (argument.required()) {
      lines.add(name + MUST);
    }
    String value = argument.defaultValueString();
    if (value != null && !value.equals("null")) {
      lines.add(sameWhenEmpty(name + " = " + value));
    }
  }

  /** No values are no values, whether a list or a map has none. */
  static String sameWhenEmpty(String line) {
    return line.endsWith(" = []") ? line.replace(" = []", " = {}") : line;
  }

  private void addExitCodes() {
    for (Field field : ExitCode.class.getDeclaredFields()) {
      if (Modifier.isStatic(field.getModifiers()) && field.getType() == int.class) {
        try {
          lines.add("exit code " + field.getInt(null) + " " + field.getName());
        } catch (IllegalAccessException e) {
          throw new IllegalStateException(e);
        }
      }
    }
  }

  private void addMetrics() {
    for (Metric metric : Metric.values()) {
      // Prometheus has no timers. Micrometer serves one as a summary.
      String type = metric.kind() == Metric.Kind.TIMER ? "summary" : metric.kind().name();
      lines.add(metricLine(metric.servedName(), type, metric.labels()));
    }
    for (ClientMetric metric : ClientMetric.values()) {
      lines.add(metricLine(metric.meterName(), metric.kind().name(), metric.tagNames()));
    }
  }

  /** The labels share a line, because one more label would split the series that users have. */
  static String metricLine(String name, String type, List<String> labels) {
    return "metric %s %s {%s}"
        .formatted(name, type.toLowerCase(Locale.ROOT), String.join(", ", new TreeSet<>(labels)));
  }

  private void addReasons() {
    for (ErrorReason reason : List.of(ErrorReason.values())) {
      if (reason != ErrorReason.UNRECOGNIZED) {
        ReasonInfo info = reason.getValueDescriptor().getOptions().getExtension(ErrorsProto.reason);
        lines.add(
            "reason %s %s, gRPC code %d, retry %s, write %s"
                .formatted(
                    reason.getNumber(),
                    reason.name().replace("ERROR_REASON_", ""),
                    info.getGrpcCode(),
                    info.getRetry().name().replace("RETRY_CLASS_", ""),
                    info.getOutcome().isEmpty() ? "-" : info.getOutcome()));
      }
    }
  }
}
