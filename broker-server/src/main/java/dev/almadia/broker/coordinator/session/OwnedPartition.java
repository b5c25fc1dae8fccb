// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.session;

import dev.almadia.broker.coordinator.core.Credit;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.MemberPartition;
import dev.almadia.v1.RevokeReason;
import dev.almadia.v1.WaitReason;
import io.grpc.Context;
import org.jspecify.annotations.Nullable;

/**
 * A partition that the member has, from when the coordinator gave it until it is let go or taken
 * away. Holds what is known and changes nothing outside. In the session's synchronization context.
 *
 * <pre>
 *   STARTING  its start is looked for and committed; the client does not know of it
 *   READING   assigned: records are sent
 *   REVOKING  to go to another member: no more records, the client finishes what it has
 *   LET_GO    nothing of it counts any more here; the coordinator is being told
 *
 *   STARTING -> READING -> REVOKING -> LET_GO, and any -> LET_GO
 * </pre>
 */
final class OwnedPartition {
  /** See {@link OwnedPartition}. */
  enum Phase {
    STARTING,
    READING,
    REVOKING,
    LET_GO
  }

  private static final long NONE = -1;

  private final long sessionId;
  private final GroupSource source;
  private Phase phase = Phase.STARTING;

  // Offsets.
  private long nextOffset;
  private long passedFrom;
  private long highWatermark;
  private boolean endKnown;
  private long commitMax;
  private long committedOffset;
  private long deliveredOffset;
  private final FilteredGaps gaps = new FilteredGaps();
  private long heldSinceNanos;

  // What is being read. Another place to read from is another round: older answers do not count.
  private int round;
  private boolean busy;
  private Context.@Nullable CancellableContext reading;
  private @Nullable HeldBatches held;
  private HeldBatches.@Nullable Piece promised;

  // What stands in the way.
  private boolean paused;
  private boolean stuck;
  private boolean seeking;
  private long soughtOffset = NONE;
  private boolean failing;
  private long failingSinceNanos;
  private final Credit credit = new Credit();

  // Revocation.
  private RevokeReason revokeReason = RevokeReason.REVOKE_REASON_UNSPECIFIED;
  private long revokeUntilNanos;
  private boolean told;
  private boolean lost;

  // What was said last, to the client and to the coordinator.
  private WaitReason saidReason = WaitReason.WAIT_REASON_UNSPECIFIED;
  private long saidNanos;
  private long reportedOffset = -1;
  private WaitReason reportedReason = WaitReason.WAIT_REASON_UNSPECIFIED;

  OwnedPartition(MemberPartition given, boolean paused) {
    this.sessionId = given.getPartitionSessionId();
    this.source = given.getSource();
    this.paused = paused;
  }

  long sessionId() {
    return sessionId;
  }

  GroupSource source() {
    return source;
  }

  Phase phase() {
    return phase;
  }

  boolean is(Phase wanted) {
    return phase == wanted;
  }

  private void turnTo(Phase next) {
    if (next.compareTo(phase) <= 0 || (next == Phase.REVOKING && phase != Phase.READING)) {
      throw new IllegalStateException(
          "partition session " + sessionId + ": " + phase + " to " + next);
    }
    phase = next;
  }

  /**
   * Its start is committed: it is the client's now.
   *
   * @param end of what is readable, about
   */
  void assign(long startOffset, long end, long nowNanos) {
    turnTo(Phase.READING);
    nextOffset = startOffset;
    passedFrom = startOffset;
    committedOffset = startOffset;
    deliveredOffset = startOffset;
    commitMax = startOffset;
    highWatermark = end;
    saidNanos = nowNanos;
  }

  /** The client is to let it go until then. */
  void revoke(RevokeReason reason, long untilNanos) {
    turnTo(Phase.REVOKING);
    revokeReason = reason;
    revokeUntilNanos = untilNanos;
  }

  RevokeReason revokeReason() {
    return revokeReason;
  }

  long revokeUntilNanos() {
    return revokeUntilNanos;
  }

  /**
   * Nothing more is done with it.
   *
   * @param tellClient the client knows of it, and so has to hear that it is gone
   * @param lostNow the client had not let it go
   */
  void letGo(boolean tellClient, boolean lostNow, RevokeReason reason) {
    turnTo(Phase.LET_GO);
    told = tellClient;
    lost = lostNow;
    revokeReason = reason;
  }

  /** Whether the client has to hear that it is gone. */
  boolean isTold() {
    return told;
  }

  boolean isLost() {
    return lost;
  }

  // ---- offsets

  /** Next offset to be sent. */
  long nextOffset() {
    return nextOffset;
  }

  long highWatermark() {
    return highWatermark;
  }

  /** What may be committed at most: what was sent, or where the client went itself. */
  long commitMax() {
    return commitMax;
  }

  /** Reads on from there. */
  void goTo(long offset) {
    nextOffset = offset;
    passedFrom = offset;
    commitMax = Math.max(commitMax, offset);
  }

  /** Reads on from there; nothing before it is for the client. */
  void pass(long offset) {
    long from = passedFrom;
    goTo(Math.max(nextOffset, offset));
    passedFrom = from;
  }

