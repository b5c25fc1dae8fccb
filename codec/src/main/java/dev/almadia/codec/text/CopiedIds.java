// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import dev.almadia.codec.kafka.KafkaBatchWriter;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import java.util.HashSet;
import java.util.Set;
import java.util.zip.CRC32C;

/**
 * Keeps the records of one export from being taken for duplicates of each other. An id may recur in
 * a topic after its window, but a load is so quick that both records would fall into one. So an id
 * that may have come before moves to a header, as in a mirror. One thread.
 */
final class CopiedIds {
  /** Bounds the heap at about 50 MB. All further ids move. */
  private static final int REMEMBERED_MAX = 1_000_000;

  private final Set<Integer> hashes = new HashSet<>();

  /** ByteString's own hash is the same for many short ids. */
  private static int hashOf(Record.Builder record) {
    CRC32C crc = new CRC32C();
    crc.update(record.getRecordId().asReadOnlyByteBuffer());
    return (int) crc.getValue();
  }

  void moveIfRepeated(Record.Builder record) {
    if (record.getRecordId().isEmpty()
        || (hashes.size() < REMEMBERED_MAX && hashes.add(hashOf(record)))) {
      return;
    }
    record
        .addHeaders(
            Header.newBuilder()
                .setKey(KafkaBatchWriter.RECORD_ID_HEADER)
                .setValue(record.getRecordId()))
        .clearRecordId();
  }
}
