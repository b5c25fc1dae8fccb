// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.avro;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.almadia.schemas.Comparison;
import dev.almadia.schemas.FieldType;
import dev.almadia.schemas.Framed;
import dev.almadia.schemas.InvalidSchemaException;
import dev.almadia.schemas.MismatchException;
import dev.almadia.schemas.ParsedSchema;
import dev.almadia.schemas.Reading;
import dev.almadia.schemas.Strictness;
import dev.almadia.v1.SchemaType;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** An Avro schema. Any thread may call it. */
public final class AvroSchema implements ParsedSchema {
  private final Type root;

  /** The named types that this text defines, by full name. */
  private final Map<String, Type> ownTypes;

  /** Sorted by name, so that their order changes nothing. */
  private final List<AvroSchema> references;

  private final String text;
  private final ByteString identity;
  private final long weight;

  private AvroSchema(Linker linked, List<AvroSchema> references, String text, long heapBytes) {
    this.root = linked.root();
    this.ownTypes = linked.ownTypes();
    this.references = references;
    this.text = text;
    this.identity = Identities.ofOwnTypes(root, ownTypes.keySet());
    this.weight = 500 + heapBytes + 3L * text.length() + 8L * references.size();
  }

  /** The text can use all named types of its references and of theirs, whatever they are called. */
  public static ParsedSchema parse(
      String text, Map<String, ParsedSchema> references, Strictness strictness)
      throws InvalidSchemaException {
    List<AvroSchema> direct = new ArrayList<>();
    for (ParsedSchema reference : new TreeMap<>(references).values()) {
      direct.add((AvroSchema) reference);
    }
    SchemaParser parsed = SchemaParser.parse(text, strictness);
    Linker linked = Linker.link(parsed, typesOfAll(direct), strictness);
    String print =
        SchemaPrinter.text(linked.root(), linked.ownTypes().keySet(), linked.visibleNames());
    parsed.checkNames(print);
    if (strictness == Strictness.NEW) {
      Defaults.check(linked.ownTypes().values());
    }
    return new AvroSchema(linked, List.copyOf(direct), print, parsed.heapBytes());
  }

  /** Visits each schema once, the nearest first. */
  private static List<Map<String, Type>> typesOfAll(List<AvroSchema> direct) {
    Set<AvroSchema> seen = new HashSet<>(direct);
    Deque<AvroSchema> waiting = new ArrayDeque<>(direct);
    List<Map<String, Type>> types = new ArrayList<>();
    while (!waiting.isEmpty()) {
      AvroSchema schema = waiting.remove();
      types.add(schema.ownTypes);
      for (AvroSchema reference : schema.references) {
        if (seen.add(reference)) {
          waiting.add(reference);
        }
      }
    }
    return types;
  }

  @Override
  public SchemaType type() {
    return SchemaType.SCHEMA_TYPE_AVRO;
  }

  @Override
  public String text() {
    return text;
  }

  @Override
  public String resolved() throws InvalidSchemaException {
    Set<String> names = new HashSet<>();
    typesOfAll(List.of(this)).forEach(types -> names.addAll(types.keySet()));
    return SchemaPrinter.text(root, names, names);
  }

  @Override
  public ByteString identity() {
    return identity;
  }

  /** Computed when asked, because each link of a chain would otherwise hash all before it. */
  @Override
  public ByteString lookupIdentity() {
    return references.isEmpty() ? identity : Identities.ofAllTypes(root);
  }

  @Override
  public long weight() {
    return weight;
  }

  @Override
  public Comparison read(ParsedSchema writer, boolean isLenient) {
    return Resolution.compare(root, ((AvroSchema) writer).root, isLenient);
  }

  @Override
  public Optional<String> misreadsPlain(ParsedSchema older) {
    return Layouts.firstChange(((AvroSchema) older).root, root)
        .map(change ->
            change + ". Add only top-level fields, symbols and branches, each at the end");
  }

  @Override
  public void check(ByteString payload, List<Integer> message) throws MismatchException {
    try {
      RecordWalker.check(root, payload.toByteArray());
    } catch (Misfit e) {
      throw e.toMismatch();
    }
  }

  @Override
  public String decode(ByteString payload, List<Integer> message) throws MismatchException {
    try {
      return RecordWalker.decode(root, payload.toByteArray());
    } catch (Misfit e) {
      throw e.toMismatch();
    }
  }

  @Override
  public List<Reading> readings(Framed record) throws MismatchException {
    return root.kind == Kind.BYTES
        ? RawBytes.readings(root, record.bytes())
        : ParsedSchema.super.readings(record);
  }

  @Override
  public List<Framed> framings(ByteString payload, List<Integer> message, boolean isOld) {
    return root.kind == Kind.BYTES
        ? RawBytes.framings(root, payload)
        : List.of(new Framed(payload));
  }

  @Override
  public List<String> fieldNames(List<Integer> message) {
    return FieldTypes.names(root);
  }

  @Override
  public FieldType typeOf(@Nullable String field, List<Integer> message) {
    return FieldTypes.of(root, field);
  }

  @Override
  public ByteString encode(String json, List<Integer> message) throws MismatchException {
    try {
      byte[] payload = RecordEncoder.encode(root, json);
      // The walker's budget depends on the payload's size, which is known only now.
      RecordWalker.check(root, payload);
      return UnsafeByteOperations.unsafeWrap(payload);
    } catch (Misfit e) {
      throw e.toMismatch();
    }
  }
}
