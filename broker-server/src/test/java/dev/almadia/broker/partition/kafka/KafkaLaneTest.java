// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.partition.core.record.KafkaChecks;
import dev.almadia.broker.partition.produce.AppendResult;
import dev.almadia.broker.partition.produce.PartitionAppend;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.codec.kafka.KafkaBatchCheck;
import dev.almadia.codec.kafka.KafkaBatchWriter;
import dev.almadia.codec.kafka.KafkaCompression;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.Record;
import io.grpc.Context;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The order of one connection's writes to one partition, with the leader's answers scripted. */
class KafkaLaneTest {
  private static final long ANONYMOUS = -1;
  private static final CallContext DIRECT =
      new CallContext(Hop.DIRECT, false, "", 0, 0, "", Caller.ANONYMOUS, Context.ROOT);

  private final List<PartitionAppend> writes = new ArrayList<>();
  private final List<String> answers = new ArrayList<>();
  private final KafkaLane lane =
      new KafkaLane(
          writes::add,
          Runnable::run,
          new KafkaRestarts(new LowestSequences()),
          () -> answers.add("idle"));

  @Test
  void batchesWithoutAProducerWaitAndAreMerged() {
    add(ANONYMOUS, 0, 0, 0);
    assertThat(writes).hasSize(1);
    commit(0, 10);
    commit(1, 20);

    assertThat(answers).containsExactly("10", "20", "21", "idle");
  }

  @Test
  void batchesBehindAFailedWriteAreNotAppended() {
    add(ANONYMOUS, 0, 0);
    fail(0, ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN);

    assertThat(writes).hasSize(1);
    assertThat(answers).containsExactly("OUTCOME_UNKNOWN", "OUTCOME_UNKNOWN", "idle");
  }

  @Test
  void writeThatOvertookItsPredecessorIsRepeatedAfterIt() {
    add(7, 0, 1);
    fail(1, ErrorReason.ERROR_REASON_SEQUENCE_GAP);
    assertThat(writes).hasSize(2);
    commit(0, 10);
    commit(2, 11);

    assertThat(answers).containsExactly("10", "11", "idle");
  }

  @Test
  void gapBehindAFailedWriteGetsThatWritesError() {
    add(7, 0, 1);
    fail(0, ErrorReason.ERROR_REASON_NO_LEADER);
    fail(1, ErrorReason.ERROR_REASON_SEQUENCE_GAP);

    assertThat(answers).containsExactly("NO_LEADER", "NO_LEADER", "idle");
  }

  @Test
  void batchesOutOfSequenceGoAlone() {
    add(7, 0, 5, 1);
    commit(0, 10);
    fail(1, ErrorReason.ERROR_REASON_SEQUENCE_GAP);
    commit(2, 11);

    assertThat(answers).containsExactly("10", "SEQUENCE_GAP", "11", "idle");
  }

  private void add(long producerId, int... sequences) {
    for (int sequence : sequences) {
      KafkaBatchWriter writer = new KafkaBatchWriter(1, 1);
      writer.maybeAdd(Record.getDefaultInstance());
      var request =
          new KafkaProduceSession.Request(
              null,
              0,
              writer.finish(KafkaCompression.NONE, producerId, 0, sequence),
              KafkaProduceSession.Transactional.NONE,
              DIRECT,
              new CompletableFuture<>());
      request
          .answer()
          .thenAccept(answer ->
              answers.add(
                  answer.isRefused()
                      ? Failures.nameOf(answer.error())
                      : "" + answer.value().getFirstOffset()));
      lane.add(
          request, new KafkaChecks.Accepted(request.batch(), new KafkaBatchCheck.Valid(1, false)));
    }
  }

  private void commit(int write, long offset) {
    writes
        .get(write)
        .done()
        .accept(
            new AppendResult.Applied(
                PartitionResult.newBuilder().setFirstOffset(offset).build(), List.of()));
  }

  private void fail(int write, ErrorReason reason) {
    writes.get(write).done().accept(new AppendResult.Failed(BrokerError.of(reason, "")));
  }
}
