// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.internal.v1.StoredSchema;
import dev.almadia.internal.v1.StoredVersion;
import dev.almadia.schemas.InvalidSchemaException;
import dev.almadia.schemas.ParsedSchema;
import dev.almadia.schemas.SchemaLimits;
import dev.almadia.schemas.Schemas;
import dev.almadia.schemas.Strictness;
import dev.almadia.v1.Schema;
import dev.almadia.v1.SchemaReference;
import dev.almadia.v1.SchemaType;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;

/**
 * The schema of a request, parsed against one state of the registry.
 *
 * @param stored its row, without id and GUID
 */
record Candidate(StoredSchema stored, ParsedSchema parsed) {
  private static final int REFERENCE_NAME_CHARS_MAX = 1_000;

  /** A schema that may be stored already, here or in another registry. */
  static Decision<Candidate> existing(Registry registry, ParsedSchemas cache, Schema schema) {
    return of(registry, cache, schema, Strictness.EXISTING, true);
  }

  /** A schema as a subject's next version, with the metadata and rules that it inherits. */
  static Decision<Candidate> next(
      Registry registry, ParsedSchemas cache, String name, Schema schema) {
    Subject subject = registry.subject(name);
    Decision<Candidate> parsed = of(registry, cache, schema, Strictness.NEW, false);
    if (parsed.isRefused() && !validates(registry, cache, name)) {
      parsed = of(registry, cache, schema, Strictness.EXISTING, false);
    }
    return parsed.then(candidate -> {
      Annotations sent = Annotations.of(candidate.stored());
      return sent.check()
          .then(ok -> RuleSets.completed(sent.rules()))
          .map(rules -> new Annotations(sent.metadata(), rules))
          .map(own -> candidate.with(subject == null ? own : own.inheriting(registry, subject)));
    });
  }

  /** A subject whose latest version fails the validation could otherwise not evolve. */
  private static boolean validates(Registry registry, ParsedSchemas cache, String subject) {
    Decision<Schema> latest =
        SchemaQueries.version(registry, subject, SchemaQueries.LATEST, false)
            .map(version -> SchemaQueries.shown(registry, subject, version, true).getSchema());
    return SubjectConfigs.effective(registry, subject).getValidateNewSchemas()
        && (latest.isRefused()
            || !of(registry, cache, latest.value(), Strictness.NEW, true).isRefused());
  }

  /** With "normalize", Java's serializer counts no maps, so the stored text must spell none out. */
  Candidate normalized() {
    ParsedSchema normal = parsed.normalized();
    ByteString text = ByteString.copyFromUtf8(normal.text());
    return new Candidate(
        stored.toBuilder().setText(text).setNumbering(normal.numbering()).build(), normal);
  }

  /**
   * Whether Java's deserializer would find this writer's messages in the text of an equal schema. A
   * row from before 0.5.0 passes, so that its writers keep their id.
   */
  boolean isNumberedAs(StoredSchema other) {
    return other.getNumbering() == 0 || other.getNumbering() == stored.getNumbering();
  }

  Candidate with(Annotations annotations) {
    return new Candidate(annotations.on(stored), parsed);
  }

  private static Decision<Candidate> of(
      Registry registry,
      ParsedSchemas cache,
      Schema schema,
      Strictness strictness,
      boolean mayUseDeleted) {
    StoredSchema.Builder row =
        StoredSchema.newBuilder()
            .setType(
                schema.getType() == SchemaType.SCHEMA_TYPE_UNSPECIFIED
                    ? SchemaType.SCHEMA_TYPE_AVRO
                    : schema.getType() == SchemaType.UNRECOGNIZED
                        ? SchemaType.SCHEMA_TYPE_UNSPECIFIED
                        : schema.getType());
    return Annotations.canonical("metadata", schema.getMetadataJson())
        .map(row::setMetadataJson)
        .then(same -> Annotations.canonical("ruleSet", schema.getRuleSetJson()))
        .map(row::setRuleSetJson)
        .then(same -> resolve(registry, schema.getReferencesList(), mayUseDeleted, row))
        .then(ok -> checkBounds(References.closure(registry, row.getReferenceIdsList())))
        .then(ok -> cache.withReferences(registry, row.getReferenceIdsList()))
        .then(used -> parse(schema.getText(), row, used, strictness))
        .map(parsed -> {
          List<StoredSchema> targets =
              row.getReferenceIdsList().stream().map(registry::existing).toList();
          row.setText(ByteString.copyFromUtf8(parsed.text()))
              .setIdentity(Identities.ofContent(parsed, row.getReferencesList(), targets))
              .setNumbering(parsed.numbering())
              .setLookupIdentity(parsed.lookupIdentity());
          return new Candidate(row.build(), parsed);
        });
  }

