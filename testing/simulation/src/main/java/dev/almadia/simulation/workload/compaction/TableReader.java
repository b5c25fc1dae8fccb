// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.compaction;

import com.google.protobuf.ByteString;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.codec.CodecException;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.codec.kafka.KafkaRecords;
import dev.almadia.internal.v1.FetchKafkaRequest;
import dev.almadia.internal.v1.KafkaDataServiceGrpc;
import dev.almadia.internal.v1.KafkaReadResult;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.FetchResponse;
import dev.almadia.v1.Position;
import dev.almadia.v1.ReadConsistency;
import dev.almadia.v1.Record;
import dev.almadia.v1.StoredBatch;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Builds the table from the log start again and again, through gRPC's or Kafka's fetches. A slow
 * one may miss a tombstone, and must then be able to tell.
 */
final class TableReader {
  private final Caller caller;
  private final SimRandom random;
  private final Table table;
  private final boolean isKafka;
  private final TableFollower follower;

  /** The offset of each key's value. */
  private final Map<ByteString, Long> values = new HashMap<>();

  private long pauseMillis;
  private long startOffset;
  private long nextOffset;
  private long highWatermark;
  private long compactedBefore;
  private boolean mayHaveMissed;
  private boolean isFinal;
  private boolean isDone;

  TableReader(Caller caller, Table table, boolean isKafka, long pauseMillis) {
    this.caller = caller;
    this.random = caller.random();
    this.table = table;
    this.isKafka = isKafka;
    this.follower = new TableFollower(caller, table);
    this.pauseMillis = pauseMillis;
  }

  /** Whether it has read all of the partition after the writers had stopped. */
  boolean isDone() {
    return isDone;
  }

  void begin(long offset) {
    values.clear();
    startOffset = offset;
    nextOffset = offset;
    compactedBefore = Long.MAX_VALUE;
    mayHaveMissed = false;
    isFinal = caller.world().isStopping();
    later();
  }

  private void later() {
    pauseMillis = caller.world().isStopping() ? 10 : pauseMillis;
    caller
        .process()
        .afterMillis(
            random.between(1, 2 * table.topic.pauseMillis(pauseMillis)),
            isKafka ? this::fetchKafka : this::fetch);
  }

  private int bytesMax() {
    return isFinal ? 1 << 20 : random.pick(List.of(1, 200, 1_000, 1 << 20));
  }

  private void fetch() {
    FetchRequest.Builder request =
        FetchRequest.newBuilder()
            .setTopic(table.topic.name())
            .setPartition(table.partition)
            .setPosition(Position.newBuilder().setOffset(nextOffset))
            .setMaxBytes(bytesMax())
            .setMaxRecords(isFinal ? 0 : random.pick(List.of(0, 0, 1, 5)));
    if (random.chance(0.2)) {
      request.setEndOffset(nextOffset + random.between(1, 20));
    }
    if (random.chance(0.2)) {
      request
          .setConsistency(ReadConsistency.READ_CONSISTENCY_BOUNDED_STALENESS)
          .setMaxStalenessMs(1_000);
    }
    caller.call(
        ConsumerServiceGrpc.getFetchMethod(),
        request.build(),
        Table.ask(caller, "Fetch"),
        this::fetched,
        this::failed);
  }

  static SortedMap<Long, Record> recordsOf(FetchResponse response) {
    SortedMap<Long, Record> read = new TreeMap<>();
    for (StoredBatch batch : response.getBatchesList()) {
      for (int i = 0; i < batch.getRecordCount(); i++) {
        read.put(
            batch.getFirstOffset()
                + (batch.getOffsetDeltasCount() == 0 ? i : batch.getOffsetDeltas(i)),
            batch.getRecords().getRecords(i));
      }
    }
    return read;
  }

