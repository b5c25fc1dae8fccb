// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import com.google.protobuf.ByteString;
import dev.almadia.internal.v1.OpaqueConsumeRecords;
import dev.almadia.v1.Position;
import dev.almadia.v1.TopicPartition;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the received, delivered and processed records of one assigned partition. Uses no network,
 * clock or thread. Under the membership's lock, except for {@link #isWanted} and {@link #read}.
 *
 * <pre>
 *   committed  &lt;=  safe  &lt;=  worked  &lt;=  given  &lt;=  received
 *                           |- in hand -|- buffered -|
 * </pre>
 *
 * <p>After a pause or a handler failure the buffered records are dropped, because they would take
 * buffer space from other partitions. The partition later resumes with a seek to its old position.
 */
final class OwnedPartition {
  /** A message of the broker, and the stream that it is charged to. */
  private record Message(OpaqueConsumeRecords records, ConsumeConnection from) {}

  /**
   * Records that somebody works on.
   *
   * @param records in order; may be empty
   * @param nextOffset what is processed when all of them are
   */
  record Chunk(OwnedPartition partition, List<ConsumedRecord> records, long nextOffset) {
    /** The first offset that is not processed once so many of the records are. */
    long offsetAfter(int count) {
      return count == records.size() ? nextOffset : records.get(count).offset();
    }
  }

  /** The records below the offset have queued all their output before the ledger's mark. */
  record Marked(long offset, long outputMark) {}

  private static final AtomicLong ASSIGNMENTS = new AtomicLong();

  final TopicPartition source;

  /** The requested and the confirmed commit offset. */
  final CommitState mark;

  /** The stream on which it was last assigned. */
  @Nullable ConsumeConnection from;

  /** The id of its topic; 0 unless the member may read from leaders. */
  long topicId;

  /** Freed credit not yet returned to the broker, in bytes. */
  long owedBytes;

  /** Whether it is in the queue of {@link ReadyPartitions}. */
  boolean isQueued;

  /** Whether it was released and awaits the broker's confirmation. */
  boolean isReleased;

  /** The failures of its handler or its onAssign. */
  final Backoff handlerFailures = new Backoff();

  /** The failures of output that have sent it back to its safe offset. */
  final Backoff outputFailures = new Backoff();

  /**
   * First offset that is not processed. While a handler runs, that is the offset of its record. The
   * processing thread writes it without the lock.
   */
  volatile long workedOffset;

  /** A recent workedOffset with its mark; null if there is none. It is written likewise. */
  volatile @Nullable Marked marked;

  /** The end of the records that the application has got, also those that have failed. */
  volatile long handedOffset;

  /** Whether a failure has stopped it, for a back-off or until the application resumes it. */
  boolean hasFailed;

  /** Whether it has gone back after a failed output, and the program may not have noticed yet. */
  boolean isRewinding;

  /** Whether the application's onRevoke was called for it, or is about to be. */
  boolean hasOnRevoke;

  private final long firstAssignment = ASSIGNMENTS.incrementAndGet();

  /** Goes into its records. It changes when a failed output takes them back. */
  private long assignment = firstAssignment;

  /** Id of the current partition session. It changes with each new stream. */
  private long sessionId;

  private final Deque<Message> queue = new ArrayDeque<>();

  /** The charged bytes of the queue and of the current message. */
  private long bufferedBytes;

  /** The message being delivered; {@code rest} holds its undelivered records. */
  private @Nullable Message current;

  private List<ConsumedRecord> rest = List.of();

  /** Next offset to deliver to the application. */
  private long givenOffset;

  /** Offset after the last delivered record. With a filter it may be far below givenOffset. */
  private long givenEnd;

  /** End of the readable records, as the broker last reported it. */
  private long highWatermark;

  /** Highest offset that the broker accepts in a commit. */
  private long reachOffset;

  /** Whether a thread is processing its records: from {@link #begin} to {@link #finish}. */
  private boolean busy;

  private boolean paused;
  private boolean stopped;
  private boolean revoking;

  /** Target of the application's pending seek; null if none. */
  private @Nullable Position sought;

  /** Whether the seek may be sent while records are in hand, because a commit needs its offset. */
  private boolean needsTarget;

  /** Whether the broker has answered that early seek, and {@code sought} holds its offset. */
  private boolean hasTarget;

