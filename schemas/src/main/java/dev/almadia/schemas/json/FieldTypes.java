// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.json;

import dev.almadia.schemas.FieldType;
import dev.almadia.schemas.FieldType.Form;
import dev.almadia.schemas.MismatchException;
import dev.almadia.schemas.SchemaLimits;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the types that a schema leaves to a property. It may name too many, but never too few. One
 * thread.
 */
final class FieldTypes {
  /** One more bit beside those of {@link Types}: no rule refuses a string for being empty. */
  private static final int EMPTY = Types.ALL + 1;

  private static final int ANY = Types.ALL | EMPTY;
  private static final Map<Form, Integer> BITS =
      Map.of(
          Form.NULL,
          Types.NULL,
          Form.BOOLEAN,
          Types.BOOLEAN,
          Form.INTEGER,
          Types.INTEGER,
          Form.DECIMAL,
          Types.FRACTION,
          Form.STRING,
          Types.STRING,
          Form.EMPTY_STRING,
          Types.STRING | EMPTY,
          Form.ARRAY,
          Types.ARRAY,
          Form.OBJECT,
          Types.OBJECT);

  private final Steps steps = new Steps(Steps.MOST);
  private final Set<String> names = new HashSet<>();

  private FieldTypes() {}

  static FieldType of(Node root, @Nullable String field) throws MismatchException {
    FieldTypes search = new FieldTypes();
    int types = search.run(root, field);
    Set<Form> forms =
        BITS.entrySet().stream()
            .filter(bits -> (types & bits.getValue()) == bits.getValue())
            .map(Map.Entry::getKey)
            .collect(Collectors.toSet());
    return new FieldType(forms, field == null || search.names.contains(field));
  }

  /** The search for any property passes the names of all. */
  static List<String> names(Node root) throws MismatchException {
    FieldTypes search = new FieldTypes();
    int _ = search.run(root, "");
    return List.copyOf(search.names);
  }

  private int run(Node root, @Nullable String field) throws MismatchException {
    try {
      return types(root, field, 0);
    } catch (Steps.Undecided e) {
      throw new MismatchException("", "finding a property's type takes too many steps");
    }
  }

  private int types(Node node, @Nullable String field, int level) {
    int types = ANY;
    if (level < SchemaLimits.LEVELS) {
      for (Rule rule : node.rules) {
        steps.take(1);
        types &= types(rule, field, level + 1);
      }
    }
    return types;
  }

  private int types(Rule rule, @Nullable String field, int level) {
    if (rule instanceof Rule.Also also) {
      return types(also.node(), field, level);
    }
    if (rule instanceof Rule.Choice choice) {
      return choice.nodes().stream()
          .mapToInt(node -> types(node, field, level))
          .reduce(0, (a, b) -> a | b);
    }
    if (rule instanceof Rule.If branch) {
      return types(branch.then(), field, level) | types(branch.otherwise(), field, level);
    }
    if (field == null) {
      return ownTypes(rule);
    }
    if (rule instanceof Rule.Properties properties) {
      steps.take(properties.named().size());
      names.addAll(properties.named().keySet());
      return properties.of(field, steps).stream()
          .mapToInt(node -> types(node, null, level))
          .reduce(ANY, (a, b) -> a & b);
    }
    return (ownTypes(rule) & Types.OBJECT) == 0 ? 0 : ANY;
  }

  private int ownTypes(Rule rule) {
    if (rule instanceof Rule.Type type) {
      return type.types() | ((type.types() & Types.STRING) == 0 ? 0 : EMPTY);
    }
    if (rule instanceof Rule.Values values) {
      return values.types() | (values.values().containsKey(Canonical.quote("")) ? EMPTY : 0);
    }
    boolean needsText =
        (rule instanceof Rule.Size size && size.subject() == Types.STRING && !size.allows(0))
            || (rule instanceof Rule.Matches matches && !matches.pattern().finds("", steps));
    return needsText ? Types.ALL : ANY;
  }
}
