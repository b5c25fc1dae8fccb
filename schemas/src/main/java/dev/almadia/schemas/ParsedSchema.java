// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas;

import com.google.protobuf.ByteString;
import dev.almadia.v1.SchemaType;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A schema with its references resolved. It is immutable, and threads may share it. */
public interface ParsedSchema {
  SchemaType type();

  /** The text that reads return. Parsing it again gives the same identities. */
  String text();

  /** For Protobuf, the descriptor that protoc makes, in base64. */
  default String serialized() {
    return text();
  }

  /** As {@link #serialized}, in Confluent's order: the entry types of {@code map<>} come last. */
  default String serializedWithMapsLast() {
    return serialized();
  }

  /**
   * The text of {@code format=resolved}: Avro's has the types of its references inlined.
   *
   * @throws InvalidSchemaException if that text would have too many levels
   */
  default String resolved() throws InvalidSchemaException {
    return text();
  }

  /**
   * A SHA-256 that equal schemas share. It names the references, without their content. Brokers
   * store it, so it must never change.
   */
  ByteString identity();

  /** A looser SHA-256, by which a look-up also matches. It must never change either. */
  ByteString lookupIdentity();

  /**
   * Equals {@link #identity}, unless that hashes how a Protobuf option without an import is spelt.
   * This one hashes the option's value. Brokers do not store it.
   */
  default ByteString normalIdentity() {
    return identity();
  }

  /** About how many bytes of heap it holds or will hold, without its references. */
  long weight();

  /**
   * Finds what keeps this schema from reading the records of another.
   *
   * @param writer has the same type
   * @param isLenient whether open JSON objects may gain and lose optional properties, and Avro's
   *     logical types may change their meaning
   */
  Comparison read(ParsedSchema writer, boolean isLenient);

  /**
   * Finds a change by which this schema may misread plain records of an older one. They name
   * neither their schema nor their message. A record that fails to decode is not misread.
   *
   * @param older has the same type
   * @return the first such change, and what to do instead
   */
  default Optional<String> misreadsPlain(ParsedSchema older) {
    return Optional.empty();
  }

  /**
   * Checks all of a key or value.
   *
   * @param payload a plain record, or that of a {@link Reading}
   * @param message its position in Protobuf's descriptor; empty for the first message
   */
  void check(ByteString payload, List<Integer> message) throws MismatchException;

  /** Turns a payload into one line of JSON. */
  String decode(ByteString payload, List<Integer> message) throws MismatchException;

  /** As {@link #decode}, but with the default values that Protobuf's JSON leaves out. */
  default String decodeWithDefaults(ByteString payload, List<Integer> message)
      throws MismatchException {
    return decode(payload, message);
  }

  /**
   * Turns one JSON document into a payload that {@link #check} accepts, unless it has the unknown
   * Protobuf fields that {@link #decode} shows.
   */
  ByteString encode(String json, List<Integer> message) throws MismatchException;

  /** What a record may mean, since serializers differ; at least one. It checks no payload. */
  default List<Reading> readings(Framed record) throws MismatchException {
    return List.of(new Reading("", record.bytes(), List.of()));
  }

  /**
   * The forms of an encoded payload that all of Confluent's deserializers read rightly. Serializers
   * write the first.
   *
   * @param isOld whether a release before 0.5.0 stored the schema. Clients then get {@link
   *     #serialized}, and that release's form is the last resort
   * @throws MismatchException if there is none
   */
  default List<Framed> framings(ByteString payload, List<Integer> message, boolean isOld)
      throws MismatchException {
    return List.of(new Framed(payload));
  }

  /**
   * How Confluent's Java client numbers the messages of {@link #text}. Equal identities can differ
   * in it. It is 0 if they cannot. Brokers store it, so it must never change.
   */
  default long numbering() {
    return 0;
  }

  /**
   * The same schema, with the {@link #numbering} of Java's {@code normalize.schemas}; itself if no
   * print can hold it.
   */
  default ParsedSchema normalized() {
    return this;
  }

  /**
   * A Protobuf message, other than the file's first, that has a field for each of these JSON keys.
   */
  default Optional<String> otherMessageWith(Set<String> keys) {
    return Optional.empty();
  }

  /** The names of the top-level fields. */
  List<String> fieldNames(List<Integer> message) throws MismatchException;

  /**
   * What {@link #encode} takes for a top-level field.
   *
   * @param field null for the whole document
   */
  FieldType typeOf(@Nullable String field, List<Integer> message) throws MismatchException;

  /**
   * The position of a Protobuf message in the descriptor.
   *
   * @param name with or without the package; empty for the first message
   */
  default List<Integer> messageIndexes(String name) throws MismatchException {
    if (!name.isEmpty()) {
      throw new MismatchException("", "only Protobuf schemas have messages");
    }
    return List.of();
  }
}
