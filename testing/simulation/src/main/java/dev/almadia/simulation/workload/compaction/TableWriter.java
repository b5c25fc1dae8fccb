// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.compaction;

import com.google.protobuf.ByteString;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.codec.Codecs;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.codec.kafka.KafkaBatchWriter;
import dev.almadia.codec.kafka.KafkaCompression;
import dev.almadia.codec.kafka.KafkaRecords;
import dev.almadia.internal.v1.AppendKafkaRequest;
import dev.almadia.internal.v1.KafkaDataServiceGrpc;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.Pace;
import dev.almadia.simulation.workload.Trait;
import dev.almadia.v1.AtomicPart;
import dev.almadia.v1.Codec;
import dev.almadia.v1.CompressedRecords;
import dev.almadia.v1.ProduceAtomicRequest;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.TransactionServiceGrpc;
import io.grpc.MethodDescriptor;
import java.util.List;

/**
 * Writes values and tombstones for few keys: plain, compressed, in transactions and as Kafka's
 * batches.
 */
final class TableWriter {
  private static final long PAUSE_MILLIS = 120;

  private final Caller caller;
  private final SimRandom random;
  private final Table table;
  private long number;

  TableWriter(Caller caller, Table table) {
    this.caller = caller;
    this.random = caller.random();
    this.table = table;
  }

  void start() {
    new Pace(caller, table.topic.pauseMillis(PAUSE_MILLIS), this::write).start();
  }

  private RecordSet records() {
    RecordSet.Builder set = RecordSet.newBuilder();
    for (int left = random.pick(List.of(1, 1, 3, 8)); left > 0; left--) {
      // Low keys are written often, so that high ones stay deleted for a while.
      ByteString key = table.keys.get(random.below(1 + random.below(table.keys.size())));
      Record.Builder record =
          set.addRecordsBuilder().setKey(key).setTimestampMs(1 + ++number + random.below(20));
      if (random.chance(0.75)) {
        record.setValue(ByteString.copyFromUtf8(random.chance(0.05) ? "" : "value-" + number));
      }
    }
    if (random.chance(0.05)) {
      // It is stored only while compaction is off.
      set.addRecordsBuilder()
          .setValue(ByteString.copyFromUtf8("without a key"))
          .setTimestampMs(number);
    }
    set.getRecordsBuilderList().forEach(table.topic::withSchema);
    return set.build();
  }

  private void write() {
    RecordSet set = records();
    int form = random.below(5);
    switch (form == 1 && !table.topic.allows(Trait.TRANSACTIONS) ? 0 : form) {
      case 0 -> send(KafkaDataServiceGrpc.getAppendKafkaMethod(), kafka(set));
      case 1 ->
          send(
              TransactionServiceGrpc.getProduceAtomicMethod(),
              ProduceAtomicRequest.newBuilder()
                  .addParts(part(set))
                  .addParts(part(records()))
                  .build());
      default ->
          send(
              ProducerServiceGrpc.getProduceMethod(),
              ProduceRequest.newBuilder()
                  .setTopic(table.topic.name())
                  .setPartition(table.partition)
                  .setBatch(batch(set))
                  .build());
    }
  }

  private AtomicPart part(RecordSet set) {
    return AtomicPart.newBuilder()
        .setTopic(table.topic.name())
        .setPartition(table.partition)
        .setBatch(batch(set))
        .build();
  }

  private RecordBatch batch(RecordSet set) {
    if (random.chance(0.8)) {
      return RecordBatch.newBuilder().setRecords(set).build();
    }
    byte[] plain = set.toByteArray();
    return RecordBatch.newBuilder()
        .setCompressed(
            CompressedRecords.newBuilder()
                .setCodec(Codec.CODEC_GZIP)
                .setData(
                    ByteString.copyFrom(Codecs.compress(Codec.CODEC_GZIP, plain, 0, plain.length)))
                .setRecordCount(set.getRecordsCount())
                .setUncompressedBytes(plain.length))
        .build();
  }

  private AppendKafkaRequest kafka(RecordSet set) {
    KafkaBatchWriter writer = new KafkaBatchWriter(KafkaRecords.NO_TIMESTAMP, Long.MAX_VALUE);
    set.getRecordsList().stream().filter(Record::hasKey).forEach(writer::maybeAdd);
    KafkaBatch batch =
        writer.finish(
            random.chance(0.2) ? KafkaCompression.GZIP : KafkaCompression.NONE, -1, -1, -1);
    return AppendKafkaRequest.newBuilder()
        .setGroupId(table.groupId)
        .setBatches(ByteSlices.share(KafkaBatches.bytesOf(batch)))
        .build();
  }

  private <Q, R> void send(MethodDescriptor<Q, R> method, Q request) {
    caller.call(
        method,
        request,
        Table.ask(caller, String.valueOf(method.getBareMethodName())),
        response -> caller.world().counts().add("table write", "applied"),
        problem -> caller.world().counts().add("table write", problem.outcome()));
  }
}
