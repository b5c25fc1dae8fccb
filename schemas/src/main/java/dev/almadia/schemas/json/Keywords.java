// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.json;

import dev.almadia.schemas.InvalidSchemaException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Turns the keywords of one subschema into rules, in a fixed order. A keyword of the wrong form has
 * no rule; only an imported schema can have one.
 */
final class Keywords {
  private static final int SCHEMA = Types.OBJECT | Types.BOOLEAN;
  private static final BigDecimal LARGEST_COUNT = BigDecimal.valueOf(Long.MAX_VALUE);

  private final Compiler compiler;
  private final Node node;
  private final Resource resource;
  private final Json json;
  private final Map<String, Json> keywords;
  private final Steps steps;
  private final List<Rule> rules = new ArrayList<>();

  Keywords(Compiler compiler, Node node, Json json, Steps steps) {
    this.compiler = compiler;
    this.node = node;
    this.resource = Objects.requireNonNull(node.resource);
    this.json = json;
    this.keywords = json.members();
    this.steps = steps;
  }

  List<Rule> rules() throws InvalidSchemaException {
    if (keywords.isEmpty()) {
      return json.is(Types.BOOLEAN) && !json.isTrue() ? Node.NOTHING.rules : List.of();
    }
    steps.take(100);
    node.defaultValue = keywords.get("default");
    for (String keyword : List.of("$ref", "$recursiveRef", "$dynamicRef")) {
      Json address = get(keyword, Types.STRING);
      if (address != null) {
        rules.add(compiler.reference(address, resource, !keyword.equals("$ref")));
      }
    }
    // The older drafts ignore everything beside $ref.
    if (rules.isEmpty() || resource.draft.isAtLeast(Draft.V2019)) {
      typeAndValues();
      scalars();
      arrays();
      objects();
      combinations();
    }
    return List.copyOf(rules);
  }

  private void typeAndValues() {
    Json type = get("type", Types.STRING | Types.ARRAY);
    if (type != null) {
      int types = 0;
      for (Json name : type.is(Types.ARRAY) ? type.items() : List.of(type)) {
        int named = name.is(Types.STRING) ? Types.named(name.string()) : 0;
        types |= named == 0 ? Types.ALL : named;
      }
      rules.add(new Rule.Type(types));
    }
    Json constant = get("const", Types.ALL);
    if (constant != null) {
      values(List.of(constant));
    }
    Json listed = get("enum", Types.ARRAY);
    if (listed != null) {
      values(listed.items());
    }
  }

  private void values(List<Json> listed) {
    Map<String, Json> values = new LinkedHashMap<>();
    int types = 0;

    for (Json value : listed) {
      values.put(Canonical.of(value.node, steps), value);
      types |= value.type();
    }
    rules.add(new Rule.Values(values, types));
  }

  private void scalars() throws InvalidSchemaException {
    bound("minimum", "exclusiveMinimum", false);
    bound("maximum", "exclusiveMaximum", true);
    Json factor = get("multipleOf", Types.NUMBER);
    if (factor != null && factor.number().signum() > 0) {
      rules.add(new Rule.MultipleOf(factor.number()));
    }
    sizes(Types.STRING, "minLength", "maxLength");
    Json pattern = get("pattern", Types.STRING);
    if (pattern != null) {
      rules.add(new Rule.Matches(compiler.pattern(pattern.string(), pattern)));
    }
  }

  private void bound(String inclusiveName, String exclusiveName, boolean isUpper) {
    Json inclusive = get(inclusiveName, Types.NUMBER);
    Json exclusive = get(exclusiveName, Types.NUMBER | Types.BOOLEAN);
    if (inclusive != null) {
      boolean isExclusive = exclusive != null && exclusive.isTrue();
      rules.add(new Rule.Bound(inclusive.number(), isUpper, isExclusive));
    }
    if (exclusive != null && exclusive.is(Types.NUMBER)) {
      rules.add(new Rule.Bound(exclusive.number(), isUpper, true));
    }
  }

  private void sizes(int subject, String minName, String maxName) {
    long min = count(minName, 0);
    long max = count(maxName, Long.MAX_VALUE);
    if (min > 0) {
      rules.add(new Rule.Size(subject, min, false));
    }
    if (max < Long.MAX_VALUE) {
      rules.add(new Rule.Size(subject, max, true));
    }
  }

