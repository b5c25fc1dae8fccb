// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.core.Effects;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.RaftInput;
import dev.almadia.raft.store.Damage;
import dev.almadia.raft.store.StoreException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Loads one Raft group's entries for lagging followers: from the cache if possible, otherwise from
 * the store at the catch-up rate. Shard thread only.
 */
final class SlotLoads {
  /** The most appended bytes that a follower may save up. */
  private static final long CREDIT_BYTES_MAX = 64 << 20;

  /** A follower that was away for so long has saved up nothing. */
  private static final long CREDIT_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final GroupSlot slot;
  private final ShardContext context;
  private final TailCache.GroupTail tail;

  /** Bytes of all entries that were appended since the replica started. */
  private long appendedBytes;

  /** Whether the group is in the shard's {@link LoadQueue}. */
  private boolean isWaiting;

  /** The last load from the store for a follower, and the appended bytes that it has used up. */
  private record Credit(long usedBytes, long fromIndex, long nanos) {}

  private final Map<Integer, Credit> credits = new HashMap<>(0);

  SlotLoads(GroupSlot slot, ShardContext context, TailCache.GroupTail tail) {
    this.slot = slot;
    this.context = context;
    this.tail = tail;
  }

  void appended(Entry entry) {
    appendedBytes += entry.costBytes();
  }

  /**
   * The rate limits only what a follower gains. It may read as much as the group appends, or it
   * would never catch up with writers that are faster than the rate.
   */
  private boolean maybeUseCredit(Effects.LoadRequest wanted, long bytes) {
    Credit last = credits.get(wanted.peer());
    boolean isAdvancing =
        last != null
            && last.fromIndex < wanted.fromIndex()
            && context.turnNanos - last.nanos < CREDIT_NANOS;
    long used =
        last != null && isAdvancing
            ? Math.max(last.usedBytes, appendedBytes - CREDIT_BYTES_MAX)
            : appendedBytes;
    boolean isCovered = used + bytes <= appendedBytes;
    credits.put(
        wanted.peer(),
        new Credit(isCovered ? used + bytes : used, wanted.fromIndex(), context.turnNanos));
    return isCovered;
  }

  /** The core wants entries; it gets an answer in a later turn in every case. */
  void start(Effects.LoadRequest wanted) {
    long from = wanted.fromIndex();
    long maxBytes =
        Math.min(wanted.maxBytes(), context.parts.config().groupLimits().appendBytesMax());
    EntryLoader.Anchor anchor = anchorBefore(from);
    List<Entry> cached = tail.read(from, slot.lastIndex(), maxBytes);
    if (anchor != null && !cached.isEmpty()) {
      credits.remove(wanted.peer());
      answer(wanted, anchor, cached);
      return;
    }
    long toIndex = slot.durableIndex();
    boolean isStored = from > slot.logStart().id().index() && from <= toIndex;
    EntryLoader.Page page = new EntryLoader.Page(slot.groupId(), from, toIndex, maxBytes, anchor);
    if (isStored && maybeUseCredit(wanted, maxBytes)) {
      begin(wanted, page, 0);
    } else if (isStored) {
      context.catchUp.add(this, wanted, page, context.turnNanos);
    } else {
      slot.input(new RaftInput.LoadFailed(wanted.term(), wanted.peer()));
    }
  }

  /** Whether the core still waits for it: else it may have been asked for by a former leader. */
  boolean isWanted(Effects.LoadRequest wanted) {
    return slot.leadsIn(wanted.term());
  }

  /**
   * The rate allows it.
   *
   * @param takenNanos what it took of the rate
   */
  void begin(Effects.LoadRequest wanted, EntryLoader.Page page, long takenNanos) {
    // A follower that has waited for the rate was not away, so it keeps what it has saved up.
    credits.computeIfPresent(
        wanted.peer(),
        (peer, last) -> new Credit(last.usedBytes, last.fromIndex, context.turnNanos));
    if (!read(page, loaded -> loaded(wanted, loaded, takenNanos))) {
      context.parts.catchUp().giveBack(takenNanos, 0);
      slot.input(new RaftInput.LoadFailed(wanted.term(), wanted.peer()));
    }
  }

  private EntryLoader.@Nullable Anchor anchorBefore(long index) {
    EntryLoader.Anchor start = slot.logStart();
    if (index == start.id().index() + 1) {
      return start;
    }
    Entry before = tail.get(index - 1);
    return before == null ? null : new EntryLoader.Anchor(before.id(), before.nextOffset());
  }

