// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.store;

/**
 * Signals a failed store operation. Any failed write is final: the process stops and writes no
 * more, because the kernel may mark a page clean after a failed fsync. The failed write may or may
 * not be present after the restart.
 */
public final class StoreException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public enum Reason {
    /** The device or file system refused. */
    IO,
    /**
     * A file cannot be opened, as without the permission or a free descriptor. Nothing is damaged,
     * and the call works once the cause is removed.
     */
    INACCESSIBLE,
    /** Stored bytes are not what was written. Callers must never take this for missing data. */
    CORRUPT,
    /** The data is intact, but a newer version wrote it. Nothing may be deleted because of it. */
    NEWER_VERSION,
    /** The Raft group does not exist, or the index is before the log's start or after its end. */
    NOT_FOUND,
    /** The directory belongs to something else: other cluster, other broker, newer format. */
    WRONG_DIRECTORY,
    /** Another process has the directory open. */
    LOCKED
  }

  private final Reason reason;
  private long index;

  public StoreException(Reason reason, String message) {
    super(message);
    this.reason = reason;
  }

  /** One line for people, with the cause for the log. */
  public StoreException(Reason reason, String message, Throwable cause) {
    super(message, cause);
    this.reason = reason;
  }

  /** Names the entry that could not be read. Call it before the exception is thrown. */
  public StoreException at(long index) {
    this.index = index;
    return this;
  }

  /** The entry that could not be read; 0 if the failure is not that of a stored entry. */
  public long index() {
    return index;
  }

  public Reason reason() {
    return reason;
  }
}
