// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.metadata.core.ImageDiff;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataListener;
import dev.almadia.broker.metadata.core.placement.CatchUpThrottles;
import dev.almadia.raft.shard.RaftGroups;

/**
 * Limits the catch-up rate to the broker's setting and the throttles of running operations. Shard
 * thread of the metadata group.
 */
final class CatchUpThrottle implements MetadataListener {
  private final RaftGroups raft;
  private final long settingBytesPerSecond;
  private long bytesPerSecond;

  /** Applies the configured rate at once. */
  CatchUpThrottle(RaftGroups raft, long settingBytesPerSecond) {
    this.raft = raft;
    this.settingBytesPerSecond = settingBytesPerSecond;
    follow(MetadataImage.EMPTY);
  }

  @Override
  @SuppressWarnings("ReferenceEquality")
  public void imageChanged(ImageDiff diff) {
    if (diff.before().operations() != diff.after().operations()) {
      follow(diff.after());
    }
  }

  private void follow(MetadataImage image) {
    long wanted = CatchUpThrottles.bytesPerSecond(image, settingBytesPerSecond);
    if (wanted != bytesPerSecond) {
      bytesPerSecond = wanted;
      raft.setCatchUpRate(wanted);
    }
  }
}