  /** Whether the broker's send position differs from givenOffset, so a seek is needed. */
  private boolean gap;

  /** Whether a seek is in flight. Records before its response are from the old position. */
  private boolean seeking;

  /** Whether the seek in flight has been superseded. */
  private boolean overtaken;

  /** Whether the broker reported a read error. A seek in flight may be its cause or its fix. */
  private boolean stuck;

  /** Incremented whenever the buffered records are dropped. */
  private int round;

  // Changed under the lock; the processing thread reads it between records.
  private volatile boolean wanted = true;

  /** A partition whose records begin at an offset. */
  OwnedPartition(TopicPartition source, long sessionId, long startOffset) {
    this.source = source;
    this.sessionId = sessionId;
    this.mark = new CommitState(startOffset);
    this.givenOffset = startOffset;
    this.givenEnd = startOffset;
    this.workedOffset = startOffset;
    this.reachOffset = startOffset;
  }

  long sessionId() {
    return sessionId;
  }

  long assignment() {
    return assignment;
  }

  /** Whether a record of its partition came from this assignment, and not from an earlier one. */
  boolean hasDelivered(ConsumedRecord record) {
    return record.assignment() >= firstAssignment && record.assignment() <= assignment;
  }

  /** Whether it is stopped, or has yet to get past a failure that is being retried. */
  boolean isFailing() {
    return hasFailed
        || handlerFailures.holds(workedOffset)
        || outputFailures.holds(mark.safeOffset());
  }

  /** The application has dealt with its failures. */
  void forgetFailures() {
    handlerFailures.reset();
    outputFailures.reset();
  }

  /** Whether the processing thread should continue with the next record. Any thread. */
  boolean isWanted() {
    return wanted;
  }

  /** Whether there are records that may be given out now. */
  boolean isReady() {
    return !busy && wanted && (current != null || !queue.isEmpty());
  }

  boolean isBusy() {
    return busy;
  }

  long bufferedBytes() {
    return bufferedBytes;
  }

  boolean isRevoking() {
    return revoking;
  }

  /** Whether the partition must be paused on the broker. */
  boolean isHeld() {
    return paused || stopped;
  }

  /** Records below this offset were delivered or skipped. */
  long givenOffset() {
    return givenOffset;
  }

  /**
   * How much of the work up to an offset may be committed. The application wants the records from a
   * seek's target again, so those do not count. While the target is unknown, nothing counts.
   */
  long committable(long offset) {
    return sought == null || sought.hasLatest() ? offset : Math.min(offset, sought.getOffset());
  }

  /** Where reading goes on once the records in hand, which end at an offset, are processed. */
  long positionAfter(long endOffset) {
    return sought != null && hasTarget ? sought.getOffset() : committable(endOffset);
  }

  /** Asks for the offset of a pending seek, unless it is known to lie before that end. */
  void findSeekTarget(long endOffset) {
    needsTarget =
        sought != null && !hasTarget && !(sought.hasOffset() && sought.getOffset() <= endOffset);
  }

  /** Whether the broker is about to tell where a seek of the application leads. */
  boolean awaitsSeekTarget() {
    return sought != null && !stopped && !revoking && (!busy || needsTarget);
  }

  /** Whether it has work or a forward seek whose output may not be stored. */
  boolean hasUnsafeWork() {
    long endOffset =
        sought == null ? workedOffset : Math.max(workedOffset, committable(Long.MAX_VALUE));
    return !isReleased && (busy || endOffset > mark.safeOffset());
  }

  /** Takes back the work beyond the safe offset, and returns the position to seek to. */
  Position rewind() {
    assignment = ASSIGNMENTS.incrementAndGet();
    long offset = Math.min(mark.safeOffset(), workedOffset);
    return at(sought != null && sought.hasOffset() ? committable(offset) : offset);
  }

  /** Whether a seek would skip work that was taken back without the program's knowledge. */
  boolean wouldCancelRewind(Position position) {
    long offset = sought == null ? givenOffset : sought.getOffset();
    boolean goesFurtherBack =
        position.hasEarliest() || (position.hasOffset() && position.getOffset() <= offset);
    return isRewinding && !goesFurtherBack;
  }

  private static Position at(long offset) {
    return Position.newBuilder().setOffset(offset).build();
  }

