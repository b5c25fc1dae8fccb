// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.json;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.almadia.schemas.Comparison;
import dev.almadia.schemas.FieldType;
import dev.almadia.schemas.InvalidSchemaException;
import dev.almadia.schemas.MismatchException;
import dev.almadia.schemas.ParsedSchema;
import dev.almadia.schemas.SchemaLimits;
import dev.almadia.schemas.Strictness;
import dev.almadia.v1.SchemaType;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A JSON Schema of draft 4 to 2020-12. {@link Compiler} turns it into nodes with rules, {@link
 * Validator} has networknt's validator check records against them, and {@link Inclusion} compares
 * them. So a record's check and a proof of compatibility cannot read a schema differently. Nothing
 * changes after parsing.
 */
public final class JsonSchema implements ParsedSchema {
  /** A record's steps: enough for hundreds of alternatives. */
  private static final long STEPS_PER_RECORD = 300_000;

  private static final long STEPS_PER_BYTE = 500;

  private final String text;
  private final Node root;
  private final ByteString identity;

  /** Also covers what the references contain. */
  private final ByteString content;

  private final long weight;

  private JsonSchema(String text, Node root, ByteString identity, ByteString content, long weight) {
    this.text = text;
    this.root = root;
    this.identity = identity;
    this.content = content;
    this.weight = weight;
  }

  public static ParsedSchema parse(
      String text, Map<String, ParsedSchema> references, Strictness strictness)
      throws InvalidSchemaException {
    boolean isNew = strictness == Strictness.NEW;
    Map<String, Resource> roots = new LinkedHashMap<>();
    StringBuilder contents = new StringBuilder();
    for (Map.Entry<String, ParsedSchema> reference : new TreeMap<>(references).entrySet()) {
      JsonSchema target = (JsonSchema) reference.getValue();
      roots.put(reference.getKey(), Objects.requireNonNull(target.root.resource));
      contents.append(Canonical.quote(reference.getKey()));
      contents.append(target.content.toString(StandardCharsets.ISO_8859_1));
    }
    try {
      byte[] bytes = JsonReader.withoutComments(utf8(text));
      String clean = new String(bytes, StandardCharsets.UTF_8);
      Json json = new Json(JsonReader.read(clean, !isNew));
      ByteString identity = sha256("JSON\n" + Canonical.of(json.node, new Steps(Steps.MOST)));
      Compiler compiler = new Compiler(isNew, new Steps(Steps.MOST));
      Node root = compiler.compile(json, roots);
      return new JsonSchema(
          clean,
          root,
          identity,
          sha256(identity.toString(StandardCharsets.ISO_8859_1) + contents),
          1_000 + 3L * bytes.length + json.weight() + compiler.weight());
    } catch (MismatchException e) {
      throw new InvalidSchemaException(String.valueOf(e.getMessage()));
    } catch (Steps.Undecided e) {
      throw new InvalidSchemaException("reading it takes too many steps; split it with references");
    }
  }

  @Override
  public SchemaType type() {
    return SchemaType.SCHEMA_TYPE_JSON;
  }

  /** The text as it was sent, with spaces for comments. */
  @Override
  public String text() {
    return text;
  }

  @Override
  public ByteString identity() {
    return identity;
  }

  @Override
  public ByteString lookupIdentity() {
    return identity;
  }

  @Override
  public long weight() {
    return weight;
  }

  @Override
  public Comparison read(ParsedSchema writer, boolean isLenient) {
    JsonSchema other = (JsonSchema) writer;
    return new Comparison(
        content.equals(other.content)
            ? List.of()
            : Compatibility.conflicts(root, other.root, isLenient),
        List.of());
  }

  @Override
  public void check(ByteString payload, List<Integer> message) throws MismatchException {
    new Validator(new Steps(STEPS_PER_RECORD + STEPS_PER_BYTE * payload.size()), true)
        .check(root, JsonReader.read(text(payload), false));
  }

  /** Any JSON can be shown, so the record need not match. */
  @Override
  public String decode(ByteString payload, List<Integer> message) throws MismatchException {
    JsonReader.scan(text(payload));
    return new String(JsonReader.compact(payload.toByteArray()), StandardCharsets.UTF_8);
  }

  @Override
  public List<String> fieldNames(List<Integer> message) throws MismatchException {
    return FieldTypes.names(root);
  }

  @Override
  public FieldType typeOf(@Nullable String field, List<Integer> message) throws MismatchException {
    return FieldTypes.of(root, field);
  }

  @Override
  public ByteString encode(String json, List<Integer> message) throws MismatchException {
    requireSize(json.length());
    String clean = json.startsWith("\uFEFF") ? json.substring(1) : json;
    JsonReader.scan(clean);
    ByteString payload = UnsafeByteOperations.unsafeWrap(JsonReader.compact(utf8(clean)));
    check(payload, message);
    return payload;
  }

  private static String text(ByteString payload) throws MismatchException {
    requireSize(payload.size());
    if (!payload.isValidUtf8()) {
      throw new MismatchException("", "it is not JSON: expected text in UTF-8");
    }
    return payload.toStringUtf8();
  }

  private static void requireSize(int size) throws MismatchException {
    if (size > SchemaLimits.RESULT_SIZE) {
      throw new MismatchException("", "it has more than 16 MiB");
    }
  }

  /** Java would silently write '?' for half a surrogate pair. */
  private static byte[] utf8(String text) throws MismatchException {
    if (text.codePoints().anyMatch(c -> Character.getType(c) == Character.SURROGATE)) {
      throw new MismatchException("", "it is not JSON: it has half of a surrogate pair");
    }
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static ByteString sha256(String text) {
    try {
      return ByteString.copyFrom(
          MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }
}
