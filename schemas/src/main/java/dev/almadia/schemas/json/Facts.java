// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.json;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What is known about a value that the writer may write: rules that it satisfies, and schemas that
 * it does not match. To forget a fact is always safe, because that only allows more values.
 */
final class Facts {
  /** Rounding a bound with a larger exponent would take too long. */
  private static final int ROUNDED_SCALE = 1_000;

  private final Approximations approximations;
  private final Steps steps;
  final List<Rule> rules = new ArrayList<>();

  /** The rules with alternatives that have not been split into cases. */
  final List<Rule> open = new ArrayList<>();

  final List<Node> excluded = new ArrayList<>();
  private final Set<Node> included = new HashSet<>();
  int types = Types.ALL;

  Facts(Approximations approximations, Steps steps) {
    this.approximations = approximations;
    this.steps = steps;
  }

  Facts and(List<Node> nodes) {
    Facts facts = copy();
    for (Rule rule : approximations.flatten(nodes, facts.included)) {
      facts.add(rule);
    }
    return facts;
  }

  Facts andNot(List<Node> nodes) {
    Facts facts = copy();
    steps.take(nodes.size());
    nodes.forEach(facts::exclude);
    return facts;
  }

  Facts only(int allowed) {
    Facts facts = copy();
    facts.types &= allowed;
    return facts;
  }

  /** The same rules, without anything left to split or refute. */
  Facts settled() {
    Facts facts = copy();
    facts.open.clear();
    facts.excluded.clear();
    return facts;
  }

  boolean satisfies(Node node) {
    return included.contains(node);
  }

  /** How many cases an open rule has. Each value belongs to at least one. */
  int cases(int place) {
    return open.get(place) instanceof Rule.Choice choice ? choice.nodes().size() : 2;
  }

  Facts inCase(int place, int number) {
    Facts rest = copy();
    Rule rule = rest.open.remove(place);
    if (rule instanceof Rule.If test) {
      return number == 0
          ? rest.and(List.of(test.condition(), test.then()))
          : rest.and(List.of(test.otherwise())).andNot(List.of(test.condition()));
    }
    if (rule instanceof Rule.Dependent dependent) {
      Node present = Approximations.having(dependent.name());
      return number == 0
          ? rest.and(List.of(present, dependent.node()))
          : rest.andNot(List.of(present));
    }
    List<Node> others = new ArrayList<>(rule.nodes());
    steps.take(others.size() / 8);
    Facts chosen = rest.and(List.of(others.remove(number)));
    return rule instanceof Rule.Choice choice && choice.isExclusive()
        ? chosen.andNot(others)
        : chosen;
  }

  <T extends Rule> List<T> all(Class<T> kind) {
    steps.take(4 + rules.size());
    List<T> found = new ArrayList<>();
    for (Rule rule : rules) {
      if (kind.isInstance(rule)) {
        found.add(kind.cast(rule));
      }
    }
    return found;
  }

  Set<String> required() {
    Set<String> names = new LinkedHashSet<>();
    for (Rule.Required rule : all(Rule.Required.class)) {
      steps.take(6L * rule.names().size());
      names.addAll(rule.names());
    }
    return names;
  }

  /** The schemas that a property satisfies if it is present. */
  List<Node> property(String name) {
    List<Node> nodes = new ArrayList<>();
    for (Rule.Properties rule : all(Rule.Properties.class)) {
      List<Node> own = approximations.schemasOf(rule, name);
      if (own != null) {
        nodes.addAll(own);
      } else if (rule.named().containsKey(name)) {
        nodes.add(rule.named().get(name));
      }
    }
    steps.take(excluded.size());
    for (Node node : excluded) {
      if (node.rules.size() == 1
          && node.rules.get(0) instanceof Rule.Required required
          && required.names().size() == 1
          && required.names().contains(name)) {
        nodes.add(Node.NOTHING);
      }
    }
    return nodes;
  }

  /** The schemas that an item satisfies if it is present. */
  List<Node> item(int place) {
    List<Node> nodes = new ArrayList<>();
    for (Rule.Items rule : all(Rule.Items.class)) {
      Node node = rule.at(place);
      if (node != null) {
        nodes.add(node);
      }
    }
    return nodes;
  }

