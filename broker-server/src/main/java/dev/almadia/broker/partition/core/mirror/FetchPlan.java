// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.mirror;

import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.codec.CodecException;
import dev.almadia.internal.v1.MirrorState;
import dev.almadia.v1.MirrorNote;
import dev.almadia.v1.TopicConfig;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides what a mirrored partition fetches next, and what it does with the answer. It assumes that
 * its entries commit; after a failed one, its owner starts a new plan from the log. One thread at a
 * time.
 *
 * <p>A mirror never continues another history. In each new session it first fetches its own last
 * record, and compares. Only retention and compaction excuse a record that is missing there. Once
 * the source has shown another history, nothing does.
 */
public final class FetchPlan {
  private static final long RETRY_MS = 300;
  private static final long STOPPED_RETRY_MS = 5_000;

  /** A source's end that no record carries into the log gets an entry of its own this often. */
  private static final long NOTE_END_MS = 1_000;

  private static final int SEEN_ENDS_MAX = 64;
  private static final MirrorNote NONE = MirrorNote.getDefaultInstance();

  /**
   * The result of one answer.
   *
   * @param state holds once these entries and all earlier ones are committed
   * @param note what holds the partition back; empty if nothing does
   * @param isVerified the source continues this log
   * @param pauseMs before the next fetch
   */
  public record Step(
      List<MirrorEntry> entries,
      MirrorState state,
      MirrorNote note,
      boolean isVerified,
      long pauseMs) {}

  private record SeenEnd(long offset, long timeMs) {}

  private final MirrorState.Builder state;

  /** The ends that the copy has not reached, oldest first. */
  private final Deque<SeenEnd> seenEnds = new ArrayDeque<>();

  private MirrorState written;

  /** The session in which the last record was compared; null if there is none. */
  private @Nullable String session;

  private long sourceStart;

  /**
   * The source's end is too low. Only a fetch at ours tells a truncation from a new leader's lag.
   */
  private boolean probesEnd;

  /** No gap from this offset on may have held a tombstone. */
  private long riskEnd;

  private MirrorNote note = NONE;

  public FetchPlan(MirrorState applied) {
    written = applied;
    state = applied.toBuilder();
    riskEnd = applied.getCopiedOffset();
  }

  /**
   * Takes note of {@link EqualPages#provenEnd}. A comparison that began after the last risky gap
   * would have found a key whose tombstone is missing.
   */
  public void noteEqual(long provenEnd) {
    if (provenEnd >= riskEnd) {
      state.setMayLackTombstones(false);
    }
  }

  /** The offset to fetch. */
  public long offset() {
    return session == null && canCompare() && !probesEnd
        ? state.getLastOffset()
        : Math.max(state.getCopiedOffset(), sourceStart);
  }

  private boolean canCompare() {
    return state.hasLastOffset() && state.getLastOffset() >= sourceStart;
  }

  /**
   * Takes the answer to a fetch at {@link #offset}. It is slow if the batches are compressed.
   *
   * @param askedMs when the fetch was sent
   */
  public Step take(Fetched fetched, long askedMs, TopicConfig config) {
    if (fetched instanceof Fetched.Failed failed
        && MirrorCode.SOURCE_THROTTLED.isOf(failed.note())) {
      // The session stays, because fetching the last record again would use up the quota.
      note = MirrorCode.stops(note) ? note : failed.note();
      return step(List.of(), 0);
    }
    long asked = offset();
    probesEnd = false;
    if (fetched instanceof Fetched.Failed failed) {
      return hold(failed.note());
    }
    SourceRange range =
        fetched instanceof Fetched.Records records
            ? records.range()
            : ((Fetched.OutOfRange) fetched).range();
    if (!range.isPossible()) {
      return hold(MirrorCode.SOURCE_UNREACHABLE.note("the source reports impossible offsets"));
    }
    sourceStart = range.start();
    state.setSourceEndOffset(Math.max(state.getSourceEndOffset(), range.end())).setSeenMs(askedMs);
    if (!(fetched instanceof Fetched.Records records)) {
      return asked > range.end() && asked <= state.getCopiedOffset()
          ? diverge(
              "the source ends at offset "
                  + range.end()
                  + ", and this copy at "
                  + state.getCopiedOffset())
          : hold(note);
    }
    if (!records.session().equals(session)) {
      session = null;
    }
    if (asked > offset()) {
      return step(List.of(), 0);
    }
    Step held = session == null ? compare(records, TopicCompaction.isOn(config)) : null;
    if (held != null) {
      return held;
    }
    session = records.session();
    followStart(range.start(), config);
    state.setDiverged(false);
    return copy(records, askedMs, config);
  }

  /**
   * An adopted log may have records from before the source's start, which the source never had.
   * They stay until the source removes a later record. A negative start remembers what to wait for.
   */
  private void followStart(long start, TopicConfig config) {
    boolean isJustAdopted =
        config.getMirroredFrom().getAdoptedMs() > 0
            && state.getDiverged()
            && state.getStartOffset() == 0;
    if (isJustAdopted) {
      state.setStartOffset(-start);
    } else if (start > Math.abs(state.getStartOffset())) {
      state.setStartOffset(start);
    }
  }

