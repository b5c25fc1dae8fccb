// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.damage;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.simulation.check.Violations;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.disk.DiskWatcher;
import dev.almadia.simulation.disk.GroupChange;
import dev.almadia.simulation.disk.Rewrite;
import dev.almadia.simulation.disk.SimDisk;
import dev.almadia.simulation.disk.StoredGroup;
import dev.almadia.simulation.workload.OperationCounts;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Judges by the content of the disks what the brokers do with damaged and with intact copies. */
final class CopyChecks {
  private static final long WATCH_NANOS = 100_000_000;

  /** A repair may be repeated, after a power loss for example. */
  private static final int COPIES_PER_ROW_MAX = 2;

  private final SimCluster cluster;
  private final OperationCounts counts;
  private final Set<Long> groupsWithLoss = new TreeSet<>();

  CopyChecks(SimCluster cluster, OperationCounts counts) {
    this.cluster = cluster;
    this.counts = counts;
  }

  void start() {
    cluster.brokers().forEach(broker -> broker.disk().watch(new Repairs(broker)));
    watch();
  }

  /** A fault is about to destroy the last copy of something in this Raft group. */
  void expectLoss(long groupId) {
    groupsWithLoss.add(groupId);
  }

  private void watch() {
    for (SimBroker broker : cluster.brokers()) {
      for (StoredGroup log : broker.disk().groups()) {
        log.badIndexes().forEach(index -> checkCopyLeft(log, index));
      }
    }
    var _ = cluster.world().loop().after(WATCH_NANOS, this::watch);
  }

  private void checkCopyLeft(StoredGroup damaged, long index) {
    long groupId = damaged.groupId();
    EntryId id = damaged.entry(index).id();
    boolean exists =
        groupId == MetadataImage.METADATA_GROUP || cluster.image().partitionOf(groupId) != null;
    if (exists
        && index <= damaged.commitIndex()
        && !groupsWithLoss.contains(groupId)
        && logsOf(groupId).noneMatch(log -> log.hasIntact(id) || log.firstIndex() > index)) {
      cluster
          .world()
          .violations()
          .add(
              "G1",
              "the last intact copy is kept",
              "group " + groupId + " has only damaged copies of entry " + id);
    }
  }

  private Stream<StoredGroup> logsOf(long groupId) {
    return cluster.brokers().stream()
        .flatMap(broker -> Stream.ofNullable(broker.disk().find(groupId)));
  }

  /** Names damage that one of these brokers still has or still reports; null if there is none. */
  @Nullable String unhealed(List<Integer> brokers) {
    for (int id : brokers) {
      SimDisk disk = cluster.broker(id).disk();
      RunningBroker running = cluster.broker(id).running();
      for (StoredGroup log : disk.groups()) {
        long groupId = log.groupId();
        String where = "broker " + id + ", group " + groupId;
        if (!log.badIndexes().isEmpty()) {
          return where + " cannot read the entries " + log.badIndexes();
        }
        if (running != null && !running.raft().damage(groupId).isEmpty()) {
          return where + " is intact, but reports " + running.raft().damage(groupId);
        }
        for (Segment segment : cluster.world().invariants().segments().of(groupId).segments()) {
          if (!log.isDestroyed() && !disk.segments().hasIntact(groupId, segment)) {
            return where + " has no intact segment " + segment.getName();
          }
        }
      }
    }
    return null;
  }

  private final class Repairs implements DiskWatcher {
    private final SimBroker broker;
    private long copies;

    Repairs(SimBroker broker) {
      this.broker = broker;
    }

    @Override
    public void onRound(List<GroupChange> changes, boolean synced) {}

    @Override
    public void onRewritten(Rewrite rewrite) {
      Entry after = rewrite.after();
      String what = "broker " + broker.id() + ", group " + rewrite.groupId() + " wrote " + after;
      Violations violations = cluster.world().violations();
      cluster
          .world()
          .trace()
          .add(broker.id(), "repairs group {}, entry {}", rewrite.groupId(), after.index());
      counts.add("entry repair", "applied");
      if (!after.mayReplace(rewrite.before().header())) {
        violations.add("G2", "a repair stores the same entry", what + " over " + rewrite.before());
      } else if (after.kind() == EntryKind.LOST
          && ((rewrite.before().kind() != EntryKind.LOST && rewrite.entryFlaw() == null)
              || logsOf(rewrite.groupId()).anyMatch(log -> log.hasIntact(after.id())))) {
        violations.add("G1", "only what no replica has is given up", what);
      } else if (++copies > COPIES_PER_ROW_MAX * broker.disk().damagedRows()) {
        violations.add(
            "G11",
            "a repair copies only what is damaged",
            what + ", copy " + copies + " for " + broker.disk().damagedRows() + " damaged rows");
      }
    }
  }
}
