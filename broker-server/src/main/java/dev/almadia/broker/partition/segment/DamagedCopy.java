// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.partition.core.segment.SegmentReader;
import dev.almadia.broker.partition.core.segment.SegmentSalvage;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.ReadSegmentRequest;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.SegmentFiles;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStoreException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * One copy of a segment that may be damaged: a file of any broker, or an object. Bytes that cannot
 * be read come as zeros. Thread of the segments only.
 */
final class DamagedCopy {
  /** The most that one read takes. */
  static final int PIECE_BYTES = 1 << 20;

  private static final int SECTOR_BYTES = 4096;
  private static final long CALL_MS = 30_000;

  /** Reads a range; the result is empty if the copy does not exist. */
  private interface Pieces {
    CompletableFuture<byte[]> read(int position, int length);
  }

  private final Segment segment;
  private final Pieces pieces;
  private byte[] piece = new byte[0];
  private int piecePosition;
  private boolean isAbsent;

  private DamagedCopy(Segment segment, Pieces pieces) {
    this.segment = segment;
    this.pieces = pieces;
  }

  static DamagedCopy onBroker(SegmentWork work, long raftGroupId, Segment segment, int brokerId) {
    return new DamagedCopy(
        segment,
        (position, length) -> {
          var request =
              ReadSegmentRequest.newBuilder()
                  .setGroupId(raftGroupId)
                  .setSegment(segment.getName())
                  .setPosition(position)
                  .setSalvageBytes(length)
                  .build();
          return brokerId == work.broker.brokerId()
              ? CompletableFuture.completedFuture(
                  readFile(work.partitions.segments().files(), request))
              : work.call(brokerId, BrokerServiceGrpc.getReadSegmentMethod(), request, CALL_MS)
                  .thenApply(response -> response.getPiece().toByteArray());
        });
  }

  static DamagedCopy inStore(SegmentWork work, long raftGroupId, Segment segment) {
    String key = work.bucket.keys().objectOf(raftGroupId, segment);
    return new DamagedCopy(
        segment,
        (position, length) ->
            work.onThread(
                work.bucket.call(
                    Lane.CHECKS, store -> readAround(objectOf(store, key), position, length))));
  }

  private static SegmentReader.Source objectOf(ObjectStore store, String key) {
    return (position, length) -> {
      try {
        return store.get(key, position, length);
      } catch (ObjectStoreException e) {
        if (e.reason() == ObjectStoreException.Reason.UNAVAILABLE) {
          throw e;
        }
        throw new StoreException(
            e.reason() == ObjectStoreException.Reason.NOT_FOUND
                ? StoreException.Reason.NOT_FOUND
                : StoreException.Reason.CORRUPT,
            key,
            e);
      }
    };
  }

  /** Reads what is left of a range of a local file. Any thread; it blocks. */
  static byte[] readFile(SegmentFiles files, ReadSegmentRequest request) {
    return readAround(
        (position, length) ->
            files.readUncached(request.getGroupId(), request.getSegment(), position, length),
        request.getPosition(),
        Math.min(PIECE_BYTES, request.getSalvageBytes()));
  }

  /**
   * Reads a range, with zeros for what is unreadable. After an error of the device it reads single
   * sectors. If the file ends early, it halves its reads to find the end.
   */
  static byte[] readAround(SegmentReader.Source file, long position, int length) {
    byte[] bytes = new byte[length];
    boolean readsSectors = false;
    for (int done = 0, stepBytes = length; done < length && stepBytes > 0; ) {
      int sectorLeft = SECTOR_BYTES - (int) ((position + done) % SECTOR_BYTES);
      int count = Math.min(Math.min(stepBytes, length - done), readsSectors ? sectorLeft : length);
      try {
        System.arraycopy(file.read(position + done, count), 0, bytes, done, count);
        done += count;
      } catch (StoreException e) {
        if (e.reason() == StoreException.Reason.NOT_FOUND) {
          return new byte[0];
        }
        if (e.reason() == StoreException.Reason.CORRUPT) {
          stepBytes = count / 2;
        } else if (e.reason() == StoreException.Reason.IO
            && !(e.getCause() instanceof ClosedChannelException)) {
          done += readsSectors ? count : 0;
          readsSectors = true;
        } else {
          throw e;
        }
      }
    }
    return bytes;
  }

  /** Adds this copy's version of a part to a list, unless the copy does not exist. */
  CompletableFuture<?> addTo(List<byte[]> versions, SegmentSalvage.Part part) {
    ByteBuffer bytes = ByteBuffer.allocate(isAbsent ? 0 : part.length());
    return fill(bytes, part.position())
        .thenRun(() -> {
          if (!isAbsent) {
            versions.add(bytes.array());
          }
        });
  }

  private CompletableFuture<Ok> fill(ByteBuffer bytes, int start) {
    int inPiece = start + bytes.position() - piecePosition;
    if (inPiece >= 0 && inPiece < piece.length) {
      bytes.put(piece, inPiece, Math.min(bytes.remaining(), piece.length - inPiece));
    }
    if (isAbsent || !bytes.hasRemaining()) {
      return CompletableFuture.completedFuture(Ok.OK);
    }
    int position = start + bytes.position();
    return pieces
        .read(position, Math.min(PIECE_BYTES, segment.getFileBytes() - position))
        .thenCompose(read -> {
          piece = read;
          piecePosition = position;
          isAbsent = read.length == 0;
          return fill(bytes, start);
        });
  }
}