  private void loaded(Effects.LoadRequest wanted, EntryLoader.Loaded loaded, long takenNanos) {
    long bytes = 0;
    for (Entry entry : loaded.entries()) {
      bytes += entry.costBytes();
    }
    CatchUpRate rate = context.parts.catchUp();
    rate.giveBack(takenNanos, (double) bytes / loaded.page().maxBytes());
    rate.sent(bytes);
    EntryLoader.Anchor anchor = loaded.anchor();
    if (anchor == null) {
      slot.input(new RaftInput.LoadFailed(wanted.term(), wanted.peer()));
    } else {
      answer(wanted, anchor, loaded.entries());
    }
  }

  private void answer(Effects.LoadRequest wanted, EntryLoader.Anchor anchor, List<Entry> entries) {
    slot.input(
        new RaftInput.EntriesLoaded(
            wanted.term(), wanted.peer(), anchor.id(), anchor.nextOffset(), entries));
  }

  /** Reads what is known of a stored entry; no answer if there is none, or no room for a read. */
  void header(long index, Consumer<EntryHeader> answer) {
    Entry cached = tail.get(index);
    if (cached != null) {
      answer.accept(cached.header());
    } else if (index > slot.logStart().id().index() && index <= slot.durableIndex()) {
      context
          .parts
          .loader()
          .header(
              slot.groupId(),
              index,
              header -> context.mailbox.post(shard -> answer.accept(header)),
              this::report);
    }
  }

  /**
   * Starts a read of the store; the answer comes in a later turn, unless the group closes.
   *
   * @return false if there is no room for it now
   */
  boolean read(EntryLoader.Page page, Consumer<EntryLoader.Loaded> answer) {
    EntryLoader loader = context.parts.loader();
    return loader.load(
        page,
        loaded ->
            context.mailbox.post(shard -> {
              loader.release(page);
              if (!slot.isClosed()) {
                arrived(loaded, answer);
              }
            }));
  }

  private void arrived(EntryLoader.Loaded loaded, Consumer<EntryLoader.Loaded> answer) {
    StoreException failure = loaded.failure();
    if (failure == null || failure.reason() == StoreException.Reason.NOT_FOUND) {
      deliver(loaded, answer);
      return;
    }
    report(failure);
    // The entry may be repaired before the answer is delivered, so that names no failure.
    EntryLoader.Loaded nothing = new EntryLoader.Loaded(loaded.page(), null, List.of(), null);
    context.failedLoads.add(
        slot.groupId(), failure.index(), context.turnNanos, () -> deliver(nothing, answer));
  }

  private void deliver(EntryLoader.Loaded loaded, Consumer<EntryLoader.Loaded> answer) {
    if (!slot.isClosed()) {
      answer.accept(loaded);
      context.ready(slot);
    }
  }

  /**
   * Whether a follower lacks an entry that is damaged here. A transfer to it would only block
   * writes.
   */
  boolean isBehindDamage(int replicaId) {
    List<Damage> damage = context.parts.views().damage().of(slot.groupId());
    return !damage.isEmpty()
        && slot.peers().stream()
            .anyMatch(peer ->
                peer.replicaId() == replicaId
                    && peer.matchIndex()
                        < Math.min(slot.lastIndex(), damage.get(damage.size() - 1).toIndex()));
  }

  /** Entries that leave the log are no longer damaged. */
  void endRemovedDamage(Effects effects) {
    DamagedEntries damage = context.parts.views().damage();
    if (effects.reset() != null) {
      damage.forget(slot.groupId());
    }
    if (effects.logStart() != null) {
      damage.remove(slot.groupId(), 0, effects.logStart().index());
    }
    if (effects.truncateFrom() != 0) {
      damage.remove(slot.groupId(), effects.truncateFrom(), Long.MAX_VALUE);
    }
  }

  /** Asks for a turn when the loader has room again. */
  void waitForRoom(boolean isVital) {
    isWaiting = true;
    context.loadQueue.add(this, isVital);
  }

  boolean isWaiting() {
    return isWaiting;
  }

  void leaveLoadQueue() {
    isWaiting = false;
    context.ready(slot);
  }

  /** An entry could not be read. Any thread. */
  void report(StoreException failure) {
    if (failure.reason() == StoreException.Reason.NEWER_VERSION) {
      slot.newer(String.valueOf(failure.getMessage()));
    } else {
      context.parts.views().damage().report(slot.groupId(), failure);
    }
  }
}
