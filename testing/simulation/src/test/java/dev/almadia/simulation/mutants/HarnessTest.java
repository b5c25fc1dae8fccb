// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.mutants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The harness itself, with a simulator of a few lines. */
@Tag("integration")
class HarnessTest {
  private static final String ENTRY = StandIn.class.getName();

  private final LoadedSimulator sound = new LoadedSimulator(ENTRY, Map.of());
  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();

  @Test
  void findsABugThatIsThere() {
    Mutant mutant = Catalogue.named("vote-majority-off-by-one");
    LoadedSimulator changed = new LoadedSimulator(ENTRY, new MutantCompiler().compile(mutant));
    try (Hunt hunt = new Hunt(sound, 2)) {
      Hunt.Found found = hunt.first(changed, "", 1, 100);
      assertThat(found).isNotNull();
      assertThat(found.message()).startsWith("G1 one leader per term");
      assertThat(changed.run(found.seed(), "")).isEqualTo(found.message());
    }
  }

  @Test
  void findsNothingInTheCodeAsItIs() {
    try (Hunt hunt = new Hunt(sound, 2)) {
      assertThat(hunt.first(sound, "", 1, 50)).isNull();
    }
  }

  @Test
  void aSeedThatFailsWithoutTheBugTooBreaksTheHunt() {
    Mutant mutant = Catalogue.named("vote-majority-off-by-one");
    LoadedSimulator changed = new LoadedSimulator(ENTRY, new MutantCompiler().compile(mutant));
    try (Hunt hunt = new Hunt(changed, 2)) {
      assertThatThrownBy(() -> hunt.first(changed, "", 1, 100))
          .hasMessageContaining("fails without the bug too");
    }
  }

  @Test
  void theFirstSeedIsTheSameOnAnyNumberOfThreads() {
    Mutant mutant = Catalogue.named("vote-majority-off-by-one");
    LoadedSimulator changed = new LoadedSimulator(ENTRY, new MutantCompiler().compile(mutant));
    try (Hunt one = new Hunt(sound, 1);
        Hunt three = new Hunt(sound, 3)) {
      assertThat(three.first(changed, "", 1, 100)).isEqualTo(one.first(changed, "", 1, 100));
    }
  }

  @Test
  void aBugThatIsListedAsNotFoundMakesTheHuntInconclusive() {
    Mutant found = Catalogue.named("vote-majority-off-by-one");
    assertThat(hunt(false, found)).isEqualTo(HuntMain.Outcome.FOUND);
    assertThat(hunt(false, found, listed())).isEqualTo(HuntMain.Outcome.INCONCLUSIVE);
    assertThat(printed.toString(StandardCharsets.UTF_8)).contains(listed().unfound());
  }

  /** The stand-in has no topics. */
  @Test
  void aBugThatIsMissedFailsTheHunt() {
    assertThat(hunt(true, Catalogue.named("etag-ignored"), listed()))
        .isEqualTo(HuntMain.Outcome.FAILED);
  }

  private static Mutant listed() {
    List<SourceChange> changes = Catalogue.named("etag-ignored").changes();
    return new Mutant("listed", "etags", "new", "G5", "mix", 1, "There are no topics.", changes);
  }

  private HuntMain.Outcome hunt(boolean triesUnfound, Mutant... mutants) {
    PrintStream out = new PrintStream(printed, true, StandardCharsets.UTF_8);
    return new HuntMain(ENTRY, new HuntOptions(List.of(mutants), 100, triesUnfound, false), out)
        .run();
  }

  @Test
  void theShardsHoldEachBugOnce() {
    assertThat(
            Stream.of("1/3", "2/3", "3/3")
                .flatMap(shard -> HuntOptions.parse(List.of("--shard", shard)).mutants().stream()))
        .containsExactlyInAnyOrderElementsOf(Catalogue.all());
    assertThatThrownBy(() -> HuntOptions.parse(List.of("--shard", "0/3")))
        .hasMessageContaining("--shard");
  }

  @Test
  void aRecordedSeedReplacesTheOneBefore() {
    String once = Catalogue.withSeed("scenario: mix\n--- a/A.java\n", 7);
    assertThat(Catalogue.withSeed(once, 12)).isEqualTo("scenario: mix\nseed: 12\n--- a/A.java\n");
  }

  @Test
  void refusesLinesThatAreNotThereOrTwice() {
    SourceChange change = new SourceChange("A.java", List.of("a", "b"), List.of("a", "c"));
    assertThat(change.applyTo(List.of("x", "a", "b", "y"))).containsExactly("x", "a", "c", "y");
    assertThatThrownBy(() -> change.applyTo(List.of("a", "x", "b")))
        .hasMessageContaining("does not have");
    assertThatThrownBy(() -> change.applyTo(List.of("a", "b", "a", "b")))
        .hasMessageContaining("more than once");
  }

  @Test
  void readsWhatGitPrints() {
    Mutant mutant =
        Catalogue.parse(
            "name",
            List.of(
                "breaks: something",
                "classes: 1, 2",
                "guarantee: G1",
                "scenario: groups",
                "seed: 7",
                "diff --git a/x/A.java b/x/A.java",
                "index 1..2 100644",
                "--- a/x/A.java",
                "+++ b/x/A.java",
                "@@ -1,3 +1,3 @@ class A {",
                " kept",
                "-old",
                "+new",
                "",
                "@@ -9 +9 @@",
                "-- gone",
                "+++ comes"));
    assertThat(mutant.breaks()).isEqualTo("something");
    assertThat(mutant.scenario()).isEqualTo("groups");
    assertThat(mutant.seed()).isEqualTo(7);
    assertThat(mutant.changes())
        .containsExactly(
            new SourceChange("x/A.java", List.of("kept", "old", ""), List.of("kept", "new", "")),
            new SourceChange("x/A.java", List.of("- gone"), List.of("++ comes")));
  }
}
