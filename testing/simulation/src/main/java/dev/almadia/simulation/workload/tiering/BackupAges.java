// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.tiering;

import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.core.segment.TieringRules;
import dev.almadia.broker.partition.log.PartitionSegments;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.simulation.check.RecordLedger;
import dev.almadia.simulation.check.SegmentLedger;
import dev.almadia.simulation.cluster.SimBroker;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Compares the backup's age that each leader reports with the true one, for one partition.
 *
 * <p>A leader knows for how long it has had a record. Of an earlier record it knows only what its
 * own clock says. It may believe that the uploads of earlier leaders are in a manifest.
 */
final class BackupAges {
  /** A leader measures once a second, so it sees a record late and its figure is old. */
  private static final long SLACK_MILLIS = 2_500;

  /** A broker's clock runs slow by less. */
  private static final double DRIFT = 0.97;

  /** One term of a leader, without a pause, and with tiering on throughout. */
  private record Tenure(long term, long untieredAt, long uploadedEnd, Ends ends) {}

  /** When each end of the log was first seen. */
  private static final class Ends {
    private final NavigableMap<Long, Long> seenMillis = new TreeMap<>();

    long ageMillis(long offset, long endOffset, long nowMillis) {
      seenMillis.putIfAbsent(endOffset, nowMillis);
      Map.Entry<Long, Long> first = seenMillis.higherEntry(offset);
      return first == null ? 0 : nowMillis - first.getValue();
    }
  }

  private final Backup backup;
  private final long groupId;
  private final SegmentLedger ledger;
  private final RecordLedger records;
  private final Ends committed = new Ends();
  private final Map<Integer, Tenure> tenures = new HashMap<>();

  BackupAges(Backup backup, long groupId) {
    this.backup = backup;
    this.groupId = groupId;
    this.ledger = backup.cluster.world().invariants().segments().of(groupId);
    this.records = ledger.records();
  }

  /** Called several times a second. */
  void check() {
    long _ = committed.ageMillis(0, records.endOffset(), backup.nowMillis());
    for (SimBroker broker : backup.cluster.brokers()) {
      PartitionSegments replica = Backup.replica(broker, groupId);
      RunningBroker running = broker.running();
      GroupView view = running == null ? null : running.node().view(groupId);
      if (replica == null
          || running == null
          || view == null
          || !broker.isRunning()
          || !view.leadsIn(replica.appliedTerm())
          || !isTiered(running)
          || running.isStopping()) {
        tenures.remove(broker.id());
      } else {
        check(broker, view, replica);
      }
    }
  }

  private void check(SimBroker broker, GroupView view, PartitionSegments replica) {
    long nowMillis = backup.nowMillis();
    Tenure tenure = tenures.get(broker.id());
    long untieredAt = ledger.untieredAt(broker.id());
    if (tenure == null || tenure.term() != view.term() || tenure.untieredAt() != untieredAt) {
      tenure =
          new Tenure(view.term(), untieredAt, TieringRules.restoredEnd(replica.list()), new Ends());
      tenures.put(broker.id(), tenure);
    }
    long offset =
        Math.max(view.logStartOffset(), Math.max(tenure.uploadedEnd(), backup.savedEnd(groupId)));
    long knownMillis = tenure.ends().ageMillis(offset, view.highWatermark(), nowMillis);
    if (knownMillis > SLACK_MILLIS && offset < records.endOffset() && !broker.clock().hasJumped()) {
      long wallMillis = broker.clock().wallMillis(backup.cluster.world().loop().nowNanos());
      knownMillis =
          Math.max(
              knownMillis,
              Math.min(
                  committed.ageMillis(offset, records.endOffset(), nowMillis),
                  wallMillis - records.at(offset).appendTimeMs()));
    }
    long reportedMillis = replica.report().getBackupAgeMs();
    if (reportedMillis < DRIFT * knownMillis - SLACK_MILLIS) {
      backup.broken(
          "G10",
          "the backup's age hides no record",
          String.format(
              Locale.ROOT,
              "broker %d says %d ms, and offset %d of group %d has waited for %d ms",
              broker.id(),
              reportedMillis,
              offset,
              groupId,
              knownMillis));
    }
  }

  private boolean isTiered(RunningBroker running) {
    var placed = running.image().partitionOf(groupId);
    return placed != null && TopicTiering.isOn(placed.topic().config());
  }
}
