// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.record;

import com.google.protobuf.UnsafeByteOperations;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.broker.transport.core.WireReader;
import dev.almadia.codec.CodecException;
import dev.almadia.codec.Codecs;
import dev.almadia.v1.Codec;
import dev.almadia.v1.CompressedRecords;

/**
 * A serialized CompressedRecords, its data in place.
 *
 * @param codecNumber the codec as it is given; perhaps one that this version does not know
 * @param data the compressed form of a serialized RecordSet
 * @param count number of records, as declared
 * @param uncompressedBytes size before compression, as declared
 */
public record CompressedSet(int codecNumber, ByteSlice data, int count, long uncompressedBytes) {
  private static final int CODEC_TAG = WireReader.tagOf(1, WireReader.VARINT);
  private static final int DATA_TAG = WireReader.tagOf(2, WireReader.LENGTH);
  private static final int COUNT_TAG = WireReader.tagOf(3, WireReader.VARINT);
  private static final int BYTES_TAG = WireReader.tagOf(4, WireReader.VARINT);
  private static final int FIELDS = 4;

  /** The result of reading. */
  public sealed interface Reading {
    record Sound(CompressedSet set) implements Reading {}

    /** The bytes are no such message. */
    record Unsound(String problem) implements Reading {}
  }

  /**
   * Reads the fields that a client sent; as every parser does, the last one if a field is given
   * twice.
   */
  public static Reading read(ByteSlice message) {
    WireReader cursor = WireReader.ofRequest(message.array(), message.offset());
    Reading reading = read(cursor, message);
    return cursor.hasLongTag()
        ? new Reading.Unsound("a tag of compressed records has more bytes than it needs")
        : reading;
  }

  private static Reading read(WireReader cursor, ByteSlice message) {
    int end = message.end();
    int codec = 0;
    ByteSlice data = ByteSlice.EMPTY;
    int count = 0;
    long bytes = 0;
    while (cursor.at() < end && !cursor.failed()) {
      int tag = cursor.tag(end);
      if (tag == CODEC_TAG) {
        codec = (int) cursor.varint(end);
      } else if (tag == DATA_TAG) {
        int length = cursor.length(end);
        data = new ByteSlice(message.array(), cursor.at(), length);
        cursor.moveTo(data.end());
      } else if (tag == COUNT_TAG) {
        count = (int) cursor.varint(end);
      } else if (tag == BYTES_TAG) {
        bytes = cursor.varint(end);
      } else if (!cursor.failed() && WireReader.field(tag) <= FIELDS) {
        cursor.fail("field " + WireReader.field(tag) + " has the wrong type");
      } else if (!cursor.failed()) {
        cursor.skip(tag, end);
      }
    }
    return cursor.failed()
        ? new Reading.Unsound(cursor.problem())
        : new Reading.Sound(new CompressedSet(codec, data, count, bytes));
  }

  /**
   * Reads what was checked before.
   *
   * @throws IllegalStateException if it is unsound
   */
  public static CompressedSet readChecked(ByteSlice message) {
    WireReader cursor = WireReader.ofChecked(message.array(), message.offset());
    if (read(cursor, message) instanceof Reading.Sound sound) {
      return sound.set();
    }
    throw new IllegalStateException("a checked set of compressed records is unsound");
  }

  /** The codec; UNRECOGNIZED if this version does not know it. */
  public Codec codec() {
    Codec known = Codec.forNumber(codecNumber);
    return known == null ? Codec.UNRECOGNIZED : known;
  }

  /**
   * Inflates to a serialized RecordSet. Allocates the declared size, which must have been checked.
   *
   * @throws CodecException if the data does not inflate as declared
   */
  public ByteSlice inflate() throws CodecException {
    return ByteSlice.of(
        Codecs.inflate(
            codec(),
            data.array(),
            data.offset(),
            data.length(),
            Math.toIntExact(uncompressedBytes)));
  }

  /** Compresses a serialized RecordSet; gives the serialized message. */
  public static ByteSlice compress(Codec codec, ByteSlice set, int count) {
    byte[] data = Codecs.compress(codec, set.array(), set.offset(), set.length());
    return ByteSlice.of(
        CompressedRecords.newBuilder()
            .setCodec(codec)
            .setData(UnsafeByteOperations.unsafeWrap(data))
            .setRecordCount(count)
            .setUncompressedBytes(set.length())
            .build()
            .toByteArray());
  }
}
