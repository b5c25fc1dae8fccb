// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.record;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.Release;
import dev.almadia.internal.v1.StagedStamp;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.raft.core.NewerVersionException;
import java.nio.charset.StandardCharsets;

/**
 * The fields of a stored batch that concern transactions. Readers get only the id.
 *
 * @param id the transaction of a staged entry or a Kafka batch, as text
 * @param staged the serialized StagedStamp
 * @param released the serialized Release of an entry that has it in place of records
 * @param keptFrom the lowest index that this entry or a later one may release; 0 if nothing was
 *     staged
 */
public record TransactionFields(ByteSlice id, ByteSlice staged, ByteSlice released, long keptFrom) {
  /** A plain batch in a partition in which nothing is staged. */
  public static final TransactionFields NONE =
      new TransactionFields(ByteSlice.EMPTY, ByteSlice.EMPTY, ByteSlice.EMPTY, 0);

  /** The fields of a plain batch. */
  public static TransactionFields ofPlain(long keptFrom) {
    return keptFrom == 0
        ? NONE
        : new TransactionFields(ByteSlice.EMPTY, ByteSlice.EMPTY, ByteSlice.EMPTY, keptFrom);
  }

  /** The fields of a staged entry. */
  public static TransactionFields ofStaged(TransactionHandle handle, ProducedBatch batch) {
    StagedStamp stamp =
        StagedStamp.newBuilder()
            .setHandle(handle)
            .setHighestTimestampMs(batch.highestTimestampMs())
            .setSomeWithoutTimestamp(batch.someWithoutTimestamp())
            .build();
    return new TransactionFields(
        ByteSlice.of(handle.getId().getBytes(StandardCharsets.US_ASCII)),
        ByteSlice.of(stamp.toByteArray()),
        ByteSlice.EMPTY,
        0);
  }

  /** The fields of a Kafka transaction's batch, or of markers, which have no id. */
  public static TransactionFields ofKafka(String id, StagedStamp stamp, long keptFrom) {
    return new TransactionFields(
        ByteSlice.of(id.getBytes(StandardCharsets.US_ASCII)),
        ByteSlice.of(stamp.toByteArray()),
        ByteSlice.EMPTY,
        keptFrom);
  }

  public static TransactionFields ofRelease(Release release, long keptFrom) {
    return new TransactionFields(
        ByteSlice.EMPTY, ByteSlice.EMPTY, ByteSlice.of(release.toByteArray()), keptFrom);
  }

  /** The fields that readers get. */
  TransactionFields forReaders() {
    return id.length() == 0 ? NONE : new TransactionFields(id, ByteSlice.EMPTY, ByteSlice.EMPTY, 0);
  }

  /** Whether the entry names staged records instead of holding records. */
  public boolean isRelease() {
    return released.length() > 0;
  }

  public Release release() {
    return parse(Release.parser(), released);
  }

  /** The stamp of a staged entry. */
  public StagedStamp stamp() {
    return parse(StagedStamp.parser(), staged);
  }

  /** The size of the staged entries that a release stands for; 0 for other entries. */
  public long releasedBytes() {
    return isRelease() ? release().getStagedBytes() : 0;
  }

  private static <M extends Message> M parse(Parser<M> parser, ByteSlice bytes) {
    try {
      M message = parser.parseFrom(bytes.array(), bytes.offset(), bytes.length());
      if (!message.getUnknownFields().isEmpty()) {
        throw new NewerVersionException(
            "an entry of a transaction with fields " + message.getUnknownFields().asMap().keySet());
      }
      return message;
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("an entry of a transaction cannot be read", e);
    }
  }
}
