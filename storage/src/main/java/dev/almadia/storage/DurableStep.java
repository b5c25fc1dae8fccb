// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

/** The steps that change what a crash leaves on the disk; see {@link CrashPoints}. */
enum DurableStep {
  /** A small file is written under another name. */
  FILE_WRITE,
  FILE_SYNC,
  /** The file is renamed to its final name. */
  FILE_RENAME,
  DIRECTORY_SYNC,
  /** A store that was never completed is deleted. */
  STORE_DELETE,
  /** The folder of the store is made, and the directory synced. */
  STORE_MAKE,
  /** A journal file is truncated after its last round. */
  LOG_CUT,
  /** The truncated file is synced. */
  LOG_CUT_SYNC,
  /** The journal of an earlier process is written anew and synced, whether it was synced or not. */
  JOURNAL_SYNC,
  /** RocksDB makes or opens its files. */
  DATABASE_OPEN,
  /** The journal's next file is made, or gets its name. */
  JOURNAL_FILE,
  /** A flushed journal file with large payloads is renamed to a payload file. */
  PAYLOAD_RENAME,
  /** The stale end of that file is truncated. */
  PAYLOAD_CUT,
  /** A payload file that no log needs is deleted, in the background. */
  PAYLOAD_DELETE,
  /** A round is appended to the journal. */
  ROUND_WRITE,
  /** A round that removes rows is appended: it truncates a log or destroys a group. */
  ROUND_CUT,
  /** The journal is synced. */
  ROUND_SYNC,
  /** A slot of the synced mark is written. */
  MARK_WRITE,
  MARK_SYNC,
  /** RocksDB writes memtables to files, in the background. */
  FLUSH,
  /** The journal is synced at the end. */
  CLOSE_SYNC
}
