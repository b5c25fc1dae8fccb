// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.reference;

import dev.almadia.broker.config.Setting;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.cli.topics.TopicConfigs;
import dev.almadia.client.Reasons;
import dev.almadia.client.micrometer.ClientMetric;
import dev.almadia.codec.text.Explanations;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.ReasonInfo;
import dev.almadia.v1.RetryClass;
import io.grpc.Status;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The tables of the manual that follow from the code, as Markdown. */
final class ReferenceTables {
  private static final Path PROTOS =
      Path.of("../..", "proto", "src", "main", "proto", "almadia", "v1");

  /** A field or value with the comment before it. */
  private static final Pattern COMMENTED =
      Pattern.compile("((?: *// .*\n)+) *(?:\\w+ )*(\\w+) = \\d+");

  private static final Pattern KEY = Pattern.compile("\\s*CLI key: ([a-z.]+)\\.$");
  private static final String REASON = "ERROR_REASON_";

  /** The page of errors says this once, for all reasons. */
  private static final String NO_EFFECT = "; nothing was (done|changed|stored|created)(?=\\.$)";

  private ReferenceTables() {}

  /** Each table under the name that its marker in the manual has. */
  static Map<String, String> all() {
    Map<String, String> tables = new LinkedHashMap<>();
    tables.put("broker settings", brokerSettings());
    tables.put("topic settings", topicSettings());
    tables.put("broker metrics", brokerMetrics());
    tables.put("client metrics", clientMetrics());
    tables.put("reasons", reasons());
    tables.put("findings", findings());
    tables.put("commands", CommandPages.commands());
    tables.put("common options", CommandPages.commonOptions());
    return tables;
  }

  private static String brokerSettings() {
    StringBuilder out = new StringBuilder(header("Setting", "Default", "Meaning"));
    for (Setting setting : Setting.values()) {
      String value = setting.defaultValue();
      String meaning = setting.description();
      row(
          out,
          code(setting.key()),
          value.isEmpty() ? "" : code(value),
          Character.toUpperCase(meaning.charAt(0)) + meaning.substring(1));
    }
    return out.toString();
  }

  private static String topicSettings() {
    Map<String, String> byKey = new LinkedHashMap<>();
    comments("topic_service.proto")
        .forEach((field, comment) -> {
          Matcher key = KEY.matcher(comment);
          if (key.find()) {
            byKey.put(key.group(1), inCliTerms(comment.substring(0, key.start())));
          }
        });
    StringBuilder out = new StringBuilder(header("Key", "Values", "Meaning"));
    for (String key : TopicConfigs.KEYS) {
      row(out, code(key), code(values(key)), byKey.getOrDefault(key, "no comment in the proto"));
    }
    return out.toString();
  }

  /** Replaces the API's units, values and field names in a comment with those of the CLI. */
  private static String inCliTerms(String comment) {
    return comment
        .replace("in milliseconds of leader append time", "measured by the leader's append times")
        .replaceAll(", in milliseconds|, or -1 for no limit", "")
        .replace("or 0 (the default)", "or `off` (the default)")
        .replace("Default -1", "Default `unlimited`")
        .replace("Default off", "Default `off`")
        .replace("Default ANY", "Default `any`")
        .replace("QUORUM_SYNCED", "`synced`")
        .replace("Empty for none", "Default `none`")
        .replace("record_id", "record id")
        .replace("retention_group_max_bytes", "retention.group.max.bytes")
        .replace("retention_group", "retention.group")
        .replaceAll("(\\d+) (s|MiB)\\b", "`$1$2`")
        .replaceAll("(\\d+) (?=([mhd]))(?:minute|hour|day)s?\\b", "`$1$2`");
  }

  /** What the command's help says that may stand behind the equals sign. */
  private static String values(String key) {
    for (String line : TopicConfigs.HELP.split("%n")) {
      if (line.startsWith(key + "=")) {
        return line.substring(key.length() + 1).replaceFirst(" .*", "");
      }
    }
    return "";
  }

