// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.broker.metadata.core.frozen.FrozenLevels;
import dev.almadia.raft.core.config.GroupConfig;
import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * The revisions and ids that the metadata has skipped. A forced recovery may lose the end of its
 * log, and clients, partitions and the object store remember the numbers that were given there.
 *
 * <p>All ids but those of Raft groups are revisions. Both counters jump at the forced
 * configuration, which is the first entry after the loss, so no command can come before the jump.
 * They jump again at the next command, to its time. That passes the jumps of any recovery that was
 * lost too.
 *
 * <p>Entries are applied with this class, so its rules are frozen.
 *
 * @param revisions a revision is its log index plus this
 * @param raftGroupIds ranges of skipped ids: the end (exclusive) by the first id
 * @param barred the number of replicas that the last forced configuration bars
 * @param awaitsTime whether no command was applied since that configuration
 */
public record Skips(
    long revisions, NavigableMap<Long, Long> raftGroupIds, int barred, boolean awaitsTime) {
  public static final Skips NONE = new Skips(0, new TreeMap<>(), 0, false);

  private static final long REVISIONS = 1_000_000_000;
  private static final long RAFT_GROUP_IDS = 10_000_000;

  /** Transaction ids have 35 bits for a Raft group. This also bounds the number of ranges. */
  private static final long RAFT_GROUP_ID_MAX = 1L << 34;

  /** JavaScript's numbers are exact up to 53 bits, so a wrong clock must not lead beyond. */
  private static final long TIME_MS_MAX = 1L << 50;

  public Skips {
    raftGroupIds = Collections.unmodifiableNavigableMap(new TreeMap<>(raftGroupIds));
  }

  /** Whether this history has passed over a Raft group's id. */
  public boolean hasRaftGroup(long raftGroupId) {
    Map.Entry<Long, Long> range = raftGroupIds.floorEntry(raftGroupId);
    return range != null && raftGroupId < range.getValue();
  }

  /** The image after a configuration. Only a forced one bars more replicas than the one before. */
  static MetadataImage afterConfig(MetadataImage image, long index, GroupConfig config) {
    Skips skips = image.skips();
    if (image.featureLevel() < FrozenLevels.SKIPPED_IDS
        || config.barred().size() <= skips.barred()) {
      return MetadataImages.atRevision(image, index + skips.revisions());
    }
    // A survivor's image may be ahead of its log.
    long revision = Math.max(image.revision(), index + skips.revisions()) + REVISIONS;
    return skip(
        image,
        revision,
        image.nextRaftGroupId() + RAFT_GROUP_IDS,
        new Skips(revision - index, skips.raftGroupIds(), config.barred().size(), true));
  }

  /** The image on which the command with this index and time is applied. */
  static MetadataImage beforeCommand(MetadataImage image, long index, long timeMs) {
    Skips skips = image.skips();
    if (!skips.awaitsTime()) {
      return image;
    }
    long revisions = Math.max(skips.revisions(), Math.min(timeMs, TIME_MS_MAX) - index);
    return skip(
        image,
        image.revision(),
        TimeUnit.MILLISECONDS.toSeconds(timeMs),
        new Skips(revisions, skips.raftGroupIds(), skips.barred(), false));
  }

  private static MetadataImage skip(
      MetadataImage image, long revision, long raftGroupId, Skips skips) {
    ImageEdit edit = new ImageEdit(image, revision, 0);
    NavigableMap<Long, Long> ranges = new TreeMap<>(skips.raftGroupIds());
    long next = Math.min(raftGroupId, RAFT_GROUP_ID_MAX);
    if (next > image.nextRaftGroupId()) {
      ranges.put(image.nextRaftGroupId(), next);
      edit.setNextRaftGroupId(next);
    }
    edit.setSkips(new Skips(skips.revisions(), ranges, skips.barred(), skips.awaitsTime()));
    return edit.build();
  }
}
