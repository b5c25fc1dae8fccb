// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.record;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.broker.transport.core.WireReader;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.TopicConfig;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Validates a serialized RecordSet in one pass, without decoding or allocating per record. It
 * counts the records, checks their sizes, and proves that every parser accepts them. The broker
 * stores the bytes unchanged, so this is the only check between producer and consumers. A set that
 * a consumer cannot parse would block it forever.
 *
 * <p>An inflated set is scanned in pieces. The scanner then holds only the current record and one
 * piece. One thread.
 */
public final class RecordSetScanner {
  /** Largest record unless its topic allows more, in bytes of its serialized form. */
  public static final int RECORD_BYTES_MAX = TopicConfigs.RECORD_BYTES_DEFAULT;

  /** Setting that is named when a record is too large. */
  public static final String RECORD_SETTING = "max.record.bytes";

  static final int RECORD_TAG = WireReader.tagOf(1, WireReader.LENGTH);
  static final int KEY_TAG = WireReader.tagOf(1, WireReader.LENGTH);
  static final int VALUE_TAG = WireReader.tagOf(2, WireReader.LENGTH);
  static final int HEADER_TAG = WireReader.tagOf(3, WireReader.LENGTH);
  static final int TIMESTAMP_TAG = WireReader.tagOf(4, WireReader.VARINT);
  static final int RECORD_ID_TAG = WireReader.tagOf(5, WireReader.LENGTH);
  private static final int HEADER_KEY_TAG = WireReader.tagOf(1, WireReader.LENGTH);
  private static final int HEADER_VALUE_TAG = WireReader.tagOf(2, WireReader.LENGTH);
  private static final int RECORD_FIELDS = 5;
  private static final int HEADER_FIELDS = 2;

  /**
   * Initial buffer size for a set that arrives in pieces. It grows to one record plus one piece.
   */
  private static final int PIECES_BYTES = 64 << 10;

  /** Most bytes before the content of a record: tag and length. */
  private static final int RECORD_HEAD_BYTES_MAX = 20;

  // The array holds the set's bytes up to filled. The set's start and end are array indexes. They
  // lie outside the array if the start was discarded or the end has not arrived.
  private byte[] array;
  private int filled;
  private int setStart;
  private int setEnd;
  private final int recordBytesMax;
  private final boolean needsKeys;
  private final WireReader cursor;
  private @Nullable BrokerError error;
  private int count;
  private long highestTimestampMs = Long.MIN_VALUE;
  private boolean someWithoutTimestamp;
  private long recordTimestampMs;
  private boolean recordHasKey;

  private final boolean readsIds;

  /** Null until the first id, so that a batch without ids pays nothing. */
  private @Nullable RecordIdReader ids;

  // The current record's id; length 0 means that it has none.
  private int idOffset;
  private int idLength;

  private RecordSetScanner(byte[] array, int start, int filled, int setBytes, Rules rules) {
    this.recordBytesMax = rules.recordBytesMax();
    this.needsKeys = rules.needsKeys();
    this.array = array;
    this.filled = filled;
    this.setStart = start;
    this.setEnd = start + setBytes;
    this.cursor = WireReader.ofRequest(array, start);
    this.readsIds = rules.readsIds();
  }

  /**
   * A topic sets these rules for a scan.
   *
   * @param readsIds whether the ids of its records are wanted
   */
  record Rules(boolean readsIds, int recordBytesMax, boolean needsKeys) {
    static Rules of(TopicConfig config) {
      return new Rules(true, TopicConfigs.recordBytesMax(config), TopicCompaction.isOn(config));
    }
  }

  /** For a set that comes in pieces; so many bytes altogether. */
  static RecordSetScanner inPieces(int setBytes, Rules rules) {
    return new RecordSetScanner(new byte[Math.min(setBytes, PIECES_BYTES)], 0, 0, setBytes, rules);
  }

  /** The result of a scan. */
  public sealed interface Scan {
    /**
     * The set is sound.
     *
     * @param count number of records
     * @param highestTimestampMs highest of the timestamps that are given, Long.MIN_VALUE if none is
     * @param someWithoutTimestamp some record has none, so the append time counts for it
     * @param ids of the records, if they were asked for
     * @param hasLongTag some tag has more bytes than it needs: Python's own parser takes its field
     *     for an unknown one, so the set has to be written anew
     */
    record Sound(
        int count,
        long highestTimestampMs,
        boolean someWithoutTimestamp,
        RecordIds ids,
        boolean hasLongTag)
        implements Scan {}

