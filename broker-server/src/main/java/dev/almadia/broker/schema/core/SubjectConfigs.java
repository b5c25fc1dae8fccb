// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.v1.Compatibility;
import dev.almadia.v1.CompatibilityPolicy;
import dev.almadia.v1.Record;
import dev.almadia.v1.SubjectConfig;
import dev.almadia.v1.SubjectMode;
import dev.almadia.v1.UpdateSubjectConfigRequest;
import dev.almadia.v1.UpdateSubjectConfigResponse;
import java.util.List;

/** The rules for compatibility levels and modes. */
public final class SubjectConfigs {
  private static final SubjectConfig DEFAULTS =
      SubjectConfig.newBuilder()
          .setCompatibility(Compatibility.COMPATIBILITY_BACKWARD)
          .setCompatibilityPolicy(CompatibilityPolicy.COMPATIBILITY_POLICY_STRICT)
          .setMode(SubjectMode.SUBJECT_MODE_READWRITE)
          .setNormalize(false)
          .setValidateFields(false)
          .setValidateNewSchemas(true)
          .build();

  private SubjectConfigs() {}

  /** The settings that apply to a subject. */
  public static SubjectConfig effective(Registry registry, String subject) {
    return DEFAULTS.toBuilder()
        .mergeFrom(registry.config(""))
        .mergeFrom(registry.config(subject))
        .build();
  }

  public static Decision<Change<UpdateSubjectConfigResponse>> update(
      Registry registry, UpdateSubjectConfigRequest request) {
    String subject = request.getConfig().getSubject();
    SubjectConfig previous = registry.config(subject);
    SubjectConfig.Builder next = previous.toBuilder();
    if (request.getClearCompatibility()) {
      next.clearCompatibility().clearCompatibilityPolicy();
    }
    if (request.getClearMode()) {
      next.clearMode();
    }
    SubjectConfig config = next.mergeFrom(request.getConfig()).build();
    List<Record> rows = config.equals(previous) ? List.of() : List.of(Rows.config(config));
    Registry after = registry.with(rows);
    boolean changesLevel =
        !config.toBuilder().clearMode().build().equals(previous.toBuilder().clearMode().build());
    // One request may change the level as it enters or leaves READONLY.
    boolean staysReadOnly = isReadOnly(registry, subject) && isReadOnly(after, subject);
    return check(request.getConfig())
        .then(
            ok -> changesLevel && staysReadOnly ? checkWritable(registry, subject) : Decision.ok())
        .then(ok -> checkImportMode(registry, request))
        .map(
            ok ->
                new Change<>(
                    rows,
                    UpdateSubjectConfigResponse.newBuilder()
                        .setConfig(config)
                        .setPrevious(previous)
                        .setEffective(effective(after, subject))
                        .build()));
  }

  /** A value of a newer version must not be stored, because this one cannot obey it. */
  static Decision<Ok> check(SubjectConfig config) {
    if (config.getCompatibility() == Compatibility.UNRECOGNIZED
        || config.getCompatibilityPolicy() == CompatibilityPolicy.UNRECOGNIZED
        || !config.getUnknownFields().asMap().isEmpty()) {
      return Decision.refuse(
          SchemaErrors.invalid(42203, "This version does not know that compatibility setting"));
    }
    return config.getMode() == SubjectMode.UNRECOGNIZED
        ? Decision.refuse(
            SchemaErrors.invalid(42204, "The mode must be READWRITE, READONLY or IMPORT"))
        : SubjectNames.checkIfSet(config.getSubject());
  }

  static Decision<Ok> checkWritable(Registry registry, String subject) {
    if (!isReadOnly(registry, subject)) {
      return Decision.ok();
    }
    boolean isOwn =
        !subject.isEmpty()
            && registry.config(subject).getMode() == SubjectMode.SUBJECT_MODE_READONLY;
    return Decision.refuse(
        SchemaErrors.notPermitted(
            (isOwn ? "Subject " + SchemaErrors.quoted(subject) : "The registry")
                + " is in mode READONLY; 'almadia schemas alter' changes that"));
  }

  private static boolean isReadOnly(Registry registry, String subject) {
    return effective(registry, subject).getMode() == SubjectMode.SUBJECT_MODE_READONLY;
  }

  private static Decision<Ok> checkImportMode(
      Registry registry, UpdateSubjectConfigRequest request) {
    String name = request.getConfig().getSubject();
    Subject subject = registry.subject(name);
    boolean hasVersions =
        name.isEmpty() ? registry.totals().subjects() > 0 : subject != null && subject.isLive();
    boolean begins =
        request.getConfig().getMode() == SubjectMode.SUBJECT_MODE_IMPORT
            && effective(registry, name).getMode() != SubjectMode.SUBJECT_MODE_IMPORT;
    return begins && hasVersions && !request.getForce()
        ? Decision.refuse(
            SchemaErrors.notPermitted("Versions exist already, so the mode IMPORT needs force"))
        : Decision.ok();
  }
}
