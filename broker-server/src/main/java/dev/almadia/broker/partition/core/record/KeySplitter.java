// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.record;

import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.broker.transport.core.WireReader;
import dev.almadia.codec.Murmur2;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Splits checked records by key, for requests that name no partition. Each part keeps the records'
 * order, and equal keys land in the same part. Records without a key are routed by their id, so
 * that a resend meets its original.
 */
public final class KeySplitter {
  /**
   * Records for one partition.
   *
   * @param partition its number
   * @param bytes the records, a serialized RecordSet
   * @param recordIndexes their numbers in the set, ascending
   */
  @SuppressWarnings("ArrayRecordComponent") // equality of parts is never asked for
  public record Part(int partition, ByteSlice bytes, int[] recordIndexes) {}

  private KeySplitter() {}

  /**
   * The parts, ascending by partition.
   *
   * @param count number of records in the set
   * @param partitions number of partitions of the topic
   * @param keyless partition for records with neither key nor id
   */
  public static List<Part> split(ByteSlice set, int count, int partitions, int keyless) {
    return split(set, hashes(set, count, keyless), partitions);
  }

  /** The parts, with each record in the partition of its hash. */
  public static List<Part> split(ByteSlice set, int[] hashes, int partitions) {
    int count = hashes.length;
    int[] target = new int[count];
    int[] ends = new int[count];
    int[] recordsPer = new int[partitions];
    int[] bytesPer = new int[partitions];
    WireReader cursor = WireReader.ofChecked(set.array(), set.offset());
    for (int i = 0; i < count; i++) {
      int start = cursor.at();
      int end = RecordRanges.enterRecord(cursor, set.end());
      target[i] = hashes[i] % partitions;
      ends[i] = end;
      recordsPer[target[i]]++;
      bytesPer[target[i]] += end - start;
      cursor.moveTo(end);
    }
    return copyParts(set, target, ends, recordsPer, bytesPer);
  }

  /** The non-negative hash of each record's key or id; {@code keyless} if it has neither. */
  public static int[] hashes(ByteSlice set, int count, int keyless) {
    int[] hashes = new int[count];
    WireReader cursor = WireReader.ofChecked(set.array(), set.offset());
    for (int i = 0; i < count; i++) {
      int end = RecordRanges.enterRecord(cursor, set.end());
      hashes[i] = hashOf(cursor, set.array(), end, keyless);
      cursor.moveTo(end);
    }
    return hashes;
  }

  private static List<Part> copyParts(
      ByteSlice set, int[] target, int[] ends, int[] recordsPer, int[] bytesPer) {
    List<Part> parts = new ArrayList<>();
    int[] partOf = new int[recordsPer.length];
    for (int partition = 0; partition < recordsPer.length; partition++) {
      if (recordsPer[partition] > 0) {
        partOf[partition] = parts.size();
        ByteSlice bytes = ByteSlice.of(new byte[bytesPer[partition]]);
        parts.add(new Part(partition, bytes, new int[recordsPer[partition]]));
      }
    }
    Arrays.fill(recordsPer, 0);
    Arrays.fill(bytesPer, 0);
    int start = set.offset();
    for (int i = 0; i < target.length; i++) {
      int partition = target[i];
      Part part = parts.get(partOf[partition]);
      int length = ends[i] - start;
      System.arraycopy(set.array(), start, part.bytes().array(), bytesPer[partition], length);
      part.recordIndexes()[recordsPer[partition]++] = i;
      bytesPer[partition] += length;
      start = ends[i];
    }
    return parts;
  }

  /** Uses the record's last key field and last id field, as a protobuf parser would. */
  private static int hashOf(WireReader cursor, byte[] array, int end, int keyless) {
    int byKey = -1;
    int byId = keyless;
    while (cursor.at() < end) {
      int tag = cursor.tag(end);
      if (tag == RecordSetScanner.KEY_TAG || tag == RecordSetScanner.RECORD_ID_TAG) {
        int length = cursor.length(end);
        if (tag == RecordSetScanner.KEY_TAG) {
          byKey = Murmur2.hash(array, cursor.at(), length) & Integer.MAX_VALUE;
        } else {
          byId =
              length == 0 ? keyless : Murmur2.hash(array, cursor.at(), length) & Integer.MAX_VALUE;
        }
        cursor.moveTo(cursor.at() + length);
      } else {
        cursor.skip(tag, end);
      }
      RecordRanges.checkSound(cursor);
    }
    return byKey >= 0 ? byKey : byId;
  }
}
