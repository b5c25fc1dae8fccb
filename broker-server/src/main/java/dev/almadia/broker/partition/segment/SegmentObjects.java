// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.tier.Bucket;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.broker.routing.Cleanup;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.SegmentFiles;
import dev.almadia.storage.objects.Content;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStoreException;
import io.grpc.Deadline;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.zip.CRC32C;

/** Writes and checks the objects of segments, for all partitions. Thread of the segments only. */
final class SegmentObjects {
  private static final int PIECE_BYTES = 4 << 20;

  private final SegmentWork work;
  private final Bucket bucket;

  /** Identifies a read by partition too, because each partition records a loss for itself. */
  private record Read(long raftGroupId, String key) {}

  /** The reads of whole objects that are running. */
  private final Map<Read, CompletableFuture<Boolean>> reading = new HashMap<>();

  /** Until when each confirmed object counts as just seen; the oldest is first. */
  private final Map<String, Deadline> seen = new LinkedHashMap<>();

  SegmentObjects(SegmentWork work, Bucket bucket) {
    this.work = work;
    this.bucket = bucket;
  }

  /** Uploads a file. It fails with a {@link StoreException} if the file is missing or damaged. */
  CompletableFuture<Ok> upload(long raftGroupId, Segment segment) {
    String key = bucket.keys().segment(raftGroupId, segment);
    SegmentFiles files = work.partitions.segments().files();
    return work.onThread(
        bucket.run(
            Lane.UPLOADS,
            store -> {
              Content content =
                  new Content(
                      (position, length) ->
                          files.read(raftGroupId, segment.getName(), position, length),
                      segment.getFileBytes());
              if (content.crc32c() != segment.getCrc32C()) {
                throw new StoreException(
                    StoreException.Reason.CORRUPT,
                    "the file of segment " + segment.getName() + " has a wrong checksum");
              }
              store.put(key, content);
            }));
  }

  /** Uploads a replica's file, and has a damaged one copied again. */
  CompletableFuture<Ok> upload(Partition partition, Segment segment) {
    return upload(partition.raftGroupId(), segment)
        .whenComplete(
            Cleanup.of((ok, thrown) -> {
              if (thrown != null && isOfContent(thrown)) {
                partition
                    .segments()
                    .markDamaged(
                        segment.getName(), String.valueOf(Statuses.unwrap(thrown).getMessage()));
              }
            }));
  }

  /** Whether a request has failed because a file or an object is missing or damaged. */
  static boolean isOfContent(Throwable thrown) {
    return Statuses.unwrap(thrown) instanceof StoreException e
        && e.reason() != StoreException.Reason.INACCESSIBLE;
  }

  /**
   * Copies an object from the source of a restore, and returns false if it is lost there. It reads
   * the object whole first: the source may be deleted afterwards, and only a damaged copy would be
   * left.
   */
  CompletableFuture<Boolean> copy(Partition partition, Segment segment) {
    String key = bucket.keys().segment(partition.raftGroupId(), segment);
    return noting(
        partition,
        segment,
        bucket.run(
            Lane.COPIES,
            store -> {
              try {
                readWhole(store, segment.getSource(), segment);
                store.copy(segment.getSource(), key);
              } catch (ObjectStoreException e) {
                // A lost source is no failure if another history or an earlier leader has left an
                // intact copy.
                if (e.reason() == ObjectStoreException.Reason.UNAVAILABLE
                    || !isIntact(store, key, segment)) {
                  throw e;
                }
              }
            }));
  }

  /**
   * Reads an object whole, and says whether it is intact. The partition's lost objects follow the
   * result. It fails if the store does.
   */
  CompletableFuture<Boolean> check(Partition partition, Segment segment) {
    String key = bucket.keys().objectOf(partition.raftGroupId(), segment);
    Read read = new Read(partition.raftGroupId(), key);
    CompletableFuture<Boolean> running = reading.get(read);
    if (running != null) {
      return running;
    }
    seen.remove(key);
    CompletableFuture<Boolean> isIntact =
        noting(partition, segment, bucket.run(Lane.CHECKS, store -> readWhole(store, key, segment)))
            .whenComplete((intact, thrown) -> {
              var _ = reading.remove(read);
              if (Boolean.TRUE.equals(intact)) {
                partition.segments().lostObjects().remove(segment);
              }
            });
    reading.put(read, isIntact);
    return isIntact;
  }

