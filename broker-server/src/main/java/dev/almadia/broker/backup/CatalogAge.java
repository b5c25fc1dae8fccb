// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.backup;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.internal.v1.Catalog;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Measures for how long the store's catalog has lacked a tiered partition, which a restore would
 * miss. A catalog that this leader has not seen yet lacks all. Any thread; it waits for no request.
 */
final class CatalogAge {
  private Set<Long> named = Set.of();

  /** The revision of the metadata that was last compared with the catalog; -1 for none. */
  private long revision = -1;

  private boolean isComplete = true;
  private long lackingSinceNanos;

  /** Takes the newest intact catalog in the store. */
  synchronized void found(Catalog catalog) {
    named =
        catalog.getTopicsList().stream()
            .filter(topic -> TopicTiering.wasEverOn(topic.getTopic().getConfig()))
            .flatMap(topic -> topic.getGroupIdsList().stream())
            .collect(Collectors.toSet());
    revision = -1;
  }

  /** Returns 0 only if the catalog is complete. Call it about every second. */
  synchronized long measureMs(MetadataImage image, long nowNanos) {
    if (image.revision() != revision) {
      revision = image.revision();
      lackingSinceNanos = isComplete ? nowNanos : lackingSinceNanos;
      isComplete =
          image.partitionsByRaftGroup().values().stream()
              .allMatch(placed ->
                  !TopicTiering.isOn(placed.topic().config())
                      || named.contains(placed.partition().raftGroupId()));
    }
    return isComplete
        ? 0
        : Math.max(1, TimeUnit.NANOSECONDS.toMillis(nowNanos - lackingSinceNanos));
  }
}
