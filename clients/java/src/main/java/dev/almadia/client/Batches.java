// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import dev.almadia.codec.CodecException;
import dev.almadia.codec.Codecs;
import dev.almadia.internal.v1.OpaqueRecordBatch;
import dev.almadia.internal.v1.OpaqueStoredBatch;
import dev.almadia.v1.Codec;
import dev.almadia.v1.CompressedRecords;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import io.grpc.Status;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32C;

/** Encodes and decodes checksummed batches. Stateless and thread-safe. */
public final class Batches {
  /** Codecs that this client can inflate. */
  static final List<Codec> ACCEPTED = List.of(Codec.CODEC_GZIP, Codec.CODEC_LZ4, Codec.CODEC_ZSTD);

  /** Largest batch that is inflated; brokers take at most 10 MiB. */
  private static final int UNCOMPRESSED_BYTES_MAX = 16 << 20;

  private Batches() {}

  /** Builds an uncompressed batch with its checksum and record count. */
  public static RecordBatch of(List<Record> records) {
    RecordSet set = RecordSet.newBuilder().addAllRecords(records).build();
    return RecordBatch.newBuilder()
        .setRecords(set)
        .setCrc32C(crc32c(set.toByteString()))
        .setRecordCount(records.size())
        .build();
  }

  /**
   * A batch of a serialized record set, with its checksum.
   *
   * @param codec how to compress it; CODEC_UNSPECIFIED for not at all
   */
  static OpaqueRecordBatch opaque(ByteString set, int count, Codec codec) {
    OpaqueRecordBatch.Builder batch = OpaqueRecordBatch.newBuilder().setRecordCount(count);
    if (codec == Codec.CODEC_UNSPECIFIED) {
      return batch.setRecords(set).setCrc32C(crc32c(set)).build();
    }
    byte[] plain = set.toByteArray();
    ByteString data =
        UnsafeByteOperations.unsafeWrap(Codecs.compress(codec, plain, 0, plain.length));
    return batch
        .setCompressed(
            CompressedRecords.newBuilder()
                .setCodec(codec)
                .setData(data)
                .setRecordCount(count)
                .setUncompressedBytes(plain.length)
                .build()
                .toByteString())
        .setCrc32C(crc32c(data))
        .build();
  }

  /** The records of a batch that {@link #opaque} made. */
  static List<Record> recordsOf(OpaqueRecordBatch batch) {
    try {
      if (!batch.hasCompressed()) {
        return RecordSet.parseFrom(batch.getRecords()).getRecordsList();
      }
      CompressedRecords compressed = CompressedRecords.parseFrom(batch.getCompressed());
      byte[] data = compressed.getData().toByteArray();
      int size = (int) compressed.getUncompressedBytes();
      return RecordSet.parseFrom(Codecs.inflate(compressed.getCodec(), data, 0, data.length, size))
          .getRecordsList();
    } catch (InvalidProtocolBufferException | CodecException e) {
      throw new IllegalStateException("a batch of this process cannot be read", e);
    }
  }

  /** Bytes of the records as they are sent. */
  static int bytesOf(OpaqueRecordBatch batch) {
    return batch.hasCompressed() ? batch.getCompressed().size() : batch.getRecords().size();
  }

  /**
   * Adds the records of a stored batch that lie in a stretch.
   *
   * <p>The batch is looked at in the broker's view of it, because the checksum is over the bytes as
   * the producer made them: parsing and serializing again could change them.
   *
   * @throws AlmadiaException DATA_LOSS if the checksum does not fit (guarantee G13) or a compressed
   *     batch is not what it says, UNIMPLEMENTED for a codec that this version does not know
   */
  static void unpack(
      int partition, ByteString bytes, long fromOffset, long endOffset, List<ReadRecord> into) {
    RecordSet set;
    OpaqueStoredBatch batch = OpaqueStoredBatch.getDefaultInstance();
    try {
      // The batch shares its bytes, which nobody keeps; records get their own.
      batch = SharingMarshaller.parse(OpaqueStoredBatch.parser(), bytes);
      set = RecordSet.parseFrom(checkedRecords(partition, batch));
    } catch (IOException e) {
      throw bad(Status.Code.DATA_LOSS, partition, batch, "is garbage");
    }
    if (batch.hasCompressed() && set.getRecordsCount() != batch.getRecordCount()) {
      throw bad(
          Status.Code.DATA_LOSS,
          partition,
          batch,
          "has " + set.getRecordsCount() + " records, not " + batch.getRecordCount());
    }
    boolean dense = batch.getOffsetDeltasCount() == 0;
    if (!dense && batch.getOffsetDeltasCount() != set.getRecordsCount()) {
      throw bad(Status.Code.DATA_LOSS, partition, batch, "does not have one offset per record");
    }
    for (int i = 0; i < set.getRecordsCount(); i++) {
      long offset = batch.getFirstOffset() + (dense ? i : batch.getOffsetDeltas(i));
      if (offset >= fromOffset && offset < endOffset) {
        into.add(
            new ReadRecord(
                partition,
                offset,
                batch.getAppendTimeMs(),
                set.getRecords(i),
                batch.getTransactionId()));
      }
    }
  }

