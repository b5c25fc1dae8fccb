// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import com.google.gson.JsonElement;
import com.google.protobuf.ByteString;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.Yaml;
import dev.almadia.client.ReadRecord;
import dev.almadia.codec.Searches;
import dev.almadia.codec.text.RecordJson;
import dev.almadia.codec.text.RecordWriter;
import dev.almadia.v1.DecodeRequest;
import dev.almadia.v1.DecodedData;
import dev.almadia.v1.DecodedRecord;
import dev.almadia.v1.Filter;
import dev.almadia.v1.View;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Prints records in the form that -f or -o asks for. */
final class RecordPrinter {
  private static final Pattern INTEGER_KEY = Pattern.compile("%k\\{u?int[0-9]+}");

  /** Lower case, because that is what people type. */
  enum ViewChoice {
    stored,
    integer,
    msgpack,
    protobuf
  }

  @Option(
      names = {"-f", "--format"},
      paramLabel = "FORMAT",
      description =
          "%%t topic, %%p partition, %%o offset, %%T time (ms), %%T{iso} readable time, %%k key, %%v value,"
              + " %%h headers, %%h{NAME} one header, %%m decoded Protobuf message;"
              + " %%k, %%v and %%h{NAME} also with {hex}, {base64}, {json}, {int32}, {int64}; \\n, \\t and so on")
  private @Nullable String format;

  @Option(
      names = "--decode",
      description =
          "Show keys and values that name a schema as JSON. One that cannot be decoded stays as it is, and is reported")
  private boolean decodes;

  @Option(
      names = "--message",
      paramLabel = "NAME",
      description =
          "With --decode or a search: how to read an ambiguous record, such as its Protobuf message; its error names the choices")
  private String message = "";

  @Option(
      names = "--key-as",
      paramLabel = "VIEW",
      description =
          "Show and search keys without their schema: as stored, integer, msgpack or protobuf")
  private @Nullable ViewChoice keyView;

  @Option(names = "--value-as", paramLabel = "VIEW", description = "As --key-as, for values")
  private @Nullable ViewChoice valueView;

  private final Map<String, Integer> partitionCounts = new HashMap<>();
  private final RecordWriter writer = RecordWriter.forTerminal();

  /** Refuses wrong options, before the command connects. */
  void check(boolean isSearch) {
    if (!decodes && !isSearch && !message.isEmpty()) {
      throw CliException.usage("--message needs --decode");
    }
    if (format != null) {
      var _ = RecordFormat.parse(format);
    }
  }

  /** Makes a filter read keys and values as they are printed. A plain filter stays plain. */
  Filter addViews(Filter filter) {
    boolean hasDecodedPrefix = (decodes || keyView != null) && !filter.getKeyPrefix().isEmpty();
    if (!Searches.isSearch(filter) && !hasDecodedPrefix) {
      return filter;
    }
    boolean isInteger = format != null && INTEGER_KEY.matcher(format).find();
    return filter.toBuilder()
        .setKeyView(view(keyView, isInteger ? View.VIEW_INTEGER : View.VIEW_SCHEMA))
        .setValueView(view(valueView, View.VIEW_UNSPECIFIED))
        .setMessageName(message)
        .build();
  }

  private DecodeRequest decodeChoices() {
    View unnamed = decodes ? View.VIEW_UNSPECIFIED : View.VIEW_STORED;
    return DecodeRequest.newBuilder()
        .setKeyView(view(keyView, unnamed))
        .setValueView(view(valueView, unnamed))
        .setMessageName(message)
        .build();
  }

  private static View view(@Nullable ViewChoice choice, View unnamed) {
    return switch (choice) {
      case null -> unnamed;
      case stored -> View.VIEW_STORED;
      case integer -> View.VIEW_INTEGER;
      case msgpack -> View.VIEW_MESSAGE_PACK;
      case protobuf -> View.VIEW_PROTOBUF;
    };
  }

  /** With several topics, each row of a table begins with its topic. */
  RecordOutput open(
      Console console, GlobalOptions global, TopicLookup lookup, boolean hasSeveralTopics) {
    return new RecordOutput(
        console,
        form(global, lookup, hasSeveralTopics),
        decodes || keyView != null || valueView != null
            ? lookup.decoder(decodeChoices(), console)
            : null);
  }

  private RecordOutput.Form form(
      GlobalOptions global, TopicLookup lookup, boolean hasSeveralTopics) {
    if (format != null) {
      return RecordFormat.parse(format)::format;
    }
    GlobalOptions.Format form = global.output == null ? GlobalOptions.Format.jsonl : global.output;
    return switch (form) {
      case csv -> new RecordCsv((topic, read) -> partitionCount(lookup, topic, read));
      case table ->
          (topic, read, decoded) -> row(hasSeveralTopics ? topic + "  " : "", read, decoded);
      case json, jsonl, yaml ->
          (topic, read, decoded) -> document(form, lookup, topic, read, decoded);
    };
  }

  /** Returns 0 if it is unknown. A record of a higher partition shows that the topic has grown. */
  private int partitionCount(TopicLookup lookup, String topic, ReadRecord read) {
    Integer known = partitionCounts.get(topic);
    if (known == null || (known != 0 && known <= read.partition())) {
      known = lookup.partitionsOf(topic);
      partitionCounts.put(topic, known);
    }
    return known;
  }

  private byte[] document(
      GlobalOptions.Format form,
      TopicLookup lookup,
      String topic,
      ReadRecord read,
      DecodedRecord decoded) {
    var source =
        new RecordJson.Source(
            topic, read.partition(), read.offset(), read.appendTimeMs(), read.transactionId());
    int partitions = read.record().hasKey() ? partitionCount(lookup, topic, read) : 0;
    writer.begin(source, read.record(), partitions, decoded);
    if (form == GlobalOptions.Format.jsonl) {
      return writer.end("\n");
    }
    String line = writer.endAsText();
    // A document that is too deep for a tree stays one line, which is YAML too.
    // So does one with half a surrogate pair, whose escape a tree would lose.
    Optional<JsonElement> tree =
        Optional.ofNullable(RecordJson.strict(line))
            .filter(json ->
                !(decoded.hasKey() || decoded.hasValue())
                    || StandardCharsets.UTF_8.newEncoder().canEncode(json.toString()));
    String text =
        form == GlobalOptions.Format.json
            ? tree.map(Json::pretty).orElse(line) + "\n"
            : "---\n" + tree.map(Yaml::of).orElse(line + "\n");
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static byte[] row(String start, ReadRecord read, DecodedRecord decoded) {
    return String.format(
            Locale.ROOT,
            "%s%d  %d  %s  %s  %s%n",
            start,
            read.partition(),
            read.offset(),
            Instant.ofEpochMilli(read.timestampMs()),
            shown(read.record().hasKey() ? read.record().getKey() : null, decoded.getKey()),
            shown(read.record().hasValue() ? read.record().getValue() : null, decoded.getValue()))
        .getBytes(StandardCharsets.UTF_8);
  }

  private static String shown(@Nullable ByteString bytes, DecodedData decoded) {
    if (!decoded.getJson().isEmpty()) {
      return Errors.oneLine(decoded.getJson());
    }
    return bytes == null
        ? "-"
        : Errors.oneLine(
            RecordJson.utf8(bytes).orElseGet(() -> "(" + bytes.size() + " bytes, not UTF-8)"));
  }
}
