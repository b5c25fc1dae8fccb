// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.store;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.log.Checkpoint;
import java.util.List;
import java.util.Optional;

/**
 * Stores the logs and hard states of all Raft groups of a broker. One thread at a time (the log
 * writer) writes; any thread may read concurrently.
 *
 * <p>A round is written when {@link #write} reports it or returns. The contract:
 *
 * <ol>
 *   <li>Rounds are atomic and ordered: a crash leaves a round whole or absent, and never without
 *       all earlier rounds.
 *   <li>A written round with {@code sync} survives power loss, and so do all earlier rounds. A
 *       round without it survives the end of the process.
 *   <li>Every read verifies checksums and throws {@code CORRUPT} on a mismatch. Damage is never
 *       reported as absence.
 *   <li>Reads see a round once it is written, and never a part of it.
 *   <li>After a write has thrown, every later write throws.
 * </ol>
 */
public interface LogStore extends AutoCloseable {
  /**
   * Writes a round and does the housekeeping that is due.
   *
   * @throws StoreException if the round's outcome is unknown; the process must stop
   */
  void write(WriteRound round);

  /**
   * Writes a round and reports it before the store does its housekeeping.
   *
   * @param onWritten runs once, on the calling thread, as soon as the round is readable and as
   *     durable as it asked to be; it must not block, write to the store or close it
   * @throws StoreException if the write or the housekeeping failed; the process must stop. A round
   *     that was reported remains written
   */
  default void write(WriteRound round, Runnable onWritten) {
    write(round);
    onWritten.run();
  }

  /**
   * Whether a synced round would free disk space. Trimmed entries can be deleted only after a sync,
   * so the writer must sync even if no group needs it. Writer thread only.
   */
  default boolean wantsSync() {
    return false;
  }

  /** All groups on disk, also damaged ones; called once at the start. */
  List<RestoredGroup> restore();

  /** The stored term of a group, also of a damaged one; 0 if it is unknown. Any thread. */
  default long term(long groupId) {
    return 0;
  }

  /**
   * Tries again to restore a group that was restored as damaged, after a repair or a good read. An
   * intact result ends the group's fault, so it takes writes again. Any thread; it blocks.
   *
   * @throws StoreException NOT_FOUND if the group is not here, or has no fault
   */
  default RestoredGroup restore(long groupId) {
    throw new StoreException(StoreException.Reason.NOT_FOUND, "group " + groupId + " has no fault");
  }

  /**
   * Reads entries from the device, past all caches, and goes on behind those that fail. It tries at
   * least one. An entry outside of the log is not damaged. Any thread; it blocks.
   *
   * @param maxBytes about how much it reads
   * @throws StoreException INACCESSIBLE if it is to be repeated later
   */
  default Probe probe(long groupId, long fromIndex, long toIndex, long maxBytes) {
    try {
      return new Probe(fromIndex + read(groupId, fromIndex, toIndex, maxBytes).size(), List.of());
    } catch (StoreException e) {
      return switch (e.reason()) {
        case CORRUPT, IO ->
            new Probe(
                fromIndex + 1,
                List.of(new Damage(groupId, fromIndex, fromIndex, String.valueOf(e.getMessage()))));
        case NOT_FOUND, NEWER_VERSION -> new Probe(fromIndex + 1, List.of());
        case INACCESSIBLE, WRONG_DIRECTORY, LOCKED -> throw e;
      };
    }
  }

  /**
   * Removes and returns the damage that the store has met by itself: at the start, in the scrub or
   * in a compaction. A range may be too wide, until {@link #probe} narrows it. It does not block.
   */
  default List<Damage> takeDamage() {
    return List.of();
  }

  /**
   * Entries {@code fromIndex} to at most {@code toIndex} (inclusive), consecutive, at least one, as
   * many as fit into {@code maxBytes} of {@link Entry#costBytes}. They end before the first one
   * that cannot be read.
   *
   * @throws StoreException NOT_FOUND if fromIndex is not in the log; CORRUPT or IO, with the {@link
   *     StoreException#index}, if that entry cannot be read
   */
  List<Entry> read(long groupId, long fromIndex, long toIndex, long maxBytes);

  /** The extent of a log, also of one that was restored as damaged; empty if it is not known. */
  default Optional<LogExtent> extent(long groupId) {
    return Optional.empty();
  }