  /**
   * Whether all that the client got is committed, and behind it there was nothing for it up to
   * {@link #nextOffset}: that can be committed without it.
   */
  boolean hasPassedMore() {
    return phase == Phase.READING && committedOffset >= passedFrom && committedOffset < nextOffset;
  }

  /** What its leader says is readable. */
  void sawEnd(long end) {
    endKnown = true;
    highWatermark = Math.max(highWatermark, end);
  }

  /** The records of a piece are the client's. */
  void delivered(HeldBatches.Piece piece, long nowNanos) {
    if (!holdsRecords()) {
      heldSinceNanos = nowNanos;
    }
    goTo(piece.nextOffset());
    gaps.add(piece);
    deliveredOffset = Math.max(deliveredOffset, piece.nextOffset());
    saidNanos = nowNanos;
    if (!isCaughtUp()) {
      saidReason = WaitReason.WAIT_REASON_UNSPECIFIED;
    }
  }

  /** What the client has processed if it has processed all before this offset. */
  long toCommit(long offset) {
    return gaps.committed(offset);
  }

  void committed(long offset) {
    committedOffset = Math.max(committedOffset, offset);
  }

  /** Whether the client has records that it has not committed. */
  boolean holdsRecords() {
    return deliveredOffset > committedOffset;
  }

  /** Since when it holds records without a break. */
  long heldSinceNanos() {
    return heldSinceNanos;
  }

  boolean isCaughtUp() {
    return endKnown && nextOffset >= highWatermark;
  }

  // ---- reading

  /** Whether the next fetch may start, as far as this partition is concerned. */
  boolean wantsRecords() {
    return maySend() && !busy && held == null;
  }

  /** Whether records of it may be sent, as far as this partition is concerned. */
  boolean maySend() {
    return phase == Phase.READING
        && promised == null
        && !paused
        && !stuck
        && !seeking
        && (!credit.isGranted() || credit.isOpen());
  }

  /** A fetch begins, or a pause before the next one. */
  void busy() {
    busy = true;
  }

  void idle() {
    busy = false;
  }

  boolean isBusy() {
    return busy;
  }

  int round() {
    return round;
  }

  /** Ends what is being read: whatever it brings does not count. */
  void restart() {
    round++;
    held = null;
    Context.CancellableContext before = reading;
    reading = null;
    if (before != null) {
      before.cancel(null);
    }
  }

  /** In which its fetches run, so that {@link #restart} ends them. */
  Context reading(Context call) {
    Context.CancellableContext present = reading;
    if (present == null) {
      present = call.withCancellation();
      reading = present;
    }
    return present;
  }

  @Nullable HeldBatches held() {
    return held;
  }

  void hold(@Nullable HeldBatches batches) {
    held = batches;
  }

  /** Records whose end is being committed, or is: they are sent whatever comes, or never. */
  HeldBatches.@Nullable Piece promised() {
    return promised;
  }

  void promise(HeldBatches.@Nullable Piece piece) {
    promised = piece;
  }

  // ---- what stands in the way

  boolean isPaused() {
    return paused;
  }

  void pause(boolean now) {
    paused = now;
  }

  /** It cannot be read on until the client seeks. */
  void stick() {
    stuck = true;
    seeking = false;
  }

  /** The client wants to go elsewhere, and where that is has to be found. */
  void seek() {
    restart();
    stuck = false;
    seeking = true;
    soughtOffset = NONE;
    failing = false;
  }

  /** That is where the client wants to go. */
  void sought(long offset) {
    soughtOffset = offset;
  }

  /** Goes there, if that is known and nothing promised has to be sent first. */
  boolean maybeArrive() {
    if (soughtOffset == NONE || promised != null || phase != Phase.READING) {
      return false;
    }
    goTo(soughtOffset);
    gaps.forget();
    soughtOffset = NONE;
    seeking = false;
    return true;
  }

  /** It could not be read. Returns for how long that has been so, in nanoseconds. */
  long failed(long nowNanos) {
    if (!failing) {
      failing = true;
      failingSinceNanos = nowNanos;
    }
    return nowNanos - failingSinceNanos;
  }

  void worked() {
    failing = false;
  }

  /** Whether it is not known where to read on, or reads fail. */
  boolean cannotBeRead() {
    return failing || stuck || seeking;
  }

  /** What the client allows for this partition alone; counts only if it ever granted some. */
  Credit credit() {
    return credit;
  }

  // ---- what was said

  WaitReason saidReason() {
    return saidReason;
  }

  long saidNanos() {
    return saidNanos;
  }

  void said(WaitReason reason, long nowNanos) {
    saidReason = reason;
    saidNanos = nowNanos;
  }

  /** Whether the coordinator does not know this yet; it does from now on. */
  boolean isNews(WaitReason reason) {
    boolean isNews = reportedOffset != nextOffset || reportedReason != reason;
    reportedOffset = nextOffset;
    reportedReason = reason;
    return isNews;
  }

  void forgetReport() {
    reportedOffset = -1;
  }
}
