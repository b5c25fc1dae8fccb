// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.store;

/**
 * Consecutive entries of one replica that could not be read.
 *
 * @param toIndex inclusive
 * @param cause one line for people, which names the file
 */
public record Damage(long groupId, long fromIndex, long toIndex, String cause) {}
