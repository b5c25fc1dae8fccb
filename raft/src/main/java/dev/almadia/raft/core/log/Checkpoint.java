// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core.log;

import dev.almadia.raft.core.EntryId;
import java.util.Arrays;

/**
 * A serialized snapshot of a state machine at one log entry. It preserves the state when the
 * entries are trimmed.
 */
public final class Checkpoint {
  private final EntryId id;
  private final byte[] state;

  /**
   * Takes the bytes over; nobody changes them any more.
   *
   * @param id the last entry in it, which is committed
   * @param state what the machine gave
   */
  public Checkpoint(EntryId id, byte[] state) {
    this.id = id;
    this.state = state;
  }

  public EntryId id() {
    return id;
  }

  /** Index of the last entry in it. */
  public long index() {
    return id.index();
  }

  /** The machine's bytes, not to be changed. */
  public byte[] state() {
    return state;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Checkpoint that
        && id.equals(that.id)
        && Arrays.equals(state, that.state);
  }

  @Override
  public int hashCode() {
    return 31 * id.hashCode() + Arrays.hashCode(state);
  }

  @Override
  public String toString() {
    return "checkpoint " + id + " of " + state.length + " bytes";
  }
}
