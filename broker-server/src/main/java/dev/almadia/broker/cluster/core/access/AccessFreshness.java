// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.access;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Decides when a broker may no longer serve clients with the permissions that it has. Pure; one
 * thread at a time.
 *
 * <p>A broker is <i>behind</i> if it still lacks a change of access {@link #BEHIND_MS} after a peer
 * told of it. It is <i>isolated</i> if it has heard no peer for {@link #SILENT_MS}, while the
 * others could change access without it. No rule asks for a metadata leader, so brokers that hear
 * each other keep serving without one.
 *
 * <p>The time to catch up only spares clients an interruption. A broker that is starting or
 * refusing has no clients, and gets no such time. Otherwise each restart or reconnection would let
 * a revoked client in again.
 */
public final class AccessFreshness {
  /** Several elections fit into this time, so a failover of the metadata stops no client. */
  public static final long BEHIND_MS = 10_000;

  /** A short network fault, or a quick restart of all other brokers, stops no client. */
  public static final long SILENT_MS = 60_000;

  /** With fewer, the loss of one broker would stop the other. */
  private static final int BROKERS_MIN = 3;

  /**
   * What a broker knows in one turn.
   *
   * @param revision of its metadata
   * @param toldRevision the newest revision of enforced permissions that a peer has told of
   * @param hasHeardPeer whether any peer has sent anything since the last turn
   * @param isReplayed whether it has replayed its metadata since it started
   * @param isEnforced whether its own metadata enforces security
   * @param brokers the size of the cluster
   * @param isNeededVoter whether the metadata commits nothing without it, as after an unsafe
   *     recovery
   */
  public record Facts(
      long revision,
      long toldRevision,
      boolean hasHeardPeer,
      boolean isReplayed,
      boolean isEnforced,
      int brokers,
      boolean isNeededVoter) {}

  /**
   * The result of a turn.
   *
   * @param dueRevision the broker must have this revision to serve
   */
  public record Verdict(long dueRevision, boolean isIsolated) {
    /** Nothing is known against the broker's permissions. */
    public static final Verdict NONE = new Verdict(0, false);

    /**
     * Whether a broker with this revision of the metadata is behind. An unsafe recovery skips
     * revisions, so it also passes those that it has lost.
     */
    public boolean isBehind(long revision) {
      return revision < dueRevision;
    }

    /** Whether a broker with this revision of the metadata must refuse clients. */
    public boolean isOutdated(long revision) {
      return isIsolated || isBehind(revision);
    }
  }

  private record Told(long revision, long atMs) {}

  /** The revisions that are not due yet, oldest first. Each turn adds at most one. */
  private final Deque<Told> pending = new ArrayDeque<>();

  private long toldRevision;
  private long heardAtMs;
  private Verdict verdict = Verdict.NONE;

  /** Begins at this time of a monotonic clock. */
  public AccessFreshness(long nowMs) {
    heardAtMs = nowMs;
  }

  /** Takes the facts of a turn. */
  public Verdict turn(long nowMs, Facts facts) {
    if (facts.toldRevision() > toldRevision) {
      toldRevision = facts.toldRevision();
      pending.add(new Told(toldRevision, nowMs));
    }
    boolean isServing = facts.isReplayed() && !verdict.isOutdated(facts.revision());
    long dueRevision = verdict.dueRevision();
    while (!pending.isEmpty() && (!isServing || nowMs - pending.element().atMs() >= BEHIND_MS)) {
      dueRevision = pending.remove().revision();
    }
    boolean needsPeer =
        facts.isEnforced() && facts.brokers() >= BROKERS_MIN && !facts.isNeededVoter();
    if (facts.hasHeardPeer() || !needsPeer) {
      heardAtMs = nowMs;
    }
    verdict = new Verdict(dueRevision, nowMs - heardAtMs >= SILENT_MS);
    return verdict;
  }
}
