// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.topics.TopicDedup;
import dev.almadia.broker.partition.core.record.RecordIds;
import dev.almadia.broker.transport.core.Hop;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns once per topic of record ids that remove no duplicates until an upgrade is finished. Any
 * thread.
 */
final class IgnoredIdsLog {
  private static final Logger LOG = LoggerFactory.getLogger(IgnoredIdsLog.class);

  /** Further topics get no warning until the broker restarts. */
  private static final int TOPICS_MAX = 100;

  private final Supplier<MetadataImage> image;
  private final Set<Long> warned = ConcurrentHashMap.newKeySet();

  IgnoredIdsLog(Supplier<MetadataImage> image) {
    this.image = image;
  }

  // hot path
  void check(PartitionAppend part) {
    RecordIds ids = part.batch().ids();
    if (ids.size() == 0) {
      return;
    }
    if (TopicDedup.windowMs(part.topic(), image.get()) == 0 && isFirst(part)) {
      LOG.warn(
          "records for topic {} have ids, which remove no duplicates there; finish the upgrade, or run: almadia topics"
              + " alter {} --config dedup.window=1h",
          part.topic().name(),
          part.topic().name());
    }
  }

  /** Only the client's broker warns. */
  private boolean isFirst(PartitionAppend part) {
    return part.call().hop() != Hop.FORWARDED
        && warned.size() < TOPICS_MAX
        && warned.add(part.topic().topicId());
  }
}
