// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.partition.core.retention.LoggedBatch;
import org.junit.jupiter.api.Test;

class BacklogTest {
  private static final LoggedBatch TEN_RECORDS = new LoggedBatch(5, 100, 110, 7, 1_000, 2_000);

  @Test
  void theLagOfAReaderAtTheStartIsTheSizeOfThePartition() {
    assertThat(Backlog.of(TEN_RECORDS, 100, 16_000)).isEqualTo(new Backlog(15_000, 7));
  }

  @Test
  void theReadPartOfABatchDoesNotCount() {
    assertThat(Backlog.of(TEN_RECORDS, 109, 2_000).bytes()).isEqualTo(100);
  }
}
