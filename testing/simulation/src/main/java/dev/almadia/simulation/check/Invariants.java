// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.check;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.internal.v1.QueueChange;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.core.config.ConfigHistory;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.link.PeerBatch;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.simulation.check.GroupLedger.Known;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks the safety invariants after every step. Views are checked after a shard's turn, entries
 * when they reach a disk, votes and acknowledgements when they are sent, and produce results when a
 * client receives them. The cost depends on the step, not on the size of the cluster.
 *
 * <p>The invariants are: one leader per term, one payload per (term, index), log matching, an
 * immutable committed prefix, commits and acknowledgements only for entries on a majority,
 * monotonic indexes and terms, leader completeness, dense offsets, and equal metadata images at
 * equal revisions.
 */
public final class Invariants {
  /** The last view of a Raft group that one broker process published. */
  private static final class Seen {
    long term;
    long commitIndex;
    long checkedIndex;
    long highWatermark;
    GroupView view;
    @Nullable QueueChange queues;

    /**
     * Configurations in force since the oldest commit that is unchecked because its entry was
     * unavailable.
     */
    final Set<GroupConfig> configs = new LinkedHashSet<>();

    Seen(GroupView view) {
      this.view = view;
    }
  }

  /** An acknowledgement whose entry no replica has exposed yet. */
  private record Acknowledged(long groupId, String where, long nextOffset) {}

  private final Violations violations;
  private final boolean mayLag;
  private final List<Acknowledged> unseen = new ArrayList<>();
  private final Ledgers ledgers = new Ledgers();
  private final Map<Integer, Map<Long, Seen>> seen = new TreeMap<>();
  private final ImageChecks images;
  private final MemberChecks members;
  private final DurabilityChecks promises;
  private final SegmentChecks segments;
  private final QueueTableChecks queues;
  private final boolean rolls;
  private final List<BiConsumer<Long, Entry>> commitListeners = new ArrayList<>();
  private boolean hasEnded;

  /**
   * Creates the checks of one run.
   *
   * @param mayLag whether caches are so small that a committed entry may be temporarily
   *     unobservable
   * @param rolls whether partitions get segments, so that their records must be remembered
   */
  public Invariants(Violations violations, boolean mayLag, boolean rolls) {
    this.rolls = rolls;
    this.segments = new SegmentChecks(violations);
    this.queues = new QueueTableChecks(violations);
    this.violations = violations;
    this.images = new ImageChecks(violations);
    this.mayLag = mayLag;
    this.members = new MemberChecks(violations);
    this.promises = new DurabilityChecks(violations, ledgers);
  }

  /**
   * Registers a Raft group.
   *
   * @param isPartition whether it holds records
   * @param synced whether its acknowledgements require a sync
   */
  public void group(long groupId, boolean isPartition, boolean synced) {
    ledgers.put(groupId, new Ledgers.GroupFacts(isPartition, synced));
  }

  /** Ends the checks, because the cluster's history is taken back. */
  public void end() {
    hasEnded = true;
    segments.clear();
  }

  public boolean hasEnded() {
    return hasEnded;
  }

  public SegmentChecks segments() {
    return segments;
  }

  public QueueTableChecks queues() {
    return queues;
  }

  private GroupLedger ledger(long groupId) {
    return ledgers.of(groupId);
  }

  /** Resets the remembered views of a broker whose process starts. */
  public void started(int brokerId) {
    seen.put(brokerId, new TreeMap<>());
  }

  // ---- views

  /** A shard of the broker had a turn. A view that is the same object has not changed. */
  @SuppressWarnings("ReferenceEquality")
  public void turned(BrokerWatch broker) {
    Map<Long, Seen> shown = seen.get(broker.id());
    if (shown == null || hasEnded) {
      return;
    }
    for (GroupView view : broker.views()) {
      Seen last = shown.get(view.groupId());
      if (last == null || last.view.selfId() != view.selfId()) {
        last = new Seen(view);
        shown.put(view.groupId(), last);
      } else if (last.view == view && last.checkedIndex == last.commitIndex) {
        continue;
      }
      check(broker, view, last);
      last.view = view;
    }
  }

