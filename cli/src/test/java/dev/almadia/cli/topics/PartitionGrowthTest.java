// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.v1.QueuePartition;
import org.junit.jupiter.api.Test;

class PartitionGrowthTest {
  @Test
  void groupsMustFinishTheRecordsBehindAnOpenKafkaTransaction() {
    long end = 9;
    var drained = QueuePartition.newBuilder().setOldestOffset(5).setEndOffset(5);

    assertThat(PartitionGrowth.isBehind(drained.build(), end)).isTrue();
    assertThat(PartitionGrowth.isBehind(drained.setEndOffset(10).build(), end)).isFalse();
  }
}
