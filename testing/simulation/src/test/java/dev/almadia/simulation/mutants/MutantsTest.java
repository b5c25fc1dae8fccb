// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.mutants;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.simulation.scenario.Scenario;
import dev.almadia.simulation.scenario.Scenarios;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The catalogue of planted bugs. */
@Tag("integration")
class MutantsTest {
  private static final MutantCompiler COMPILER = new MutantCompiler();

  /** The classes of each mutant that has compiled together with others, by its name. */
  private static final Map<String, Map<String, byte[]>> COMPILED = new HashMap<>();

  static List<Mutant> all() {
    return Catalogue.all();
  }

  /** A run of the compiler costs more than the few files of one mutant. */
  @BeforeAll
  static void compileInBatches() {
    List<Mutant> left = new ArrayList<>(all());
    while (!left.isEmpty()) {
      List<Mutant> batch = withDifferentFiles(left);
      left.removeAll(batch);
      try {
        Map<String, byte[]> classes = COMPILER.compile(batch);
        batch.forEach(mutant -> COMPILED.put(mutant.name(), classesOf(mutant, classes)));
      } catch (IllegalStateException e) {
        // Each mutant of this batch is compiled by its own test, which names the broken one.
      }
    }
  }

  private static List<Mutant> withDifferentFiles(List<Mutant> mutants) {
    Set<String> taken = new HashSet<>();
    List<Mutant> batch = new ArrayList<>();
    for (Mutant mutant : mutants) {
      List<String> files = mutant.changes().stream().map(SourceChange::file).toList();
      if (Collections.disjoint(taken, files)) {
        taken.addAll(files);
        batch.add(mutant);
      }
    }
    return batch;
  }

  private static Map<String, byte[]> classesOf(Mutant mutant, Map<String, byte[]> ofBatch) {
    Map<String, byte[]> classes = new HashMap<>(ofBatch);
    classes.keySet().removeIf(name -> !changes(mutant, name));
    return classes;
  }

  private static boolean changes(Mutant mutant, String className) {
    String file = "/" + className.replaceFirst("\\$.*", "").replace('.', '/') + ".java";
    return mutant.changes().stream().anyMatch(change -> change.file().endsWith(file));
  }

  /** Lines that are gone, or code that no longer compiles with them: the catalogue must follow. */
  @ParameterizedTest(name = "{0}")
  @MethodSource("all")
  void everyMutantStillApplies(Mutant mutant) throws ClassNotFoundException {
    Map<String, byte[]> changed =
        COMPILED.computeIfAbsent(mutant.name(), name -> COMPILER.compile(mutant));
    MutantLoader loader = new MutantLoader(changed);
    for (String name : changed.keySet()) {
      assertThat(Class.forName(name, false, loader).getDeclaredMethods()).isNotNull();
    }
    assertThat(changed).isNotEmpty();
    assertThat(mutant.guarantee()).matches("G1?[0-9]");
    assertThat(Scenarios.all()).extracting(Scenario::name).contains(mutant.scenario());
  }
}
