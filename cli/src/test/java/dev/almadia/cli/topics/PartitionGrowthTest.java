// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.v1.QueuePartition;
import dev.almadia.v1.ResolvedOffset;
import org.junit.jupiter.api.Test;

class PartitionGrowthTest {
  @Test
  void groupsMustFinishTheRecordsBehindAnOpenKafkaTransaction() {
    long end =
        PartitionGrowth.logEnd(ResolvedOffset.newBuilder().setOffset(5).setLogEndOffset(9).build());
    var drained = QueuePartition.newBuilder().setOldestOffset(5).setEndOffset(5);

    assertThat(end).isEqualTo(9);
    assertThat(PartitionGrowth.isBehind(drained.build(), end)).isTrue();
    assertThat(PartitionGrowth.isBehind(drained.setEndOffset(10).build(), end)).isFalse();
  }

  @Test
  void anOldBrokerGivesOnlyTheLatestOffset() {
    assertThat(PartitionGrowth.logEnd(ResolvedOffset.newBuilder().setOffset(5).build()))
        .isEqualTo(5);
  }
}
