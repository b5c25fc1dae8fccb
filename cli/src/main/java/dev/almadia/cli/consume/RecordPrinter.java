// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import com.google.gson.JsonElement;
import com.google.protobuf.ByteString;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.Yaml;
import dev.almadia.client.ReadRecord;
import dev.almadia.codec.text.RecordJson;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Locale;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Prints records in the form that -f or -o asks for. */
final class RecordPrinter {
  @Option(
      names = {"-f", "--format"},
      paramLabel = "FORMAT",
      description =
          "%%t topic, %%p partition, %%o offset, %%T time (ms), %%k key, %%v value, %%h headers;"
              + " %%k and %%v also with {hex}, {base64}, {json}; \\n, \\t and so on")
  private @Nullable String format;

  /** Checks the format, and returns what prints a record of a topic. */
  BiConsumer<String, ReadRecord> to(Console console, GlobalOptions global) {
    RecordFormat parsed = format == null ? null : RecordFormat.parse(format);
    GlobalOptions.Format form = global.output == null ? GlobalOptions.Format.jsonl : global.output;
    return (topic, read) -> {
      byte[] bytes = parsed == null ? render(form, topic, read) : parsed.format(topic, read);
      console.out().write(bytes, 0, bytes.length);
    };
  }

  private static byte[] render(GlobalOptions.Format form, String topic, ReadRecord read) {
    var source =
        new RecordJson.Source(
            topic, read.partition(), read.offset(), read.appendTimeMs(), read.transactionId());
    JsonElement json = RecordJson.of(source, read.record());
    String text =
        switch (form) {
          case json -> Json.pretty(json) + "\n";
          case jsonl -> Json.compact(json) + "\n";
          case yaml -> "---\n" + Yaml.of(json);
          case table ->
              String.format(
                  Locale.ROOT,
                  "%d  %d  %s  %s  %s%n",
                  read.partition(),
                  read.offset(),
                  Instant.ofEpochMilli(read.timestampMs()),
                  shown(read.record().hasKey() ? read.record().getKey() : null),
                  shown(read.record().hasValue() ? read.record().getValue() : null));
        };
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static String shown(@Nullable ByteString bytes) {
    return bytes == null
        ? "-"
        : Errors.oneLine(
            RecordJson.utf8(bytes).orElseGet(() -> "(" + bytes.size() + " bytes, not UTF-8)"));
  }
}
