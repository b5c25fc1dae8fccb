// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.schemas;

import dev.almadia.cli.common.CliException;
import dev.almadia.v1.Compatibility;
import dev.almadia.v1.CompatibilityPolicy;
import dev.almadia.v1.SchemaType;
import dev.almadia.v1.SubjectMode;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The names of the registry's enums as Confluent's API spells them, such as FULL_TRANSITIVE. */
final class Words {
  private Words() {}

  static String of(Enum<?> value) {
    return value
        .name()
        .replaceFirst("^(SCHEMA_TYPE|COMPATIBILITY_POLICY|COMPATIBILITY|SUBJECT_MODE)_", "");
  }

  /** The constant with this word, in any case and with hyphens too. */
  static <E extends Enum<E>> Optional<E> find(E[] values, String typed) {
    return known(values)
        .filter(value -> of(value).equalsIgnoreCase(typed.replace('-', '_')))
        .findFirst();
  }

  static <E extends Enum<E>> E parse(E[] values, String option, String typed) {
    return find(values, typed)
        .orElseThrow(() ->
            CliException.usage(
                option + ": '" + typed + "' is not one of " + String.join(", ", all(values))));
  }

  private static <E extends Enum<E>> Stream<E> known(E[] values) {
    return Stream.of(values).filter(value -> !of(value).matches("UNSPECIFIED|UNRECOGNIZED"));
  }

  private static <E extends Enum<E>> List<String> all(E[] values) {
    return known(values).map(Words::of).toList();
  }

  /** The choices of --type, for help and completion. */
  static final class Types implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return all(SchemaType.values()).iterator();
    }
  }

  /** The choices of --compatibility. */
  static final class Levels implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return all(Compatibility.values()).iterator();
    }
  }

  /** The choices of --policy. */
  static final class Policies implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return all(CompatibilityPolicy.values()).iterator();
    }
  }

  /** The choices of --mode. */
  static final class Modes implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return all(SubjectMode.values()).iterator();
    }
  }
}