  /**
   * As {@link #check}, for the scrub. An intact object proves itself by its checksum, so only a
   * suspect one costs the requests for the marker.
   */
  CompletableFuture<Boolean> scrub(Partition partition, Segment segment) {
    String key = bucket.keys().objectOf(partition.raftGroupId(), segment);
    return work.onThread(bucket.callUnchecked(Lane.CHECKS, store -> isIntact(store, key, segment)))
        .thenCompose(isIntact ->
            isIntact ? CompletableFuture.completedFuture(true) : check(partition, segment));
  }

  /**
   * As {@link #check}, before a file is deleted. Replicas that ask at about the same time share one
   * read.
   */
  CompletableFuture<Boolean> confirm(Partition partition, Segment segment) {
    String key = bucket.keys().objectOf(partition.raftGroupId(), segment);
    forgetOld();
    if (seen.containsKey(key) && !partition.segments().lostObjects().contains(segment)) {
      return CompletableFuture.completedFuture(true);
    }
    return check(partition, segment)
        .thenApply(isIntact -> {
          if (isIntact) {
            seen.putIfAbsent(key, work.broker.deadlineAfter(work.limits.retryMs()));
          }
          return isIntact;
        });
  }

  /** Reads the next piece of an object. The caller checks the checksum of the whole. */
  CompletableFuture<byte[]> readPiece(long raftGroupId, Segment segment, long position) {
    String key = bucket.keys().objectOf(raftGroupId, segment);
    int length = (int) Math.min(PIECE_BYTES, segment.getFileBytes() - position);
    return work.onThread(bucket.call(Lane.READS, store -> store.get(key, position, length)));
  }

  /** Whether this broker's own store has an object with its last byte. */
  CompletableFuture<Boolean> has(long raftGroupId, Segment segment) {
    String key = bucket.keys().objectOf(raftGroupId, segment);
    return work.onThread(
        bucket.call(Lane.UPKEEP, store -> Bucket.has(store, key, segment.getFileBytes() - 1)));
  }

  private void forgetOld() {
    Iterator<Deadline> oldest = seen.values().iterator();
    while (oldest.hasNext() && oldest.next().isExpired()) {
      oldest.remove();
    }
  }

  private CompletableFuture<Boolean> noting(
      Partition partition, Segment segment, CompletableFuture<Ok> request) {
    return work.onThread(request)
        .handle((ok, thrown) -> {
          if (thrown != null && !isOfContent(thrown)) {
            throw new CompletionException(Statuses.unwrap(thrown));
          }
          if (thrown != null) {
            partition
                .segments()
                .lostObjects()
                .add(segment, String.valueOf(Statuses.unwrap(thrown).getMessage()));
          }
          return thrown == null;
        });
  }

  private static boolean isIntact(ObjectStore store, String key, Segment segment) {
    try {
      readWhole(store, key, segment);
      return true;
    } catch (ObjectStoreException e) {
      if (e.reason() == ObjectStoreException.Reason.UNAVAILABLE) {
        throw e;
      }
      return false;
    }
  }

  private static void readWhole(ObjectStore store, String key, Segment segment) {
    CRC32C crc = new CRC32C();
    for (long position = 0; position < segment.getFileBytes(); position += PIECE_BYTES) {
      crc.update(
          store.get(key, position, (int) Math.min(PIECE_BYTES, segment.getFileBytes() - position)));
    }
    if ((int) crc.getValue() != segment.getCrc32C()) {
      throw ObjectStoreException.damaged(key, "its checksum is wrong");
    }
  }
}
