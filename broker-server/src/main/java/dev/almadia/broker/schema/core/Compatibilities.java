// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import dev.almadia.broker.core.Decision;
import dev.almadia.internal.v1.StoredSchema;
import dev.almadia.internal.v1.StoredVersion;
import dev.almadia.schemas.Comparison;
import dev.almadia.schemas.ParsedSchema;
import dev.almadia.schemas.SchemaLimits;
import dev.almadia.v1.CheckCompatibilityRequest;
import dev.almadia.v1.CheckCompatibilityResponse;
import dev.almadia.v1.Compatibility;
import dev.almadia.v1.CompatibilityPolicy;
import dev.almadia.v1.RegisterSchemaRequest;
import dev.almadia.v1.SubjectConfig;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Compares a schema with the versions of a subject, by the subject's level and use. */
public final class Compatibilities {
  private static final String NEW_KEY_PREFIX =
      "each key holds its schema's id, so keys written with this version differ from all earlier"
          + " ones: the same key may go to another partition, compaction keeps both, and a"
          + " tombstone misses the old value. Keep writing keys with the old version, or use a new"
          + " topic";

  private final Registry registry;
  private final ParsedSchemas cache;
  private final SubjectConfig config;
  private final SubjectUse use;
  private final List<String> conflicts = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();

  /** Whether a registration of the checked key schema would add no version. */
  private boolean isKnown;

  public Compatibilities(Registry registry, ParsedSchemas cache, String subject, SubjectUse use) {
    this.use = use;
    this.registry = registry;
    this.cache = cache;
    this.config = SubjectConfigs.effective(registry, subject);
  }

  public Decision<CheckCompatibilityResponse> check(CheckCompatibilityRequest request) {
    int number = request.getVersion();
    Subject subject = registry.subject(config.getSubject());
    boolean isMissing = subject == null || !subject.isLive();
    var same =
        RegisterSchemaRequest.newBuilder()
            .setSubject(config.getSubject())
            .setSchema(request.getSchema().toBuilder().clearId());
    isKnown =
        use.prefixesKeys()
            && !new Registrations(registry, cache, same.build())
                .known()
                .equals(Decision.accept(Optional.empty()));
    return SubjectNames.check(config.getSubject())
        .then(ok -> Candidate.next(registry, cache, config.getSubject(), request.getSchema()))
        .then(candidate ->
            number == 0 || (number == SchemaQueries.LATEST && isMissing)
                ? forRegistration(candidate)
                : SchemaQueries.version(registry, config.getSubject(), number, false)
                    .then(version ->
                        compare(
                            candidate,
                            List.of(version),
                            number == SchemaQueries.LATEST ? lastWritten() : List.of(version))));
  }

  /** Compares with the latest live version, or with all of them at a transitive level. */
  Decision<CheckCompatibilityResponse> forRegistration(Candidate candidate) {
    Subject subject = registry.subject(config.getSubject());
    return compare(
        candidate,
        subject == null
            ? List.of()
            : subject.versions().descendingMap().entrySet().stream()
                .filter(version -> !version.getValue().getDeleted())
                .limit(
                    config.getCompatibility().name().endsWith("_TRANSITIVE") ? Long.MAX_VALUE : 1)
                .toList(),
        lastWritten());
  }

  /**
   * The latest live version and the soft-deleted ones after it, whose plain records stay readable.
   * Earlier versions were compared with one of these.
   */
  private List<Map.Entry<Integer, StoredVersion>> lastWritten() {
    Subject subject = registry.subject(config.getSubject());
    if (subject == null) {
      return List.of();
    }
    List<Map.Entry<Integer, StoredVersion>> versions = new ArrayList<>();
    for (Map.Entry<Integer, StoredVersion> version :
        subject.versions().descendingMap().entrySet()) {
      if (!version.getValue().getDeleted()) {
        versions.add(version);
        break;
      }
      if (versions.size() < RecordDecoder.PLAIN_VERSIONS_MAX) {
        versions.add(version);
      }
    }
    return Collections.unmodifiableList(versions);
  }

