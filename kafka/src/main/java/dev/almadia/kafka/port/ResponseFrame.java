// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import dev.almadia.internal.v1.KafkaFileRange;
import dev.almadia.kafka.api.SharedRecords;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.DefaultFileRegion;
import io.netty.util.ReferenceCounted;
import java.io.File;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.record.internal.BaseRecords;

/**
 * An encoded response. Its records stay shared until the socket has room for them. Event loop only.
 */
final class ResponseFrame extends ByteBufferAccessor {
  /** Bounds the direct memory for a client that has stopped reading. */
  private static final int CHUNK_BYTES = 128 << 10;

  private final Deque<ByteBuffer> pieces = new ArrayDeque<>();
  private int unsentBytes;

  /** Each is sent when so many bytes are left. */
  private final Deque<Range> ranges = new ArrayDeque<>();

  private record Range(KafkaFileRange file, int unsentBytes) {}

  /** The bytes of all pieces and ranges so far. */
  private int addedBytes;

  private int pieceStart;

  private ResponseFrame(int copiedBytes, int contentBytes) {
    super(ByteBuffer.allocate(Integer.BYTES + copiedBytes).putInt(contentBytes));
    unsentBytes = Integer.BYTES + contentBytes;
  }

  static ResponseFrame bare(byte[] token) {
    var frame = new ResponseFrame(token.length, token.length);
    frame.writeByteArray(token);
    frame.endPiece();
    return frame;
  }

  static ResponseFrame of(int correlationId, ApiMessage body, short version) {
    var header = new ResponseHeaderData().setCorrelationId(correlationId);
    short headerVersion = ApiKeys.forId(body.apiKey()).responseHeaderVersion(version);
    var cache = new ObjectSerializationCache();
    var size = new MessageSizeAccumulator();
    header.addSize(size, cache, headerVersion);
    body.addSize(size, cache, version);
    var frame = new ResponseFrame(size.sizeExcludingZeroCopy(), size.totalSize());
    header.write(frame, cache, headerVersion);
    body.write(frame, cache, version);
    frame.endPiece();
    return frame;
  }

  @Override
  public void writeByteBuffer(ByteBuffer shared) {
    endPiece();
    pieces.add(shared.duplicate());
    addedBytes += shared.remaining();
  }

  @Override
  public void writeRecords(BaseRecords records) {
    if (records instanceof SharedRecords shared) {
      shared.pieces().forEach(this::writeByteBuffer);
      for (KafkaFileRange range : shared.ranges()) {
        endPiece();
        ranges.add(new Range(range, unsentBytes - addedBytes));
        addedBytes += range.getBytes();
      }
    } else {
      super.writeRecords(records);
    }
  }

  private void endPiece() {
    int end = buffer().position();
    if (end > pieceStart) {
      pieces.add(buffer().slice(pieceStart, end - pieceStart));
      addedBytes += end - pieceStart;
      pieceStart = end;
    }
  }

  int unsentBytes() {
    return unsentBytes;
  }

  /** Removes the next bytes: a buffer, or a region of a file. The caller owns the result. */
  ReferenceCounted nextChunk(ByteBufAllocator allocator) {
    int bytesBeforeRange = unsentBytes - (ranges.isEmpty() ? 0 : ranges.element().unsentBytes());
    if (bytesBeforeRange == 0) {
      KafkaFileRange range = ranges.remove().file();
      unsentBytes -= range.getBytes();
      // Netty opens the file at its turn. If it is gone by then, the connection closes and the
      // client asks again.
      return new DefaultFileRegion(
          new File(range.getPath()), range.getPosition(), range.getBytes());
    }
    int bytes = Math.min(bytesBeforeRange, CHUNK_BYTES);
    ByteBuf chunk = allocator.ioBuffer(bytes, bytes);
    while (chunk.isWritable()) {
      ByteBuffer piece = pieces.element();
      int end = piece.limit();
      chunk.writeBytes(
          piece.limit(piece.position() + Math.min(piece.remaining(), chunk.writableBytes())));
      if (!piece.limit(end).hasRemaining()) {
        pieces.remove();
      }
    }
    unsentBytes -= bytes;
    return chunk;
  }
}
