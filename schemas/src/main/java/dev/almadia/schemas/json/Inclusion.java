// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.json;

import dev.almadia.schemas.SchemaLimits;
import dev.almadia.schemas.json.Conflict.Path;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Proves that a reader accepts every value of a writer. What it cannot prove is a conflict.
 *
 * <p>Each rule of the reader is proved alone, from the {@link Facts} of the writer. A rule holds if
 * the writer has the same one, if the writer's few values all pass, if it follows from rules of its
 * kind, or if it holds in each case of the writer's alternatives.
 *
 * <p>Recursion is proved by induction over a record's depth: the proof for a property or item may
 * assume a claim that is being proved for a value around it. If that claim fails, everything proved
 * since is forgotten.
 */
final class Inclusion {
  /** What counts as compatible beyond the proof. */
  enum Policy {
    /** Nothing; for the places where accepting more makes the reader accept less. */
    EXACT,
    /** A required property may be absent if it has a default. */
    STRICT,
    /** Also, an open object has no properties that the writer does not mention. */
    LENIENT
  }

  /** Proofs in progress. They fit a stack of 512 KiB. */
  private static final int DEPTH = 200;

  /** What the proofs of one comparison share. */
  static final class Tools {
    final Steps steps;
    final Sameness sameness;
    final Approximations approximations;
    final Facts none;
    final Emptiness emptiness;
    private int depth;

    Tools(Steps steps, boolean hasFixedTargets) {
      this.steps = steps;
      sameness = new Sameness(steps, hasFixedTargets);
      approximations = new Approximations(steps, hasFixedTargets);
      none = new Facts(approximations, steps);
      emptiness = new Emptiness(steps, hasFixedTargets, none);
    }
  }

  private record Claim(Node reader, List<Node> writer) {}

  private final Tools tools;
  private final Policy policy;
  private final Inclusion exact;
  private final Containers containers;
  private final Map<Claim, List<Conflict>> results = new HashMap<>();
  private final List<Claim> assumed = new ArrayList<>();

  Inclusion(Tools tools, Policy policy) {
    this.tools = tools;
    this.policy = policy;
    this.exact = policy == Policy.EXACT ? this : new Inclusion(tools, Policy.EXACT);
    this.containers = new Containers(this, tools, policy);
  }

  /** For a whole record, or for a value inside the current one. */
  List<Conflict> compare(Node reader, List<Node> writer, Path path) {
    tools.steps.take(30 + 2L * writer.size());
    if (reader.rules.isEmpty() || writer.stream().anyMatch(w -> tools.sameness.of(reader, w))) {
      return List.of();
    }
    Claim claim = new Claim(reader, writer);
    List<Conflict> known = results.putIfAbsent(claim, List.of());
    if (known != null) {
      return known;
    }
    int mark = assumed.size();
    assumed.add(claim);
    List<Conflict> conflicts = covers(reader, tools.none.and(writer), path);
    if (!conflicts.isEmpty()) {
      while (assumed.size() > mark) {
        results.remove(assumed.remove(assumed.size() - 1));
      }
      results.put(claim, conflicts);
    }
    return conflicts;
  }

  /** For the current value. */
  List<Conflict> covers(Node reader, Facts writer, Path path) {
    List<Conflict> conflicts = new ArrayList<>();
    for (Rule rule : tools.approximations.flatten(List.of(reader), new HashSet<>())) {
      add(conflicts, prove(rule, writer, path));
      if (!conflicts.isEmpty() && (rule instanceof Rule.Type || policy == Policy.EXACT)) {
        break;
      }
    }
    return conflicts;
  }

  void add(List<Conflict> conflicts, List<Conflict> more) {
    tools.steps.take(1 + more.size());
    conflicts.addAll(
        more.subList(0, Math.min(more.size(), SchemaLimits.FINDINGS - conflicts.size())));
  }

  /** Whether all values match a schema that they must not match, so that there are none. */
  private boolean isExcluded(Facts facts) {
    Facts settled = facts.settled();
    return facts.excluded.stream().anyMatch(node -> covers(node, settled, Path.ROOT).isEmpty());
  }

  boolean isCertain(Node reader, List<Node> writer) {
    return exact.compare(reader, writer, Path.ROOT).isEmpty();
  }

