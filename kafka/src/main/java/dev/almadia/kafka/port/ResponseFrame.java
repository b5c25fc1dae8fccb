// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import dev.almadia.kafka.api.SharedRecords;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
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
  }

  @Override
  public void writeRecords(BaseRecords records) {
    if (records instanceof SharedRecords shared) {
      shared.pieces().forEach(this::writeByteBuffer);
    } else {
      super.writeRecords(records);
    }
  }

  private void endPiece() {
    int end = buffer().position();
    if (end > pieceStart) {
      pieces.add(buffer().slice(pieceStart, end - pieceStart));
      pieceStart = end;
    }
  }

  int unsentBytes() {
    return unsentBytes;
  }

  /** Removes the next bytes. The caller owns the buffer. */
  ByteBuf nextChunk(ByteBufAllocator allocator) {
    int bytes = Math.min(unsentBytes, CHUNK_BYTES);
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