  /** The serialized record set, once the checksum over the bytes as they came fits. */
  private static ByteString checkedRecords(int partition, OpaqueStoredBatch batch)
      throws InvalidProtocolBufferException {
    if (!batch.hasCompressed()) {
      checkSum(partition, batch, batch.getRecords());
      return batch.getRecords();
    }
    CompressedRecords records = CompressedRecords.parseFrom(batch.getCompressed());
    checkSum(partition, batch, records.getData());
    if (!Codecs.isKnown(records.getCodec())) {
      throw bad(
          Status.Code.UNIMPLEMENTED,
          partition,
          batch,
          "is compressed with a codec that this version does not know");
    }
    long size = records.getUncompressedBytes();
    if (size < 0 || size > UNCOMPRESSED_BYTES_MAX) {
      throw bad(Status.Code.DATA_LOSS, partition, batch, "claims to have " + size + " bytes");
    }
    byte[] data = records.getData().toByteArray();
    try {
      return UnsafeByteOperations.unsafeWrap(
          Codecs.inflate(records.getCodec(), data, 0, data.length, (int) size));
    } catch (CodecException e) {
      throw bad(Status.Code.DATA_LOSS, partition, batch, "cannot be decompressed: " + e.problem());
    }
  }

  private static void checkSum(int partition, OpaqueStoredBatch batch, ByteString bytes) {
    if (crc32c(bytes) != batch.getCrc32C()) {
      throw bad(Status.Code.DATA_LOSS, partition, batch, "has a checksum that does not match");
    }
  }

  private static AlmadiaException bad(
      Status.Code code, int partition, OpaqueStoredBatch batch, String what) {
    String message =
        "the batch at partition " + partition + ", offset " + batch.getFirstOffset() + " " + what;
    return AlmadiaException.local(code, message, Outcome.NOT_APPLIED, "Read", "");
  }

  static int crc32c(ByteString bytes) {
    Checksum sum = new Checksum();
    try {
      UnsafeByteOperations.unsafeWriteTo(bytes, sum);
    } catch (IOException e) {
      throw new IllegalStateException("no I/O takes place", e);
    }
    return (int) sum.crc.getValue();
  }

  /** Gets the arrays behind a byte string. CRC32C would copy a read-only view of them. */
  private static final class Checksum extends ByteOutput {
    private final CRC32C crc = new CRC32C();

    @Override
    public void write(byte value) {
      crc.update(value);
    }

    @Override
    public void write(byte[] value, int offset, int length) {
      crc.update(value, offset, length);
    }

    @Override
    public void writeLazy(byte[] value, int offset, int length) {
      crc.update(value, offset, length);
    }

    @Override
    public void write(ByteBuffer value) {
      crc.update(value);
    }

    @Override
    public void writeLazy(ByteBuffer value) {
      crc.update(value);
    }
  }

  /** Writes a RecordSet of this size in one pass over the records. */
  static ByteString serialize(List<Record> records, int setBytes) {
    byte[] set = new byte[setBytes];
    CodedOutputStream out = CodedOutputStream.newInstance(set);
    try {
      for (Record record : records) {
        out.writeTag(RecordSet.RECORDS_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
        out.writeUInt32NoTag(record.getSerializedSize());
        record.writeTo(out);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    out.checkNoSpaceLeft();
    return UnsafeByteOperations.unsafeWrap(set);
  }
}
