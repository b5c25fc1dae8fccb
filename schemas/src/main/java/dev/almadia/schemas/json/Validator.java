// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.networknt.schema.Error;
import com.networknt.schema.ExecutionConfig;
import com.networknt.schema.ExecutionContext;
import com.networknt.schema.annotation.Annotation;
import com.networknt.schema.path.NodePath;
import dev.almadia.schemas.MismatchException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Runs networknt's validator within the bounds, for one thread. The library calls it back for each
 * subschema. It then pays steps for the keywords that follow, and keeps one error of theirs.
 *
 * <p>Three keywords are ours. The library's {@code enum} and {@code uniqueItems} take quadratic
 * time when hash codes collide. Its {@code multipleOf} rounds integers to doubles, and writes
 * exponents out.
 */
final class Validator {
  /** Subschemas in progress: four for each level of a record. They take half of a 1 MiB stack. */
  private static final int DEPTH = 400;

  /** A comparison has already used some of the stack. */
  private static final int DEPTH_IN_COMPARISON = 100;

  private static final ExecutionConfig CONFIG =
      ExecutionConfig.builder().locale(Locale.ENGLISH).build();

  /** The library gives a pattern nothing but the string. */
  private static final ThreadLocal<Steps> STEPS = new ThreadLocal<>();

  /** Only the library can begin a run, so each begins here and goes on with its first node. */
  private static final Node ENTRY = Node.of(new Rule.Also(Node.ANYTHING));

  private final Steps steps;
  private final boolean followsDynamic;
  private final IdentityHashMap<Rule, Node> singles = new IdentityHashMap<>();

  /**
   * @param followsDynamic false if it begins inside a schema whose dynamic references depend on the
   *     way there
   */
  Validator(Steps steps, boolean followsDynamic) {
    this.steps = steps;
    this.followsDynamic = followsDynamic;
  }

  static Steps currentSteps() {
    return Objects.requireNonNull(STEPS.get());
  }

  void check(Node root, JsonNode value) throws MismatchException {
    Run run = new Run(DEPTH);
    Failure failure;
    try {
      failure = run.start(root, value);
    } catch (Steps.Undecided undecided) {
      throw new MismatchException(
          run.current == null ? "" : Words.pointer(run.current),
          "it cannot be checked, because " + undecided.getMessage() + "; simplify the schema");
    }
    if (failure != null) {
      throw failure.toException();
    }
  }

  /** May throw {@link Steps.Undecided}. */
  boolean accepts(Rule rule, JsonNode value) {
    Node node = rule instanceof Rule.Unevaluated rest ? rest.owner() : singles.get(rule);
    if (node == null) {
      steps.take(1_000 + 200L * rule.nodes().size());
      node = Node.of(rule);
      singles.put(rule, node);
    }
    return new Run(DEPTH_IN_COMPARISON).start(node, value) == null;
  }

  /** The check of one value. */
  final class Run extends ExecutionContext {
    private final List<Node> scope = new ArrayList<>();
    private @Nullable NodePath current;
    private Node first = Node.ANYTHING;

    private final int depthMax;

    private Run(int depthMax) {
      super(CONFIG);
      this.depthMax = depthMax;
    }

    private @Nullable Failure start(Node root, JsonNode value) {
      first = root;
      STEPS.set(steps);
      try {
        Translation.of(ENTRY).validate(this, value);
      } finally {
        STEPS.remove();
      }
      return getErrors().isEmpty() ? null : Failure.of(getErrors().get(0), root);
    }

    void apply(Rule rule, JsonNode value, NodePath path) {
      steps.take(8);
      // The record, or the alternative that the library is trying, has already failed.
      if (!getErrors().isEmpty() || (Json.kind(value) & rule.subject()) == 0) {
        return;
      }
      if (rule instanceof Rule.Also also) {
        enter(scope.isEmpty() ? first : also.node(), value, path);
      } else if (rule instanceof Rule.Dynamic dynamic) {
        enter(outermost(dynamic), value, path);
      } else {
        Failure failure = leaf(rule, value, path);
        if (failure != null) {
          addError(failure.toError());
        }
      }
    }

    private void enter(Node node, JsonNode value, NodePath path) {
      if (node.rules.isEmpty()) {
        return;
      }
      NodePath outer = current;
      current = path;
      if (scope.size() == depthMax) {
        throw new Steps.Undecided("the schema refers to itself, or nests too deeply");
      }
      pay(node, value, path);
      scope.add(node);
      Translation.of(node).validate(this, value, value, path);
      scope.remove(scope.size() - 1);
      if (!getErrors().isEmpty()) {
        keepOneError(node, path);
      }
      if (!getAnnotations().asMap().isEmpty() && !path.equals(outer)) {
        // What was evaluated in this item or property matters no more.
        getAnnotations().asMap().remove(path);
      }
      current = outer;
    }