  private void check(BrokerWatch broker, GroupView view, Seen last) {
    int id = broker.id();
    if (view.term() < last.term) {
      broken("G2", "terms never fall", id, view, "term fell from " + last.term);
    }
    if (view.commitIndex() < last.commitIndex) {
      broken("G4", "commit never falls", id, view, "commit index fell from " + last.commitIndex);
    }
    if (view.highWatermark() < last.highWatermark) {
      broken(
          "G4", "commit never falls", id, view, "high watermark fell from " + last.highWatermark);
    }
    if (view.appliedIndex() > view.commitIndex() || view.commitIndex() > view.lastIndex()) {
      broken("G4", "applied <= commit <= last", id, view, "out of order");
    }
    if (view.durableIndex() > view.lastIndex()) {
      broken("G1", "durable <= last", id, view, "out of order");
    }
    checkOwnTerm(broker, view, last);
    members.check(broker, ledger(view.groupId()), last.view, view);
    last.term = view.term();
    last.commitIndex = view.commitIndex();
    last.highWatermark = view.highWatermark();
    if (view.role() == Role.LEADER) {
      checkLeader(broker, view, last.view);
    }
    checkCommitted(broker, view, last);
    if (view.appliedIndex() != last.view.appliedIndex()) {
      last.queues =
          queues.check(
              broker,
              view,
              view.firstIndex() == last.view.firstIndex() && last.view.appliedIndex() > 0
                  ? last.queues
                  : null);
    }
  }

  /** A leader counts replicas for entries of its own term only (Raft, section 5.4.2, figure 8). */
  private void checkOwnTerm(BrokerWatch broker, GroupView view, Seen last) {
    boolean leads = view.role() == Role.LEADER && last.view.role() == Role.LEADER;
    if (!leads || view.term() != last.view.term() || view.commitIndex() <= last.commitIndex) {
      return;
    }
    Entry entry = broker.entry(view, view.commitIndex());
    if (entry != null && entry.term() != view.term()) {
      broken(
          "G1",
          "a leader commits by an entry of its own term",
          broker.id(),
          view,
          "committed " + entry);
    }
  }

  private void checkLeader(BrokerWatch broker, GroupView view, GroupView before) {
    GroupLedger ledger = ledger(view.groupId());
    Integer other = ledger.leaders.putIfAbsent(view.term(), view.selfId());
    if (other != null && other != view.selfId()) {
      broken(
          "G2",
          "one leader per term",
          broker.id(),
          view,
          "replica " + ReplicaId.show(other) + " led in this term");
    } else if (other == null) {
      members.elected(broker, ledger, before, view);
    }
    long top = ledger.committedBy(view.term());
    if (view.lastIndex() < top) {
      broken(
          "G1",
          "a leader has all that is committed",
          broker.id(),
          view,
          "index " + top + " is committed");
    }
  }

  private void checkCommitted(BrokerWatch broker, GroupView view, Seen last) {
    GroupLedger ledger = ledger(view.groupId());
    // What was cut was committed, so some replica has shown it; else it is waited for.
    last.checkedIndex =
        Math.max(last.checkedIndex, Math.min(view.firstIndex() - 1, ledger.committed()));
    // The configuration may have changed in the very turn that committed under the one before.
    last.configs.add(last.view.config());
    last.configs.add(view.config());
    while (last.checkedIndex < view.commitIndex()) {
      long index = last.checkedIndex + 1;
      Entry entry = broker.entry(view, index);
      if (entry == null) {
        return;
      }
      if (index <= ledger.committed()) {
        checkSame(broker, view, ledger, entry);
      } else {
        commit(broker, view, entry, configsFor(view.groupId(), last));
      }
      last.checkedIndex = index;
    }
    last.configs.clear();
    if (view.commitIndex() <= ledger.committed()
        && view.highWatermark() != ledger.committedNextOffset(view.commitIndex())) {
      broken(
          "G3",
          "high watermark is the offset after the commit index",
          broker.id(),
          view,
          "should be " + ledger.committedNextOffset(view.commitIndex()));
    }
  }

  /**
   * The configurations that may have decided a commit. The leader uses the newest one in its log,
   * which a follower may not have yet.
   */
  private Set<GroupConfig> configsFor(long groupId, Seen of) {
    Set<GroupConfig> configs = new LinkedHashSet<>(of.configs);
    for (Map<Long, Seen> shown : seen.values()) {
      Seen other = shown.get(groupId);
      if (other != null && other.view.role() == Role.LEADER) {
        configs.addAll(other.configs);
        configs.add(other.view.config());
      }
    }
    return configs;
  }