    /** The set is not to be stored. */
    record Unsound(BrokerError error) implements Scan {}
  }

  /** Scans a serialized RecordSet, and asks for no ids. */
  public static Scan scan(ByteSlice set) {
    return scan(set, false);
  }

  /**
   * Scans a serialized RecordSet.
   *
   * @param readsIds whether the ids of its records are wanted
   */
  public static Scan scan(ByteSlice set, boolean readsIds) {
    return scan(set, new Rules(readsIds, RECORD_BYTES_MAX, false));
  }

  static Scan scan(ByteSlice set, Rules rules) {
    RecordSetScanner scanner =
        new RecordSetScanner(set.array(), set.offset(), set.end(), set.length(), rules);
    scanner.advance();
    return scanner.end();
  }

  /** Takes the next piece. Once something was wrong, pieces are passed over. */
  void add(byte[] piece, int length) {
    if (length > setEnd - filled) {
      throw new IllegalArgumentException(
          length + " bytes where " + (setEnd - filled) + " are left");
    }
    if (error != null) {
      filled += length;
      return;
    }
    makeRoom(length);
    System.arraycopy(piece, 0, array, filled, length);
    filled += length;
    advance();
  }

  /** Forgets the records that were passed, and grows if the present one needs it. */
  private void makeRoom(int more) {
    int passed = cursor.at();
    int kept = filled - passed;
    byte[] target =
        kept + more <= array.length
            ? array
            : new byte
                [Math.max(kept + more, Math.min(2 * array.length, recordBytesMax + PIECES_BYTES))];
    System.arraycopy(array, passed, target, 0, kept);
    array = target;
    filled = kept;
    setStart -= passed;
    setEnd -= passed;
    cursor.moveTo(array, 0);
  }

  /** Returns the result after the last piece. */
  Scan end() {
    return error == null
        ? new Scan.Sound(
            count,
            highestTimestampMs,
            someWithoutTimestamp,
            ids != null ? ids.ids() : readsIds ? RecordIds.NONE : RecordIds.NOT_READ,
            cursor.hasLongTag())
        : new Scan.Unsound(error);
  }

  /** Scans the records that are here as a whole. */
  private void advance() {
    while (cursor.at() < setEnd && error == null) {
      int start = cursor.at();
      if (filled < setEnd && filled - start < RECORD_HEAD_BYTES_MAX) {
        return;
      }
      int tag = cursor.tag(setEnd);
      // An unknown field beside the records would be lost when a set is sliced.
      if (!cursor.failed() && tag != RECORD_TAG) {
        cursor.fail("field " + WireReader.field(tag) + " is no record");
      }
      int length = cursor.length(setEnd);
      if (!cursor.failed() && length > recordBytesMax) {
        error = recordTooLarge(length);
        return;
      }
      if (!cursor.failed() && length > filled - cursor.at()) {
        cursor.moveTo(start);
        return;
      }
      scanRecord(cursor.at() + length);
      if (cursor.failed()) {
        error = malformed();
        return;
      }
      if (idLength > RecordIds.ID_BYTES_MAX) {
        error = recordIdTooLong(idLength);
        return;
      }
      if (needsKeys && !recordHasKey) {
        error = keyRequired();
        return;
      }
      endRecord();
    }
  }

  private void endRecord() {
    if (idLength > 0 && readsIds) {
      if (ids == null) {
        ids = new RecordIdReader();
      }
      ids.add(count, array, idOffset, idLength);
    }
    count++;
    if (recordTimestampMs == 0) {
      someWithoutTimestamp = true;
    } else {
      highestTimestampMs = Math.max(highestTimestampMs, recordTimestampMs);
    }
  }

