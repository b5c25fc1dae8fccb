// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import com.google.protobuf.Descriptors.FieldDescriptor;
import dev.almadia.v1.Compatibility;
import dev.almadia.v1.CompatibilityPolicy;
import dev.almadia.v1.SubjectConfig;
import dev.almadia.v1.SubjectMode;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** The settings of a subject. Their fields have the JSON names of Confluent's API. Any thread. */
public enum SubjectSetting {
  COMPATIBILITY(SubjectConfig.COMPATIBILITY_FIELD_NUMBER),
  POLICY(SubjectConfig.COMPATIBILITY_POLICY_FIELD_NUMBER),
  MODE(SubjectConfig.MODE_FIELD_NUMBER),
  NORMALIZE(SubjectConfig.NORMALIZE_FIELD_NUMBER),
  VALIDATE_FIELDS(SubjectConfig.VALIDATE_FIELDS_FIELD_NUMBER),
  VALIDATE_NEW_SCHEMAS(SubjectConfig.VALIDATE_NEW_SCHEMAS_FIELD_NUMBER),
  VALIDATE_RULES(SubjectConfig.VALIDATE_RULES_FIELD_NUMBER);

  public static final SubjectConfig DEFAULTS =
      SubjectConfig.newBuilder()
          .setCompatibility(Compatibility.COMPATIBILITY_BACKWARD)
          .setCompatibilityPolicy(CompatibilityPolicy.COMPATIBILITY_POLICY_STRICT)
          .setMode(SubjectMode.SUBJECT_MODE_READWRITE)
          .setNormalize(false)
          .setValidateFields(false)
          .setValidateNewSchemas(true)
          .setValidateRules(false)
          .build();

  /** Those of Confluent's route /config. */
  public static final List<SubjectSetting> OF_CONFIG =
      Stream.of(values()).filter(setting -> setting != MODE).toList();

  private final int fieldNumber;

  SubjectSetting(int fieldNumber) {
    this.fieldNumber = fieldNumber;
  }

  public FieldDescriptor field() {
    return SubjectConfig.getDescriptor().findFieldByNumber(fieldNumber);
  }

  public boolean isIn(SubjectConfig config) {
    return config.hasField(field());
  }

  /** Such as FULL_TRANSITIVE or true; a hyphen if it is not set. */
  public String wordIn(SubjectConfig config) {
    return isIn(config) ? wordOf(config.getField(field())) : "-";
  }

  /** Sets the value that the word names, in any case and with hyphens too. */
  public boolean maybeSet(SubjectConfig.Builder config, String word) {
    Optional<?> value =
        choices().filter(one -> wordOf(one).equalsIgnoreCase(word.replace('-', '_'))).findFirst();
    value.ifPresent(one -> config.setField(field(), one));
    return value.isPresent();
  }

  /** The valid words, for a message. */
  public String words() {
    return String.join(", ", choices().map(SubjectSetting::wordOf).toList());
  }

  private Stream<?> choices() {
    return field().getType() == FieldDescriptor.Type.BOOL
        ? Stream.of(true, false)
        : field().getEnumType().getValues().stream().skip(1);
  }

  private static String wordOf(Object value) {
    return value.toString().replaceFirst("^(COMPATIBILITY(_POLICY)?|SUBJECT_MODE)_", "");
  }

  /** The name on the command line, such as validate-fields. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