  /** Returns null if the source continues this log. */
  private @Nullable Step compare(Fetched.Records records, boolean isCompacted) {
    long last = state.getLastOffset();
    if (!canCompare()) {
      return state.getDiverged()
          ? diverge(
              "the source cannot show that it continues this copy at offset "
                  + state.getCopiedOffset())
          : null;
    }
    SourceBatches batches = new SourceBatches(records);
    try {
      RecordPrint found = batches.find(last);
      if (found != null) {
        return found.digest() == state.getLastDigest()
            ? null
            : diverge("the source has another record at offset " + last);
      }
    } catch (CodecException e) {
      return hold(badBatch(last, e.problem()));
    }
    if (batches.nextOffset() > last) {
      // The source may just have switched compaction on, so this verdict does not enter the log.
      return isCompacted && !state.getDiverged()
          ? null
          : hold(MirrorCode.SOURCE_DIVERGED.note("the source lacks the record at offset " + last));
    }
    if (records.range().stableEnd() > last) {
      return step(List.of(), 0); // Other partitions have filled the response.
    }
    probesEnd = true;
    return hold(MirrorCode.stops(note) ? note : behind(records.range()));
  }

  private Step copy(Fetched.Records records, long askedMs, TopicConfig config) {
    SourceRange range = records.range();
    long fromOffset = state.getCopiedOffset();
    if (fromOffset > 0 || state.getCaughtUpMs() > 0) {
      state.setMissedOffsets(state.getMissedOffsets() + Math.max(0, range.start() - fromOffset));
    }
    long behindSinceMs =
        state.getCaughtUpMs() > 0
            ? state.getCaughtUpMs()
            : seenEnds.isEmpty() ? askedMs : seenEnds.getFirst().timeMs();
    boolean isLate =
        TopicCompaction.isOn(config) && askedMs - behindSinceMs > config.getCompactionDeletesMs();
    MirrorEntries made = new MirrorEntries(records, state, isLate && fromOffset > 0);
    long end = state.getCopiedOffset();
    riskEnd = made.hasRiskyGap() ? end : riskEnd;
    String problem = made.problem();
    if (range.end() < end) {
      note = behind(range);
      return step(made.entries(), RETRY_MS);
    }
    noteEnd(range.end(), askedMs);
    if (problem != null) {
      note = badBatch(end, problem);
      return step(made.entries(), STOPPED_RETRY_MS);
    }
    boolean waits =
        end >= range.stableEnd()
            && end < range.end()
            && askedMs - seenEnds.getFirst().timeMs() >= NOTE_END_MS;
    note =
        waits
            ? MirrorCode.OPEN_TRANSACTION.note(
                "it waits at offset " + end + " for a transaction on the source")
            : NONE;
    return step(made.entries(), 0);
  }

  /** A full list replaces its newest item, so the lag may be overstated but never understated. */
  private void noteEnd(long offset, long timeMs) {
    // An end that the source has lost would never be reached.
    seenEnds.removeIf(seen -> seen.offset() > offset);
    if (seenEnds.size() == SEEN_ENDS_MAX) {
      seenEnds.removeLast();
    }
    seenEnds.add(new SeenEnd(offset, timeMs));
    while (!seenEnds.isEmpty() && seenEnds.getFirst().offset() <= state.getCopiedOffset()) {
      state.setCaughtUpMs(seenEnds.removeFirst().timeMs());
    }
  }

  private static MirrorNote behind(SourceRange range) {
    return MirrorCode.SOURCE_BEHIND.note(
        "the source serves only up to offset " + range.stableEnd());
  }

  private static MirrorNote badBatch(long offset, String problem) {
    return MirrorCode.BAD_BATCH.note(
        "the batch at offset " + offset + " cannot be copied: " + problem);
  }

  private Step diverge(String why) {
    state.setDiverged(true);
    return hold(MirrorCode.SOURCE_DIVERGED.note(why));
  }

  private Step hold(MirrorNote why) {
    session = null;
    note = why;
    return step(List.of(), MirrorCode.stops(why) ? STOPPED_RETRY_MS : RETRY_MS);
  }

  private Step step(List<MirrorEntry> made, long pauseMs) {
    MirrorState now = state.build();
    List<MirrorEntry> entries =
        made.isEmpty() && needsEntry(now)
            ? List.of(MirrorEntry.until(now.getCopiedOffset(), now.getCopiedOffset(), now))
            : made;
    written = entries.isEmpty() ? written : now;
    return new Step(entries, now, note, session != null, pauseMs);
  }

  private boolean needsEntry(MirrorState now) {
    return now.getStartOffset() != written.getStartOffset()
        || now.getDiverged() != written.getDiverged()
        || now.getMayLackTombstones() != written.getMayLackTombstones()
        || (now.getSourceEndOffset() != written.getSourceEndOffset()
            && Math.abs(now.getSeenMs() - written.getSeenMs()) >= NOTE_END_MS);
  }
}
