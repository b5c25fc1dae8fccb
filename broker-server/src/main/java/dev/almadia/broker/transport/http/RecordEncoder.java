// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.WireFormat;
import dev.almadia.codec.text.RecordJson;
import dev.almadia.codec.text.RecordWriter;
import dev.almadia.internal.v1.OpaqueStoredBatch;
import dev.almadia.internal.v1.OpaqueSubscribeResponse;
import dev.almadia.internal.v1.OpaqueSubscribedRecords;
import dev.almadia.v1.DataLoss;
import dev.almadia.v1.DecodedRecord;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes a subscription as one JSON object per record. It decodes a record only when the client can
 * take it, because the JSON of small records is many times their size. Steps of the exchange only.
 */
final class RecordEncoder implements ResponseStream.Encoder {
  // The bounds of one Decode call. A stuck reader keeps its results on the heap.
  private static final int AHEAD_RECORDS = 500;
  private static final int AHEAD_BYTES = 64 << 10;

  private record Read(RecordJson.Source source, Record record) {}

  /** The topic and its number of partitions, and the framing and greatest number of the lines. */
  record Output(String topic, int partitions, StreamFormat format, long recordsMax) {}

  private final String topic;
  private final int partitions;
  private final RecordSelection selection;
  private final StreamFormat format;
  private final Cursor cursor;
  private final RecordDecoding decoding;
  private final RecordWriter writer = RecordWriter.plain();
  private long recordsLeft;
  private String reportedId = "";

  RecordEncoder(Output output, Cursor cursor, RecordSelection selection, RecordDecoding decoding) {
    this.selection = selection;
    this.decoding = decoding;
    this.topic = output.topic();
    this.partitions = output.partitions();
    this.format = output.format();
    this.cursor = cursor;
    this.recordsLeft = output.recordsMax();
  }

  @Override
  public ResponseStream.Pieces encode(ByteString bytes) {
    OpaqueSubscribeResponse message = JsonMessages.parse(OpaqueSubscribeResponse.parser(), bytes);
    if (message.hasRecords()) {
      selection.add(message.getRecords().getSearch());
      return new Lines(message.getRecords());
    }
    selection.add(message.getProgress().getSearch());
    cursor.moveAfter(message);
    if (message.hasDataLoss()) {
      return ResponseStream.Pieces.of(
          format.message(describe(message.getDataLoss()), cursor::toString));
    }
    // Every partition reports progress every few seconds, mostly without a change.
    String id = format == StreamFormat.EVENTS ? cursor.toString() : "";
    boolean isNew = !id.equals(reportedId);
    reportedId = id;
    return ResponseStream.Pieces.of(isNew ? StreamFormat.position(id) : ByteString.EMPTY);
  }

  static String describe(DataLoss loss) {
    JsonObject json = new JsonObject();
    json.addProperty("partition", loss.getPartition());
    json.addProperty("fromOffset", loss.getFromOffset());
    json.addProperty("nextOffset", loss.getNextOffset());
    json.addProperty("lostRecords", loss.getLostRecords());
    return "{\"dataLoss\":" + json + "}";
  }

  @Override
  public boolean isComplete() {
    return recordsLeft == 0;
  }

  @Override
  public JsonObject summary() {
    JsonObject summary = new JsonObject();
    selection.rewind(cursor);
    summary.addProperty("offsets", cursor.toString());
    selection.summarize(summary);
    return summary;
  }

  /** The records of one message. The subscription accepts no codec, so none is compressed. */
  private final class Lines implements ResponseStream.Pieces {
    private final int partition;
    private final Iterator<ByteString> batches;
    private OpaqueStoredBatch batch = OpaqueStoredBatch.getDefaultInstance();
    private CodedInputStream records = ByteString.EMPTY.newCodedInput();
    private int index;

    /** Records that were read for ?decode, and the results for the first of them. */
    private final Queue<Read> ahead = new ArrayDeque<>();

    private final Queue<DecodedRecord> decoded = new ArrayDeque<>();
    private boolean isDecoding;

    Lines(OpaqueSubscribedRecords message) {
      partition = message.getPartition();
      batches = message.getBatchesList().iterator();
    }

    /** Decodes some records ahead. The cursor moves only as they are written. */
    @Override
    public boolean prepare(Runnable onReady, Consumer<HttpFailure> onFailure) {
      if (!decoding.isWanted() || !decoded.isEmpty()) {
        return true;
      }
      if (isDecoding) {
        return false;
      }
      decoding.release();
      long bytes = ahead.stream().mapToLong(read -> read.record().getSerializedSize()).sum();
      while (ahead.size() < Math.min(recordsLeft, AHEAD_RECORDS) && bytes < AHEAD_BYTES) {
        Read read = read();
        if (read == null) {
          break;
        }
        ahead.add(read);
        bytes += read.record().getSerializedSize();
      }
      if (ahead.isEmpty()) {
        return true;
      }
      isDecoding = true;
      decoding.decode(
          ahead.stream().map(Read::record).toList(),
          results -> {
            isDecoding = false;
            decoding.hold(results);
            decoded.addAll(results);
            onReady.run();
          },
          onFailure);
      return false;
    }

    @Override
    public @Nullable ByteString next() {
      Read read = ahead.isEmpty() ? read() : ahead.remove();
      if (read == null) {
        return null;
      }
      recordsLeft--;
      cursor.move(partition, read.source().offset() + 1);
      DecodedRecord result =
          decoded.isEmpty() ? DecodedRecord.getDefaultInstance() : decoded.remove();
      return format.record(
          writer.begin(read.source(), read.record(), partitions, result), cursor::toString);
    }

    private @Nullable Read read() {
      Read read = readAny();
      while (read != null && !selection.keeps(read.record(), read.source())) {
        read = readAny();
      }
      return read;
    }

    private @Nullable Read readAny() {
      while (index == batch.getRecordCount()) {
        if (!batches.hasNext()) {
          return null;
        }
        batch = JsonMessages.parse(OpaqueStoredBatch.parser(), batches.next());
        records = batch.getRecords().newCodedInput();
        index = 0;
      }
      long offset =
          batch.getFirstOffset()
              + (batch.getOffsetDeltasCount() == 0 ? index : batch.getOffsetDeltas(index));
      index++;
      var source =
          new RecordJson.Source(
              topic, partition, offset, batch.getAppendTimeMs(), batch.getTransactionId());
      return new Read(source, readRecord());
    }

    private Record readRecord() {
      try {
        for (int tag = records.readTag();
            WireFormat.getTagFieldNumber(tag) != RecordSet.RECORDS_FIELD_NUMBER;
            tag = records.readTag()) {
          records.skipField(tag);
        }
        return records.readMessage(Record.parser(), ExtensionRegistryLite.getEmptyRegistry());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
