// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core.log;

import dev.almadia.raft.core.EntryId;
import java.util.zip.CRC32C;

/**
 * Stands for a {@link Checkpoint} that is too large to travel with a reset. The follower fetches it
 * in pieces.
 *
 * @param id the last entry in the state
 * @param bytes the state's size
 * @param crc32c the state's checksum
 */
public record StateName(EntryId id, int bytes, int crc32c) {
  public static StateName of(Checkpoint checkpoint) {
    CRC32C crc = new CRC32C();
    crc.update(checkpoint.state());
    return new StateName(checkpoint.id(), checkpoint.state().length, (int) crc.getValue());
  }
}