  private void checkSame(BrokerWatch broker, GroupView view, GroupLedger ledger, Entry entry) {
    Known known = ledger.known(entry.term(), entry.index());
    if (ledger.committedTerm(entry.index()) != entry.term()
        || known == null
        || !known.matches(entry)) {
      broken(
          "G2",
          "committed entries are the same everywhere",
          broker.id(),
          view,
          "has " + entry + ", term " + ledger.committedTerm(entry.index()) + " was committed");
    }
  }

  private void commit(BrokerWatch broker, GroupView view, Entry entry, Set<GroupConfig> configs) {
    GroupLedger ledger = ledger(view.groupId());
    long before = ledger.committedNextOffset(entry.index() - 1);
    long records = entry.nextOffset() - before;
    Ledgers.GroupFacts group = ledgers.facts(view.groupId());
    boolean holdsRecords = group != null && group.isPartition() && entry.kind() == EntryKind.DATA;
    long expected =
        holdsRecords
            ? recordsIn(entry, before, broker, view)
            : entry.kind() == EntryKind.DATA ? records : SegmentLedger.adoptedBy(entry, before);
    if (records != expected) {
      broken(
          "G3",
          "offsets are dense",
          broker.id(),
          view,
          entry + " goes from offset " + before + " to " + entry.nextOffset());
    }
    Known known = ledger.known(entry.term(), entry.index());
    // A control entry may allow the deletion of files, so it is synced on every topic.
    long holders =
        known == null ? 0 : entry.kind() == EntryKind.CONTROL ? known.synced : mask(ledger, known);
    boolean held =
        configs.stream().anyMatch(config -> isHeld(ledger, config, holders))
            || isHeld(ledger, ledger.newestConfig, holders);
    if (group != null && !held) {
      broken(
          "G1",
          "committed only what a majority holds",
          broker.id(),
          view,
          entry + " is on the disks of " + ledger.replicasIn(holders));
    }
    if (rolls && view.groupId() >= MetadataImage.FIRST_PARTITION_RAFT_GROUP) {
      segments
          .of(view.groupId())
          .commit(
              entry,
              ledger.committedConfigIndex == 0 ? ledger.committedConfig : GroupConfig.UNKNOWN);
    }
    ledger.commit(entry, view.term());
    commitListeners.forEach(listener -> listener.accept(view.groupId(), entry));
  }

  private long recordsIn(Entry entry, long before, BrokerWatch broker, GroupView view) {
    StoredBatches.Stored batch = StoredBatches.read(entry.payload());
    if (batch.fromOffset() != before || batch.firstOffset() < before) {
      broken(
          "G3",
          "offsets are dense",
          broker.id(),
          view,
          entry + " says it begins at " + batch.firstOffset() + ", should be " + before);
    }
    // Only a mirror may leave gaps.
    return batch.mirrored() == null ? batch.count() : batch.nextOffset() - before;
  }

  /** Tells a workload of each entry when it is first committed, with its Raft group. */
  public void onCommit(BiConsumer<Long, Entry> listener) {
    commitListeners.add(listener);
  }

  private boolean isHeld(GroupLedger ledger, GroupConfig config, long mask) {
    return hasMajority(ledger, config.voters(), mask)
        && (!config.isJoint() || hasMajority(ledger, config.outgoing(), mask));
  }

  private static boolean hasMajority(GroupLedger ledger, List<Integer> replicaIds, long mask) {
    int holders = 0;
    for (int replica : replicaIds) {
      holders += (mask & ledger.bit(replica)) != 0 ? 1 : 0;
    }
    return holders > replicaIds.size() / 2;
  }

  private long mask(GroupLedger ledger, Known known) {
    Ledgers.GroupFacts group = ledgers.facts(ledger.groupId);
    return group != null && group.synced() ? known.synced : known.written;
  }

  // ---- disks and messages, see DurabilityChecks

  /** An entry was written to a broker's disk. */
  public void wrote(int replicaId, long groupId, Entry entry, long prevTerm) {
    if (!hasEnded) {
      promises.wrote(replicaId, groupId, entry, prevTerm);
    }
  }

  /** An entry on a broker's disk is safe from a power loss from now on. */
  public void synced(int replicaId, long groupId, long term, long index) {
    if (!hasEnded) {
      promises.synced(replicaId, groupId, term, index);
    }
  }

