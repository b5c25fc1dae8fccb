// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core.log;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.NewerVersionException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The payload of a {@link EntryKind#LOST} entry.
 *
 * <p>A replica that replays the stand-in must reach the same state as those that have applied the
 * original. So one stand-in, the carrier, holds the state of such a replica. The others that were
 * given up with it name the carrier.
 *
 * <pre>
 * version 1 | kind 1 | first offset 8 | carrier's index 8 | if that is not 0: term 8 | index 8 | state
 * </pre>
 *
 * @param kind of the original; LOST if its header is lost too
 * @param firstOffset the lost offsets go from here to the entry's next offset
 * @param carrierIndex this entry or a later one; 0 if no replica's state included the original
 * @param state the state at the carrier's index or later; only the carrier has its bytes
 */
public record StandIn(
    EntryKind kind, long firstOffset, long carrierIndex, @Nullable Checkpoint state) {
  private static final byte VERSION = 1;
  private static final int HEAD_BYTES = 2 + 2 * Long.BYTES;

  /** A stand-in for an entry that no replica's state includes. */
  public StandIn(EntryKind kind, long firstOffset) {
    this(kind, firstOffset, 0, null);
  }

  /**
   * Reads the payload of a LOST entry.
   *
   * @throws NewerVersionException if a newer version wrote it
   */
  public static StandIn of(Entry entry) {
    ByteBuffer in = entry.payloadView();
    byte version = in.get();
    if (version != VERSION) {
      throw new NewerVersionException("a stand-in of version " + version);
    }
    return new StandIn(EntryKind.of(in.get()), in.getLong(), in.getLong(), readState(in));
  }

  private static @Nullable Checkpoint readState(ByteBuffer in) {
    if (!in.hasRemaining()) {
      return null;
    }
    EntryId id = new EntryId(in.getLong(), in.getLong());
    byte[] state = new byte[in.remaining()];
    in.get(state);
    return new Checkpoint(id, state);
  }

  /** The entry that takes the place of the one with this header. */
  public Entry replacing(long groupId, EntryHeader original) {
    ByteBuffer out =
        ByteBuffer.allocate(
            HEAD_BYTES + (state == null ? 0 : 2 * Long.BYTES + state.state().length));
    out.put(VERSION).put((byte) kind.number()).putLong(firstOffset).putLong(carrierIndex);
    if (state != null) {
      out.putLong(state.id().term()).putLong(state.index()).put(state.state());
    }
    return Entry.seal(
        groupId,
        new EntryId(original.term(), original.index()),
        new EntryDraft(
            EntryKind.LOST, original.nextOffset(), original.maxTimestampMs(), out.array()));
  }
}
