// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.fuzz;

import com.google.protobuf.ByteString;
import dev.almadia.schemas.InvalidSchemaException;
import dev.almadia.schemas.MismatchException;
import dev.almadia.schemas.ParsedSchema;
import dev.almadia.schemas.SchemaLimits;
import dev.almadia.schemas.Schemas;
import dev.almadia.schemas.Strictness;
import dev.almadia.v1.SchemaType;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** What all formats promise for any input. A broken promise is an {@link AssertionError}. */
final class Promises {
  private static final ParsedSchema ANY_JSON =
      parse(SchemaType.SCHEMA_TYPE_JSON, "true", Map.of()).orElseThrow();

  private Promises() {}

  /** Returns the schema if an import would take it. */
  static Optional<ParsedSchema> parse(
      SchemaType type, String text, Map<String, ParsedSchema> references) {
    Optional<ParsedSchema> strict = attempt(type, text, references, Strictness.NEW);
    Optional<ParsedSchema> stored = attempt(type, text, references, Strictness.EXISTING);
    if (strict.isPresent()) {
      require(stored.isPresent(), "a new schema is also read as a stored one");
      require(isSame(strict.get(), stored.get()), "strictness changes no identity");
    }
    if (stored.isPresent()) {
      ParsedSchema schema = stored.get();
      // A descriptor has no place for the undeclared options that only an import may have.
      String second = strict.isPresent() ? schema.serialized() : schema.text();
      for (String print : Stream.of(schema.text(), second).distinct().toList()) {
        try {
          ParsedSchema again = Schemas.parse(type, print, references, Strictness.EXISTING);
          // A descriptor has the value of an option without an import, but not its spelling.
          boolean losesSpelling =
              !print.equals(schema.text()) && !schema.normalIdentity().equals(schema.identity());
          require(
              again.normalIdentity().equals(schema.normalIdentity()),
              "a print has the same options");
          require(
              losesSpelling || isSame(schema, again),
              "a schema's print has its identities: " + print);
          require(again.read(schema, false).conflicts().isEmpty(), "a schema reads itself");
        } catch (InvalidSchemaException e) {
          throw new AssertionError("a schema's print parses: " + print, e);
        }
      }
    }
    return stored;
  }

  /** Returns whether the reader is compatible. */
  static boolean compare(ParsedSchema reader, ParsedSchema writer) {
    List<String> conflicts = reader.read(writer, false).conflicts();
    require(conflicts.size() <= SchemaLimits.FINDINGS, "conflicts are limited");
    conflicts.forEach(Promises::requireLine);
    require(
        !conflicts.isEmpty() || reader.read(writer, true).conflicts().isEmpty(),
        "leniency adds no conflict");
    return conflicts.isEmpty();
  }

  /** Returns the payload if the document fits. */
  static Optional<ByteString> encode(ParsedSchema schema, String json, List<Integer> message) {
    ByteString payload;
    try {
      payload = schema.encode(json, message);
    } catch (MismatchException e) {
      requireLine(e.getMessage());
      return Optional.empty();
    }
    try {
      String decoded = schema.decode(payload, message);
      if (schema.type() != SchemaType.SCHEMA_TYPE_PROTOBUF || !json.contains("\"@unknown\"")) {
        schema.check(payload, message);
      }
      String again = schema.decode(schema.encode(decoded, message), message);
      require(again.equals(decoded), "a decoded record stays the same: " + decoded + " " + again);
      return Optional.of(payload);
    } catch (MismatchException e) {
      throw new AssertionError("an encoded record passes, decodes and encodes again", e);
    }
  }

  static void checkAndDecode(ParsedSchema schema, ByteString payload, List<Integer> message) {
    boolean passes = mismatch(schema, payload, message).isEmpty();
    String json;
    try {
      json = schema.decode(payload, message);
    } catch (MismatchException e) {
      requireLine(e.getMessage());
      // As in Protobuf's own parser, only JSON demands more of well-known types.
      require(
          !passes
              || schema.text().contains("google.protobuf.Any")
              || String.valueOf(e.getMessage())
                  .matches(
                      ".*(the Timestamp|the Duration|the FieldMask|protobuf.Value|have the names of) .*"),
          "a record that passes decodes: " + e.getMessage());
      return;
    }
    requireLine(json);
    try {
      ANY_JSON.decode(ByteString.copyFromUtf8(json), List.of());
    } catch (MismatchException e) {
      // Its other refusals are bounds.
      require(!e.getMessage().startsWith("it is not JSON"), "a decoded record is JSON: " + json);
    }
  }

  /** Empty if the record passes. */
  static String mismatch(ParsedSchema schema, ByteString payload, List<Integer> message) {
    try {
      schema.check(payload, message);
      return "";
    } catch (MismatchException e) {
      requireLine(e.getMessage());
      return e.getMessage();
    }
  }

  static void require(boolean holds, String promise) {
    if (!holds) {
      throw new AssertionError(promise);
    }
  }

  private static Optional<ParsedSchema> attempt(
      SchemaType type, String text, Map<String, ParsedSchema> references, Strictness strictness) {
    try {
      return Optional.of(Schemas.parse(type, text, references, strictness));
    } catch (InvalidSchemaException e) {
      requireLine(e.getMessage());
      return Optional.empty();
    }
  }

  private static boolean isSame(ParsedSchema one, ParsedSchema other) {
    return one.identity().equals(other.identity())
        && one.lookupIdentity().equals(other.lookupIdentity());
  }

  private static void requireLine(String text) {
    require(
        !text.isEmpty() && text.indexOf('\n') < 0 && text.indexOf('\r') < 0,
        "a message or decoded record is one line: " + text);
  }
}
