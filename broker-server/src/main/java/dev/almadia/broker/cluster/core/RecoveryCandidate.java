// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.v1.CandidateState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;

/**
 * A replica on a running broker, as an unsafe recovery sees it. Pure.
 *
 * @param config members that it knows; without voters if it never heard of them, or does not run
 */
public record RecoveryCandidate(int replicaId, GroupConfig config, ReplicaReport report) {
  /** The newer log is the better one, whatever its state. That only decides between equal logs. */
  static final Comparator<RecoveryCandidate> BEST_LAST =
      Comparator.comparing(RecoveryCandidate::report, OtherCopies.BY_LOG)
          .thenComparing(RecoveryCandidate::isMember)
          .thenComparing(one -> !one.report().getBlocked())
          .thenComparing(one -> one.report().getDamageCount() == 0)
          .thenComparing(RecoveryCandidate::isUsable)
          .thenComparingInt(one -> -one.replicaId());

  /** All replicas of a Raft group in the reports, by broker. */
  static List<RecoveryCandidate> of(LostDisks disks, long raftGroupId) {
    List<RecoveryCandidate> all = new ArrayList<>();
    for (var held : new TreeMap<>(disks.reports()).entrySet()) {
      int broker = held.getKey();
      ReplicaReport report = held.getValue().get(raftGroupId);
      if (report != null && !report.getConfig().isEmpty()) {
        all.add(
            new RecoveryCandidate(
                ReplicaId.of(broker, report.getLife()),
                GroupConfigCodec.decode(report.getConfig().toByteArray()),
                report));
      } else if (report != null && disks.replicaOn(raftGroupId, broker) != 0) {
        // Its own life may be unreadable.
        all.add(
            new RecoveryCandidate(
                disks.replicaOn(raftGroupId, broker), GroupConfig.UNKNOWN, report));
      }
    }
    return all;
  }

  public int brokerId() {
    return ReplicaId.broker(replicaId);
  }

  /** The offset after its last record. It is at least the high watermark. */
  public long endOffset() {
    return Math.max(report.getEndOffset(), report.getHighWatermark());
  }

  public CandidateState state() {
    if (!hasStarted()) {
      return CandidateState.CANDIDATE_STATE_NOT_STARTED;
    }
    if (report.getHeld()) {
      return CandidateState.CANDIDATE_STATE_REPAIRED;
    }
    if (!isUsable() || report.getDamageCount() > 0) {
      return CandidateState.CANDIDATE_STATE_DAMAGED;
    }
    return isMember()
        ? CandidateState.CANDIDATE_STATE_INTACT
        : CandidateState.CANDIDATE_STATE_PARTIAL;
  }

  boolean hasStarted() {
    return !report.getConfig().isEmpty();
  }

  /** Whether it can go on as a voter, with or without damaged ranges. */
  boolean isUsable() {
    return hasStarted() && report.getProblem().isEmpty();
  }

  boolean isMember() {
    return config.has(replicaId);
  }

  /** The first index of its log that a better one may not have; beyond its end if there is none. */
  long firstIndexNotIn(RecoveryCandidate better) {
    return report.getLastTerm() == better.report.getLastTerm()
        ? better.report.getLastIndex() + 1
        : better.report.getCommitIndex() + 1;
  }
}
