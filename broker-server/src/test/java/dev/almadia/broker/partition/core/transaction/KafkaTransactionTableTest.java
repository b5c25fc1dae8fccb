// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.internal.v1.KafkaMarker;
import dev.almadia.internal.v1.KafkaTransactionTableState;
import dev.almadia.internal.v1.OpenKafkaTransaction;
import org.junit.jupiter.api.Test;

class KafkaTransactionTableTest {
  private final KafkaTransactionTable table = new KafkaTransactionTable();
  private long index = 100;

  /** Producer N has the Nth transaction, at offset N. Later offsets have shorter timeouts. */
  private void restore(long... beginTimesMs) {
    KafkaTransactionTableState.Builder state =
        KafkaTransactionTableState.newBuilder().setLastIndex(index);
    for (int producer = 0; producer < beginTimesMs.length; producer++) {
      int timeoutMs = 60_000 / (producer + 1);
      TransactionId id =
          TransactionId.ofKafka(
              beginTimesMs[producer] + timeoutMs,
              MetadataImage.FIRST_COORDINATOR_RAFT_GROUP,
              producer);
      state.addOpen(
          OpenKafkaTransaction.newBuilder()
              .setId(id.toString())
              .setProducerId(producer)
              .setFirstOffset(producer)
              .setTimeoutMs(timeoutMs));
    }
    table.restore(state.build());
  }

  private long oldestAfterCommitOf(long producer) {
    index++;
    table.end(
        index, KafkaMarker.newBuilder().setProducerId(producer).setCommit(true).build(), index);
    return table.oldestBeginMs();
  }

  @Test
  void theOldestTransactionNeedNotHaveTheFirstOffsetOrDeadline() {
    restore(2_000, 1_000, 3_000);

    assertThat(table.oldestBeginMs()).isEqualTo(1_000);
    assertThat(oldestAfterCommitOf(1)).isEqualTo(2_000);
  }

  @Test
  void transactionsThatBeganTogetherEndOneByOne() {
    restore(1_000, 1_000);

    assertThat(oldestAfterCommitOf(0)).isEqualTo(1_000);
    assertThat(oldestAfterCommitOf(0)).isEqualTo(1_000);
    assertThat(oldestAfterCommitOf(1)).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void aRestoreForgetsTheTransactionsBeforeIt() {
    restore(1_000);
    restore(5_000);

    assertThat(table.oldestBeginMs()).isEqualTo(5_000);
  }
}
