// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.link;

/**
 * A message that only a newer version can read. It affects one Raft group; the other messages in
 * its frame remain valid.
 *
 * @param groupId the group
 * @param to replica id that it is for
 * @param term the sender's term
 * @param found what is not known, such as {@code an entry of kind 9}
 */
public record NewerMessage(long groupId, int to, long term, String found) {}
