// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

/**
 * A line in the audit trail of unsafe recoveries.
 *
 * @param index metadata index of the line
 * @param timeMs milliseconds since 1970
 * @param raftGroupId the forced Raft group; -1 for the whole recovery
 * @param message one line for operators
 */
public record ForcedNote(long index, long timeMs, long raftGroupId, String message) {}
