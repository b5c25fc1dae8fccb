// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.kafka;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.codec.CodecException;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.codec.kafka.KafkaRecords;
import dev.almadia.internal.v1.FetchKafkaRequest;
import dev.almadia.internal.v1.KafkaDataServiceGrpc;
import dev.almadia.internal.v1.KafkaReadResult;
import dev.almadia.simulation.cluster.SimKafkaData;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.EmptyReason;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.Position;
import dev.almadia.v1.ReadConsistency;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.StoredBatch;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Reads one partition from its start again and again: through gRPC, or as a Kafka consumer with
 * read_committed, which also asks followers.
 */
final class CommittedReader {
  private final Caller caller;
  private final SimRandom random;
  private final TransactionLedger ledger;
  private final int partition;
  private final boolean isKafka;
  private long nextOffset;
  private boolean isDone;

  CommittedReader(Caller caller, TransactionLedger ledger, int partition, boolean isKafka) {
    this.caller = caller;
    this.random = caller.random();
    this.ledger = ledger;
    this.partition = partition;
    this.isKafka = isKafka;
  }

  /** Whether it has reached the end of the log, after the producers had stopped. */
  boolean isAtEnd() {
    return nextOffset >= ledger.recordsOf(partition).endOffset();
  }

  void stop() {
    isDone = true;
  }

  void next() {
    if (!caller.world().isStopping() && random.chance(0.08)) {
      nextOffset = random.between(0, nextOffset);
    }
    if (!isDone) {
      caller
          .process()
          .afterMillis(
              random.between(1, ledger.topic.pauseMillis(80)),
              isKafka ? this::fetchKafka : this::fetch);
    }
  }

  private int bytesMax() {
    return random.pick(List.of(1, 400, 1 << 20, 1 << 20));
  }

  private void fetch() {
    FetchRequest.Builder request =
        FetchRequest.newBuilder()
            .setTopic(ledger.topic.name())
            .setPartition(partition)
            .setPosition(Position.newBuilder().setOffset(nextOffset))
            .setMaxBytes(bytesMax())
            .setMaxWaitMs(random.pick(List.of(0, 300)));
    if (random.chance(0.3)) {
      request
          .setConsistency(ReadConsistency.READ_CONSISTENCY_BOUNDED_STALENESS)
          .setMaxStalenessMs(1_000);
    }
    caller.call(
        ConsumerServiceGrpc.getFetchMethod(),
        request.build(),
        TransactionLedger.ask(caller, "Fetch"),
        response -> {
          SortedMap<Long, ByteString> values = new TreeMap<>();
          for (StoredBatch batch : response.getBatchesList()) {
            for (int i = 0; i < batch.getRecordCount(); i++) {
              values.put(
                  batch.getFirstOffset()
                      + (batch.getOffsetDeltasCount() == 0 ? i : batch.getOffsetDeltas(i)),
                  batch.getRecords().getRecords(i).getValue());
            }
          }
          if (response.getEmptyReason() == EmptyReason.EMPTY_REASON_CAUGHT_UP
              && response.getNextOffset() < response.getHighWatermark()) {
            caller
                .world()
                .responseChecks()
                .broken(
                    "G11",
                    "a reader passes markers",
                    "it is caught up at "
                        + response.getNextOffset()
                        + " of "
                        + response.getHighWatermark());
          }

          take(values, response.getNextOffset());
        },
        this::failed);
  }

  private void fetchKafka() {
    var request =
        FetchKafkaRequest.newBuilder()
            .setMaxBytes(1 << 20)
            .setMinBytes(1)
            .setMaxWaitMs(random.pick(List.of(0, 300)))
            .setReadCommitted(true);
    Caller.Ask ask = TransactionLedger.ask(caller, "Kafka Fetch");
    request.setRack(random.chance(0.4) ? SimKafkaData.rackOf(ask.broker()) : "");
    request
        .addReadsBuilder()
        .setGroupId(ledger.groupIds.get(partition))
        .setOffset(nextOffset)
        .setMaxBytes(bytesMax());
    caller.call(
        KafkaDataServiceGrpc.getFetchKafkaMethod(),
        request.build(),
        ask,
        response -> {
          if (response.getResults(0).hasFailure()) {
            failed(CallError.ofPart(response.getResults(0).getFailure()));
          } else {
            filter(response.getResults(0));
          }
        },
        this::failed);
  }

  /**
   * The filter of Kafka's consumers: a listed producer is dropped from the listed offset up to its
   * abort marker.
   */
  private void filter(KafkaReadResult result) {
    ledger.stable(
        partition,
        result.getHighWatermark() - result.getUnstableOffsets(),
        result.getHighWatermark());
    SortedMap<Long, ByteString> values = new TreeMap<>();
    Set<Long> dropped = new HashSet<>();
    int listed = 0;
    long reached = nextOffset;
    for (KafkaBatch batch :
        KafkaBatches.split(ByteSlices.of(ByteString.copyFrom(result.getPiecesList())))) {
      for (;
          listed < result.getAbortedCount() && result.getAborted(listed + 1) < batch.nextOffset();
          listed += 2) {
        dropped.add(result.getAborted(listed));
      }
      try {
        Iterator<Record> parsed =
            RecordSet.parseFrom(KafkaRecords.toRecordSet(List.of(batch), batch.maxTimestampMs()))
                .getRecordsList()
                .iterator();
        for (KafkaRecords records = KafkaRecords.of(batch); records.next(); ) {
          Record record = parsed.next();
          if (batch.isControl() && record.getKey().byteAt(3) == 0) {
            dropped.remove(batch.producerId());
          } else if (!batch.isControl() && !dropped.contains(batch.producerId())) {
            values.put(records.offset(), record.getValue());
          }
        }
      } catch (CodecException | InvalidProtocolBufferException e) {
        throw new IllegalStateException("a batch cannot be read", e);
      }
      reached = batch.nextOffset();
    }
    take(values, reached);
  }

  private void take(SortedMap<Long, ByteString> values, long reached) {
    ledger.read(
        isKafka ? "a Kafka consumer" : "a gRPC reader", partition, nextOffset, reached, values);
    caller.world().counts().addRead(isKafka ? "read_committed" : "read past markers", true);
    nextOffset = reached;
    next();
  }

  private void failed(CallError problem) {
    if (problem.is("OFFSET_OUT_OF_RANGE")) {
      if (nextOffset >= problem.number("log_start_offset")) {
        caller
            .world()
            .responseChecks()
            .broken(
                "G4",
                "an offset that a reader has reached is in range",
                nextOffset + ": " + problem);
      }
      nextOffset = Math.max(nextOffset, problem.number("log_start_offset"));
    }
    next();
  }
}