  /** Whether all records that were processed are committed. */
  boolean isCommitted() {
    return mark.isCommitted(committable(Math.min(workedOffset, givenEnd)));
  }

  /** At most once: the first offset that the next owner may get. */
  long unhandedOffset() {
    return Math.min(reachOffset, Math.max(handedOffset, givenOffset));
  }

  /** Records that are readable and not processed, as far as known. */
  long lagRecords() {
    return Math.max(0, highWatermark - workedOffset);
  }

  void sawEnd(long readableEnd) {
    highWatermark = Math.max(highWatermark, readableEnd);
  }

  private void changed() {
    wanted = !isHeld() && !revoking && !gap && sought == null;
  }

  /** Takes a message of the broker; returns the credit that is free at once. */
  long add(OpaqueConsumeRecords records, ConsumeConnection from) {
    sawEnd(records.getHighWatermark());
    reachOffset = Math.max(reachOffset, records.getNextOffset());
    if (!wanted) {
      gap = true;
      return records.getChargedBytes();
    }
    queue.add(new Message(records, from));
    bufferedBytes += records.getChargedBytes();
    return 0;
  }

  /** Skips filtered-out records below an offset. They count as processed if nothing is buffered. */
  void passed(long nextOffset) {
    if (wanted && !busy && current == null && queue.isEmpty() && nextOffset > givenOffset) {
      givenOffset = nextOffset;
      workedOffset = nextOffset;
      reachOffset = Math.max(reachOffset, nextOffset);
    }
  }

  /** Begins to give records out. Returns the message to {@link #read} first, null if none. */
  @Nullable OpaqueConsumeRecords begin() {
    busy = true;
    if (current != null) {
      return null;
    }
    current = queue.remove();
    return current.records();
  }

  /** Tells whether what was read is still of use, see {@link #opened}. */
  int round() {
    return round;
  }

  /**
   * Checks and inflates a message. Without the lock, by who has begun.
   *
   * @throws AlmadiaException if it is damaged
   */
  List<ConsumedRecord> read(OpaqueConsumeRecords message, long fromOffset, long assignment) {
    List<ReadRecord> read = new ArrayList<>();
    for (ByteString batch : message.getBatchesList()) {
      Batches.unpack(source.getPartition(), batch, fromOffset, Stretch.NO_END, read);
    }
    List<ConsumedRecord> records = new ArrayList<>(read.size());
    for (ReadRecord one : read) {
      records.add(
          new ConsumedRecord(
              source.getTopic(),
              one.partition(),
              one.offset(),
              one.appendTimeMs(),
              assignment,
              one.record(),
              one.transactionId()));
    }
    return records;
  }

  /** The records of the message that was read, unless they were forgotten meanwhile. */
  void opened(int sinceRound, List<ConsumedRecord> records) {
    if (round == sinceRound) {
      rest = records;
    }
  }

  /** Gives out the next records; {@link #finish} follows. */
  Chunk take(int recordsMax) {
    int count = Math.min(recordsMax, rest.size());
    List<ConsumedRecord> given = rest.subList(0, count);
    rest = rest.subList(count, rest.size());
    if (!rest.isEmpty()) {
      givenOffset = rest.get(0).offset();
    } else if (current != null) {
      givenOffset = Math.max(givenOffset, current.records().getNextOffset());
    }
    if (!given.isEmpty()) {
      givenEnd = given.get(given.size() - 1).offset() + 1;
    }
    return new Chunk(this, given, givenOffset);
  }

  /**
   * Keeps the records of a chunk that were not handled for the next turn, unless it was dropped.
   */
  void putBack(Chunk chunk, int handledCount) {
    if (current != null && handledCount < chunk.records().size()) {
      rest = chunk.records().subList(handledCount, chunk.records().size());
      givenOffset = chunk.offsetAfter(handledCount);
    }
  }

  /**
   * Nobody works on it any more.
   *
   * @param nextOffset the first record that was given out and not processed
   * @param stream the one in use
   * @return bytes of its credit that are free
   */
  long finish(long nextOffset, @Nullable ConsumeConnection stream) {
    busy = false;
    workedOffset = nextOffset;
    boolean isShort = nextOffset < givenOffset;
    givenOffset = nextOffset;
    if (isShort) {
      return drop(stream);
    }
    return rest.isEmpty() ? close(stream) : 0;
  }

