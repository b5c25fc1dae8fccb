// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.protobuf.Descriptors.FieldDescriptor;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.codec.text.SubjectSetting;
import dev.almadia.v1.Compatibility;
import dev.almadia.v1.CompatibilityPolicy;
import dev.almadia.v1.Record;
import dev.almadia.v1.SubjectConfig;
import dev.almadia.v1.SubjectMode;
import dev.almadia.v1.UpdateSubjectConfigRequest;
import dev.almadia.v1.UpdateSubjectConfigResponse;
import java.util.ArrayList;
import java.util.List;

/**
 * The rules for the settings of subjects. Version 0.4.0 keeps and ignores the fields of a stored
 * config that it does not know, so those need no feature level.
 */
public final class SubjectConfigs {
  private SubjectConfigs() {}

  /** The settings that apply to a subject. */
  public static SubjectConfig effective(Registry registry, String subject) {
    SubjectConfig.Builder config =
        SubjectSetting.DEFAULTS.toBuilder()
            .mergeFrom(registry.config(""))
            .mergeFrom(registry.config(subject));
    return (isOverridden(registry) ? config.setMode(registry.config("").getMode()) : config)
        .build();
  }

  private static boolean isOverridden(Registry registry) {
    return registry.config("").getMode() == SubjectMode.SUBJECT_MODE_READONLY_OVERRIDE;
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
    for (String path : request.getClearMask().getPathsList()) {
      FieldDescriptor field = SubjectConfig.getDescriptor().findFieldByName(path);
      if (field == null || path.equals("subject")) {
        return Decision.refuse(
            SchemaErrors.invalid(
                42203, "This version has no setting " + SchemaErrors.quoted(path)));
      }
      next.clearField(field);
    }
    SubjectConfig config = next.mergeFrom(request.getConfig()).build();
    List<Record> rows =
        new ArrayList<>(config.equals(previous) ? List.of() : List.of(Rows.config(config)));
    if (subject.isEmpty() && request.getClearSubjectModes()) {
      registry
          .configs()
          .filter(own -> !own.getSubject().isEmpty() && own.getModeValue() != 0)
          .forEach(own -> rows.add(Rows.config(own.toBuilder().clearMode().build())));
    }
    Registry after = registry.with(rows);
    boolean changesLevel =
        !config.toBuilder().clearMode().build().equals(previous.toBuilder().clearMode().build());
    // One request may change the level as it enters or leaves READONLY.
    boolean staysReadOnly = isReadOnly(registry, subject) && isReadOnly(after, subject);
    return check(request.getConfig())
        .then(
            ok -> changesLevel && staysReadOnly ? checkWritable(registry, subject) : Decision.ok())
        .then(ok -> checkImportMode(registry, request))
        .map(ok ->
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
            SchemaErrors.invalid(42204, "The mode must be one of " + SubjectSetting.MODE.words()))
        : SubjectNames.checkIfSet(config.getSubject());
  }

  static Decision<Ok> checkWritable(Registry registry, String subject) {
    if (!isReadOnly(registry, subject)) {
      return Decision.ok();
    }
    boolean isOwn =
        !subject.isEmpty()
            && registry.config(subject).getModeValue() != 0
            && !isOverridden(registry);
    return Decision.refuse(
        SchemaErrors.notPermitted(
            (isOwn ? "Subject " + SchemaErrors.quoted(subject) : "The registry")
                + " is in mode "
                + SubjectSetting.MODE.wordIn(effective(registry, subject))
                + "; 'almadia schemas alter' changes that"));
  }

  private static boolean isReadOnly(Registry registry, String subject) {
    SubjectMode mode = effective(registry, subject).getMode();
    return mode == SubjectMode.SUBJECT_MODE_READONLY
        || mode == SubjectMode.SUBJECT_MODE_READONLY_OVERRIDE;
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
