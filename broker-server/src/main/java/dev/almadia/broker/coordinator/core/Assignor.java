// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import java.util.List;

/**
 * Assigns partitions to members. Pure and deterministic. Its goals, by priority:
 *
 * <ol>
 *   <li>Partition counts are as even as the subscriptions allow (least sum of squares). Members
 *       with the same subscription differ by at most one.
 *   <li>Each topic is spread too. Members with the same subscription differ by at most one of its
 *       partitions.
 *   <li>Few partitions move.
 *   <li>Moved partitions go to a member in their leader's zone.
 * </ol>
 *
 * <p>{@link MinCostFlow} decides how many partitions of each pool a member gets, and {@link
 * TopicBalance} picks which ones.
 */
final class Assignor {
  /** In place of a member: nobody. */
  static final int NOBODY = -1;

  private Assignor() {}

  /**
   * Partitions that the same members read and whose leaders are in the same zone.
   *
   * @param readers members that read them, each a number from 0 on, ascending
   * @param local of the readers, those that are in the zone of the leaders
   * @param holders for each partition the member that has it now, or {@link #NOBODY}
   * @param topics for each partition the id of its topic
   */
  record Pool(
      List<Integer> readers, List<Integer> local, List<Integer> holders, List<Long> topics) {}

  /**
   * Returns the owner of each partition of each pool; {@link #NOBODY} only if no member reads it.
   */
  static List<int[]> assign(int memberCount, List<Pool> pools) {
    MinCostFlow flow = new MinCostFlow(memberCount, pools);
    flow.settle();
    TopicBalance balance = new TopicBalance(memberCount, pools);
    for (int pool = 0; pool < pools.size(); pool++) {
      balance.share(pool, flow.sharesOf(pool));
    }
    balance.evenOut();
    return balance.owners();
  }
}