    /** No keyword of the library does more than walk the value and its own list. */
    private void pay(Node node, JsonNode value, NodePath path) {
      boolean collects = isUnevaluatedPropertiesPresent() || isUnevaluatedItemsPresent();
      long cost = 15;
      for (Rule rule : node.rules) {
        collects |= rule instanceof Rule.Unevaluated;
        cost += 10 + ((Json.kind(value) & rule.subject()) == 0 ? 0 : cost(rule, value));
      }
      if (collects) {
        // The library keeps each evaluated name, and searches all annotations of the value.
        List<Annotation> known = getAnnotations().asMap().getOrDefault(path, List.of());
        cost += (100 + 40L * value.size() + 10L * scope.size()) * (1 + known.size());
      }
      steps.take(cost);
    }

    @Override
    public void addError(Error error) {
      steps.take(30);
      super.addError(error);
    }

    private void keepOneError(Node node, NodePath path) {
      List<Error> errors = getErrors();
      steps.take(30 + 5L * (errors.size() + node.rules.size()));
      Failure failure = Failure.of(errors.get(0), node);
      if (node.rules.size() == 1 && node.rules.get(0) instanceof Rule.Choice choice) {
        List<Failure> failures =
            errors.stream()
                .filter(error -> Translation.OWN.equals(error.getKeyword()))
                .map(error -> Failure.of(error, node))
                .toList();
        boolean matchesNone = failures.size() == choice.nodes().size();
        failure = matchesNone ? Failure.ofAlternatives(choice, path, failures) : failure;
      }
      errors.clear();
      errors.add(failure.toError());
    }

    private Node outermost(Rule.Dynamic rule) {
      if (!followsDynamic) {
        throw new Steps.Undecided("a dynamic reference has several targets");
      }
      steps.take(scope.size() * (1L + rule.anchor().length() / 64));
      for (Node outer : scope) {
        Node anchored =
            outer.resource == null ? null : outer.resource.dynamicAnchors.get(rule.anchor());
        if (anchored != null) {
          return anchored;
        }
      }
      return rule.node();
    }
  }

  private static long cost(Rule rule, JsonNode value) {
    long length = Json.length(value);
    return switch (rule) {
      case Rule.Bound bound -> 20 + 8 * (length + bound.limit().precision());
      case Rule.Type _ -> value.isBigDecimal() ? 10 * length : 0;
      case Rule.Size _ -> value.isTextual() ? length / 8 : 0;
      case Rule.Required required -> 2L * required.names().size();
      case Rule.Properties properties -> 2L * properties.named().size() + 4 * length;
      default -> rule instanceof Rule.Names || rule instanceof Rule.Contains ? 20 * length : 0;
    };
  }

  private @Nullable Failure leaf(Rule rule, JsonNode value, NodePath path) {
    boolean passes = false;
    if (rule instanceof Rule.Values values) {
      passes =
          (Json.kind(value) & values.types()) != 0
              && values.values().containsKey(Canonical.of(value, steps));
    } else if (rule instanceof Rule.MultipleOf multiple) {
      steps.take(10 + 10L * Json.length(value));
      BigDecimal number = value.decimalValue().stripTrailingZeros();
      passes = multiple.allows(number, steps);
    } else if (rule instanceof Rule.Unique) {
      Set<String> seen = new HashSet<>();
      for (int i = 0; i < value.size(); i++) {
        steps.take(20);
        if (!seen.add(Canonical.of(value.get(i), steps))) {
          return new Failure(
              rule, path.append(i), "it equals an earlier item, but all must differ");
        }
      }
      return null;
    } else if (rule instanceof Rule.IsSchema meta) {
      MetaSchema.Fault fault = MetaSchema.check(value, meta.draft(), steps);
      NodePath inner = path;
      for (int i = 0; fault != null && i < fault.path().getNameCount(); i++) {
        inner = inner.append(fault.path().getName(i));
      }
      return fault == null ? null : new Failure(rule, inner, fault.problem());
    } else if (rule instanceof Rule.Unresolved unresolved) {
      throw new Steps.Undecided(
          "the $ref " + Words.quoted(unresolved.address()) + " leads to no schema");
    }
    return passes ? null : new Failure(rule, path, "");
  }
}
