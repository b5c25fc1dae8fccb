// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.schemas;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.v1.Schema;
import dev.almadia.v1.SchemaVersion;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The order and the parts of an import. */
class ImportPlanTest {
  private final ImportFindings findings = new ImportFindings();

  private static SchemaVersion version(String subject, int id, String text, String... references) {
    Schema.Builder schema = Schema.newBuilder().setId(id).setText(text);
    for (String target : references) {
      schema.addReferencesBuilder().setName(target).setSubject(target).setVersion(1);
    }
    return SchemaVersion.newBuilder().setSubject(subject).setVersion(1).setSchema(schema).build();
  }

  private ImportPlan plan(SchemaVersion... versions) {
    return new ImportPlan(
        new SourceRegistry.Content(List.of(versions), List.of(), 0, 0), false, findings);
  }

  @Test
  void ordersALongChainWithoutRecursion() {
    int count = 20_000;
    ImportPlan plan =
        plan(
            IntStream.rangeClosed(1, count)
                .mapToObj(n ->
                    n == count ? version("s" + n, n, "") : version("s" + n, n, "", "s" + (n + 1)))
                .toArray(SchemaVersion[]::new));
    assertThat(plan.versions())
        .hasSize(count)
        .isSortedAccordingTo(Comparator.comparing(one -> -one.getSchema().getId()));
    assertThat(findings.conflicts()).isEmpty();
  }

  @Test
  void namesEachVersionOfACycle() {
    assertThat(
            plan(version("a", 1, "", "b"), version("b", 2, "", "a"), version("c", 3, ""))
                .versions())
        .hasSize(1);
    assertThat(findings.conflicts()).hasSize(2);
  }

  @Test
  void aCheckedPartCarriesItsReferencesAndTheOtherHoldersOfItsIds() {
    String large = "x".repeat(600_000);
    ImportPlan plan =
        plan(
            version("a", 1, "a"),
            version("b", 2, "b", "a"),
            version("c", 3, "c"),
            version("d", 4, large),
            version("e", 3, large, "b"));
    assertThat(plan.parts()).containsExactly(new ImportPlan.Part(0, 4), new ImportPlan.Part(4, 5));
    assertThat(plan.neededBy(plan.parts().get(1)))
        .extracting(SchemaVersion::getSubject)
        .containsExactly("a", "b", "c");
  }

  @Test
  void noRequestExceedsFourMebibytes() {
    String large = "x".repeat(1 << 20);
    ImportPlan plan =
        plan(
            version("a", 1, large),
            version("b", 2, large),
            version("c", 3, large),
            version("d", 4, large, "a", "b", "c"),
            version("e", 5, large.repeat(4)));
    assertThat(plan.parts()).hasSize(4);
    assertThat(plan.neededBy(plan.parts().get(3))).isNull();
    assertThat(findings.conflicts()).containsExactly("'e' version 1: it has more than 1 MiB");
  }
}
