// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class GrowthSealsTest {
  private final PartitionMachine machine = new PartitionMachine(view -> {}, () -> true);

  private void write(long sequence) {
    ProducerWrite write = new ProducerClaim("p", 0, sequence).routed(new int[] {0});
    machine.producers().apply(1, write.stampFrom(0), sequence, 1);
  }

  @Test
  void aSealRefusesOlderGenerationsBeforeItCommits() {
    assertThat(machine.seals().draft(1)).isTrue();

    assertThat(machine.seals().refuses(0)).isTrue();
    assertThat(machine.seals().refuses(1)).isFalse();
    assertThat(machine.seals().draft(1)).as("the first entry may be lost").isTrue();
  }

  @Test
  void theFirstSealOfAGenerationCountsAndSurvivesACheckpoint() {
    write(5);
    machine.seals().apply(2, 6, machine.producers());
    write(9);
    machine.seals().apply(2, 10, machine.producers());
    machine.seals().apply(3, 10, machine.producers());
    PartitionMachine restored = new PartitionMachine(view -> {}, () -> true);

    restored.restore(machine.checkpoint());

    assertThat(List.of(1, 2, 3))
        .map(generation -> restored.seals().of(generation).getLastSequencesOrThrow("p"))
        .containsExactly(5L, 5L, 9L);
    assertThat(restored.seals().refuses(2)).isTrue();
    assertThat(restored.seals().draft(3)).isFalse();
    assertThat(restored.checkpoint()).isEqualTo(machine.checkpoint());
  }
}
