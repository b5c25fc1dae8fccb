// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.internal.v1.StoredSchema;
import dev.almadia.internal.v1.StoredVersion;
import dev.almadia.schemas.InvalidSchemaException;
import dev.almadia.schemas.ParsedSchema;
import dev.almadia.v1.GetSchemaRequest;
import dev.almadia.v1.GetSchemaResponse;
import dev.almadia.v1.LookupSchemaRequest;
import dev.almadia.v1.LookupSchemaResponse;
import dev.almadia.v1.Schema;
import dev.almadia.v1.SchemaType;
import dev.almadia.v1.SchemaVersion;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Finds versions and schemas, and shows them as the API does. */
public final class SchemaQueries {
  public static final int LATEST = -1;

  private final Registry registry;
  private final ParsedSchemas cache;

  public SchemaQueries(Registry registry, ParsedSchemas cache) {
    this.registry = registry;
    this.cache = cache;
  }

  /**
   * Finds a subject. One that has only deleted versions counts as missing, unless those are wanted.
   */
  public static Decision<Subject> subject(Registry registry, String name, boolean includeDeleted) {
    Subject subject = registry.subject(name);
    return subject != null && (includeDeleted || subject.isLive())
        ? Decision.accept(subject)
        : SubjectNames.check(name).then(ok -> Decision.refuse(SchemaErrors.subjectNotFound(name)));
  }

  /** Finds a version by its number, or {@link #LATEST}. */
  public static Decision<Map.Entry<Integer, StoredVersion>> version(
      Registry registry, String name, int number, boolean includeDeleted) {
    if (number < 1 && number != LATEST) {
      return Decision.refuse(SchemaErrors.invalidVersion(number));
    }
    return subject(registry, name, includeDeleted)
        .then(subject -> {
          if (number == LATEST) {
            return Decision.accept(
                Objects.requireNonNullElse(subject.latest(), subject.versions().lastEntry()));
          }
          StoredVersion version = subject.versions().get(number);
          return version == null || (version.getDeleted() && !includeDeleted)
              ? Decision.refuse(SchemaErrors.versionNotFound(name, number))
              : Decision.accept(Map.entry(number, version));
        });
  }

  public Decision<GetSchemaResponse> get(GetSchemaRequest request) {
    Decision<SchemaVersion> found =
        switch (request.getNameCase()) {
          case ID -> alone(registry.schema(request.getId()), "with id " + request.getId());
          case GUID -> {
            ByteString guid = Identities.guidOf(request.getGuid());
            yield alone(
                guid == null ? null : registry.schemaWithGuid(guid),
                "with GUID " + SchemaErrors.quoted(request.getGuid()));
          }
          case SUBJECT -> ofSubject(request);
          case NAME_NOT_SET ->
              Decision.refuse(Errors.invalid("name", "", "set id, guid or subject"));
        };
    return found
        .then(version -> inFormat(version, request.getSerialized()))
        .then(version -> request.getResolved() ? resolved(version) : Decision.accept(version))
        .map(version ->
            GetSchemaResponse.newBuilder()
                .setVersion(version)
                .setMaxId(registry.totals().maxId())
                .build());
  }

  private static Decision<SchemaVersion> alone(@Nullable StoredSchema schema, String name) {
    return schema == null
        ? Decision.refuse(SchemaErrors.schemaNotFound(name))
        : Decision.accept(SchemaVersion.newBuilder().setSchema(shown(schema, true)).build());
  }

  private Decision<SchemaVersion> ofSubject(GetSchemaRequest request) {
    String name = request.getSubject();
    Map<String, String> wanted = request.getMetadataPropertiesMap();
    if (wanted.isEmpty() || request.getVersion() > 0) {
      int number = request.getVersion() == 0 ? LATEST : request.getVersion();
      return version(registry, name, number, request.getIncludeDeleted())
          .map(version -> shown(registry, name, version, true));
    }
    return subject(registry, name, request.getIncludeDeleted())
        .then(subject ->
            orNotFound(
                name,
                newest(
                    registry,
                    subject,
                    request.getIncludeDeleted(),
                    schema -> Annotations.hasProperties(schema.getMetadataJson(), wanted))));
  }

  public Decision<LookupSchemaResponse> lookup(LookupSchemaRequest request) {
    return subject(registry, request.getSubject(), request.getIncludeDeleted())
        .then(subject ->
            Candidate.existing(registry, cache, request.getSchema())
                .then(candidate -> best(request, subject, candidate)))
        .then(version -> inFormat(version, request.getSerialized()))
        .map(version -> LookupSchemaResponse.newBuilder().setVersion(version).build());
  }

