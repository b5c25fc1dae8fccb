// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.transaction;

import com.google.protobuf.ByteString;
import dev.almadia.codec.Murmur2;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Transaction;
import dev.almadia.history.Value;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.v1.AtomicPart;
import dev.almadia.v1.Codec;
import dev.almadia.v1.CompressedRecords;
import dev.almadia.v1.Header;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProduceStreamBatch;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.WriteOutcome;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;

/** One batch of a transaction, with the receipts of one of its copies. */
final class StagedWrite {
  /** In place of a partition: the broker routes each record by its key. */
  static final int BY_KEY = -1;

  /** Header with the id of the record's transaction; empty if the client does not know the id. */
  static final String TRANSACTION = "tx";

  /** Header with the amount that a record adds to its account. */
  static final String AMOUNT = "amount";

  private static final int RECORDS_MAX = 3;

  final KnownTopic topic;
  final int partition;
  private final Map<Value, PartitionId> values = new LinkedHashMap<>();
  private final RecordBatch batch;
  private List<ByteString> receipts = List.of();

  /** Draws the records. The first one carries the amount. */
  StagedWrite(
      TransactionCaller caller,
      String transactionId,
      KnownTopic topic,
      int partition,
      long amount) {
    this.topic = topic;
    this.partition = partition;
    SimRandom random = caller.random();
    RecordSet.Builder records = RecordSet.newBuilder();
    for (int left = random.between(1, RECORDS_MAX); left > 0; left--) {
      Value value = caller.maker().next(topic);
      ByteString key = caller.maker().key();
      Record.Builder record =
          caller
              .maker()
              .record(value, topic)
              .setKey(key)
              .addHeaders(header(TRANSACTION, transactionId));
      if (values.isEmpty() && amount != 0) {
        record.addHeaders(header(AMOUNT, Long.toString(amount)));
      }
      if (topic.knowsIds() && random.chance(0.2)) {
        record.setRecordId(ByteString.copyFromUtf8("staged " + value));
      }
      records.addRecords(record);
      values.put(
          value,
          topic.partition(
              partition == BY_KEY
                  ? Murmur2.partition(key.toByteArray(), 0, key.size(), topic.partitions())
                  : partition));
    }
    batch =
        random.chance(0.1)
            ? compressed(records.build())
            : RecordBatch.newBuilder().setRecords(records).build();
  }

  private static Header header(String key, String value) {
    return Header.newBuilder().setKey(key).setValue(ByteString.copyFromUtf8(value)).build();
  }

  private static RecordBatch compressed(RecordSet records) {
    ByteString.Output data = ByteString.newOutput();
    // Stored blocks have the same bytes with every version of zlib.
    try (GZIPOutputStream out =
        new GZIPOutputStream(data) {
          {
            def.setLevel(Deflater.NO_COMPRESSION);
          }
        }) {
      records.writeTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return RecordBatch.newBuilder()
        .setCompressed(
            CompressedRecords.newBuilder()
                .setCodec(Codec.CODEC_GZIP)
                .setData(data.toByteString())
                .setRecordCount(records.getRecordsCount())
                .setUncompressedBytes(records.getSerializedSize()))
        .build();
  }

  ProduceRequest unary(ByteString handle) {
    ProduceRequest.Builder request =
        ProduceRequest.newBuilder().setTopic(topic.name()).setBatch(batch).setTransaction(handle);
    return (partition == BY_KEY ? request : request.setPartition(partition)).build();
  }

  ProduceStreamBatch.Builder streamed(ByteString handle) {
    ProduceStreamBatch.Builder request =
        ProduceStreamBatch.newBuilder().setBatch(batch).setTransaction(handle);
    return partition == BY_KEY ? request : request.setPartition(partition);
  }

  AtomicPart atomic() {
    AtomicPart.Builder part = AtomicPart.newBuilder().setTopic(topic.name()).setBatch(batch);
    return (partition == BY_KEY ? part : part.setPartition(partition)).build();
  }

  /** Keeps the receipts of an answer, if it has all. */
  void answered(List<PartitionResult> results) {
    if (results.stream()
        .allMatch(result -> result.getOutcome() == WriteOutcome.WRITE_OUTCOME_STAGED)) {
      receipts = results.stream().map(PartitionResult::getReceipt).toList();
    }
  }

  /** Empty until a copy is staged. */
  List<ByteString> receipts() {
    return receipts;
  }

  int recordCount() {
    return values.size();
  }

  /** The values of these writes by partition. */
  static List<Transaction.Part> partsOf(List<StagedWrite> writes) {
    Map<PartitionId, List<Value>> parts = new TreeMap<>();
    for (StagedWrite write : writes) {
      write.values.forEach(
          (value, target) -> parts.computeIfAbsent(target, _ -> new ArrayList<>()).add(value));
    }
    return parts.entrySet().stream()
        .map(part -> new Transaction.Part(part.getKey(), part.getValue()))
        .toList();
  }
}
