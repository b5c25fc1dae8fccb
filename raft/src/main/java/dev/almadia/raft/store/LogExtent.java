// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.store;

/**
 * The indexes that a stored log covers, whether or not its entries can be read.
 *
 * @param lastIndex inclusive; below the first one if the log is empty
 * @param commitIndex as it was last stored
 */
public record LogExtent(long firstIndex, long lastIndex, long commitIndex) {}
