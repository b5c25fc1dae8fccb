// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.disk;

import dev.almadia.raft.store.StoreException;

/** Why stored bytes cannot be read. Each flaw ends when the bytes are written anew. */
public enum Flaw {
  /** Reads give CORRUPT. */
  WRONG_BYTES,
  /** Reads give IO. */
  BAD_SECTOR,
  /** Reads give IO until {@link SimDisk#endPassingErrors}. The bytes are intact. */
  PASSING_ERROR;

  StoreException failure(String place) {
    return this == WRONG_BYTES
        ? new StoreException(StoreException.Reason.CORRUPT, place + ": the checksum is wrong")
        : new StoreException(StoreException.Reason.IO, place + ": input/output error");
  }
}
