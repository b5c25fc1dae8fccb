// SPDX-License-Identifier: Apache-2.0
/**
 * The disk of a simulated machine, and the log store on it.
 *
 * <p>{@link dev.almadia.simulation.disk.SimDisk} outlives processes; each process opens a {@link
 * dev.almadia.simulation.disk.SimLogStore} on it. The store keeps the contract of {@link
 * dev.almadia.raft.store.LogStore} and guarantees no more than the real one, so a broker that is
 * correct here is correct on a real disk.
 *
 * <ul>
 *   <li>Process crash: every round whose write returned survives. A round in progress survives
 *       completely or not at all, synced or not.
 *   <li>Power loss: a prefix of the unsynced rounds survives, from none to all.
 *   <li>Failed write: the process must stop. The round may or may not exist after the restart.
 *   <li>Failed sync: like a failed write. If the round is lost, earlier unsynced rounds may be lost
 *       too, even without a power loss. If it survives, it exists only in pages that the kernel
 *       considers clean. A store that does not rewrite it loses it at the next power loss, from
 *       below synced rounds, and no longer opens.
 *   <li>Full disk: free space drops at once. Writes that do not fit fail, and so does a start.
 *   <li>Damage: an entry has one row for all of it, and one for its header. A {@link
 *       dev.almadia.simulation.disk.Flaw} makes either unreadable. A start reads the last entry,
 *       the first header, the headers needed for term runs and commit index, and all entries after
 *       the commit index. Damage there keeps the replica from running. The real store needs less:
 *       no committed payload. Other damage is found by a read or by the scrub.
 *   <li>Repair: it is part of a round, so a power loss may bring the damage back.
 *   <li>Corrupt write-ahead log: the store does not open until the disk is wiped.
 *   <li>Wipe: the disk is empty, has a new incarnation and no cluster id.
 * </ul>
 *
 * <p>Not modelled: loss of the last synced rounds, which the real store cannot detect (see its
 * README); corruption hidden by the page cache; blocks with rows of several Raft groups; background
 * compactions that hit corruption and stop writes; damage in the rows of votes.
 *
 * <p>Tests compare the two stores. Both run the same random rounds, restarts, kills and power
 * losses against a simple model, and both reject the same contract violations. Real processes,
 * killed before and after each durable step, must leave a state that the simulated disk can leave
 * too.
 */
@NullMarked
package dev.almadia.simulation.disk;

import org.jspecify.annotations.NullMarked;