  private void fetched(FetchResponse response) {
    table.check(
        "a read's end covers the records that replaced the removed ones",
        () ->
            response.getCompactedBefore() <= response.getHighWatermark()
                ? null
                : "compacted before "
                    + response.getCompactedBefore()
                    + ", the end is "
                    + response.getHighWatermark());
    compactedBefore = Math.min(compactedBefore, response.getCompactedBefore());
    mayHaveMissed |= response.getDeletesRemovedBefore() > Math.max(compactedBefore, nextOffset);
    take(recordsOf(response), response.getNextOffset(), response.getHighWatermark());
  }

  private void fetchKafka() {
    var request = FetchKafkaRequest.newBuilder().setMaxBytes(1 << 20);
    request
        .addReadsBuilder()
        .setGroupId(table.groupId)
        .setOffset(nextOffset)
        .setMaxBytes(bytesMax());
    caller.call(
        KafkaDataServiceGrpc.getFetchKafkaMethod(),
        request.build(),
        Table.ask(caller, "Kafka Fetch"),
        response -> {
          KafkaReadResult result = response.getResults(0);
          if (result.hasFailure()) {
            failed(CallError.ofPart(result.getFailure()));
          } else {
            fetchedKafka(result);
          }
        },
        this::failed);
  }

  /**
   * Kafka's consumers move on only by batches, and cannot be told of a missed tombstone. Only a
   * restore may make them depend on an empty batch.
   */
  private void fetchedKafka(KafkaReadResult result) {
    SortedMap<Long, Record> read = new TreeMap<>();
    long emptyEnd = nextOffset;
    try {
      for (KafkaBatch batch :
          KafkaBatches.split(ByteSlices.of(ByteString.copyFrom(result.getPiecesList())))) {
        for (KafkaRecords records = KafkaRecords.of(batch);
            batch.hasValidCrc() && records.next(); ) {
          read.put(records.offset(), records.toRecord());
        }
        if (batch.count() == 0
            && batch.hasValidCrc()
            && batch.nextOffset() <= table.ledger.adoption().getEndOffset()) {
          emptyEnd = batch.nextOffset();
        }
      }
    } catch (CodecException e) {
      caller
          .world()
          .responseChecks()
          .wrong("Kafka batches can be read", String.valueOf(e.problem()));
    }
    SortedMap<Long, Record> wanted = read.tailMap(nextOffset);
    if (wanted.isEmpty() && !read.isEmpty()) {
      caller
          .world()
          .responseChecks()
          .wrong(
              "a fetch has a record at or after its offset",
              "from " + nextOffset + ": " + read.keySet());
    }
    mayHaveMissed = true;
    take(wanted, wanted.isEmpty() ? emptyEnd : wanted.lastKey() + 1, result.getHighWatermark());
  }

  private void take(SortedMap<Long, Record> read, long next, long end) {
    caller.world().counts().addRead("table read", true);
    table.checkRead(nextOffset, next, read, isKafka);
    read.forEach((offset, record) -> {
      if (record.hasKey()) {
        values.compute(record.getKey(), (key, before) -> record.hasValue() ? offset : null);
      }
    });
    nextOffset = next;
    highWatermark = Math.max(highWatermark, end);
    if (nextOffset < highWatermark) {
      later();
      return;
    }
    if (!mayHaveMissed) {
      table.checkValues(startOffset, nextOffset, Map.copyOf(values));
    } else if (!isKafka) {
      caller.world().counts().add("missed tombstone", "told");
    }
    if (!isKafka && table.topic.isShared()) {
      follower.follow(nextOffset);
    }
    isDone = isFinal;
    if (!isDone && (caller.world().isStopping() || mayHaveMissed || random.chance(0.3))) {
      begin(startOffset);
    } else if (!isDone) {
      later();
    }
  }

  private void failed(CallError problem) {
    caller.world().counts().addRead("table read", false);
    long start = problem.is("OFFSET_OUT_OF_RANGE") ? problem.number("log_start_offset") : 0;
    if (start > nextOffset) {
      table.check(
          "a cut of the log is no trim",
          () -> start <= table.ledger.startOffset() ? null : "the log start is given as " + start);
      begin(start);
    } else {
      later();
    }
  }
}
