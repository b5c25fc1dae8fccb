// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.storage.GapFiller;
import java.util.List;

/**
 * What a repair of a data directory does.
 *
 * @param damage what is wrong; empty if nothing is
 * @param mayLackMore whether rounds are missing, so that each replica may lose more than is known
 * @param replicas the metadata first, then by topic and partition
 */
public record RepairPlan(int brokerId, String damage, boolean mayLackMore, List<Replica> replicas) {
  public RepairPlan {
    replicas = List.copyOf(replicas);
  }

  /** What becomes of a replica. */
  public enum Outcome {
    /** It is the only replica, and goes on with what it has. */
    GOES_ON,
    /** It waits, and is rebuilt from the other replicas. */
    REBUILT,
    /** The salvaged metadata of a single broker does not know it. */
    REMOVED,
    /** It is the only replica, and cannot be read. */
    UNUSABLE
  }

  /**
   * One replica.
   *
   * @param topic empty for the metadata, and if the metadata does not know the Raft group
   * @param endOffset the offset after the records that are kept
   * @param lostRecords records that it is known to have had behind them
   * @param lostEntries entries of its log that it is known to lose
   * @param isCompacted whether its topic is compacted
   * @param gaps lost offsets before the end, which readers skip
   * @param stateLoss what its state may lack, if that is made anew; otherwise empty
   */
  public record Replica(
      long raftGroupId,
      String topic,
      int partition,
      Outcome outcome,
      long endOffset,
      long lostRecords,
      long lostEntries,
      boolean isCompacted,
      List<GapFiller.Gap> gaps,
      String stateLoss) {

    /** All records that it is known to lose. */
    public long allLostRecords() {
      return lostRecords + gaps.stream().mapToLong(gap -> gap.toOffset() - gap.fromOffset()).sum();
    }

    public boolean isMetadata() {
      return raftGroupId == MetadataImage.METADATA_GROUP;
    }
  }

  /** Whether the repair may lose something that no other broker has. */
  public boolean losesData() {
    return replicas.stream()
        .anyMatch(one ->
            switch (one.outcome()) {
              case GOES_ON -> mayLackMore || one.lostEntries() > 0 || !one.stateLoss().isEmpty();
              case REBUILT -> false;
              case REMOVED, UNUSABLE -> true;
            });
  }
}
