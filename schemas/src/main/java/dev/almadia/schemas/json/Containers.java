// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.json;

import com.fasterxml.jackson.databind.node.TextNode;
import dev.almadia.schemas.json.Conflict.Path;
import dev.almadia.schemas.json.Inclusion.Policy;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The part of {@link Inclusion} that proves the reader's rules for objects and arrays. */
final class Containers {
  private static final Node STRING = Node.of(new Rule.Type(Types.STRING));

  private final Inclusion inclusion;
  private final Inclusion.Tools tools;
  private final Policy policy;

  Containers(Inclusion inclusion, Inclusion.Tools tools, Policy policy) {
    this.inclusion = inclusion;
    this.tools = tools;
    this.policy = policy;
  }

  List<Conflict> derive(Rule rule, Facts writer, Path path) {
    if (rule instanceof Rule.Properties properties) {
      return properties(properties, writer, path);
    } else if (rule instanceof Rule.Required required) {
      return required(required, writer, path);
    } else if (rule instanceof Rule.Names names) {
      return Inclusion.demand(names(names, writer), path, () -> "its 'propertyNames'");
    } else if (rule instanceof Rule.Dependent dependent) {
      return dependent(dependent, writer, path);
    } else if (rule instanceof Rule.Items items) {
      return items(items, writer, path);
    } else if (rule instanceof Rule.Contains contains) {
      return Inclusion.demand(contains(contains, writer), path, () -> "its 'contains'");
    }
    boolean holds = rule instanceof Rule.Unique && writer.size(Types.ARRAY, true) <= 1;
    return Inclusion.demand(holds, path, () -> "unique items");
  }

  private List<Conflict> properties(Rule.Properties reader, Facts writer, Path path) {
    Set<String> names = new LinkedHashSet<>(reader.named().keySet());
    writer.all(Rule.Properties.class).forEach(rule -> names.addAll(rule.named().keySet()));
    tools.steps.take(10L * names.size());
    List<Conflict> conflicts = new ArrayList<>();
    for (String name : names) {
      inclusion.add(conflicts, property(reader, writer, name, path.to(name)));
    }
    if (writer.possibleNames() != null) {
      return conflicts;
    }
    for (Map.Entry<Regex, Node> pattern : reader.patterns().entrySet()) {
      List<Node> written = unnamed(reader, writer, pattern.getKey());
      inclusion.add(conflicts, inclusion.compare(pattern.getValue(), written, path.to("*")));
    }
    if (reader.others() != null) {
      List<Conflict> others =
          inclusion.compare(reader.others(), unnamed(reader, writer, null), path.to("*"));
      inclusion.add(
          conflicts,
          others.isEmpty() || !Approximations.isNothing(reader.others())
              ? others
              : Inclusion.conflict(
                  path, () -> "the writer allows additional properties, but the reader does not"));
    }
    return conflicts;
  }

  private List<Conflict> property(Rule.Properties reader, Facts writer, String name, Path path) {
    List<Node> demanded = tools.approximations.schemasOf(reader, name);
    if (demanded == null) {
      demanded = possibleSchemas(reader, writer, name);
    }
    List<Conflict> conflicts = new ArrayList<>();
    for (Node node : demanded) {
      List<Conflict> found = inclusion.compare(node, writer.property(name), path);
      if (!found.isEmpty() && reader.named().containsKey(name) && !mentions(writer, name)) {
        String problem =
            "the reader adds this property, but the writer's object is open,"
                + " so its records may hold any value there";
        return policy == Policy.LENIENT
            ? List.of()
            : List.of(new Conflict(path, () -> problem, true));
      }
      if (!found.isEmpty() && Approximations.isNothing(node)) {
        return Inclusion.conflict(
            path, () -> "the writer allows this property, but the reader does not");
      }
      inclusion.add(conflicts, found);
    }
    return conflicts;
  }

  /** All that could apply to a name if a pattern cannot run, except the patterns that both have. */
  private List<Node> possibleSchemas(Rule.Properties reader, Facts writer, String name) {
    Node own = reader.named().getOrDefault(name, reader.others());
    List<Node> nodes = new ArrayList<>(own == null ? List.of() : List.of(own));
    reader
        .patterns()
        .forEach((pattern, node) -> {
          if (!inclusion.isCertain(node, unnamed(reader, writer, pattern, true))) {
            nodes.add(node);
          }
        });
    return nodes;
  }

  private List<Node> unnamed(Rule.Properties reader, Facts writer, @Nullable Regex pattern) {
    return unnamed(reader, writer, pattern, false);
  }

