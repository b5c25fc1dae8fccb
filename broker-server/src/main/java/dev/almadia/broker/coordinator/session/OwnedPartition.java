// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.session;

import dev.almadia.broker.coordinator.core.Credit;
import dev.almadia.broker.coordinator.core.HeldRecords;
import dev.almadia.broker.coordinator.core.NeededDeletes;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.read.PartitionPoller;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.MemberPartition;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.v1.DirectRead;
import dev.almadia.v1.RevokeReason;
import dev.almadia.v1.WaitReason;
import org.jspecify.annotations.Nullable;

/**
 * The state of one partition of a member, from its assignment until it is released or lost. Stream
 * executor only.
 *
 * <pre>
 *   STARTING  the start offset is being resolved and committed; the client is not told yet
 *   READING   records are sent
 *   REVOKING  no more records are sent; the client finishes those that it has
 *   RELEASED  the ownership has ended; the coordinator is being told
 *
 *   STARTING -> READING -> REVOKING -> RELEASED, and any -> RELEASED
 * </pre>
 */
final class OwnedPartition {
  /** See {@link OwnedPartition}. */
  enum Phase {
    STARTING,
    READING,
    REVOKING,
    RELEASED
  }

  private static final long NONE = -1;

  private final long sessionId;
  private final GroupSource source;
  private Phase phase = Phase.STARTING;

  // Offsets.
  private long nextOffset; // next offset to send
  private long skippedFrom; // no records for the client lie between this offset and nextOffset
  private long highWatermark; // never falls; an estimate until endKnown
  private boolean endKnown; // the leader has reported a high watermark
  private long commitMax; // highest nextOffset so far, by delivery or seek
  private long committedOffset; // highest commit that the coordinator confirmed
  private long rereadFrom = Long.MAX_VALUE; // target of a seek since the last transaction
  private long countedOffset; // highest offset that the client named in a committed transaction
  private final FilteredGaps gaps = new FilteredGaps();
  private final HeldRecords held = new HeldRecords();
  private final NeededDeletes deletes;

  // Reading.
  private final PartitionPoller poller;
  private int round; // rises with each restart; an older seek's result is ignored
  private @Nullable BufferedBatches buffered; // read and unsent; never empty
  private BufferedBatches.@Nullable Piece promised; // at most once: commit begun, not sent yet
  private int servedBy; // broker of the last read; 0 before it
  private boolean direct; // the client reads it from its leader, until it seeks
  private boolean directFull; // direct: the client has no room for more

  // Obstacles to delivery.
  private boolean paused; // by the client
  private boolean halted; // by an error, until the client seeks
  private long haltedNanos; // when that error came
  private boolean givenBack; // for good; a late copy of the give-back must meet no newer commit
  private boolean seeking; // a seek has begun and is not complete
  private long seekOffset = NONE; // target of that seek, once resolved
  private final Credit credit = new Credit();

  // Revocation.
  private RevokeReason revokeReason = RevokeReason.REVOKE_REASON_UNSPECIFIED;
  private long revokeBeganNanos; // REVOKING: no records were sent after this
  private long revokeUntilNanos; // REVOKING: the client's deadline
  private boolean told; // RELEASED: the client knew the partition
  private boolean lost; // RELEASED: the client did not release it itself

  // The last message to the client.
  private WaitReason sentReason = WaitReason.WAIT_REASON_UNSPECIFIED;
  private long sentNanos;

  // The last report to the coordinator.
  private long reportedOffset = -1; // -1 forces a new report
  private WaitReason reportedReason = WaitReason.WAIT_REASON_UNSPECIFIED;

