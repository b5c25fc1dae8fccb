// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Decision;
import dev.almadia.codec.text.Documents;
import dev.almadia.v1.DecodeRequest;
import dev.almadia.v1.DocumentOrigin;
import dev.almadia.v1.EncodeRequest;
import dev.almadia.v1.Record;
import dev.almadia.v1.SchemaType;
import dev.almadia.v1.TopicConfig;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Encodes the documents of a request so that a decoded one becomes the same key or value again. One
 * thread.
 *
 * <p>A document keeps its Protobuf message, and its schema if the subject has that. Otherwise a
 * value takes the request's schema, because it may be edited or come from another registry. A key
 * is refused instead, because its bytes choose its partition.
 */
public final class CopyEncoder {
  private final Registry registry;
  private final ParsedSchemas cache;
  private final EncodeRequest request;
  private final TopicConfig config;
  private final RecordEncoder requested;
  private final PartRule rule;

  /** The encoder is that of the request's own schema and message. */
  public CopyEncoder(
      Registry registry,
      ParsedSchemas cache,
      EncodeRequest request,
      TopicConfig config,
      RecordEncoder requested) {
    this.registry = registry;
    this.cache = cache;
    this.request = request;
    this.config = config;
    this.requested = requested;
    this.rule = PartRule.of(request.getTopic(), config, request.getIsKey() ? Part.KEY : Part.VALUE);
  }

  public Mismatch.Source source() {
    return requested.source();
  }

  /** Encodes the document at this position of the request, as {@link RecordEncoder#encode} does. */
  public Decision<ByteString> encode(int at) {
    DocumentOrigin origin =
        at < request.getOrigins().getItemsCount()
            ? request.getOrigins().getItems(at)
            : Documents.NEW;
    String message = origin.getMessageName();
    String wanted = request.getMessageName();
    if (!message.isEmpty() && !wanted.isEmpty() && !dotted(message).endsWith(dotted(wanted))) {
      return refuse(
          at,
          "it was decoded as the message "
              + message
              + ", not "
              + wanted
              + "; name no message, and it keeps its own");
    }
    int id = origin.getSchemaId();
    if (id == 0 || id == source().id()) {
      return encode(at, origin, source().id());
    }
    Subject subject = registry.subject(source().subject());
    // A plain topic takes only the latest version.
    boolean isUsable = subject != null && subject.hasLive(id) && !rule.isPlain();
    if (request.getIsKey() && !isUsable) {
      return refuse(
          at,
          "the key was decoded with schema id "
              + id
              + ", and another schema may change its partition; register its schema in the subject, or name the version for keys to convert it");
    }
    // An id of another registry may name a version here that would round a number or add a field.
    boolean prefersOwn =
        isUsable
            && (request.getIsKey()
                || reproduces(at, origin, id)
                || !reproduces(at, origin, source().id()));
    if (prefersOwn) {
      Decision<ByteString> copy = encode(at, origin, id);
      if (request.getIsKey() || !copy.isRefused()) {
        return copy;
      }
    }
    return encode(at, origin, source().id());
  }

  private Decision<ByteString> encode(int at, DocumentOrigin origin, int id) {
    String json = request.getJson(at);
    if (isUnchangedKey(json, origin, id)) {
      return Decision.accept(origin.getStored().getKey());
    }
    Decision<RecordEncoder> encoder = encoderOf(origin, id);
    if (encoder.isRefused()) {
      return refuse(at, encoder.error().message());
    }
    // A file that was exported before 0.5.0 has the id without the message.
    boolean lacksMessage =
        origin.getSchemaId() != 0
            && origin.getMessageName().isEmpty()
            && request.getMessageName().isEmpty()
            && isProtobuf(id)
            && !rule.isPlain();
    Optional<String> other = lacksMessage ? encoder.value().otherMessageOf(json) : Optional.empty();
    return other.isPresent()
        ? refuse(
            at,
            "it was decoded without the name of its message, and may be "
                + SchemaErrors.quoted(other.get())
                + "; name the message, or decode the record again")
        : encoder.value().encode(at, json);
  }

  private boolean reproduces(int at, DocumentOrigin origin, int id) {
    Decision<RecordEncoder> encoder = encoderOf(origin, id);
    return !encoder.isRefused() && encoder.value().reproduces(request.getJson(at));
  }

  private Decision<RecordEncoder> encoderOf(DocumentOrigin origin, int id) {
    boolean keepsMessage = !origin.getMessageName().isEmpty() && isProtobuf(id);
    if (id == source().id() && !keepsMessage) {
      return Decision.accept(requested);
    }
    EncodeRequest own =
        EncodeRequest.newBuilder()
            .setIsKey(request.getIsKey())
            .setSchemaId(id)
            .setMessageName(keepsMessage ? origin.getMessageName() : request.getMessageName())
            .build();
    return RecordEncoder.of(registry, cache, own, config);
  }

  private boolean isProtobuf(int id) {
    return registry.existing(id).getType() == SchemaType.SCHEMA_TYPE_PROTOBUF;
  }

  /** Writers differ in spaces, in the order of a map, and in where they name the schema. */
  private boolean isUnchangedKey(String json, DocumentOrigin origin, int id) {
    Record stored = origin.getStored();
    if (!request.getIsKey()
        || !stored.hasKey()
        || (rule.isPlain() && Frame.ofPrefix(stored.getKey()) != null)) {
      return false;
    }
    // The bytes may be ambiguous. A line names its Protobuf message, but not its form of Avro's
    // bytes.
    String message = origin.getMessageName();
    return (message.isEmpty() ? Stream.of("raw", "length-prefixed") : Stream.of(message))
        .map(name -> DecodeRequest.newBuilder().setTopic(rule.topic()).setMessageName(name).build())
        .map(options -> new RecordDecoder(registry, cache, options, config).decode(stored).getKey())
        .anyMatch(key ->
            key.getSchemaId() == id
                && key.getMessageName().equals(message)
                && Documents.areEqual(key.getJson(), json));
  }

  private static String dotted(String name) {
    return name.startsWith(".") ? name : "." + name;
  }

  private Decision<ByteString> refuse(int at, String problem) {
    Mismatch mismatch = new Mismatch(rule.part(), "", problem, source());
    return Decision.refuse(mismatch.error(at, mismatch.text()));
  }
}
