// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.raft.core.config.QuorumMath;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.v1.DamagedRange;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What is left of a Raft group without one broker's replica, by the brokers' reports. A broker that
 * has not answered counts as having nothing. Pure.
 */
public final class OtherCopies {
  /** Orders logs as an election does. */
  static final Comparator<ReplicaReport> BY_LOG =
      Comparator.comparingLong(ReplicaReport::getLastTerm)
          .thenComparingLong(ReplicaReport::getLastIndex);

  private final long raftGroupId;
  private final @Nullable ReplicaReport own;

  /** The other replicas that vote, by id. */
  private final SortedMap<Integer, ReplicaReport> voting = new TreeMap<>();

  /** The members in the newest of their logs. */
  private final GroupConfig config;

  /**
   * Sorts the reports.
   *
   * @param without the broker whose replica does not count; 0 for none
   * @param reports by broker and Raft group
   */
  public OtherCopies(
      long raftGroupId, int without, Map<Integer, Map<Long, ReplicaReport>> reports) {
    this.raftGroupId = raftGroupId;
    this.own = reports.getOrDefault(without, Map.of()).get(raftGroupId);
    for (var held : reports.entrySet()) {
      ReplicaReport report = held.getValue().get(raftGroupId);
      if (held.getKey() != without && report != null && votes(report)) {
        voting.put(ReplicaId.of(held.getKey(), report.getLife()), report);
      }
    }
    this.config =
        voting.values().stream()
            .sorted(BY_LOG.reversed())
            .map(report -> GroupConfigCodec.decode(report.getConfig().toByteArray()))
            .filter(known -> !known.voters().isEmpty())
            .findFirst()
            .orElse(GroupConfig.UNKNOWN);
  }

  /** Whether the replica runs and takes part in its Raft group, damaged or not. */
  static boolean votes(ReplicaReport report) {
    return !report.getConfig().isEmpty() && !report.getHeld() && !report.getNewerVersion();
  }

  private static boolean hasIntactLog(ReplicaReport report) {
    return report.getProblem().isEmpty()
        && report.getDamageList().stream().allMatch(range -> range.getFirstIndex() == 0);
  }

  /** Whether the replica that does not count is known to vote. */
  public boolean isOwnVoting() {
    return own != null && votes(own);
  }

  /** Whether usable replicas are a majority, and one of them has a whole log. */
  boolean suffice() {
    return isQuorum(report -> report.getProblem().isEmpty()) && wholeVoters().findAny().isPresent();
  }

  /** A voter that lags behind an entry which the others cannot read may never get it. */
  private Stream<Integer> wholeVoters() {
    long damagedIndex =
        voting.values().stream()
            .flatMap(report -> report.getDamageList().stream())
            .mapToLong(DamagedRange::getLastIndex)
            .max()
            .orElse(0);
    long neededIndex = Math.min(damagedIndex, lastIndex());
    return voting.keySet().stream()
        .filter(id -> isVoter(id) && hasIntactLog(reportOf(id)))
        .filter(id -> reportOf(id).getLastIndex() >= neededIndex);
  }

  /**
   * The voters that know of no damage, so that a read of any one of them can prove that nothing
   * would be lost. There are none without a majority.
   *
   * <p>A voting replica of the metadata is destroyed before its Raft group has removed it. Two of
   * them must not rely on each other's votes, so their majority must be intact.
   *
   * @return replica ids, the one that knows most entries to be committed first
   */
  public List<Integer> witnesses() {
    boolean losesVote = raftGroupId == MetadataImage.METADATA_GROUP && (own == null || votes(own));
    if (!isQuorum(report -> !losesVote || hasIntactLog(report))) {
      return List.of();
    }
    return wholeVoters()
        .filter(id -> reportOf(id).getSegments().getMissing() == 0)
        .sorted(Comparator.comparingLong(id -> -reportOf(id).getCommitIndex()))
        .toList();
  }

  /** The end of the newest log. If the others are a majority, no later entry is committed. */
  public long lastIndex() {
    return voting.values().stream().max(BY_LOG).map(ReplicaReport::getLastIndex).orElse(0L);
  }

  /** The brokers whose votes count, including those that have not answered. */
  public List<Integer> voterBrokers() {
    return Stream.concat(config.voters().stream(), config.outgoing().stream())
        .map(ReplicaId::broker)
        .toList();
  }

  /** The report of one of the {@link #witnesses}. */
  public ReplicaReport reportOf(int replicaId) {
    return Objects.requireNonNull(voting.get(replicaId));
  }

  private boolean isVoter(int replicaId) {
    return config.voters().contains(replicaId) || config.outgoing().contains(replicaId);
  }

  private boolean isQuorum(Predicate<ReplicaReport> counts) {
    return !config.voters().isEmpty()
        && new QuorumMath(config)
            .isQuorum(id -> voting.containsKey(id) && counts.test(reportOf(id)));
  }
}