  OwnedPartition(
      MemberPartition given, PartitionPoller poller, NeededDeletes deletes, boolean paused) {
    this.deletes = deletes;
    this.poller = poller;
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

  private void transitionTo(Phase next) {
    if (next.compareTo(phase) <= 0 || (next == Phase.REVOKING && phase != Phase.READING)) {
      throw new IllegalStateException(
          "partition session " + sessionId + ": " + phase + " to " + next);
    }
    phase = next;
  }

  /**
   * Hands the partition to the client; its start offset is committed.
   *
   * @param end an estimate of the high watermark
   */
  void assign(long startOffset, long end, long nowNanos) {
    transitionTo(Phase.READING);
    nextOffset = startOffset;
    skippedFrom = startOffset;
    committedOffset = startOffset;
    countedOffset = startOffset;
    held.committed(startOffset, nowNanos);
    commitMax = startOffset;
    highWatermark = end;
    sentNanos = nowNanos;
  }

  /** Starts a revocation; the client must release the partition by the deadline. */
  void revoke(RevokeReason reason, long nowNanos, long untilNanos) {
    transitionTo(Phase.REVOKING);
    revokeReason = reason;
    revokeBeganNanos = nowNanos;
    revokeUntilNanos = untilNanos;
  }

  /** Whether a message that was sent at this time precedes the revocation in the stream. */
  boolean isRevokedAfter(long sentNanos) {
    return revokeBeganNanos - sentNanos >= 0;
  }

  void extendRevocation(long untilNanos) {
    revokeUntilNanos = untilNanos;
  }

  RevokeReason revokeReason() {
    return revokeReason;
  }

  long revokeUntilNanos() {
    return revokeUntilNanos;
  }

  /**
   * Ends the ownership.
   *
   * @param tellClient the client knows the partition and must get {@code revoked}
   * @param lostNow the client did not release it
   */
  void release(boolean tellClient, boolean lostNow, RevokeReason reason) {
    transitionTo(Phase.RELEASED);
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

  /** The highest offset that the client may commit. */
  long commitMax() {
    return commitMax;
  }

  /** Sets the next offset to send. */
  void moveTo(long offset) {
    nextOffset = offset;
    skippedFrom = offset;
    commitMax = Math.max(commitMax, offset);
  }

  /** Advances over a range that holds no records for the client. */
  void skipTo(long offset) {
    long from = skippedFrom;
    moveTo(Math.max(nextOffset, offset));
    skippedFrom = from;
  }

  /**
   * Whether all delivered records are committed and a skipped range follows them. The broker can
   * then commit {@link #nextOffset} itself.
   */
  boolean canCommitSkipped() {
    return phase == Phase.READING
        && !givenBack
        && committedOffset >= skippedFrom
        && committedOffset < nextOffset;
  }

  /** Records the high watermark that the leader reported. */
  void updateHighWatermark(long end) {
    endKnown = true;
    highWatermark = Math.max(highWatermark, end);
  }

  /** Records that a piece was sent. */
  void delivered(long recordsEnd, long endOffset, long nowNanos) {
    held.sent(nextOffset, recordsEnd, nowNanos);
    moveTo(endOffset);
    gaps.add(recordsEnd, endOffset);
    sentNanos = nowNanos;
    if (!isCaughtUp()) {
      sentReason = WaitReason.WAIT_REASON_UNSPECIFIED;
    }
  }

  /**
   * Records what the client has read from the leader. Its first report may go back, because it
   * drops the records that were on their way.
   */
  void readDirectly(DirectRead read, long nowNanos) {
    updateHighWatermark(read.getHighWatermark());
    credit.charge(read.getChargedRecords(), read.getChargedBytes());
    if (read.getChargedRecords() > 0) {
      delivered(read.getRecordsEnd(), read.getNextOffset(), nowNanos);
    } else if (direct) {
      skipTo(read.getNextOffset());
    } else {
      moveTo(read.getNextOffset());
      gaps.forgetAfter(nextOffset);
    }
    direct = true;
    directFull = read.getIsFull();
    halted = false;
  }

  boolean isDirect() {
    return direct;
  }

  /** Why a client that reads the partition itself gets no records. */
  WaitReason directReason() {
    if (isCaughtUp()) {
      return WaitReason.WAIT_REASON_CAUGHT_UP;
    }
    return directFull ? WaitReason.WAIT_REASON_NO_CREDIT : WaitReason.WAIT_REASON_UNSPECIFIED;
  }

  /** Extends the client's commit over filtered records that follow it. */
  long toCommit(long offset) {
    return gaps.committed(offset);
  }

  /** The command that commits this offset. */
  OffsetToCommit.Builder commitOf(long offset, MetadataImage image) {
    return deletes.addTo(
        OffsetToCommit.newBuilder()
            .setSource(source)
            .setPartitionSessionId(sessionId)
            .setOffset(offset),
        image);
  }

  NeededDeletes deletes() {
    return deletes;
  }

  /** The target of a seek since this was last asked; {@link Long#MAX_VALUE} if there was none. */
  long takeSeekTarget() {
    long target = rereadFrom;
    rereadFrom = Long.MAX_VALUE;
    return target;
  }

  /** Notes the offset that the client named in a committed transaction. */
  void counted(long offset) {
    countedOffset = Math.max(countedOffset, offset);
  }

  /**
   * The offset from which a transaction has read. The session itself commits only offsets without
   * records, so a seek to one of those repeats nothing.
   *
   * @param seekTarget see {@link #takeSeekTarget}
   */
  long readFrom(long seekTarget) {
    return seekTarget < countedOffset ? seekTarget : committedOffset;
  }

  long committedOffset() {
    return committedOffset;
  }

  void committed(long offset) {
    committedOffset = Math.max(committedOffset, offset);
  }

  /** The records that the client has and has not committed. */
  HeldRecords held() {
    return held;
  }

  boolean isCaughtUp() {
    return endKnown && nextOffset >= highWatermark;
  }

  // ---- reading

  /** Whether this partition's state allows the next read. */
  boolean wantsRecords() {
    return maySend() && !poller.isBusy() && buffered == null;
  }

  /** Whether this partition's state allows sending records. */
  boolean maySend() {
    return phase == Phase.READING
        && promised == null
        && !direct
        && !paused
        && !halted
        && !givenBack
        && !seeking
        && (!credit.isGranted() || credit.isOpen());
  }

  PartitionPoller poller() {
    return poller;
  }

  int servedBy() {
    return servedBy;
  }

  void servedBy(int brokerId) {
    servedBy = brokerId;
  }

  int round() {
    return round;
  }

  /** Cancels the read or seek in progress and drops the buffer. */
  void restart() {
    round++;
    buffered = null;
    poller.reset();
  }

  @Nullable BufferedBatches buffered() {
    return buffered;
  }

  void buffer(@Nullable BufferedBatches batches) {
    buffered = batches;
  }

  /** The at-most-once piece whose commit has begun. Only this session can still deliver it. */
  BufferedBatches.@Nullable Piece promised() {
    return promised;
  }

  void promise(BufferedBatches.@Nullable Piece piece) {
    promised = piece;
  }

  // ---- obstacles to delivery

  boolean isPaused() {
    return paused;
  }

  void pause(boolean now) {
    paused = now;
  }

  /** Stops reading until the client seeks. */
  void halt(long nowNanos) {
    halted = true;
    haltedNanos = nowNanos;
    seeking = false;
  }

  /** How long an error has stopped the partition; 0 if none has. */
  long haltedForNanos(long nowNanos) {
    return halted ? nowNanos - haltedNanos : 0;
  }

  /** Stops reading for the rest of this stream. */
  void giveBack() {
    givenBack = true;
  }

  /** Starts a seek whose offset is not resolved yet. */
  void seek() {
    restart();
    direct = false;
    halted = false;
    seeking = true;
    seekOffset = NONE;
  }

  /** Sets the resolved offset of the seek. */
  void seekResolved(long offset) {
    seekOffset = offset;
  }

  /** Completes the seek if its offset is resolved and no promised piece is unsent. */
  boolean maybeCompleteSeek() {
    if (seekOffset == NONE || promised != null || phase != Phase.READING) {
      return false;
    }
    moveTo(seekOffset);
    held.dropped();
    // A client that goes back has seen the tombstones among its committed records.
    deletes.waiveBefore(committedOffset);
    gaps.forgetAfter(nextOffset);
    rereadFrom = nextOffset;
    seekOffset = NONE;
    seeking = false;
    return true;
  }

  /** Whether reads fail or the next offset is unknown. */
  boolean cannotBeRead() {
    return poller.isFailing() || halted || seeking;
  }

  /** The credit for this partition alone; it applies only once the client has granted some. */
  Credit credit() {
    return credit;
  }

  // ---- progress and reports

  WaitReason sentReason() {
    return sentReason;
  }

  long sentNanos() {
    return sentNanos;
  }

  void progressSent(WaitReason reason, long nowNanos) {
    sentReason = reason;
    sentNanos = nowNanos;
  }

  /** Notes a report to the coordinator; returns whether it differs from the previous one. */
  boolean updateReport(WaitReason reason) {
    boolean changed = reportedOffset != nextOffset || reportedReason != reason;
    reportedOffset = nextOffset;
    reportedReason = reason;
    return changed;
  }

  void forgetReport() {
    reportedOffset = -1;
  }
}
