// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.mirror;

import dev.almadia.broker.mirror.MirrorSource;
import dev.almadia.simulation.check.RecordLedger;
import dev.almadia.v1.TopicConfig;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.LongStream;

/**
 * Checks that a promoted log removes no record that its source would have kept, had the source
 * taken the same writes. No client may trim the log or change its settings.
 */
final class RemovalCheck {
  private static final String RULE = "no step removes a record that its source would have kept";

  /** Almadia serves gRPC's batches without their compression, so a copy is this much larger. */
  private static final int GROWTH = 10;

  /** More than any source stores beside a record. */
  private static final int OVERHEAD_BYTES = 200;

  private final CopySite site;
  private final Map<Long, Long> starts = new HashMap<>();

  RemovalCheck(CopySite site) {
    this.site = site;
  }

  void committed(long raftGroupId) {
    CopyLedger copy = site.copyOf(raftGroupId);
    if (copy == null) {
      return;
    }
    copy.demand(copy.original.isCompacted() || !copy.log.wasCompacted(), RULE, "it is compacted");
    long start = copy.log.startOffset();
    long before = Objects.requireNonNullElse(starts.put(raftGroupId, start), 0L);
    if (copy.isPromoted() && start > before) {
      site.world.counts().add("promoted log", "trimmed");
      // If the newest one may go, all may.
      LongStream.range(Math.max(before, copy.source.start), start)
          .filter(copy.log.records()::isReadable)
          .max()
          .ifPresent(offset ->
              copy.demand(
                  !wouldKeep(copy, offset),
                  RULE,
                  "offset "
                      + offset
                      + " is gone, with "
                      + SourceSettings.shown(copy.original.config, MirrorSource.Kind.ALMADIA)));
    }
  }

  private boolean wouldKeep(CopyLedger copy, long offset) {
    RecordLedger records = copy.log.records();
    BitSet skipped = copy.skipped();
    int growth = site.source.kind == MirrorSource.Kind.KAFKA ? 1 : GROWTH;
    long laterOffsets = 0;
    long laterBytes = 0;
    for (long later = offset + 1; later < records.endOffset(); later++) {
      if (!skipped.get((int) later)) {
        laterOffsets++;
        laterBytes += OVERHEAD_BYTES + records.at(later).record().getSerializedSize() / growth;
      }
    }
    TopicConfig config = copy.original.config;
    boolean isHeld =
        !config.getRetentionGroup().isEmpty()
            && (copy.partition > 0 || offset >= copy.original.heldFrom)
            && isWithin(laterBytes, config.getRetentionGroupMaxBytes());
    // The only limit on time is a second, which may have passed by some broker's clock.
    return isHeld
        || (config.getRetentionTimeMs() < 0
            && isWithin(laterOffsets, config.getRetentionRecords())
            && isWithin(laterBytes, config.getRetentionBytes()));
  }

  private static boolean isWithin(long used, long limit) {
    return limit < 0 || used < limit;
  }
}
