// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core;

/**
 * A log entry that has no term and index yet.
 *
 * @param kind what it is for
 * @param nextOffset record offset after it, at least the log's present one
 * @param maxTimestampMs highest record timestamp up to and with it, at least the log's present one
 * @param payload content, not to be changed any more
 * @param needsRoom whether nearly full disks refuse it
 */
// The array is handed over, not copied: it is the payload on its way from the socket to the disk.
@SuppressWarnings("ArrayRecordComponent")
public record EntryDraft(
    EntryKind kind, long nextOffset, long maxTimestampMs, byte[] payload, boolean needsRoom) {
  /** An entry that needs room if it has records. */
  public EntryDraft(EntryKind kind, long nextOffset, long maxTimestampMs, byte[] payload) {
    this(kind, nextOffset, maxTimestampMs, payload, kind.hasRecords());
  }
}
