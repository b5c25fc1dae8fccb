// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.record;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.codec.text.Quantities;
import dev.almadia.internal.v1.OpaqueRecordBatch;
import dev.almadia.v1.Codec;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.TopicConfig;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Validates a produced batch before the broker uses it. */
public final class BatchChecks {
  /** Setting that is named when a batch is too large. */
  public static final String BATCH_SETTING = "max.batch.bytes";

  /** Largest inflated size that is checked on the calling thread. */
  private static final int SHORT_BYTES_MAX = 32 << 10;

  private static final int COMPRESSED_SLACK = 128;

  private BatchChecks() {}

  /**
   * Checks a batch. Size comes first, to avoid wasted work. The checksum comes before the content,
   * so that flipped bits are not reported as malformed records. Inflating a compressed batch takes
   * up to about 10 ms per MiB; see {@link #isSlow}.
   *
   * @param content bytes of the field records or compressed
   * @param topic name of the topic, for errors
   */
  public static Decision<ProducedBatch> check(
      OpaqueRecordBatch batch, ByteSlice content, String topic, TopicConfig config) {
    return check(batch, content, topic, config, null);
  }

  /**
   * Checks a batch that another broker may have inflated already. Checksum, sizes, codec and
   * declared record count are checked in either case.
   *
   * @param forwardedScan replaces the inflation of a compressed batch; null to inflate it here
   */
  public static Decision<ProducedBatch> check(
      OpaqueRecordBatch batch,
      ByteSlice content,
      String topic,
      TopicConfig config,
      RecordSetScanner.Scan.@Nullable Sound forwardedScan) {
    return switch (batch.getContentCase()) {
      case RECORDS -> checkPlain(batch, content, topic, config);
      case COMPRESSED -> checkCompressed(batch, content, topic, config, forwardedScan);
      case CONTENT_NOT_SET -> Decision.refuse(empty());
    };
  }

  /** Whether the check takes too long for a thread that many calls share. */
  public static boolean isSlow(OpaqueRecordBatch batch, ByteSlice content) {
    return batch.hasCompressed()
        && CompressedSet.read(content) instanceof CompressedSet.Reading.Sound sound
        && sound.set().uncompressedBytes() > SHORT_BYTES_MAX;
  }

  private static Decision<ProducedBatch> checkPlain(
      OpaqueRecordBatch batch, ByteSlice records, String topic, TopicConfig config) {
    if (records.length() > config.getMaxBatchBytes()) {
      return Decision.refuse(batchTooLarge(records.length(), config.getMaxBatchBytes()));
    }
    int crc = records.crc32c();
    if (batch.hasCrc32C() && batch.getCrc32C() != crc) {
      return Decision.refuse(checksumMismatch(batch.getCrc32C(), crc));
    }
    Decision<Ok> allowed = TopicCodecs.check(topic, config, Codec.CODEC_UNSPECIFIED);
    if (allowed.isRefused()) {
      return Decision.refuse(allowed.error());
    }
    RecordSetScanner.Scan scan = RecordSetScanner.scan(records, RecordSetScanner.Rules.of(config));
    if (scan instanceof RecordSetScanner.Scan.Unsound unsound) {
      return Decision.refuse(unsound.error());
    }
    RecordSetScanner.Scan.Sound sound = (RecordSetScanner.Scan.Sound) scan;
    if (sound.hasLongTag()) {
      return checkPlain(
          batch.toBuilder().clearCrc32C().build(), reserialized(records), topic, config);
    }
    if (!isCount(batch.getRecordCount(), sound.count())) {
      return Decision.refuse(countMismatch(batch.getRecordCount(), sound.count()));
    }
    if (sound.count() == 0) {
      return Decision.refuse(empty());
    }
    return Decision.accept(
        new ProducedBatch(
            records,
            sound.count(),
            crc,
            sound.highestTimestampMs(),
            sound.someWithoutTimestamp(),
            RecordForm.PLAIN,
            sound.ids()));
  }

