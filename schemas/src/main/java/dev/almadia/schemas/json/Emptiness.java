// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.json;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Proves that facts allow no value, or only a few. False and null mean that it found no proof. */
final class Emptiness {
  /** How many properties or alternatives deep it looks for a contradiction. */
  private static final int DEPTH = 4;

  private static final List<Json> LITERALS =
      new Json(JsonNodeFactory.instance.arrayNode().addNull().add(true).add(false)).items();

  private record Search(List<Node> nodes, int depth) {}

  private final Steps steps;
  private final Validator validator;
  private final Facts none;
  private final Map<Node, Rule> negations = new HashMap<>();
  private final Map<Node, Facts> alternatives = new HashMap<>();
  private final Map<Search, Boolean> searches = new HashMap<>();

  Emptiness(Steps steps, boolean hasFixedTargets, Facts none) {
    this.steps = steps;
    this.validator = new Validator(steps, hasFixedTargets);
    this.none = none;
  }

  /** Includes all values that the facts allow. */
  @Nullable List<Json> values(Facts facts) {
    Collection<Json> candidates =
        (facts.types & ~(Types.NULL | Types.BOOLEAN)) == 0 ? LITERALS : null;
    for (Rule.Values rule : facts.all(Rule.Values.class)) {
      if (candidates == null || rule.values().size() < candidates.size()) {
        candidates = rule.values().values();
      }
    }
    if (candidates == null) {
      return null;
    }
    List<Json> values = new ArrayList<>();
    for (Json value : candidates) {
      steps.take(5 + Json.length(value.node));
      if ((value.type() & facts.types) != 0
          && facts.rules.stream().allMatch(rule -> accepts(rule, value, true))
          && facts.excluded.stream()
              .allMatch(
                  node -> accepts(negations.computeIfAbsent(node, Rule.Not::new), value, true))) {
        values.add(value);
      }
    }
    return values;
  }

  boolean accepts(Rule rule, Json value, boolean ifUndecided) {
    try {
      steps.take(5);
      return validator.accepts(rule, value.node);
    } catch (Steps.Undecided undecided) {
      steps.take(50_000);
      return ifUndecided;
    }
  }

  boolean contradict(Facts facts) {
    return contradict(facts, DEPTH);
  }

  private boolean contradict(Facts facts, int depth) {
    steps.take(10);
    if (facts.types == 0 || facts.forbidsNameOf(facts)) {
      return true;
    }
    List<Json> values = values(facts);
    if (values != null) {
      return values.isEmpty();
    }
    boolean mayExist = false;
    for (int type = 1; type < Types.ALL && !mayExist; type <<= 1) {
      mayExist = (facts.types & type) != 0 && !contradict(facts, type, depth);
    }
    for (int place = 0; mayExist && depth > 2 && place < facts.open.size(); place++) {
      mayExist = false;
      for (int number = 0; !mayExist && number < facts.cases(place); number++) {
        mayExist =
            !differInNames(facts, place, number)
                && !contradict(facts.inCase(place, number), depth - 1 - place);
      }
    }
    return !mayExist;
  }

  private boolean contradict(Facts facts, int type, int depth) {
    if ((type & Types.NUMBER) != 0) {
      return facts.bounds().stream()
          .anyMatch(b -> facts.isWithin(new Rule.Bound(b.limit(), !b.isUpper(), !b.isExclusive())));
    }
    if (facts.size(type, false) > facts.size(type, true)) {
      return true;
    }
    if (type == Types.OBJECT && depth > 0) {
      return facts.required().stream()
          .anyMatch(name -> allowNothing(facts.property(name), depth - 1));
    }
    return type == Types.ARRAY
        && depth > 0
        && facts.size(type, false) > 0
        && allowNothing(facts.item(0), depth - 1);
  }

  /** A oneOf is compared pair by pair. This settles most pairs without combining their facts. */
  private boolean differInNames(Facts facts, int place, int number) {
    if (!(facts.open.get(place) instanceof Rule.Choice choice)) {
      return false;
    }
    Facts other =
        alternatives.computeIfAbsent(choice.nodes().get(number), node -> none.and(List.of(node)));
    return facts.forbidsNameOf(other) || other.forbidsNameOf(facts);
  }

  /** Searches a definition once, however many properties refer to it. */
  private boolean allowNothing(List<Node> nodes, int depth) {
    steps.take(10 + 4L * nodes.size());
    Search search = new Search(nodes.stream().map(Emptiness::target).toList(), depth);
    Boolean isEmpty = searches.get(search);
    if (isEmpty == null) {
      steps.take(100); // For the memory.
      isEmpty = contradict(none.and(nodes), depth);
      searches.put(search, isEmpty);
    }
    return isEmpty;
  }

  private static Node target(Node node) {
    return node.rules.size() == 1 && node.rules.get(0) instanceof Rule.Also also
        ? also.node()
        : node;
  }
}
