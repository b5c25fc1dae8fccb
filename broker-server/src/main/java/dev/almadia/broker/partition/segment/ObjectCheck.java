// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.internal.v1.Segment;
import dev.almadia.storage.objects.ObjectStore;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Checks on request that the object store has the uploaded segments of a partition. Thread of the
 * segments only.
 */
final class ObjectCheck {
  private ObjectCheck() {}

  /**
   * Says what is wrong with the first object that is missing or damaged; empty if none is. All of
   * them are noted for repair.
   *
   * @param reads compares checksums, not only sizes
   */
  static CompletableFuture<String> run(SegmentWork work, Partition partition, boolean reads) {
    List<Segment> uploaded = partition.segments().list().uploadedPart().segments();
    if (uploaded.isEmpty()) {
      return CompletableFuture.completedFuture("");
    }
    // The first problem is kept here, because a repair may clear it before the check ends.
    String[] problem = {""};
    Runnable noteProblem =
        () ->
            problem[0] =
                problem[0].isEmpty() ? partition.segments().lostObjects().problem() : problem[0];
    Iterator<Segment> left = uploaded.iterator();
    return compareSizes(work, partition, uploaded, noteProblem)
        .thenCompose(ok ->
            work.repeat(() ->
                reads && left.hasNext()
                    ? work.objects
                        .check(partition, left.next())
                        .thenApply(isIntact -> {
                          if (!isIntact) {
                            noteProblem.run();
                          }
                          return true;
                        })
                    : CompletableFuture.completedFuture(false)))
        .thenApply(ok -> {
          noteProblem.run();
          return problem[0];
        });
  }

  /** Lists each folder once. */
  private static CompletableFuture<?> compareSizes(
      SegmentWork work, Partition partition, List<Segment> segments, Runnable onLoss) {
    List<String> keys =
        segments.stream()
            .map(one -> work.bucket.keys().objectOf(partition.raftGroupId(), one))
            .toList();
    return work.onThread(work.bucket.call(Lane.UPKEEP, store -> sizesOf(store, keys)))
        .thenAccept(sizes -> {
          for (int number = 0; number < segments.size(); number++) {
            Segment segment = segments.get(number);
            if (Inspector.noteSize(
                partition, segment, keys.get(number), sizes.get(keys.get(number)))) {
              onLoss.run();
            }
          }
        });
  }

  private static Map<String, Long> sizesOf(ObjectStore store, List<String> keys) {
    Map<String, Long> sizes = new HashMap<>();
    keys.stream()
        .map(ObjectKeys::folderOf)
        .distinct()
        .forEach(folder ->
            Inspector.sizesIn(store, folder)
                .forEach((name, bytes) -> sizes.put(folder + name, bytes)));
    return sizes;
  }
}
