// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.SafeText;
import dev.almadia.codec.text.Documents;
import dev.almadia.schemas.Framed;
import dev.almadia.schemas.MismatchException;
import dev.almadia.schemas.ParsedSchema;
import dev.almadia.v1.EncodeRequest;
import dev.almadia.v1.TopicConfig;
import java.util.List;
import java.util.Optional;

/** Turns JSON documents into the keys or values of one schema. Immutable. */
public final class RecordEncoder {
  private final Part part;
  private final Mismatch.Source source;
  private final ParsedSchema schema;
  private final List<Integer> message;
  private final boolean isPlain;

  /** A release before 0.5.0 stored the schema, and a map moves one of its messages. */
  private final boolean isOld;

  private RecordEncoder(
      PartRule rule,
      Mismatch.Source source,
      ParsedSchema schema,
      List<Integer> message,
      boolean isOld) {
    this.isOld = isOld;
    this.part = rule.part();
    this.source = source;
    this.schema = schema;
    this.message = Frame.isFirst(message) ? List.of() : List.copyOf(message);
    this.isPlain = rule.isPlain();
  }

  /** Checks that a request names its schema in one way. */
  public static Decision<Ok> checkNames(EncodeRequest request) {
    int id = request.getSchemaId();
    if (id < 0 || (id > 0 && (!request.getSubject().isEmpty() || request.getVersion() != 0))) {
      return Decision.refuse(
          Errors.invalid(
              "schema_id",
              String.valueOf(id),
              "must be above 0, and excludes subject and version"));
    }
    return id == 0 && request.getSubject().isEmpty() && request.getTopic().isEmpty()
        ? Decision.refuse(Errors.invalid("topic", "", "set topic, subject or schema_id"))
        : Decision.ok();
  }

  /**
   * Finds and parses the schema of a request.
   *
   * @param config the settings of its topic; the default instance if there is none
   */
  public static Decision<RecordEncoder> of(
      Registry registry, ParsedSchemas cache, EncodeRequest request, TopicConfig config) {
    PartRule rule =
        PartRule.of(request.getTopic(), config, request.getIsKey() ? Part.KEY : Part.VALUE);
    return sourceOf(registry, request, rule)
        .then(source ->
            cache
                .get(registry, registry.existing(source.id()))
                .then(schema -> of(registry, rule, source, schema, request.getMessageName())));
  }

  private static Decision<RecordEncoder> of(
      Registry registry,
      PartRule rule,
      Mismatch.Source source,
      ParsedSchema schema,
      String messageName) {
    String problem;
    try {
      List<Integer> message = schema.messageIndexes(messageName);
      if (!rule.isPlain() || Frame.isFirst(message)) {
        boolean isOld = registry.existing(source.id()).getNumbering() != schema.numbering();
        return Decision.accept(new RecordEncoder(rule, source, schema, message, isOld));
      }
      problem = "must be the schema's first message, because of " + rule.setting() + "=plain";
    } catch (MismatchException e) {
      problem = Mismatch.of(rule.part(), e, source).text();
    }
    return Decision.refuse(Errors.invalid("message_name", messageName, problem));
  }

  private static Decision<Mismatch.Source> sourceOf(
      Registry registry, EncodeRequest request, PartRule rule) {
    int id = request.getSchemaId();
    if (id > 0) {
      return registry.schema(id) == null
          ? Decision.refuse(SchemaErrors.schemaNotFound("with id " + id))
          : Decision.accept(Mismatch.Source.ofId(id));
    }
    if (request.getSubject().isEmpty() && rule.isPrefix()) {
      return Decision.refuse(
          Errors.invalid(
              "subject",
              "",
              "must be set, because "
                  + rule.setting()
                  + ".subject of the topic is the prefix "
                  + SafeText.of(rule.subject())));
    }
    String subject = request.getSubject().isEmpty() ? rule.subject() : request.getSubject();
    int number = request.getVersion() == 0 ? SchemaQueries.LATEST : request.getVersion();
    return SchemaQueries.version(registry, subject, number, false)
        .map(version -> new Mismatch.Source(subject, version.getKey(), version.getValue().getId()));
  }

  public Mismatch.Source source() {
    return source;
  }

  /** Another Protobuf message than the first that the document may be. */
  Optional<String> otherMessageOf(String json) {
    return schema.otherMessageWith(Documents.keysOf(json));
  }

  /** Whether Decode could have printed the document with this schema. */
  boolean reproduces(String json) {
    try {
      ByteString payload = schema.encode(json, message);
      return Documents.areEqual(json, schema.decode(payload, message))
          || Documents.areEqual(json, schema.decodeWithDefaults(payload, message));
    } catch (MismatchException e) {
      return false;
    }
  }

  /** Encodes the document at this position of a call. */
  public Decision<ByteString> encode(int record, String json) {
    try {
      ByteString payload = schema.encode(json, message);
      return Decision.accept(
          isPlain ? payload : Frame.write(source.id(), schema.type(), framed(payload)));
    } catch (MismatchException e) {
      Mismatch mismatch = Mismatch.of(part, e, source);
      return Decision.refuse(mismatch.error(record, mismatch.text()));
    }
  }

  /**
   * A value takes its other form if the usual one is ambiguous. A key never does, because its bytes
   * decide its partition. For that reason, it also keeps the indexes of an old schema.
   */
  private Framed framed(ByteString payload) throws MismatchException {
    if (isOld && part == Part.KEY) {
      return new Framed(payload, message, false);
    }
    List<Framed> forms = schema.framings(payload, message, isOld);
    boolean isUsual =
        forms.size() == 1 || part == Part.KEY || Readings.isClear(forms.get(0), message, schema);
    return forms.get(isUsual ? 0 : 1);
  }
}