  /** Includes every name that an object can have; null if there is no such list. */
  @Nullable Set<String> possibleNames() {
    for (Rule.Properties rule : all(Rule.Properties.class)) {
      if (rule.patterns().isEmpty() && Approximations.isNothing(rule.others())) {
        return rule.named().keySet();
      }
    }
    return null;
  }

  /** Whether both can only share objects, and the other requires a name that these cannot have. */
  boolean forbidsNameOf(Facts other) {
    Set<String> names = (types & other.types) == Types.OBJECT ? possibleNames() : null;
    return names != null && !names.containsAll(other.required());
  }

  /** The fewest or the most characters, items or properties. */
  long size(int subject, boolean isUpper) {
    long least = subject == Types.OBJECT ? required().size() : 0;
    long most = Long.MAX_VALUE;
    for (Rule.Size size : all(Rule.Size.class)) {
      if (size.subject() == subject) {
        least = size.isUpper() ? least : Math.max(least, size.limit());
        most = size.isUpper() ? Math.min(most, size.limit()) : most;
      }
    }
    if (subject == Types.ARRAY) {
      for (Rule.Items items : all(Rule.Items.class)) {
        most =
            Approximations.isNothing(items.rest()) ? Math.min(most, items.prefix().size()) : most;
      }
      for (Rule.Contains contains : all(Rule.Contains.class)) {
        least = Math.max(least, contains.min());
      }
    }
    Set<String> names = subject == Types.OBJECT ? possibleNames() : null;
    return isUpper ? Math.min(most, names == null ? most : names.size()) : least;
  }

  /** Whether every number satisfies the bound. */
  boolean isWithin(Rule.Bound wanted) {
    for (Rule.Bound known : bounds()) {
      if (known.isUpper() == wanted.isUpper()
          && (wanted.allows(known.limit())
              || (known.isExclusive() && known.limit().compareTo(wanted.limit()) == 0))) {
        return true;
      }
    }
    return false;
  }

  /** For integers, "above 0" becomes "at least 1". */
  List<Rule.Bound> bounds() {
    List<Rule.Bound> bounds = new ArrayList<>();
    for (Rule.Bound bound : all(Rule.Bound.class)) {
      BigDecimal limit = bound.limit();
      boolean rounds = (types & Types.FRACTION) == 0 && Math.abs(limit.scale()) <= ROUNDED_SCALE;
      steps.take(10L + limit.precision() + (rounds ? Math.abs(limit.scale()) : 0));
      if (rounds) {
        BigDecimal whole =
            limit.setScale(0, bound.isUpper() ? RoundingMode.FLOOR : RoundingMode.CEILING);
        BigDecimal inward = BigDecimal.valueOf(bound.isUpper() ? -1 : 1);
        bounds.add(
            new Rule.Bound(
                bound.allows(whole) ? whole : whole.add(inward), bound.isUpper(), false));
      } else {
        bounds.add(bound);
      }
    }
    return bounds;
  }

  private void add(Rule rule) {
    rules.add(rule);
    if (rule instanceof Rule.Type type) {
      types &= type.types();
    } else if (rule instanceof Rule.Values values) {
      types &= values.types();
    } else if (rule instanceof Rule.MultipleOf multiple && multiple.factor().scale() <= 0) {
      types &= ~Types.FRACTION;
    } else if (rule instanceof Rule.Not not) {
      exclude(not.node());
    } else if (rule instanceof Rule.Unevaluated rest) {
      rules.addAll(approximations.looser(rest).rules);
    } else if (rule instanceof Rule.Choice
        || rule instanceof Rule.If
        || rule instanceof Rule.Dependent) {
      open.add(rule);
    }
  }

  private void exclude(Node node) {
    excluded.add(node);
    if (node.rules.isEmpty()) {
      types = 0;
    } else if (node.rules.size() == 1 && node.rules.get(0) instanceof Rule.Type type) {
      types &= ~type.types();
    }
  }

  private Facts copy() {
    steps.take(15 + (rules.size() + excluded.size()) / 4 + 4L * included.size());
    Facts facts = new Facts(approximations, steps);
    facts.rules.addAll(rules);
    facts.open.addAll(open);
    facts.excluded.addAll(excluded);
    facts.included.addAll(included);
    facts.types = types;
    return facts;
  }
}
