// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.disk;

/** Selects the entries that a fault may corrupt, so that enough intact replicas remain. */
@FunctionalInterface
public interface EntryFilter {
  /** Whether this entry on this disk may be harmed. */
  boolean mayHarm(long groupId, long index);
}
