// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.log.PartitionSegments;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.Segment;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStore.Item;
import dev.almadia.storage.objects.ObjectStoreException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;

/**
 * Checks that the object store has the uploaded segments of a partition. Thread of the segments
 * only.
 */
final class ObjectCheck {
  private static final int PIECE_BYTES = 4 << 20;

  private ObjectCheck() {}

  /**
   * Says what is wrong with the first object that is missing or damaged; empty if none is.
   *
   * @param reads compares checksums, not only sizes
   */
  static CompletableFuture<String> run(SegmentWork work, Partition partition, boolean reads) {
    PartitionSegments segments = partition.segments();
    Iterator<Segment> left = segments.list().uploadedPart().segments().iterator();
    Map<String, Map<String, Long>> sizes = new ConcurrentHashMap<>();
    List<String> problems = new ArrayList<>();
    return work.repeat(
            () -> {
              if (!left.hasNext()) {
                return CompletableFuture.completedFuture(false);
              }
              Segment segment = left.next();
              String key = work.bucket.keys().objectOf(partition.raftGroupId(), segment);
              return work.onThread(
                      work.bucket.run(
                          reads ? Lane.UPLOADS : Lane.UPKEEP,
                          store -> check(store, key, segment, sizes, reads)))
                  .handle(
                      (ok, thrown) -> {
                        if (thrown != null
                            && work.causeOf(thrown) instanceof BrokerException unavailable) {
                          throw unavailable;
                        }
                        if (thrown != null
                            && segments.list().contains(segment)
                            && segments.list().current(segment).equals(segment)) {
                          problems.add(String.valueOf(Statuses.unwrap(thrown).getMessage()));
                          segments.markLostObject(segment, problems.get(0));
                        }
                        return problems.isEmpty();
                      });
            })
        .thenApply(
            ok -> {
              if (reads && problems.isEmpty()) {
                segments.markObjectsIntact();
              }
              return problems.isEmpty() ? "" : problems.get(0);
            });
  }

  /** Lists each folder once. */
  private static void check(
      ObjectStore store,
      String key,
      Segment segment,
      Map<String, Map<String, Long>> sizes,
      boolean reads) {
    String folder = key.substring(0, key.lastIndexOf('/') + 1);
    Long bytes =
        sizes
            .computeIfAbsent(
                folder,
                absent ->
                    store.list(folder).stream().collect(Collectors.toMap(Item::name, Item::bytes)))
            .get(key.substring(folder.length()));
    if (bytes == null) {
      throw ObjectStoreException.notFound(key);
    }
    if (bytes != segment.getFileBytes()) {
      throw ObjectStoreException.damaged(
          key, "it has " + bytes + " bytes, not " + segment.getFileBytes());
    }
    CRC32C crc = new CRC32C();
    for (long position = 0; reads && position < bytes; position += PIECE_BYTES) {
      crc.update(store.get(key, position, (int) Math.min(PIECE_BYTES, bytes - position)));
    }
    if (reads && (int) crc.getValue() != segment.getCrc32C()) {
      throw ObjectStoreException.damaged(key, "its checksum is wrong");
    }
  }
}