  static List<Conflict> conflict(Path path, Supplier<String> problem) {
    return List.of(new Conflict(path, problem, false));
  }

  private List<Conflict> prove(Rule rule, Facts all, Path path) {
    tools.steps.take(20);
    if ((all.types & rule.subject()) == 0
        || all.rules.stream().anyMatch(known -> tools.sameness.of(rule, known))) {
      return List.of();
    }
    if (++tools.depth > DEPTH) {
      throw new Steps.Undecided("they refer to themselves, or nest too deeply");
    }
    Facts writer = (all.types & ~rule.subject()) == 0 ? all : all.only(rule.subject());
    List<Json> values = tools.emptiness.values(writer);
    List<Conflict> conflicts =
        values != null ? checkValues(rule, values, path) : derive(rule, writer, path);
    if (values == null && !conflicts.isEmpty()) {
      conflicts =
          tools.emptiness.contradict(writer)
              ? List.of()
              : proveByCases(rule, writer, path, conflicts);
      // This comes last, because it takes a proof for each other alternative of a oneOf.
      conflicts = conflicts.isEmpty() || exact.isExcluded(writer) ? List.of() : conflicts;
    }
    tools.depth--;
    return conflicts;
  }

  private List<Conflict> proveByCases(Rule rule, Facts writer, Path path, List<Conflict> whole) {
    List<Conflict> conflicts = List.of();
    if (!writer.open.isEmpty()) {
      for (int i = 0; conflicts.isEmpty() && i < writer.cases(0); i++) {
        conflicts = prove(rule, writer.inCase(0, i), path);
      }
      return conflicts;
    }
    boolean dependsOnType =
        rule instanceof Rule.Choice || rule instanceof Rule.Not || rule instanceof Rule.Values;
    if (!dependsOnType || Integer.bitCount(writer.types) == 1) {
      return whole;
    }
    for (int type = Types.OBJECT; conflicts.isEmpty() && type > 0; type >>= 1) {
      conflicts = prove(rule, writer.only(type), path);
    }
    return conflicts;
  }

  private List<Conflict> checkValues(Rule rule, List<Json> values, Path path) {
    List<String> refused = new ArrayList<>();
    for (Json value : values) {
      if (!tools.emptiness.accepts(rule, value, false)) {
        refused.add(Canonical.of(value.node, tools.steps));
      }
    }
    if (refused.isEmpty()) {
      return List.of();
    }
    String some = Words.some(refused);
    tools.steps.take(100 + some.length());
    return conflict(path, () -> "the writer allows " + some + ", but the reader does not");
  }

  private List<Conflict> derive(Rule rule, Facts writer, Path path) {
    return switch (rule) {
      case Rule.Type type -> types(type.types(), writer.types, path);
      case Rule.Values values ->
          demand(false, path, () -> "one of " + Words.some(values.values().keySet()));
      case Rule.Bound bound -> demand(writer.isWithin(bound), path, bound::describe);
      case Rule.MultipleOf multiple -> {
        boolean holds =
            ((writer.types & Types.FRACTION) == 0 && multiple.allows(BigDecimal.ONE, tools.steps))
                || writer.all(Rule.MultipleOf.class).stream()
                    .anyMatch(known -> multiple.allows(known.factor(), tools.steps));
        yield demand(holds, path, multiple::describe);
      }
      case Rule.Size size ->
          demand(size.allows(writer.size(size.subject(), size.isUpper())), path, size::describe);
      case Rule.Matches matches ->
          demand(false, path, () -> "the pattern " + Words.quoted(matches.pattern().text()));
      case Rule.Choice choice -> choice(choice, writer, path);
      case Rule.Not not ->
          exact.excludes(writer, not.node())
              ? List.of()
              : conflict(path, () -> "the writer may write what the reader's 'not' forbids");
      case Rule.If test -> conditional(test, writer, path);
      case Rule.Unevaluated rest -> covers(tools.approximations.stricter(rest), writer, path);
      case Rule.IsSchema meta ->
          demand(false, path, () -> "a schema of draft " + meta.draft().label);
      case Rule.Unresolved unresolved ->
          demand(false, path, () -> "the unknown " + Words.quoted(unresolved.address()));
      case Rule.Dynamic _ ->
          conflict(path, () -> "a dynamic reference with several targets cannot be compared");
      default -> containers.derive(rule, writer, path);
    };
  }