  /** Reads the same entries, with their payloads in the caller's memory. */
  default List<Entry> read(
      long groupId, long fromIndex, long toIndex, long maxBytes, ReadBuffers buffers) {
    return read(groupId, fromIndex, toIndex, maxBytes).stream()
        .map(entry ->
            new Entry(
                entry.header(),
                buffers.take(entry.payload().length).slice().put(entry.payload()).flip()))
        .toList();
  }

  /**
   * The entry's header, without reading its payload.
   *
   * @throws StoreException NOT_FOUND, CORRUPT
   */
  EntryHeader header(long groupId, long index);

  /** The stored checkpoint, also of a group that was restored as damaged, if one is readable. */
  default Optional<Checkpoint> checkpoint(long groupId) {
    return Optional.empty();
  }

  /**
   * Index of the entry that holds this record offset: the first whose nextOffset is above it.
   *
   * @return 0 if the log ends before it
   */
  long indexOfOffset(long groupId, long offset);

  /**
   * Index of the first entry whose highest timestamp is at or above this time; its records hold the
   * first record at or after it.
   *
   * @return 0 if there is none
   */
  long indexOfTimestamp(long groupId, long timestampMs);

  /**
   * Hash over headers and payloads of entries {@code fromIndex} to {@code toIndex} (inclusive),
   * each checked. Equal logs have equal digests on every broker.
   *
   * @return SHA-256
   * @throws StoreException NOT_FOUND, CORRUPT
   */
  byte[] digest(long groupId, long fromIndex, long toIndex);

  /**
   * Number of the last round found when the store was opened, counted over the disk's lifetime. It
   * covers every confirmed round, unless the disk lost data or was restored from an older copy.
   */
  default long openedRound() {
    return 0;
  }

  /** The last round that is on stable storage, counted in the same way; it never falls. */
  default long syncedRound() {
    return 0;
  }

  /**
   * The name of a damaged file that the store cannot mend yet; empty if there is none. Any thread.
   */
  default String lastingDamage() {
    return "";
  }

  /**
   * Whether a read has failed in a file that the store has yet to mend. The entry may then be
   * intact, and only share a block with the damage. Any thread.
   */
  default boolean awaitsMending(StoreException failure) {
    return false;
  }

  /**
   * Reads and checks about so many stored bytes, past all caches. Damage shows in {@link
   * #takeDamage}. One thread at a time; it blocks.
   *
   * @param position from the last step, also of an earlier process; empty to begin a pass
   * @param isLastTry whether bytes that the device refuses to read count as damaged
   * @throws StoreException IO or INACCESSIBLE if the step is to be repeated later
   */
  default ScrubStep scrub(String position, int bytes, boolean isLastTry) {
    return new ScrubStep(null, 0, 0);
  }

  /**
   * Lets the store write what earlier versions cannot read, because the cluster will not return to
   * them. Any thread, repeatedly.
   */
  default void allowNewestFormat() {}

  /** Bytes that the device has free for this store; 0 while something waits for space. */
  long freeBytes();

  /**
   * Whether a write is blocked until the disk has space. Such a disk is full, and does not hang.
   * Any thread; it does not block.
   */
  default boolean waitsForSpace() {
    return false;
  }

  /**
   * Adapts the store to low disk space, so that it still accepts the writes that free space. One
   * thread calls it about once a second; it does not block.
   */
  default void makeRoom() {}

  /**
   * Tells the store below how many free bytes its caller refuses records. Below that, the store
   * frees all that it can, even if it must rewrite much. Any thread.
   */
  default void setReserve(long bytes) {}

  /** Tells the store which groups get a second copy. Any thread, repeatedly; it does not block. */
  default void setRolling(RollingGroups groups) {}

  /**
   * Estimates the bytes of a group's log that were written once, and lie in files with little
   * waste. It is the largest number while that is unknown. Any thread; it does not block.
   */
  default long packedBytes(long groupId) {
    return 0;
  }

  /** Room on the device. May ask the operating system, but reads no log. */
  default StoreSpace space() {
    return new StoreSpace(freeBytes(), 0, 0, 0);
  }

  /**
   * Estimates the bytes of a group's log without reading it. The estimate is rough for small or
   * just written logs, and good for large ones.
   *
   * @return 0 if the group is not here, or if that is not known
   */
  default long logBytes(long groupId) {
    return 0;
  }

  /** Ends all reads and closes the files; nothing may be called afterwards. */
  @Override
  void close();
}