  private long close(@Nullable ConsumeConnection stream) {
    Message done = current;
    current = null;
    rest = List.of();
    bufferedBytes -= done == null ? 0 : done.records().getChargedBytes();
    return done == null ? 0 : creditOf(done, stream);
  }

  /** Credit of an earlier stream ended with it. */
  private static long creditOf(Message message, @Nullable ConsumeConnection stream) {
    return message.from() == stream ? message.records().getChargedBytes() : 0;
  }

  /** Forgets what is not given out. Returns the credit that is free. */
  long drop(@Nullable ConsumeConnection stream) {
    long freeBytes = close(stream);
    for (Message message : queue) {
      freeBytes += creditOf(message, stream);
    }
    queue.clear();
    bufferedBytes = 0;
    round++;
    gap = true;
    overtaken = seeking;
    changed();
    return freeBytes;
  }

  /** Pauses the partition for the application. Returns the freed credit. */
  long pause(@Nullable ConsumeConnection stream) {
    paused = true;
    return drop(stream);
  }

  /** It cannot go on. Returns the credit that is free. */
  long stop(@Nullable ConsumeConnection stream) {
    stopped = true;
    return drop(stream);
  }

  /** The broker wants it back. Returns the credit that is free. */
  long revoke(@Nullable ConsumeConnection stream) {
    revoking = true;
    return drop(stream);
  }

  /** The broker cannot read on. Returns the credit that is free. */
  long stick(@Nullable ConsumeConnection stream) {
    long freeBytes = stop(stream);
    stuck = true;
    overtaken = false;
    return freeBytes;
  }

  /** Resumes after the cause of a stop has passed. */
  void retry() {
    stopped = false;
    hasFailed = false;
    if (stuck) {
      stuck = false;
      seeking = false;
    }
    changed();
  }

  /** The end of a pause or stop. */
  void go() {
    paused = false;
    retry();
  }

  /** Goes on elsewhere, as soon as nobody works on it. Returns the credit that is free. */
  long seek(Position position, @Nullable ConsumeConnection stream) {
    sought = position;
    needsTarget = false;
    hasTarget = false;
    retry();
    return drop(stream);
  }

  /** The seek to be sent now; null if there is none. One is answered before the next one goes. */
  @Nullable Position nextSeek() {
    if (seeking || stopped || revoking || !gap || (sought != null && busy && !needsTarget)) {
      return null;
    }
    seeking = true;
    overtaken = false;
    return sought != null ? sought : at(givenOffset);
  }

  /** The broker has answered a seek. */
  void seeked(long offset) {
    boolean isThere = seeking && !overtaken;
    seeking = false;
    reachOffset = Math.max(reachOffset, offset);
    if (!isThere) {
      return;
    }
    stopped &= !stuck;
    hasFailed &= stopped;
    stuck = false;
    if (sought != null && busy) {
      // The records in hand are not finished, so the seek is sent again after them.
      sought = at(offset);
      needsTarget = false;
      hasTarget = true;
      return;
    }
    if (sought != null) {
      mark.sought(offset, workedOffset);
      marked = null;
    }
    sought = null;
    gap = false;
    if (!busy) {
      givenOffset = offset;
      workedOffset = offset;
    }
    changed();
  }

  /** Whether an error of the broker is the answer to a seek that does not count any more. */
  boolean isOvertaken() {
    boolean isOld = seeking && overtaken;
    seeking &= !isOld;
    return isOld;
  }

  /** The highest offset that the broker accepts in a commit: the end of what it has sent. */
  long reachOffset() {
    return reachOffset;
  }

  /** The stream broke: what was not given out comes again. */
  void disconnected() {
    drop(null);
    seeking = false;
    overtaken = false;
  }

  /** The member has it again over a new stream, whose records begin at an offset. */
  void resumed(long newSessionId, long startOffset) {
    sessionId = newSessionId;
    mark.over(startOffset);
    reachOffset = startOffset;
    owedBytes = 0;
    isReleased = false;
    hasOnRevoke = false;
    revoking = false;
    gap = sought != null || givenOffset != startOffset;
    changed();
  }

  /** Marks the partition as no longer owned. */
  long end(@Nullable ConsumeConnection stream) {
    long freeBytes = drop(stream);
    revoking = true;
    changed();
    return freeBytes;
  }
}