  private void scanRecord(int end) {
    recordHasKey = false;
    recordTimestampMs = 0;
    idLength = 0;
    while (cursor.at() < end && !cursor.failed()) {
      int tag = cursor.tag(end);
      if (cursor.failed()) {
        return;
      }
      if (tag == KEY_TAG || tag == VALUE_TAG) {
        recordHasKey |= tag == KEY_TAG;
        cursor.skip(tag, end);
      } else if (tag == TIMESTAMP_TAG) {
        recordTimestampMs = cursor.varint(end);
      } else if (tag == HEADER_TAG) {
        int length = cursor.length(end);
        scanHeader(cursor.at() + length);
      } else if (tag == RECORD_ID_TAG) {
        idLength = cursor.length(end);
        idOffset = cursor.at();
        cursor.moveTo(idOffset + idLength);
      } else {
        skipUnknown(tag, RECORD_FIELDS, end);
      }
    }
  }

  private void scanHeader(int end) {
    while (cursor.at() < end && !cursor.failed()) {
      int tag = cursor.tag(end);
      if (cursor.failed()) {
        return;
      }
      if (tag == HEADER_KEY_TAG) {
        scanName(end);
      } else if (tag == HEADER_VALUE_TAG) {
        cursor.skip(tag, end);
      } else {
        skipUnknown(tag, HEADER_FIELDS, end);
      }
    }
  }

  private void scanName(int end) {
    int length = cursor.length(end);
    int from = cursor.at();
    if (!cursor.failed() && !WireReader.isUtf8(array, from, from + length)) {
      cursor.fail("the name of a header is not UTF-8");
    }
    cursor.moveTo(from + length);
  }

  /** Skips a field of a later version. A known field with the wrong wire type is malformed. */
  private void skipUnknown(int tag, int known, int end) {
    if (WireReader.field(tag) <= known) {
      cursor.fail("field " + WireReader.field(tag) + " has the wrong type");
      return;
    }
    cursor.skip(tag, end);
  }

  private BrokerError malformed() {
    return malformed(cursor.problem() + ", record " + count + ", byte " + (cursor.at() - setStart));
  }

  /** The error of a set that no reader could read. */
  static BrokerError malformed(String detail) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_MALFORMED_RECORDS,
        "The bytes are not a valid record set: " + detail,
        "detail",
        detail);
  }

  private BrokerError keyRequired() {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_KEY_REQUIRED,
        "Record " + count + " of the batch has no key, and the topic is compacted",
        "record",
        count);
  }

  private BrokerError recordIdTooLong(int length) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_RECORD_ID_TOO_LONG,
        "Record "
            + count
            + " of the batch has a record_id of "
            + length
            + " bytes; the limit is "
            + RecordIds.ID_BYTES_MAX,
        "record",
        count,
        "size",
        length,
        "limit",
        RecordIds.ID_BYTES_MAX);
  }

  private BrokerError recordTooLarge(int length) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_RECORD_TOO_LARGE,
        "Record "
            + count
            + " of the batch has "
            + length
            + " bytes; the limit is "
            + recordBytesMax
            + (length < TopicConfigs.MAX_BATCH_BYTES_MAX
                ? ", until the topic's max.batch.bytes is set higher"
                : ""),
        "size",
        length,
        "limit",
        recordBytesMax,
        "setting",
        RECORD_SETTING);
  }

  /** Collects the ids of a batch's records while it is scanned. One thread. */
  private static final class RecordIdReader {
    private static final int FIRST_IDS = 16;

    private final MessageDigest sha256;
    private int[] positions = new int[FIRST_IDS];
    private long[] digests = new long[2 * FIRST_IDS];
    private int size;

    RecordIdReader() {
      try {
        sha256 = MessageDigest.getInstance("SHA-256");
      } catch (NoSuchAlgorithmException e) {
        throw new IllegalStateException("every Java platform has SHA-256", e);
      }
    }

    /** Adds a record's id as a fixed-size digest, so that long ids cost no extra memory. */
    void add(int position, byte[] array, int offset, int length) {
      if (size == positions.length) {
        positions = Arrays.copyOf(positions, 2 * size);
        digests = Arrays.copyOf(digests, 4 * size);
      }
      sha256.update(array, offset, length);
      ByteBuffer digest = ByteBuffer.wrap(sha256.digest());
      positions[size] = position;
      digests[2 * size] = digest.getLong();
      digests[2 * size + 1] = digest.getLong();
      size++;
    }

    RecordIds ids() {
      return RecordIds.of(Arrays.copyOf(positions, size), Arrays.copyOf(digests, 2 * size));
    }
  }
}
