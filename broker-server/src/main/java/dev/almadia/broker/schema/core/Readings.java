// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import dev.almadia.schemas.Framed;
import dev.almadia.schemas.MismatchException;
import dev.almadia.schemas.ParsedSchema;
import dev.almadia.schemas.Reading;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Chooses what a record means. It goes by the schema's check, because decoding tolerates unknown
 * fields, and would take almost any message for any other.
 */
final class Readings {
  private Readings() {}

  /** Accepts a record that fits any reading of Confluent's clients. */
  static void check(Frame frame, ParsedSchema schema) throws MismatchException {
    try {
      Reading reading = best(schema.readings(frame.payload(schema.type())), schema).get(0);
      schema.check(reading.payload(), reading.message());
    } catch (MismatchException e) {
      if (withoutIndexes(frame, schema).isPresent()) {
        throw new MismatchException(
            "",
            "it lacks Protobuf's message indexes, as records of KafkaJS do, so Confluent's"
                + " deserializers cannot read it; put a zero byte behind the id");
      }
      throw e;
    }
  }

  /** The reading to decode. The name counts only if the bytes leave a choice. */
  static Reading choose(Frame frame, ParsedSchema schema, String name) throws MismatchException {
    Optional<Reading> bare = withoutIndexes(frame, schema);
    List<Reading> all;
    try {
      all = schema.readings(frame.payload(schema.type()));
    } catch (MismatchException e) {
      return bare.orElseThrow(() -> e);
    }
    List<Reading> best = best(Stream.concat(all.stream(), bare.stream()).toList(), schema);
    String suffix = name.startsWith(".") ? name : "." + name;
    List<Reading> named =
        best.size() == 1
            ? best
            : best.stream().filter(one -> ("." + one.name()).endsWith(suffix)).toList();
    if (named.size() == 1) {
      return named.get(0);
    }
    throw new MismatchException(
        "",
        "serializers differ, so it can be read as "
            + best.stream()
                .map(one -> SchemaErrors.quoted(one.name()))
                .collect(Collectors.joining(" or "))
            + (fits(best.get(0), schema) ? "" : ", but it matches none in full")
            + "; name the one that was written with message_name, --message or message=");
  }

  /** Whether a record leaves {@link #choose} no other reading than this message. */
  static boolean isClear(Framed record, List<Integer> message, ParsedSchema schema)
      throws MismatchException {
    List<Reading> best = best(schema.readings(record), schema);
    return best.size() == 1 && best.get(0).message().equals(message);
  }

  /** Those that fit, or all if none does. */
  private static List<Reading> best(List<Reading> all, ParsedSchema schema) {
    List<Reading> fitting =
        all.size() == 1 ? all : all.stream().filter(one -> fits(one, schema)).toList();
    return fitting.isEmpty() ? all : fitting;
  }

  private static Optional<Reading> withoutIndexes(Frame frame, ParsedSchema schema)
      throws MismatchException {
    return frame.mayLackIndexes(schema.type())
        ? schema.readings(new Framed(frame.rest())).stream()
            .filter(one -> fits(one, schema))
            .findFirst()
        : Optional.empty();
  }

  private static boolean fits(Reading reading, ParsedSchema schema) {
    try {
      schema.check(reading.payload(), reading.message());
      return true;
    } catch (MismatchException e) {
      return false;
    }
  }
}