  /** A broker truncated an entry on its disk. */
  public void truncated(int replicaId, long groupId, long term, long index) {
    if (!hasEnded) {
      promises.truncated(replicaId, groupId, term, index);
    }
  }

  /** A power loss took an entry that was not synced. */
  public void lost(int replicaId, long groupId, long term, long index) {
    if (!hasEnded) {
      promises.lost(replicaId, groupId, term, index);
    }
  }

  /** A replica has begun on the disk with this incarnation. */
  public void created(long groupId, int replicaId, String incarnation) {
    if (!hasEnded) {
      members.created(ledger(groupId), replicaId, incarnation);
    }
  }

  /** A replica was deliberately deleted from its disk. */
  public void destroyed(long groupId, int replicaId) {
    if (!hasEnded) {
      members.destroyed(ledger(groupId), replicaId);
    }
  }

  /** Checks that the votes and acknowledgements in an outgoing batch are durable. */
  public void sent(BrokerWatch broker, PeerBatch batch) {
    if (!hasEnded) {
      promises.sent(broker, batch);
    }
  }

  // ---- clients and metadata

  /**
   * Checks that acknowledged records are committed. The entry may be unobservable if a tiny cache
   * evicted it and the leader's disk lags its followers'. The check then repeats when the ledger
   * catches up, and at the end.
   */
  public void acknowledged(long groupId, String where, long firstOffset, int records) {
    GroupLedger ledger = ledger(groupId);
    long nextOffset = firstOffset + records;
    if (ledger.committedNextOffset(ledger.committed()) >= nextOffset) {
      return;
    }
    if (mayLag) {
      unseen.add(new Acknowledged(groupId, where, nextOffset));
    } else {
      notCommitted(new Acknowledged(groupId, where, nextOffset));
    }
  }

  private void notCommitted(Acknowledged acked) {
    GroupLedger ledger = ledger(acked.groupId());
    violations.add(
        "G1",
        "acknowledged is committed",
        acked.where()
            + ": records up to offset "
            + (acked.nextOffset() - 1)
            + " were acknowledged, committed are "
            + ledger.committedNextOffset(ledger.committed()));
  }

  /**
   * Checks on a converged cluster that everything acknowledged is committed.
   *
   * @param exists whether a group has not been deleted since
   */
  public void rests(LongPredicate exists) {
    for (Acknowledged acked : unseen) {
      GroupLedger ledger = ledger(acked.groupId());
      if (exists.test(acked.groupId())
          && ledger.committedNextOffset(ledger.committed()) < acked.nextOffset()) {
        notCommitted(acked);
      }
    }
    unseen.clear();
  }

  /** A broker applied metadata, or restored them from a checkpoint. */
  public void imageApplied(int brokerId, MetadataImage image) {
    images.applied(brokerId, image);
  }

  /** Marks a Raft group as deleted, so that removing its data is no violation. */
  public void deleted(long groupId) {
    members.deleted(groupId);
  }

  /** The metadata records that a Raft group reached the target membership of this revision. */
  public void settled(long groupId, long targetRevision) {
    members.settled(ledger(groupId), targetRevision);
  }

  /** The metadata of this revision removed a broker. */
  public void removed(long revision, int brokerId, String incarnation) {
    members.removed(revision, brokerId, incarnation);
  }

  /** This metadata revision registered a new broker. */
  public void registered(long revision, int brokerId, String incarnation) {
    members.registered(revision, brokerId, incarnation);
  }

  /** The newest configuration of a group that is known to be committed; null if none is. */
  public ConfigHistory.@Nullable Placed committedConfig(long groupId) {
    GroupLedger ledger = ledger(groupId);
    return ledger.committedConfigIndex < 0
        ? null
        : new ConfigHistory.Placed(ledger.committedConfigIndex, ledger.committedConfig);
  }

  /** The last committed index that any replica has shown; 0 after {@link #end}. */
  public long committed(long groupId) {
    return hasEnded ? 0 : ledger(groupId).committed();
  }

  /** The record offset after the last committed entry. */
  public long committedOffset(long groupId) {
    GroupLedger ledger = ledger(groupId);
    return ledger.committedNextOffset(ledger.committed());
  }

  private void broken(String guarantee, String rule, int broker, GroupView view, String what) {
    violations.add(guarantee, rule, "broker " + broker + ", " + view + ": " + what);
  }
}
