// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.avro;

import dev.almadia.schemas.Comparison;
import dev.almadia.schemas.SchemaLimits;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether one schema reads all records of another, by Avro's rules of resolution.
 *
 * <p>It compares each pair of named types once, from a queue, so cycles and long chains need no
 * recursion. A pair fails if it has a conflict of its own, or if it needs a pair that fails. Where
 * several branches of a union could read a type, one is enough.
 */
final class Resolution {
  /** About half a second. The largest ordinary schemas need less than half of it. */
  private static final int STEPS_MAX = 8_000_000;

  /** For what stays in memory. */
  private static final int STEPS_PER_OBJECT = 24;

  private static final int SHOWN_STEPS_MAX = 40;

  /** A place inside a pair. Null is the pair itself. */
  private record Path(@Nullable Path parent, String step) {}

  /** Its text is made only if it is shown. */
  private record Finding(@Nullable Path path, boolean isConflict, Supplier<String> text) {}

  private record Key(Type reader, Type writer) {}

  private static final class Pair {
    final Type reader;
    final Type writer;
    final List<Finding> findings = new ArrayList<>();
    final List<Need> needs = new ArrayList<>();
    final List<Need> neededBy = new ArrayList<>();
    boolean hasFailed;

    /** How the report reached it. */
    @Nullable Need shownBy;

    Pair(Type reader, Type writer) {
      this.reader = reader;
      this.writer = writer;
    }
  }

  /** A pair needs one of these others, of which the first is the closest match. */
  private static final class Need {
    final Pair owner;
    final @Nullable Path path;
    final List<Pair> choices = new ArrayList<>(1);
    int failedChoices;

    Need(Pair owner, @Nullable Path path) {
      this.owner = owner;
      this.path = path;
    }
  }

  private final Budget budget = new Budget(STEPS_MAX, "too complex");
  private final Map<Key, Pair> pairs = new HashMap<>();
  private final Deque<Pair> waiting = new ArrayDeque<>();
  private final Deque<Pair> failed = new ArrayDeque<>();

  /** For each union of the reader, its named branches by simple name and by dot and alias. */
  private final IdentityHashMap<Type, Map<String, List<Type>>> branches = new IdentityHashMap<>();

  /** Whether a changed meaning of stored values is only a warning. */
  private final boolean isLenient;

  private Resolution(boolean isLenient) {
    this.isLenient = isLenient;
  }

  static Comparison compare(Type reader, Type writer, boolean isLenient) {
    Pair top = new Pair(reader, writer);
    try {
      new Resolution(isLenient).solve(top);
    } catch (Misfit e) {
      return new Comparison(
          List.of("/: the reader and the writer are too complex to compare"), List.of());
    }
    return report(top);
  }

  private void solve(Pair top) throws Misfit {
    types(top, null, top.reader, top.writer);
    while (!waiting.isEmpty()) {
      named(waiting.remove());
    }
    while (!failed.isEmpty()) {
      for (Need need : failed.remove().neededBy) {
        if (++need.failedChoices == need.choices.size()) {
          fail(need.owner);
        }
      }
    }
  }

  private void types(Pair pair, @Nullable Path path, Type reader, Type writer) throws Misfit {
    budget.spend(1);
    if (reader == writer) {
      return;
    }
    if (writer.kind == Kind.UNION) {
      for (Type branch : writer.children) {
        types(pair, path, reader, branch);
      }
    } else if (reader.kind == Kind.UNION) {
      union(pair, path, reader, writer);
    } else if (!canPromote(reader.kind, writer.kind)) {
      conflict(
          pair,
          path,
          () -> "the reader's " + shown(reader) + " cannot read the writer's " + shown(writer));
    } else if (reader.kind.isNamed()) {
      need(pair, path, List.of(reader), writer);
    } else if (reader.kind == Kind.ARRAY || reader.kind == Kind.MAP) {
      types(pair, new Path(path, "*"), reader.children[0], writer.children[0]);
    } else {
      meanings(pair, path, reader, writer);
    }
  }

  private static boolean canPromote(Kind reader, Kind writer) {
    return reader == writer
        || switch (writer) {
          case INT -> reader == Kind.LONG || reader.isFloating();
          case LONG -> reader.isFloating();
          case FLOAT -> reader == Kind.DOUBLE;
          case STRING -> reader == Kind.BYTES;
          case BYTES -> reader == Kind.STRING;
          default -> false;
        };
  }

