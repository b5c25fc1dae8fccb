// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.api;

import dev.almadia.internal.v1.KafkaFileRange;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordsSend;
import org.jspecify.annotations.Nullable;

/**
 * The records of a response, as buffers that are not joined before they are sent.
 *
 * @param pieces must not change until the request has finished
 * @param ranges of files, which follow the pieces
 */
public record SharedRecords(List<ByteBuffer> pieces, List<KafkaFileRange> ranges)
    implements BaseRecords {
  public static final SharedRecords EMPTY = new SharedRecords(List.of(), List.of());

  /** The bytes of a request's records; empty for null. */
  public static ByteBuffer bytesOf(@Nullable BaseRecords records) {
    return records == null ? ByteBuffer.allocate(0) : ((MemoryRecords) records).buffer();
  }

  @Override
  public int sizeInBytes() {
    int bytes = 0;
    for (ByteBuffer piece : pieces) {
      bytes += piece.remaining();
    }
    for (KafkaFileRange range : ranges) {
      bytes += range.getBytes();
    }
    return bytes;
  }

  @Override
  public RecordsSend<? extends BaseRecords> toSend() {
    throw new UnsupportedOperationException("only Kafka's own network layer calls this");
  }
}
