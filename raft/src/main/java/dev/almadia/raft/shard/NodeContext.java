// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The objects that all shards of a broker share. Any shard thread may use them.
 *
 * @param config settings
 * @param services what comes from outside
 * @param cache recent entries
 * @param loader reads from the store
 * @param catchUp bound of what is read for followers
 * @param views what others see of the groups
 * @param room whether records may be written
 * @param maySleep whether all brokers understand sleeping leaders
 */
record NodeContext(
    RaftNodeConfig config,
    RaftNodeServices services,
    TailCache cache,
    EntryLoader loader,
    CatchUpRate catchUp,
    GroupViews views,
    DiskFullFlag room,
    AtomicBoolean maySleep) {}