  private static String brokerMetrics() {
    StringBuilder out = new StringBuilder(header("Metric", "Labels", "Meaning"));
    for (Metric metric : Metric.values()) {
      row(out, code(metric.servedName()), String.join(", ", metric.labels()), metric.description());
    }
    return out.toString();
  }

  private static String clientMetrics() {
    StringBuilder out = new StringBuilder(header("Meter", "Kind", "Unit", "Tags", "Meaning"));
    for (ClientMetric metric : ClientMetric.values()) {
      row(
          out,
          code(metric.meterName()),
          metric.kind().name().toLowerCase(Locale.ROOT),
          metric.unit(),
          String.join(", ", metric.tagNames()),
          metric.description());
    }
    return out.toString();
  }

  private static String reasons() {
    Map<String, String> comments = comments("errors.proto");
    StringBuilder out = new StringBuilder();
    for (ErrorReason reason : ErrorReason.values()) {
      if (reason == ErrorReason.UNRECOGNIZED || reason.getNumber() == 0) {
        continue;
      }
      String name = reason.name().substring(REASON.length());
      ReasonInfo info = Reasons.info(reason);
      explain(out, name);
      String comment = comments.getOrDefault(reason.name(), "");
      int metadata = comment.indexOf("Metadata: ");
      out.append("gRPC ").append(code(Status.fromCodeValue(info.getGrpcCode()).getCode().name()));
      if (info.getRetry() != RetryClass.RETRY_CLASS_NO) {
        out.append(" · retry ").append(code(info.getRetry().name().replace("RETRY_CLASS_", "")));
      }
      if (!info.getOutcome().equals("NOT_APPLIED")) {
        out.append(" · write ").append(code(info.getOutcome()));
      }
      if (metadata >= 0) {
        out.append(" · m").append(comment.substring(metadata + 1).replaceFirst("\\.$", ""));
      }
      out.append("\n\n");
    }
    return out.toString().stripTrailing() + "\n";
  }

  /** A finding that has a runbook links to it, because the runbook has its causes and remedies. */
  private static String findings() {
    String runbooks = read(Path.of("../..", "docs", "alerts.md"));
    StringJoiner links = new StringJoiner(",\n", "These findings have a runbook:\n", ".\n\n");
    StringBuilder out = new StringBuilder();
    for (String code : Explanations.all().keySet()) {
      if (Reasons.find(code).isPresent()) {
        continue;
      }
      if (runbooks.contains("\n## " + code + "\n")) {
        links.add("[%s](alerts.md#%s)".formatted(code, code.toLowerCase(Locale.ROOT)));
      } else {
        explain(out, code);
      }
    }
    return links + out.toString().stripTrailing() + "\n";
  }

  private static void explain(StringBuilder out, String code) {
    Explanations.Entry entry = Explanations.find(code).orElseThrow();
    StringBuilder text = new StringBuilder();
    text.append("### ").append(code).append("\n\n");
    text.append(entry.what().replaceFirst(NO_EFFECT, "")).append("\n\n");
    text.append("- Cause: ").append(entry.why()).append('\n');
    text.append("- What to do: ").append(entry.now()).append(".\n");
    if (!entry.more().isEmpty()) {
      text.append("- ").append(entry.more()).append('\n');
    }
    out.append(text.toString().replaceAll("'(almadia [^']*)'", "`$1`")).append('\n');
  }

  /** Comments of the fields and values of a proto file, each on one line. */
  private static Map<String, String> comments(String file) {
    Map<String, String> comments = new LinkedHashMap<>();
    Matcher matcher = COMMENTED.matcher(read(PROTOS.resolve(file)));
    while (matcher.find()) {
      comments.put(
          matcher.group(2), matcher.group(1).replaceAll("\\s*// ", " ").replace('\n', ' ').strip());
    }
    return comments;
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static String header(String... titles) {
    return "| " + String.join(" | ", titles) + " |\n|" + "---|".repeat(titles.length) + "\n";
  }

  static void row(StringBuilder out, String... cells) {
    for (String cell : List.of(cells)) {
      out.append("| ").append(cell.replace("|", "\\|")).append(cell.isEmpty() ? "" : " ");
    }
    out.append("|\n");
  }

  static String code(String text) {
    return "`" + text + "`";
  }
}