  private void arrays() {
    sizes(Types.ARRAY, "minItems", "maxItems");
    boolean isLatest = resource.draft == Draft.V2020;
    Json prefix = get(isLatest ? "prefixItems" : "items", Types.ARRAY);
    Node rest = subschema(prefix == null || isLatest ? "items" : "additionalItems");
    if (prefix != null || rest != null) {
      rules.add(new Rule.Items(prefix == null ? List.of() : nodes(prefix), rest));
    }
    Node contained = subschema("contains");
    if (contained != null) {
      long max = count("maxContains", Long.MAX_VALUE);
      rules.add(new Rule.Contains(contained, count("minContains", 1), max, isLatest));
    }
    Json unique = get("uniqueItems", Types.BOOLEAN);
    if (unique != null && unique.isTrue()) {
      rules.add(new Rule.Unique());
    }
  }

  private void objects() throws InvalidSchemaException {
    sizes(Types.OBJECT, "minProperties", "maxProperties");
    Map<String, Node> named = new LinkedHashMap<>();
    sorted("properties").forEach((name, schema) -> named.put(name, compiler.node(schema)));
    Map<Regex, Node> patterns = new LinkedHashMap<>();
    for (Map.Entry<String, Json> entry : sorted("patternProperties").entrySet()) {
      patterns.put(
          compiler.pattern(entry.getKey(), entry.getValue()), compiler.node(entry.getValue()));
    }
    Node others = subschema("additionalProperties");
    if (!named.isEmpty() || !patterns.isEmpty() || others != null) {
      rules.add(new Rule.Properties(named, patterns, others));
    }
    Json required = get("required", Types.ARRAY);
    if (required != null && !required.node.isEmpty()) {
      rules.add(required(required));
    }
    Node names = subschema("propertyNames");
    if (names != null) {
      rules.add(new Rule.Names(names));
    }
    for (String keyword : List.of("dependencies", "dependentRequired", "dependentSchemas")) {
      for (Map.Entry<String, Json> entry : sorted(keyword).entrySet()) {
        Json demand = entry.getValue();
        Node then = demand.is(Types.ARRAY) ? Node.of(required(demand)) : compiler.node(demand);
        rules.add(new Rule.Dependent(entry.getKey(), then));
      }
    }
  }

  private Rule required(Json listed) {
    Set<String> names = new LinkedHashSet<>();
    listed.items().stream().filter(n -> n.is(Types.STRING)).forEach(n -> names.add(n.string()));
    return new Rule.Required(names, node);
  }

  private void combinations() {
    for (String keyword : List.of("allOf", "anyOf", "oneOf")) {
      Json parts = get(keyword, Types.ARRAY);
      if (parts != null && keyword.equals("allOf")) {
        nodes(parts).forEach(part -> rules.add(new Rule.Also(part)));
      } else if (parts != null && !parts.node.isEmpty()) {
        rules.add(new Rule.Choice(nodes(parts), keyword.equals("oneOf")));
      }
    }
    Node forbidden = subschema("not");
    if (forbidden != null) {
      rules.add(new Rule.Not(forbidden));
    }
    Node condition = subschema("if");
    if (condition != null) {
      rules.add(
          new Rule.If(
              condition,
              Objects.requireNonNullElse(subschema("then"), Node.ANYTHING),
              Objects.requireNonNullElse(subschema("else"), Node.ANYTHING)));
    }
    for (int subject : new int[] {Types.ARRAY, Types.OBJECT}) {
      Node rest = subschema(subject == Types.ARRAY ? "unevaluatedItems" : "unevaluatedProperties");
      if (rest != null) {
        rules.add(new Rule.Unevaluated(subject, rest, node));
      }
    }
  }

  private long count(String keyword, long absent) {
    Json value = get(keyword, Types.NUMBER);
    if (value == null || value.type() != Types.INTEGER || value.number().signum() < 0) {
      return absent;
    }
    return value.number().min(LARGEST_COUNT).longValue();
  }

  private Map<String, Json> sorted(String keyword) {
    Json value = get(keyword, Types.OBJECT);
    return value == null ? Map.of() : new TreeMap<>(value.members());
  }

  private List<Node> nodes(Json array) {
    return array.items().stream().map(compiler::node).toList();
  }

  private @Nullable Node subschema(String keyword) {
    Json value = get(keyword, SCHEMA);
    return value == null ? null : compiler.node(value);
  }

  private @Nullable Json get(String keyword, int kinds) {
    Json value = keywords.get(keyword);
    boolean counts =
        value != null
            && value.is(kinds)
            && MetaSchema.form(keyword, resource.draft) != MetaSchema.Form.UNKNOWN;
    return counts ? value : null;
  }
}
