// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.core.NewerVersionException;
import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/** Maps RocksDB's errors to store exceptions, and tells damage from other failures. */
final class StoreErrors {
  /**
   * Stands for a table file whose number is unknown. RocksDB parses a file's last blocks before it
   * checks them, and names no file if that fails. {@link TableBounds#damaged} finds it.
   */
  static final long UNNAMED = -1;

  private static final Pattern TABLE = Pattern.compile("(\\d+)\\.sst");

  /** Matches RocksDB's message for a failed read. */
  private static final Pattern FAILED_READ =
      Pattern.compile("While pread|for random read.*(No such file|Input/output)");

  private StoreErrors() {}

  static StoreException of(RocksDBException cause, String what) {
    boolean corrupt = has(cause, Status.Code.Corruption);
    return new StoreException(
        corrupt ? Reason.CORRUPT : Reason.IO, what + ": " + cause.getMessage(), cause);
  }

  static boolean has(RocksDBException failure, Status.Code code) {
    return failure.getStatus() != null && failure.getStatus().getCode() == code;
  }

  static StoreException corrupt(long groupId, long index, String what) {
    return new StoreException(Reason.CORRUPT, "group " + groupId + ", index " + index + ": " + what)
        .at(index);
  }

  static StoreException corrupt(long groupId, long index, Exception cause) {
    return new StoreException(
            Reason.CORRUPT,
            "group " + groupId + ", index " + index + ": " + cause.getMessage(),
            cause)
        .at(index);
  }

  /** The entry is intact, but only a newer version can read it. */
  static StoreException newer(long index, NewerVersionException cause) {
    return new StoreException(Reason.NEWER_VERSION, cause.found() + " at index " + index, cause);
  }

  /** Whether stored bytes are wrong or unreadable. */
  static boolean isDamage(StoreException failure) {
    return failure.reason() == Reason.CORRUPT || failure.reason() == Reason.IO;
  }

  /**
   * The number of the table file whose damage has caused a failure, or {@link #UNNAMED}; 0 for a
   * failed write or sync, and all else.
   */
  static long damagedTable(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      String said = String.valueOf(cause.getMessage());
      Matcher name = TABLE.matcher(said);
      if (cause instanceof RocksDBException refusal
          && (has(refusal, Status.Code.Corruption) || FAILED_READ.matcher(said).find())) {
        return name.find() ? Long.parseLong(name.group(1)) : UNNAMED;
      }
    }
    return 0;
  }

  static StoreException reading(long groupId, long index, RocksDBException cause) {
    return of(cause, "group " + groupId + ", index " + index).at(index);
  }

  /** Throws if the caller has broken a rule of the contract. Nothing was written then. */
  static void check(boolean holds, long groupId, String rule) {
    if (!holds) {
      throw new IllegalStateException("group " + groupId + ": " + rule);
    }
  }
}
