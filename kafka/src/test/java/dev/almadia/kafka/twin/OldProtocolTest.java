// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.twin;

import static dev.almadia.kafka.twin.TransactionalProducer.several;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Transactions without KIP-890, as clients other than Java's send them. */
@Tag("integration")
class OldProtocolTest {
  private static Twins twins;
  private Round round;
  private Round.Topic topic;
  private TransactionalProducer producer;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    twins = Twins.open(folder);
  }

  @AfterAll
  static void stop() throws Exception {
    twins.close();
  }

  @BeforeEach
  void beginTransaction() {
    round =
        new Round(twins.almadia(), Sequence.of("old", unused -> {}), 0, 0, "" + System.nanoTime());
    topic = round.topic("t", 2);
    producer = TransactionalProducer.start(round, "id");
    round.callOn(3, "add", several(producer.transaction(topic, 0)), 5);
  }

  @AfterEach
  void endRound() {
    round.close();
  }

  @Test
  void verifyOnlyTellsWhichPartitionsWereAddedAndAddsNone() {
    AddPartitionsToTxnResponseData response =
        round.quiet(several(producer.transaction(topic, 0, 1).setVerifyOnly(true)));
    assertThat(
            response
                .resultsByTransaction()
                .iterator()
                .next()
                .topicResults()
                .iterator()
                .next()
                .resultsByPartition())
        .extracting(row -> Errors.forCode(row.partitionErrorCode()))
        .containsExactly(Errors.NONE, Errors.TRANSACTION_ABORTABLE);
    assertThat(producer.write("added", topic, 0, 0)).isEqualTo(Errors.NONE);
    assertThat(producer.write("verified", topic, 1, 0)).isNotEqualTo(Errors.NONE);
  }

  @Test
  void aFetchListsAnAbortedTransactionFromEachOfItsOffsets() {
    producer.write("first", topic, 0, 0);
    producer.write("second", topic, 0, 1);
    producer.end("abort", false);
    for (int offset = 0; offset <= 2; offset++) {
      assertThat(abortedFrom(offset))
          .extracting("producerId", "firstOffset")
          .containsExactly(tuple(producer.id(), 0L));
    }
    producer.add("add", topic, 0);
    producer.write("third", topic, 0, 2);
    producer.end("commit", true);
    assertThat(abortedFrom(3)).isEmpty();
  }

  private List<FetchResponseData.AbortedTransaction> abortedFrom(long offset) {
    FetchResponseData response =
        round.quiet(RecordRequests.fetch(topic, 0, offset).setIsolationLevel((byte) 1));
    return response.responses().get(0).partitions().get(0).abortedTransactions();
  }

  @Test
  void aProducerStartsAtAnySequenceButNotPastARefusedBatch() {
    assertThat(producer.write("first", topic, 0, 7)).isEqualTo(Errors.NONE);
    round.callOn(4, "refused", producer.batch(topic, 1, 7), 11);
    producer.add("add", topic, 1);
    assertThat(producer.write("overtaking", topic, 1, 8))
        .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(producer.write("retried", topic, 1, 7)).isEqualTo(Errors.NONE);
  }

  @Test
  void anEndOnAnOlderConnectionCountsOnlyWhenItIsRepeated() {
    round.callOn(4, "add", several(producer.transaction(topic, 1)), 5);
    assertThat(endOnOlderConnection()).isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
    assertThat(producer.write("still-open", topic, 0, 0)).isEqualTo(Errors.NONE);
    assertThat(endOnOlderConnection()).isEqualTo(Errors.NONE);
  }

  private Errors endOnOlderConnection() {
    EndTxnResponseData response = round.receive("end", round.send(3, producer.ending(true), 4));
    return Errors.forCode(response.errorCode());
  }
}
