// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.link.Leadership;
import java.util.List;

/**
 * Receives the leadership announcements of other brokers. Called by link threads; must not block.
 */
@FunctionalInterface
public interface LeadershipListener {
  /** Takes a broker's announcements. The higher term wins; within a term, the latest wins. */
  void onLeaderships(int fromBroker, List<Leadership> leaderships);
}