  private static Decision<ProducedBatch> checkCompressed(
      OpaqueRecordBatch batch,
      ByteSlice content,
      String topic,
      TopicConfig config,
      RecordSetScanner.Scan.@Nullable Sound forwardedScan) {
    long bytesMax = config.getMaxBatchBytes();
    if (content.length() > compressedBytesMax(bytesMax)) {
      return Decision.refuse(batchTooLarge(content.length(), bytesMax));
    }
    CompressedSet.Reading reading = CompressedSet.read(content);
    if (reading instanceof CompressedSet.Reading.Unsound unsound) {
      return Decision.refuse(RecordSetScanner.malformed(unsound.problem()));
    }
    CompressedSet set = ((CompressedSet.Reading.Sound) reading).set();
    int crc = set.data().crc32c();
    if (batch.hasCrc32C() && batch.getCrc32C() != crc) {
      return Decision.refuse(checksumMismatch(batch.getCrc32C(), crc));
    }
    Decision<RecordSetScanner.Scan.Sound> scan =
        CompressedChecks.checkHeader(set, bytesMax)
            .then(ok -> TopicCodecs.check(topic, config, set.codec()))
            .then(ok ->
                forwardedScan != null
                    ? Decision.accept(forwardedScan)
                    : CompressedChecks.scan(set, RecordSetScanner.Rules.of(config)));
    if (scan.isRefused()) {
      return Decision.refuse(scan.error());
    }
    RecordSetScanner.Scan.Sound sound = scan.value();
    if (sound.hasLongTag()) {
      return Decision.refuse(
          RecordSetScanner.malformed("a tag in compressed records has more bytes than it needs"));
    }
    if (set.count() != sound.count()) {
      return Decision.refuse(countMismatch(set.count(), sound.count()));
    }
    if (!isCount(batch.getRecordCount(), sound.count())) {
      return Decision.refuse(countMismatch(batch.getRecordCount(), sound.count()));
    }
    return Decision.accept(
        new ProducedBatch(
            content,
            sound.count(),
            crc,
            sound.highestTimestampMs(),
            sound.someWithoutTimestamp(),
            RecordForm.COMPRESSED,
            sound.ids()));
  }

  /** Returns the records as protobuf would write them. */
  private static ByteSlice reserialized(ByteSlice records) {
    try {
      ByteBuffer bytes = ByteBuffer.wrap(records.array(), records.offset(), records.length());
      return ByteSlice.of(RecordSet.parseFrom(bytes).toByteArray());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a sound set cannot be parsed", e);
    }
  }

  /**
   * The size limit of a compressed batch. Incompressible data grows slightly, and a topic may
   * require compression.
   */
  private static long compressedBytesMax(long batchBytesMax) {
    return batchBytesMax + batchBytesMax / COMPRESSED_SLACK + COMPRESSED_SLACK;
  }

  private static boolean isCount(int declared, int actual) {
    return declared == 0 || declared == actual;
  }

  private static BrokerError empty() {
    return Errors.invalid("batch.records", "", "must hold at least one record");
  }

  static BrokerError batchTooLarge(long size, long limit) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_BATCH_TOO_LARGE,
        "The batch has " + size + " bytes; " + BATCH_SETTING + " of the topic is " + limit,
        "size",
        size,
        "limit",
        limit,
        "setting",
        BATCH_SETTING);
  }

  private static BrokerError checksumMismatch(int expected, int actual) {
    String expectedHex = Integer.toHexString(expected);
    String actualHex = Integer.toHexString(actual);
    return BrokerError.of(
        ErrorReason.ERROR_REASON_CHECKSUM_MISMATCH,
        "CRC32C of the batch is " + actualHex + ", not " + expectedHex + " as declared",
        "expected",
        expectedHex,
        "actual",
        actualHex);
  }

  private static BrokerError countMismatch(int expected, int actual) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_COUNT_MISMATCH,
        "The batch has "
            + Quantities.count(actual, "record")
            + ", not "
            + expected
            + " as declared",
        "expected",
        expected,
        "actual",
        actual);
  }
}