  private Decision<SchemaVersion> best(
      LookupSchemaRequest request, Subject subject, Candidate candidate) {
    boolean normalizes =
        request.getNormalize() || SubjectConfigs.effective(registry, subject.name()).getNormalize();
    Ranking ranking = new Ranking(registry, cache, candidate, normalizes);
    Predicate<Map.Entry<Integer, StoredVersion>> isWanted =
        version -> request.getIncludeDeleted() || !version.getValue().getDeleted();
    Candidate writer = normalizes ? candidate.normalized() : candidate;
    Optional<SchemaVersion> found =
        ranking
            .best(subject, isWanted)
            .or(() ->
                ranking.best(
                    subject,
                    isWanted,
                    other ->
                        candidate.hasReferencesOf(other)
                            && isServedAs(other, request.getSchema().getText())))
            .or(() ->
                ranking.best(
                    subject,
                    isWanted,
                    other -> writer.isNumberedAs(other) && writer.resembles(other)));
    if (found.isEmpty() && ranking.best(subject, isWanted, writer::resembles).isPresent()) {
      return Decision.refuse(
          SchemaErrors.schemaNotFound(
              "that numbers its messages like this in subject "
                  + SchemaErrors.quoted(subject.name())
                  + "; let the serializer register its own, or declare nested messages before maps"));
    }
    return orNotFound(subject.name(), found);
  }

  private static Decision<SchemaVersion> orNotFound(String subject, Optional<SchemaVersion> found) {
    return found
        .map(Decision::accept)
        .orElseGet(() ->
            Decision.refuse(
                SchemaErrors.schemaNotFound(
                    "like this in subject " + SchemaErrors.quoted(subject))));
  }

  /** The newest version whose schema passes the test. */
  static Optional<SchemaVersion> newest(
      Registry registry, Subject subject, boolean includeDeleted, Predicate<StoredSchema> test) {
    return subject.versions().descendingMap().entrySet().stream()
        .filter(version -> includeDeleted || !version.getValue().getDeleted())
        .filter(version -> test.test(registry.existing(version.getValue().getId())))
        .findFirst()
        .map(version -> shown(registry, subject.name(), version, true));
  }

  /** Replaces a Protobuf text by its descriptor, if that is wanted. */
  Decision<SchemaVersion> inFormat(SchemaVersion version, boolean isSerialized) {
    if (!isSerialized || version.getSchema().getType() != SchemaType.SCHEMA_TYPE_PROTOBUF) {
      return Decision.accept(version);
    }
    return serialized(registry.existing(version.getSchema().getId()))
        .map(text -> withText(version, text));
  }

  /**
   * Python follows a record's indexes in it. A row from before 0.5.0 has no numbering, and keeps
   * the order in which its records were counted.
   */
  private Decision<String> serialized(StoredSchema schema) {
    return cache
        .get(registry, schema)
        .map(parsed ->
            schema.getNumbering() == 0 ? parsed.serialized() : parsed.serializedWithMapsLast());
  }

  /** Node's useSchemaId looks up the descriptor that it got, whose order is another identity. */
  private boolean isServedAs(StoredSchema schema, String text) {
    return schema.getNumbering() != 0
        && !text.contains("{")
        && serialized(schema).equals(Decision.accept(text));
  }

  private Decision<SchemaVersion> resolved(SchemaVersion version) {
    StoredSchema schema = registry.existing(version.getSchema().getId());
    if (schema.getType() != SchemaType.SCHEMA_TYPE_AVRO || schema.getReferencesCount() == 0) {
      return Decision.accept(version);
    }
    Decision<ParsedSchema> parsed = cache.get(registry, schema);
    try {
      return parsed.isRefused()
          ? Decision.refuse(parsed.error())
          : Decision.accept(withText(version, parsed.value().resolved()));
    } catch (InvalidSchemaException e) {
      return Decision.refuse(SchemaErrors.invalidSchema(String.valueOf(e.getMessage())));
    }
  }

  private static SchemaVersion withText(SchemaVersion version, String text) {
    return version.toBuilder().setSchema(version.getSchema().toBuilder().setText(text)).build();
  }

  static SchemaVersion shown(
      Registry registry,
      String subject,
      Map.Entry<Integer, StoredVersion> version,
      boolean includeText) {
    return SchemaVersion.newBuilder()
        .setSubject(subject)
        .setVersion(version.getKey())
        .setSchema(shown(registry.existing(version.getValue().getId()), includeText))
        .setDeleted(version.getValue().getDeleted())
        .setCreateTimeMs(version.getValue().getCreateTimeMs())
        .build();
  }

  static Schema shown(StoredSchema stored, boolean includeText) {
    Schema.Builder schema =
        Schema.newBuilder()
            .setId(stored.getId())
            .setGuid(Identities.textOf(stored.getGuid()))
            .setType(stored.getType())
            .addAllReferences(stored.getReferencesList());
    if (includeText) {
      schema
          .setTextBytes(stored.getText())
          .setMetadataJson(stored.getMetadataJson())
          .setRuleSetJson(stored.getRuleSetJson());
    }
    return schema.build();
  }
}
