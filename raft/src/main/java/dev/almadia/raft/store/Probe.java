// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.store;

import java.util.List;

/**
 * The result of reading entries from the device.
 *
 * @param nextIndex the first entry that was not tried
 * @param damage the unreadable ones among those before it, ascending
 */
public record Probe(long nextIndex, List<Damage> damage) {}