  private Decision<CheckCompatibilityResponse> compare(
      Candidate candidate,
      List<Map.Entry<Integer, StoredVersion>> versions,
      List<Map.Entry<Integer, StoredVersion>> plainVersions) {
    if (use.prefixesKeys() && !isKnown && isFurtherSchema(candidate)) {
      warnings.add(NEW_KEY_PREFIX);
    }
    Annotations previous =
        versions.isEmpty()
            ? new Annotations("", "")
            : Annotations.of(registry.existing(versions.get(0).getValue().getId()));
    if (previous.check().isRefused()) {
      warnings.add(
          "version "
              + versions.get(0).getKey()
              + " has malformed metadata or rules, which are not inherited");
    }
    if (config.getValidateFields()) {
      String metadata = candidate.stored().getMetadataJson();
      add(
          conflicts,
          "",
          ReservedFields.conflicts(candidate.parsed(), metadata, previous.metadata()));
    }
    if (use.isPlain()) {
      for (Map.Entry<Integer, StoredVersion> version : plainVersions) {
        Decision<ParsedSchema> old =
            cache.get(registry, registry.existing(version.getValue().getId()));
        if (old.isRefused()) {
          return Decision.refuse(old.error());
        }
        comparePlain(candidate.parsed(), old.value(), version);
      }
    }
    for (Map.Entry<Integer, StoredVersion> version : versions) {
      if (config.getCompatibility() == Compatibility.COMPATIBILITY_NONE
          || conflicts.size() >= SchemaLimits.FINDINGS) {
        break;
      }
      Decision<ParsedSchema> old =
          cache.get(registry, registry.existing(version.getValue().getId()));
      if (old.isRefused()) {
        return Decision.refuse(old.error());
      }
      compare(candidate.parsed(), old.value(), "version " + version.getKey());
    }
    return Decision.accept(
        CheckCompatibilityResponse.newBuilder()
            .setCompatible(conflicts.isEmpty())
            .addAllConflicts(conflicts)
            .addAllWarnings(warnings)
            .build());
  }

  private boolean isFurtherSchema(Candidate candidate) {
    Subject subject = registry.subject(config.getSubject());
    Ranking ranking = new Ranking(registry, cache, candidate, false);
    int id = ranking.shared().map(StoredSchema::getId).orElse(0);
    return subject != null
        && subject.versions().values().stream().anyMatch(version -> version.getId() != id);
  }

  private void comparePlain(
      ParsedSchema next, ParsedSchema old, Map.Entry<Integer, StoredVersion> version) {
    Optional<String> change =
        next.type() == old.type()
            ? next.misreadsPlain(old)
            : Optional.of("they have another format. Keep the format");
    if (change.isEmpty()) {
      return;
    }
    (config.getCompatibility() == Compatibility.COMPATIBILITY_NONE ? warnings : conflicts)
        .add(
            "a topic uses this subject as plain, so its records name no version, and those of version "
                + version.getKey()
                + " may be misread: "
                + SchemaErrors.line(change.get())
                + ", or use a new topic and subject. An administrator can see and change that topic"
                + (version.getValue().getDeleted()
                    ? ". If no record has that soft-deleted version, delete it permanently"
                    : ""));
  }

  private void compare(ParsedSchema next, ParsedSchema old, String version) {
    if (next.type() != old.type()) {
      add(
          conflicts,
          version + " has another format: ",
          List.of(old.type().name().substring("SCHEMA_TYPE_".length())));
      return;
    }
    boolean isLenient =
        config.getCompatibilityPolicy() == CompatibilityPolicy.COMPATIBILITY_POLICY_LENIENT;
    String level = config.getCompatibility().name();
    if (!level.contains("FORWARD")) {
      add("the new schema reads " + version + ": ", next.read(old, isLenient));
    }
    if (!level.contains("BACKWARD")) {
      add(version + " reads the new schema: ", old.read(next, isLenient));
    }
  }

  private void add(String roles, Comparison comparison) {
    add(conflicts, "when " + roles, comparison.conflicts());
    add(warnings, "when " + roles, comparison.warnings());
  }

  private static void add(List<String> findings, String prefix, List<String> more) {
    more.stream()
        .limit(SchemaLimits.FINDINGS - findings.size())
        .forEach(finding -> findings.add(prefix + SchemaErrors.line(finding)));
  }
}
