// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import dev.almadia.schemas.Comparison;
import dev.almadia.schemas.FieldType;
import dev.almadia.schemas.Framed;
import dev.almadia.schemas.InvalidSchemaException;
import dev.almadia.schemas.MismatchException;
import dev.almadia.schemas.ParsedSchema;
import dev.almadia.schemas.Reading;
import dev.almadia.schemas.Strictness;
import dev.almadia.v1.SchemaType;
import java.io.IOException;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A Protobuf schema. It is immutable, and threads may share it.
 *
 * <p>{@link FileCompiler} makes it from a text or a descriptor. {@link Identity} and {@link
 * Compatibility} compare schemas. {@link RecordChecker}, {@link RecordPrinter} and {@link
 * RecordParser} handle records.
 */
public final class ProtobufSchema implements ParsedSchema {
  private final FileCompiler.Compiled compiled;

  private ProtobufSchema(FileCompiler.Compiled compiled) {
    this.compiled = compiled;
  }

  /**
   * Parses a .proto text, or a FileDescriptorProto in base64.
   *
   * @param references by the name that an import uses
   */
  public static ParsedSchema parse(
      String text, Map<String, ParsedSchema> references, Strictness strictness)
      throws InvalidSchemaException {
    Map<String, ProtoFile> files = new HashMap<>();
    references.forEach((name, schema) -> files.put(name, ((ProtobufSchema) schema).file()));
    return new ProtobufSchema(FileCompiler.compile(text, files, strictness));
  }

  @Override
  public SchemaType type() {
    return SchemaType.SCHEMA_TYPE_PROTOBUF;
  }

  @Override
  public String text() {
    return compiled.text();
  }

  @Override
  public String serialized() {
    return Base64.getEncoder().encodeToString(compiled.descriptor().toByteArray());
  }

  @Override
  public String serializedWithMapsLast() {
    try {
      FileDescriptorProto file = FileCompiler.descriptorOf(compiled.descriptor().toByteArray());
      var messages = MessageIndexes.withMapsLast(file.getMessageTypeList(), file().topMessages);
      return Base64.getEncoder()
          .encodeToString(
              file.toBuilder()
                  .clearMessageType()
                  .addAllMessageType(messages)
                  .build()
                  .toByteArray());
    } catch (IOException e) {
      // An option's value is malformed, so no client can parse the descriptor in any order.
      return serialized();
    }
  }

  @Override
  public Optional<String> otherMessageWith(Set<String> keys) {
    return file().messages.values().stream()
        .filter(type -> type != file().topMessages.get(0) && !type.isMapEntry)
        .filter(type -> keys.stream().allMatch(key -> type.fieldOfKey(key) != null))
        .map(type -> type.fullName)
        .findFirst();
  }

  @Override
  public long numbering() {
    return MessageIndexes.numbering(file().topMessages);
  }

  @Override
  public ParsedSchema normalized() {
    if (numbering() == 0) {
      return this;
    }
    Map<String, ProtoFile> files = new HashMap<>();
    file().imports.forEach(one -> files.put(one.name(), one.file()));
    try {
      ParsedSchema print =
          new ProtobufSchema(
              FileCompiler.compileDescriptor(serialized(), files, Strictness.EXISTING, false));
      // A print loses the comments, and the options that no import defines.
      return print.numbering() != numbering() && print.identity().equals(identity()) ? print : this;
    } catch (InvalidSchemaException e) {
      // A print can pass the limit of size that its text kept.
      return this;
    }
  }

  @Override
  public List<Reading> readings(Framed record) throws MismatchException {
    return MessageIndexes.readings(file(), record);
  }

  @Override
  public List<Framed> framings(ByteString payload, List<Integer> message, boolean isOld)
      throws MismatchException {
    return MessageIndexes.framings(file(), payload, message, isOld);
  }

  @Override
  public ByteString identity() {
    return compiled.hashes().exact();
  }

  @Override
  public ByteString lookupIdentity() {
    return compiled.hashes().lookup();
  }

  @Override
  public ByteString normalIdentity() {
    return compiled.hashes().normal();
  }

  @Override
  public long weight() {
    return compiled.weight();
  }

  @Override
  public Comparison read(ParsedSchema writer, boolean isLenient) {
    return Compatibility.compare(file(), ((ProtobufSchema) writer).file());
  }

  @Override
  public Optional<String> misreadsPlain(ParsedSchema older) {
    List<MessageType> before = ((ProtobufSchema) older).file().topMessages;
    List<MessageType> after = file().topMessages;
    if (before.isEmpty()
        || (!after.isEmpty() && after.get(0).fullName.equals(before.get(0).fullName))) {
      return Optional.empty();
    }
    return Optional.of(
        "they are the file's first message, which is no longer "
            + Source.quote(before.get(0).fullName)
            + ". Keep that message first");
  }

  @Override
  public void check(ByteString payload, List<Integer> message) throws MismatchException {
    MessageType type = MessageIndexes.select(file(), message);
    try {
      RecordChecker.check(payload, type, new KnownTypes(file()));
    } catch (Mismatch e) {
      throw e.toException();
    }
  }

  @Override
  public String decode(ByteString payload, List<Integer> message) throws MismatchException {
    return toJson(payload, message, false);
  }

  @Override
  public String decodeWithDefaults(ByteString payload, List<Integer> message)
      throws MismatchException {
    return toJson(payload, message, true);
  }

  private String toJson(ByteString payload, List<Integer> message, boolean includesDefaults)
      throws MismatchException {
    MessageType type = MessageIndexes.select(file(), message);
    try {
      return RecordPrinter.print(payload, type, new KnownTypes(file()), includesDefaults);
    } catch (Mismatch e) {
      throw e.toException();
    }
  }

  @Override
  public List<String> fieldNames(List<Integer> message) throws MismatchException {
    return Stream.of(MessageIndexes.select(file(), message).fields)
        .map(field -> field.name)
        .toList();
  }

  @Override
  public FieldType typeOf(@Nullable String field, List<Integer> message) throws MismatchException {
    return FieldTypes.of(MessageIndexes.select(file(), message), field);
  }

  @Override
  public ByteString encode(String json, List<Integer> message) throws MismatchException {
    MessageType type = MessageIndexes.select(file(), message);
    try {
      return RecordParser.parse(json, type, new KnownTypes(file()));
    } catch (Mismatch e) {
      throw e.toException();
    }
  }

  @Override
  public List<Integer> messageIndexes(String name) throws MismatchException {
    return MessageIndexes.of(file(), name);
  }

  private ProtoFile file() {
    return compiled.file();
  }
}
