// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import com.google.common.collect.AbstractIterator;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.WireFormat;
import dev.almadia.broker.partition.core.record.CompressedSet;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.codec.CodecException;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.codec.kafka.KafkaRecords;
import dev.almadia.internal.v1.OpaqueRecordBatch;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import java.io.IOException;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/** Reads the records of a sound batch one at a time. They share the batch's bytes. */
public final class RecordIterators {
  private RecordIterators() {}

  public static Iterator<Record> of(OpaqueRecordBatch batch) {
    CodedInputStream in = plainRecords(batch).newCodedInput();
    in.enableAliasing(true);
    return new AbstractIterator<>() {
      @Override
      protected @Nullable Record computeNext() {
        try {
          for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            if (WireFormat.getTagFieldNumber(tag) == RecordSet.RECORDS_FIELD_NUMBER
                && WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
              return in.readMessage(Record.parser(), ExtensionRegistryLite.getEmptyRegistry());
            }
            boolean _ = in.skipField(tag);
          }
          return endOfData();
        } catch (IOException e) {
          throw unsound(e);
        }
      }
    };
  }

  static Iterator<Record> of(KafkaBatch batch) {
    KafkaRecords records;
    try {
      records = KafkaRecords.of(batch);
    } catch (CodecException e) {
      throw unsound(e);
    }
    return new AbstractIterator<>() {
      @Override
      protected @Nullable Record computeNext() {
        try {
          return records.next() ? records.toRecord() : endOfData();
        } catch (CodecException e) {
          throw unsound(e);
        }
      }
    };
  }

  /** The size of its records without compression. */
  static long plainBytesOf(OpaqueRecordBatch batch) {
    return batch.hasCompressed() ? setOf(batch).uncompressedBytes() : batch.getRecords().size();
  }

  private static ByteString plainRecords(OpaqueRecordBatch batch) {
    try {
      return batch.hasCompressed() ? ByteSlices.share(setOf(batch).inflate()) : batch.getRecords();
    } catch (CodecException e) {
      throw unsound(e);
    }
  }

  private static CompressedSet setOf(OpaqueRecordBatch batch) {
    return CompressedSet.readChecked(ByteSlices.of(batch.getCompressed()));
  }

  private static IllegalStateException unsound(Exception cause) {
    return new IllegalStateException("a checked batch cannot be read", cause);
  }
}
