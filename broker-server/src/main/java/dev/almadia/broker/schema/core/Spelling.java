// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.common.collect.Ordering;
import com.google.gson.JsonParser;
import dev.almadia.internal.v1.StoredSchema;
import dev.almadia.v1.SchemaType;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * What tells the texts of equal schemas apart at Confluent's registry. An import holds Confluent's
 * print and a serializer sends its own, so spacing and comments do not count.
 *
 * @param order the keys or field numbers in each pair of braces
 * @param fullNames how many Protobuf names begin with a dot, as in the print of a descriptor
 * @param isSorted whether the order is that of Confluent's "normalize"
 */
record Spelling(List<String> words, List<String> order, long fullNames, boolean isSorted) {
  private static final Pattern WORD =
      Pattern.compile(
          "(?s)//[^\\n]*+|/\\*.*?\\*/|\"(?:[^\"\\\\]|\\\\.)*+\"|'(?:[^'\\\\]|\\\\.)*+'|[\\w.]++|\\S");

  /** Confluent's "normalize" gives these keys fixed places, and sorts the others. */
  private static final Set<String> AVRO_KEYS =
      Set.of(
          ("type name namespace doc fields symbols size items values default order aliases"
                  + " logicalType precision scale")
              .split(" "));

  static Spelling of(StoredSchema schema) {
    List<String> words =
        WORD.matcher(schema.getText().toStringUtf8())
            .results()
            .map(MatchResult::group)
            .filter(word -> !word.startsWith("/"))
            .toList();
    boolean isProtobuf = schema.getType() == SchemaType.SCHEMA_TYPE_PROTOBUF;
    boolean isSorted = !words.contains("map_entry");
    List<String> order = new ArrayList<>();
    Deque<List<String>> open = new ArrayDeque<>(List.of(new ArrayList<>()));
    String previous = "";
    for (String word : words) {
      if (word.equals("{")) {
        open.push(new ArrayList<>());
      } else if (word.equals("}") && open.size() > 1) {
        List<String> keys = open.pop();
        order.add(keys.toString());
        keys.removeIf(
            key -> schema.getType() == SchemaType.SCHEMA_TYPE_AVRO && AVRO_KEYS.contains(key));
        isSorted &= Ordering.natural().isOrdered(keys);
      } else if (isProtobuf && previous.equals("=") && Character.isDigit(word.charAt(0))) {
        open.element().add("%10s".formatted(word));
      } else if (!isProtobuf && word.equals(":")) {
        open.element().add(JsonParser.parseString(previous).getAsString());
      }
      previous = word;
    }
    // Printers of Protobuf put enums, oneofs and nested messages in different places.
    return new Spelling(
        words,
        isProtobuf ? order.stream().sorted().toList() : order,
        words.stream().filter(word -> word.startsWith(".")).count(),
        isSorted);
  }
}