  static List<Conflict> demand(boolean holds, Path path, Supplier<String> what) {
    return holds
        ? List.of()
        : conflict(path, () -> "the reader demands " + what.get() + ", but the writer does not");
  }

  private static List<Conflict> types(int reader, int writer, Path path) {
    if ((writer & ~reader) == 0) {
      return List.of();
    }
    return conflict(
        path,
        () -> {
          String written = writer == Types.ALL ? "any value" : Types.describe(writer);
          String read = reader == 0 ? "none" : "only " + Types.describe(reader);
          return "the writer allows " + written + ", but the reader allows " + read;
        });
  }

  private List<Conflict> conditional(Rule.If test, Facts writer, Path path) {
    List<Conflict> conflicts = new ArrayList<>();
    List<Node> condition = List.of(test.condition());
    add(conflicts, covers(test.then(), writer.and(condition), path));
    add(conflicts, covers(test.otherwise(), writer.andNot(condition), path));
    return conflicts;
  }

  /** One alternative must accept all values, and with {@code oneOf} the others must accept none. */
  private List<Conflict> choice(Rule.Choice choice, Facts writer, Path path) {
    if (writer.open.size() == 1 && writer.open.get(0) instanceof Rule.Choice written) {
      tools.sameness.findTwins(choice.nodes(), written.nodes());
      return unmatched(choice, path); // The caller goes on with the writer's cases.
    }
    tools.steps.take(4L * (choice.nodes().size() + writer.excluded.size()));
    if (!choice.isExclusive()
        && choice.nodes().stream().anyMatch(node -> writer.satisfies(tools.sameness.twin(node)))) {
      return List.of();
    }
    Set<Node> excluded = new HashSet<>(writer.excluded);
    List<Node> sameType = new ArrayList<>();
    List<Node> near = new ArrayList<>();
    for (Node node : choice.nodes()) {
      Facts both = excluded.contains(tools.sameness.twin(node)) ? null : writer.and(List.of(node));
      if (both != null && both.types != 0) {
        sameType.add(node);
        if (!tools.emptiness.contradict(both)) {
          near.add(node);
        }
      }
    }
    // A default can make an alternative fit that no value matches as it is.
    List<Node> tried = near.isEmpty() ? sameType : near;
    List<Conflict> fewest = null;
    for (int i = 0; i < tried.size(); i++) {
      List<Conflict> conflicts = covers(tried.get(i), writer, path);
      if (conflicts.isEmpty()) {
        return choice.isExclusive() ? overlap(near, i, writer, path) : conflicts;
      }
      fewest = fewest == null || conflicts.size() < fewest.size() ? conflicts : fewest;
    }
    if (fewest != null && (!near.isEmpty() || sameType.size() == 1)) {
      return fewest;
    }
    int types = choice.nodes().stream().mapToInt(this::typesOf).reduce(0, (a, b) -> a | b);
    return (writer.types & types) == 0 ? types(types, writer.types, path) : unmatched(choice, path);
  }

  private int typesOf(Node node) {
    return tools.none.and(List.of(node)).types;
  }

  private static List<Conflict> unmatched(Rule.Choice choice, Path path) {
    return conflict(
        path,
        () -> "the writer allows values that match nothing in the reader's " + choice.keyword());
  }

  private List<Conflict> overlap(List<Node> alternatives, int matched, Facts writer, Path path) {
    Inclusion judge = policy == Policy.LENIENT ? this : exact;
    for (int i = 0; i < alternatives.size(); i++) {
      if (i != matched && !judge.excludes(writer, alternatives.get(i))) {
        return conflict(
            path, () -> "a value of the writer may match two alternatives of the reader's oneOf");
      }
    }
    return List.of();
  }

  /** Whether no value of the writer matches the node. */
  private boolean excludes(Facts writer, Node node) {
    Facts both = writer.and(List.of(node));
    return writer.excluded.stream().anyMatch(other -> tools.sameness.of(node, other))
        || tools.emptiness.contradict(both)
        || isExcluded(both);
  }
}