  /**
   * The writer's schemas of a property that neither side names.
   *
   * @param pattern the reader's pattern that its name matches; null if it matches none
   * @param mayBeNamed whether the result must hold for named properties too
   */
  private List<Node> unnamed(
      Rule.Properties reader, Facts writer, @Nullable Regex pattern, boolean mayBeNamed) {
    Set<String> unmatched = new HashSet<>();
    if (pattern == null) {
      reader.patterns().keySet().forEach(other -> unmatched.add(other.text()));
    }
    List<Node> nodes = new ArrayList<>();
    for (Rule.Properties rule : writer.all(Rule.Properties.class)) {
      tools.steps.take(10L * (rule.patterns().size() + unmatched.size()));
      List<Node> possible = new ArrayList<>();
      Node certain = null;
      for (Map.Entry<Regex, Node> own : rule.patterns().entrySet()) {
        if (pattern != null && own.getKey().text().equals(pattern.text())) {
          certain = own.getValue();
        } else if (!unmatched.contains(own.getKey().text())) {
          possible.add(own.getValue());
        }
      }
      if (certain != null) {
        nodes.add(certain);
      } else if (rule.others() != null && !mayBeNamed) {
        possible.add(rule.others());
        nodes.add(tools.approximations.anyOf(possible));
      }
    }
    return nodes;
  }

  /** Whether any alternative of the writer says something about the property. */
  private boolean mentions(Facts writer, String name) {
    List<Rule> rules = new ArrayList<>(writer.rules);
    writer.open.forEach(open -> rules.addAll(tools.approximations.withAlternatives(open.nodes())));
    tools.steps.take(2L * rules.size());
    for (Rule rule : rules) {
      if (rule instanceof Rule.Properties properties) {
        List<Node> nodes = tools.approximations.schemasOf(properties, name);
        if (nodes == null
            || properties.named().containsKey(name)
            || nodes.stream().anyMatch(n -> !n.rules.isEmpty() || !n.equals(properties.others()))) {
          return true;
        }
      } else if ((rule instanceof Rule.Required required && required.names().contains(name))
          || (rule instanceof Rule.Values values && (values.types() & Types.OBJECT) != 0)) {
        return true;
      }
    }
    return false;
  }

  private List<Conflict> required(Rule.Required reader, Facts writer, Path path) {
    Set<String> written = writer.required();
    List<Conflict> conflicts = new ArrayList<>();
    for (String name : reader.names()) {
      tools.steps.take(10);
      if (!written.contains(name)
          && (policy == Policy.EXACT || !hasDefault(reader.owner(), name))) {
        inclusion.add(
            conflicts,
            Inclusion.conflict(
                path.to(name),
                () ->
                    "the reader requires this property without a valid default, but the writer may omit it"));
      }
    }
    return conflicts;
  }

  /** A reader that fills in a default which the property forbids still refuses the record. */
  private boolean hasDefault(Node owner, String name) {
    Set<Node> schemas = new LinkedHashSet<>();
    List<Rule> rules =
        tools.approximations.flatten(tools.none.and(List.of(owner)).property(name), schemas);
    for (Node node : schemas) {
      Json value = node.defaultValue;
      if (value != null) {
        return rules.stream().allMatch(rule -> tools.emptiness.accepts(rule, value, false));
      }
    }
    return false;
  }

  private List<Conflict> dependent(Rule.Dependent reader, Facts writer, Path path) {
    Facts having = writer.and(List.of(Approximations.having(reader.name())));
    List<Conflict> conflicts = new ArrayList<>();
    for (Conflict found : inclusion.covers(reader.node(), having, path)) {
      conflicts.add(
          new Conflict(
              found.path(),
              () -> "with " + Words.quoted(reader.name()) + ", " + found.problem().get(),
              found.isNewProperty()));
    }
    return conflicts;
  }

  private boolean names(Rule.Names reader, Facts writer) {
    List<Node> written = new ArrayList<>(List.of(STRING));
    writer.all(Rule.Names.class).forEach(rule -> written.add(rule.node()));
    if (inclusion.isCertain(reader.node(), written)) {
      return true;
    }
    Set<String> names = writer.possibleNames();
    Rule allowed = new Rule.Also(reader.node());
    return names != null
        && names.stream()
            .allMatch(name -> {
              tools.steps.take(20L + 2L * name.length());
              Json text = new Json(TextNode.valueOf(name));
              return tools.emptiness.accepts(allowed, text, false);
            });
  }

  private List<Conflict> items(Rule.Items reader, Facts writer, Path path) {
    int prefix = reader.prefix().size();
    for (Rule.Items rule : writer.all(Rule.Items.class)) {
      prefix = Math.max(prefix, rule.prefix().size());
    }
    long most = writer.size(Types.ARRAY, true);
    List<Conflict> conflicts = new ArrayList<>();
    for (int place = 0; place <= prefix && place < most; place++) {
      Node node = reader.at(place);
      if (node == null) {
        break;
      }
      Path inner = path.to(place == prefix ? "*" : Integer.toString(place));
      inclusion.add(conflicts, inclusion.compare(node, writer.item(place), inner));
    }
    return conflicts;
  }

  private boolean contains(Rule.Contains reader, Facts writer) {
    boolean hasEnough = reader.min() == 0;
    boolean hasFew = writer.size(Types.ARRAY, true) <= reader.max();
    for (Rule.Contains known : writer.all(Rule.Contains.class)) {
      hasEnough |=
          known.min() >= reader.min() && inclusion.isCertain(reader.node(), List.of(known.node()));
      hasFew |=
          known.max() <= reader.max() && inclusion.isCertain(known.node(), List.of(reader.node()));
    }
    return hasEnough && hasFew;
  }
}