  private void union(Pair pair, @Nullable Path path, Type union, Type writer) throws Misfit {
    List<Type> choices =
        writer.kind.isNamed() ? namedBranches(union, writer) : otherBranch(union, writer);
    if (choices.isEmpty()) {
      conflict(
          pair, path, () -> "the reader's union has no branch for the writer's " + shown(writer));
    } else if (writer.kind.isNamed()) {
      need(pair, path, choices, writer);
    } else {
      types(pair, path, choices.get(0), writer);
    }
  }

  /** The branch of the same kind, or else the first that the writer's is promoted to. */
  private List<Type> otherBranch(Type union, Type writer) throws Misfit {
    Integer same = union.positions.get(writer.name);
    if (same != null && union.children[same].kind == writer.kind) {
      return List.of(union.children[same]);
    }
    budget.spend(union.children.length);
    for (Type branch : union.children) {
      if (canPromote(branch.kind, writer.kind)) {
        return List.of(branch);
      }
    }
    return List.of();
  }

  private List<Type> namedBranches(Type union, Type writer) throws Misfit {
    Map<String, List<Type>> byName = branches.get(union);
    if (byName == null) {
      byName = new HashMap<>();
      for (Type branch : union.children) {
        if (branch.kind.isNamed()) {
          index(byName, Type.simpleNameOf(branch.name), branch);
          for (String alias : branch.aliases) {
            index(byName, "." + alias, branch);
          }
        }
      }
      branches.put(union, byName);
    }
    spendOn(writer.name);
    List<Type> found = new ArrayList<>();
    for (String name : List.of(Type.simpleNameOf(writer.name), "." + writer.name)) {
      for (Type branch : byName.getOrDefault(name, List.of())) {
        spendOn(branch.name);
        if (branch.kind == writer.kind) {
          found.add(branch.name.equals(writer.name) ? 0 : found.size(), branch);
        }
      }
    }
    return found;
  }

  private void index(Map<String, List<Type>> byName, String name, Type branch) throws Misfit {
    budget.spend(STEPS_PER_OBJECT + name.length() / 4);
    byName.computeIfAbsent(name, same -> new ArrayList<>(1)).add(branch);
  }

  private void need(Pair owner, @Nullable Path path, List<Type> readers, Type writer)
      throws Misfit {
    Need need = new Need(owner, path);
    owner.needs.add(need);
    for (Type reader : readers) {
      budget.spend(STEPS_PER_OBJECT);
      Pair pair = pairs.get(new Key(reader, writer));
      if (pair == null) {
        budget.spend(STEPS_PER_OBJECT);
        pair = new Pair(reader, writer);
        pairs.put(new Key(reader, writer), pair);
        waiting.add(pair);
      }
      need.choices.add(pair);
      pair.neededBy.add(need);
    }
  }

  private void named(Pair pair) throws Misfit {
    Type reader = pair.reader;
    Type writer = pair.writer;
    if (!hasNameOf(reader, writer)) {
      conflict(
          pair,
          null,
          () ->
              "the reader's "
                  + shown(reader)
                  + " needs the alias "
                  + Texts.quoted(writer.name)
                  + ", which is the writer's name");
    }
    if (reader.kind == Kind.RECORD) {
      for (int i = 0; i < reader.children.length; i++) {
        field(pair, reader.fields.get(i), reader.children[i]);
      }
    } else if (reader.kind == Kind.ENUM) {
      symbols(pair);
    } else if (reader.fixedBytes == writer.fixedBytes) {
      meanings(pair, null, reader, writer);
    } else {
      conflict(
          pair,
          null,
          () -> "the reader has " + reader.fixedBytes + " bytes, the writer " + writer.fixedBytes);
    }
  }

  /** The namespace may change freely. */
  private boolean hasNameOf(Type reader, Type writer) throws Misfit {
    budget.spend((1L + reader.aliases.size()) * (1 + writer.name.length() / 32));
    return Type.simpleNameOf(reader.name).equals(Type.simpleNameOf(writer.name))
        || reader.aliases.contains(writer.name);
  }

  private void field(Pair pair, Field field, Type type) throws Misfit {
    Path path = new Path(null, field.name());
    spendOn(field.name());
    Integer position = pair.writer.positions.get(field.name());
    for (String alias : field.aliases()) {
      spendOn(alias);
      Integer other = pair.writer.positions.get(alias);
      if (other != null && position != null && !other.equals(position)) {
        conflict(pair, path, () -> "the reader's aliases match several of the writer's fields");
        return;
      }
      position = other == null ? position : other;
    }
    if (position != null) {
      types(pair, path, type, pair.writer.children[position]);
    } else if (field.defaultValue() == null) {
      conflict(pair, path, () -> "the writer lacks this field, and the reader has no default");
    } else {
      String fault = Defaults.readerFault(type, field.defaultValue(), budget);
      if (fault != null) {
        conflict(
            pair,
            path,
            () -> "the writer lacks this field, and the reader's default is wrong: " + fault);
      }
    }
  }

