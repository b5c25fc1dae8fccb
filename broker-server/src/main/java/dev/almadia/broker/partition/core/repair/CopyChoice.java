// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.repair;

import dev.almadia.internal.v1.EntryCopy;
import dev.almadia.internal.v1.ReadEntriesRequest;
import dev.almadia.internal.v1.ReadEntriesResponse;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.store.Damage;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the copies that replace one range of damaged entries, from the answers of other replicas.
 *
 * <p>An index alone does not name an entry. Another replica may hold an uncommitted tail there, or
 * entries that a forced recovery has dropped. An index and a term do name it.
 */
public final class CopyChoice {
  /**
   * What the damaged replica still knows of its log. An unknown number is 0.
   *
   * @param termMin no entry of the range has a lower term
   * @param termMax no entry of the range has a higher term
   * @param witness one of its entries, at or behind the end of the range
   * @param term its current term
   */
  public record Own(long termMin, long termMax, EntryId witness, long term, long commitIndex) {}

  private final Damage range;
  private final Own own;
  private final SortedMap<Long, Entry> originals = new TreeMap<>();
  private final SortedMap<Long, Entry> standIns = new TreeMap<>();

  /** The first index that one of the answers has not reached. */
  private long nextIndex;

  private boolean isAnswerMissing;

  public CopyChoice(Damage range, Own own) {
    this.range = range;
    this.own = own;
    this.nextIndex = range.toIndex() + 1;
  }

  /** What to ask the next replica; null if all originals are there. */
  public @Nullable ReadEntriesRequest request() {
    long fromIndex = range.fromIndex();
    while (originals.containsKey(fromIndex)) {
      fromIndex++;
    }
    return fromIndex >= nextIndex
        ? null
        : ReadEntriesRequest.newBuilder()
            .setGroupId(range.groupId())
            .setFromIndex(fromIndex)
            .setToIndex(nextIndex - 1)
            .setWitnessIndex(own.witness().index())
            .build();
  }

  /**
   * Takes an answer to the last request.
   *
   * @param headers gives the own header at an index, or null if that is unreadable
   */
  public void add(ReadEntriesResponse answer, LongFunction<@Nullable EntryHeader> headers) {
    nextIndex = Math.min(nextIndex, Math.max(answer.getNextIndex(), range.fromIndex() + 1));
    for (EntryCopy sent : answer.getEntriesList()) {
      Entry copy = EntryCopies.decode(range.groupId(), sent);
      if (copy == null) {
        addSilence();
      } else if (copy.index() >= range.fromIndex() && copy.index() < nextIndex) {
        add(copy, isProvenByTerms(copy, answer) ? copy.header() : headers.apply(copy.index()));
      }
    }
  }

  private void add(Entry copy, @Nullable EntryHeader wanted) {
    if (wanted == null) {
      // It may be the original, so no stand-in may take its place.
      isAnswerMissing |= copy.kind() != EntryKind.LOST;
    } else if (copy.mayReplace(wanted)) {
      (copy.kind() == EntryKind.LOST ? standIns : originals).putIfAbsent(copy.index(), copy);
    }
  }

  /** Notes that a member has given no answer. It may have an original. */
  public void addSilence() {
    isAnswerMissing = true;
  }

  /** These proofs need no read near the damage. The store still compares a readable header. */
  private boolean isProvenByTerms(Entry copy, ReadEntriesResponse donor) {
    boolean isOnlyTerm = copy.term() == own.termMin() && copy.term() == own.termMax();
    boolean logsMatch = own.witness().term() > 0 && own.witness().term() == donor.getWitnessTerm();
    // A forced recovery skips terms, so replicas of one term agree on what is committed.
    boolean isCommitted =
        own.term() == donor.getTerm()
            && copy.index() <= Math.min(own.commitIndex(), donor.getCommitIndex());
    return isOnlyTerm || logsMatch || isCommitted;
  }

  /** The copies to store, ascending. Call it when no request or no member is left. */
  public List<Entry> chosen() {
    SortedMap<Long, Entry> chosen = new TreeMap<>();
    if (!isAnswerMissing) {
      chosen.putAll(standIns.headMap(nextIndex));
    }
    chosen.putAll(originals);
    return List.copyOf(chosen.values());
  }

  /** The entries for which every answer has no copy; none if an answer is missing. */
  public List<Damage> withoutCopy() {
    List<Damage> gaps = new ArrayList<>();
    List<Long> ends =
        new ArrayList<>(
            chosen().stream().map(Entry::index).filter(index -> index < nextIndex).toList());
    ends.add(nextIndex);
    long fromIndex = range.fromIndex();
    for (long end : ends) {
      if (fromIndex < end) {
        gaps.add(new Damage(range.groupId(), fromIndex, end - 1, range.cause()));
      }
      fromIndex = end + 1;
    }
    return isAnswerMissing ? List.of() : gaps;
  }

  /** Where the next choice begins. */
  public long nextIndex() {
    return nextIndex;
  }
}
