// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.transaction;

import com.google.protobuf.ByteString;
import dev.almadia.history.Admin;
import dev.almadia.history.Outcome;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Read;
import dev.almadia.history.Recorder;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.simulation.workload.Records;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.Position;
import dev.almadia.v1.Record;
import dev.almadia.v1.StoredBatch;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TrimPartitionRequest;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads every record, and trims only what it has read, so that a trim hides no torn transaction. It
 * also checks transaction ids, record ids and the bank's balance.
 */
final class TransactionAuditor {
  /** A partition remembers the ids of at least so many records. */
  private static final int RECORD_IDS_KEPT = 500;

  private final TransactionCaller caller;
  private final Map<PartitionId, Long> positions = new TreeMap<>();
  private final Set<PartitionId> reading = new TreeSet<>();

  /** The sum of the amounts by transaction id, unless it is 0. */
  private final Map<String, Long> unbalanced = new TreeMap<>();

  TransactionAuditor(TransactionCaller caller) {
    this.caller = caller;
  }

  /** Reads on in one partition, and trims it with this probability. */
  void step(double trimChance) {
    SimRandom random = caller.random();
    KnownTopic topic = random.pick(caller.shared().topics());
    PartitionId partition = topic.partition(random.below(topic.partitions()));
    read(
        partition,
        () -> {
          if (random.chance(trimChance) && !caller.world().isStopping()) {
            trim(
                partition,
                Math.max(0, position(partition) - random.pick(List.of(0, 1, 3, 10, 30))),
                () -> {},
                () -> {});
          }
        });
  }

  /** The first offset that was not read. */
  long position(PartitionId partition) {
    return positions.getOrDefault(partition, 0L);
  }

  void trim(PartitionId partition, long beforeOffset, Runnable done, Runnable failed) {
    // It stays open in the history: from now on these records may be gone.
    var _ = caller.record(call -> Admin.trim(call, partition, beforeOffset));
    caller.call(
        TopicServiceGrpc.getTrimPartitionMethod(),
        TrimPartitionRequest.newBuilder()
            .setTopic(partition.topic())
            .setPartition(partition.partition())
            .setBeforeOffset(beforeOffset)
            .build(),
        answer -> {
          caller.world().counts().add("trim", Outcome.APPLIED);
          done.run();
        },
        problem -> failed.run());
  }

  /** Fetches once, unless a fetch of this partition is in flight. */
  void read(PartitionId partition, Runnable done) {
    if (!reading.add(partition)) {
      done.run();
      return;
    }
    long from = position(partition);
    Recorder.Begun<Read> begun =
        caller
            .world()
            .recorder()
            .begin(
                caller.caller().client(),
                caller.world().newSession(),
                call -> Read.begun(call, partition, Read.Kind.FETCH, from));
    Consumer<Read.Answer> ended =
        answer -> {
          begun.complete(read -> read.answered(answer));
          reading.remove(partition);
          done.run();
        };
    caller.call(
        ConsumerServiceGrpc.getFetchMethod(),
        FetchRequest.newBuilder()
            .setTopic(partition.topic())
            .setPartition(partition.partition())
            .setPosition(Position.newBuilder().setOffset(from))
            .setMaxWaitMs(0)
            .build(),
        answer -> {
          answer.getBatchesList().forEach(batch -> audit(partition, batch));
          positions.put(partition, answer.getNextOffset());
          ended.accept(
              new Read.Answer(
                  Records.seen(answer.getBatchesList(), from),
                  answer.getNextOffset(),
                  answer.getHighWatermark(),
                  answer.getLogStartOffset(),
                  0));
        },
        problem -> ended.accept(Read.Answer.FAILED));
  }

  private void audit(PartitionId partition, StoredBatch batch) {
    String id = batch.getTransactionId();
    long offset = batch.getFirstOffset();
    for (Record record : batch.getRecords().getRecordsList()) {
      String written = header(record, StagedWrite.TRANSACTION);
      boolean isRight =
          written == null
              ? id.isEmpty()
              : !id.isEmpty() && (written.isEmpty() || written.equals(id));
      if (!isRight) {
        caller.broken(
            "a batch names its transaction",
            partition + " offset " + offset + " has '" + id + "', not '" + written + "'");
      }
      String amount = header(record, StagedWrite.AMOUNT);
      if (amount != null && unbalanced.merge(id, Long.parseLong(amount), Long::sum) == 0) {
        unbalanced.remove(id);
      }
      if (written != null && !record.getRecordId().isEmpty()) {
        sometimesResend(partition, offset, record.getRecordId());
      }
      offset++;
    }
  }

  private static @Nullable String header(Record record, String key) {
    return record.getHeadersList().stream()
        .filter(header -> header.getKey().equals(key))
        .map(header -> header.getValue().toStringUtf8())
        .findFirst()
        .orElse(null);
  }

  /** A plain write with the id of a released record must be answered with that record's offset. */
  private void sometimesResend(PartitionId partition, long offset, ByteString recordId) {
    KnownTopic ledger = caller.shared().ledger;
    if (partition.topicId() != ledger.topicId()
        || caller.world().isStopping()
        || !caller.random().chance(0.2)) {
      return;
    }
    caller.writePlain(
        ledger,
        partition.partition(),
        recordId,
        result -> {
          long told =
              result.getRecordOffsetsCount() > 0
                  ? result.getRecordOffsets(0)
                  : result.getFirstOffset();
          if (told != offset && told < offset + RECORD_IDS_KEPT) {
            caller.broken(
                "a release remembers record ids",
                partition + " offset " + offset + " is " + result.getOutcome() + " at " + told);
          }
        },
        () -> {});
  }

  /** Checks that each transfer has both halves. All records must have been read. */
  void checkBalance() {
    if (!unbalanced.isEmpty()) {
      caller.broken("the bank's sum is constant", "transactions with one half: " + unbalanced);
    }
  }
}