  private static Decision<Ok> resolve(
      Registry registry,
      List<SchemaReference> references,
      boolean mayUseDeleted,
      StoredSchema.Builder row) {
    if (references.size() > SchemaLimits.REFERENCES) {
      return tooManyReferences();
    }
    Map<String, SchemaReference> byName = new HashMap<>();
    for (SchemaReference reference : references) {
      String name = "the reference " + SchemaErrors.quoted(reference.getName());
      SchemaReference earlier = byName.put(reference.getName(), reference);
      if (reference.equals(earlier)) {
        continue;
      }
      if (earlier != null
          || reference.getName().isEmpty()
          || reference.getName().length() > REFERENCE_NAME_CHARS_MAX) {
        return Decision.refuse(
            SchemaErrors.invalidSchema(
                name + " needs a name of its own, of 1 to 1,000 characters"));
      }
      boolean includeDeleted = mayUseDeleted && reference.getVersion() > 0;
      Decision<Map.Entry<Integer, StoredVersion>> target =
          SchemaQueries.version(
              registry, reference.getSubject(), reference.getVersion(), includeDeleted);
      if (target.isRefused()) {
        return Decision.refuse(
            SchemaErrors.invalidSchema(name + " is not registered. " + target.error().message()));
      }
      row.addReferences(
              SchemaReference.newBuilder()
                  .setName(reference.getName())
                  .setSubject(reference.getSubject())
                  .setVersion(target.value().getKey()))
          .addReferenceIds(target.value().getValue().getId());
    }
    return Decision.ok();
  }

  private static Decision<Ok> checkBounds(List<StoredSchema> used) {
    return used.size() > SchemaLimits.REFERENCES
            || used.stream().mapToLong(one -> one.getText().size()).sum()
                > SchemaLimits.REFERENCED_BYTES
        ? tooManyReferences()
        : Decision.ok();
  }

  private static Decision<Ok> tooManyReferences() {
    return Decision.refuse(
        SchemaErrors.invalidSchema(
            "it refers to more than 1,000 schemas or 4 MiB of them, directly or not"));
  }

  private static Decision<ParsedSchema> parse(
      String text,
      StoredSchema.Builder row,
      Map<Integer, ParsedSchema> used,
      Strictness strictness) {
    try {
      ParsedSchema parsed =
          Schemas.parse(
              row.getType(),
              text,
              References.byName(row.getReferencesList(), row.getReferenceIdsList(), used),
              strictness);
      // The stored text must parse again, and a print can be longer than its source.
      return ByteString.copyFromUtf8(parsed.text()).size() > SchemaLimits.TEXT_BYTES
          ? Decision.refuse(
              SchemaErrors.invalidSchema(
                  "it has more than 1 MiB when it is printed; split it with references"))
          : Decision.accept(parsed);
    } catch (InvalidSchemaException e) {
      return Decision.refuse(SchemaErrors.invalidSchema(String.valueOf(e.getMessage())));
    }
  }

  /** Whether a stored schema is this one. A serializer may inline or leave out its references. */
  boolean hasContentOf(Registry registry, StoredSchema other) {
    if (stored.getIdentity().equals(other.getIdentity())) {
      return true;
    }
    if (!stored.getLookupIdentity().equals(other.getLookupIdentity())
        || (stored.getReferencesCount() > 0
            && !stored.getReferencesList().equals(other.getReferencesList()))) {
      return false;
    }
    List<StoredSchema> used = other.getReferenceIdsList().stream().map(registry::existing).toList();
    return stored.getType() == SchemaType.SCHEMA_TYPE_AVRO
        || Identities.ofContent(parsed, other.getReferencesList(), used)
            .equals(other.getIdentity());
  }

  /** The last resort of a look-up: the format's looser identity. Avro's includes the references. */
  boolean resembles(StoredSchema other) {
    return stored.getType() == other.getType()
        && stored.getLookupIdentity().equals(other.getLookupIdentity())
        && (stored.getType() == SchemaType.SCHEMA_TYPE_AVRO || hasReferencesOf(other));
  }

  boolean hasReferencesOf(StoredSchema other) {
    return new HashSet<>(stored.getReferenceIdsList())
        .equals(new HashSet<>(other.getReferenceIdsList()));
  }
}