  private void symbols(Pair pair) throws Misfit {
    Type reader = pair.reader;
    if (reader.defaultSymbol != null && reader.positions.containsKey(reader.defaultSymbol)) {
      return;
    }
    List<String> missing = new ArrayList<>();
    for (String symbol : pair.writer.symbols) {
      spendOn(symbol);
      if (!reader.positions.containsKey(symbol)) {
        missing.add(symbol);
      }
    }
    if (!missing.isEmpty()) {
      conflict(
          pair,
          null,
          () ->
              "the reader's enum has no default and lacks the writer's "
                  + Texts.list(missing, "and"));
    }
  }

  /** Avro's library ignores logical types here, so it reads 1.50 as 0.150 without an error. */
  private void meanings(Pair pair, @Nullable Path path, Type reader, Type writer) throws Misfit {
    // A plain type says nothing against a logical one, but only the schema has a decimal's scale.
    boolean dropsScale = reader.logical == null && writer.logical instanceof Decimal;
    if (writer.logical == null
        || (reader.logical == null ? !dropsScale : reader.logical.equals(writer.logical))) {
      return;
    }
    budget.spend(STEPS_PER_OBJECT);
    String read = reader.logical == null ? shown(reader) : reader.logical.meaning();
    String written = writer.logical.meaning();
    if (read.equals(written)) {
      return;
    }
    Supplier<String> text =
        () -> "the writer stores " + written + ", the reader takes it as " + read;
    if (isLenient) {
      pair.findings.add(new Finding(path, false, text));
    } else {
      conflict(pair, path, () -> text.get() + "; add a new field, or set the policy LENIENT");
    }
  }

  private void conflict(Pair pair, @Nullable Path path, Supplier<String> text) throws Misfit {
    budget.spend(STEPS_PER_OBJECT);
    pair.findings.add(new Finding(path, true, text));
    fail(pair);
  }

  private void fail(Pair pair) {
    if (!pair.hasFailed) {
      pair.hasFailed = true;
      failed.add(pair);
    }
  }

  private void spendOn(String name) throws Misfit {
    budget.spend(2 + name.length() / 32);
  }

  private static String shown(Type type) {
    return type.kind.isNamed() ? type.kind.word() + " " + Texts.brief(type.name) : type.name;
  }

  /** Shows each pair's findings once, at the shortest path to it. */
  private static Comparison report(Pair top) {
    List<String> conflicts = new ArrayList<>();
    List<String> warnings = new ArrayList<>();
    Deque<Pair> reached = new ArrayDeque<>(List.of(top));
    while (!reached.isEmpty()) {
      Pair pair = reached.remove();
      for (Finding finding : pair.findings) {
        List<String> texts = finding.isConflict() ? conflicts : warnings;
        if (texts.size() < SchemaLimits.FINDINGS) {
          texts.add(pointer(pair, finding.path()) + ": " + finding.text().get());
        }
      }
      for (Need need : pair.needs) {
        Pair chosen =
            need.choices.stream()
                .filter(choice -> !choice.hasFailed)
                .findFirst()
                .orElse(need.choices.get(0));
        if (chosen.shownBy == null) {
          chosen.shownBy = need;
          reached.add(chosen);
        }
      }
    }
    if (top.hasFailed && conflicts.isEmpty()) {
      conflicts.add("/: no branch of a recursive union of the reader can read the writer's type");
    }
    return new Comparison(conflicts, warnings);
  }

  /** A very long path keeps its end. */
  private static String pointer(Pair pair, @Nullable Path inside) {
    Deque<String> steps = new ArrayDeque<>();
    Path path = inside;
    Need need = pair.shownBy;
    while (path != null || need != null) {
      if (steps.size() > SHOWN_STEPS_MAX) {
        steps.addFirst("...");
        break;
      }
      if (path != null) {
        steps.addFirst(path.step());
        path = path.parent();
      } else if (need != null) {
        path = need.path;
        need = need.owner.shownBy;
      }
    }
    return steps.isEmpty() ? "/" : Texts.pointer(steps);
  }
}
