// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/**
 * Assigns partitions to members. Pure and deterministic. Its goals, by priority:
 *
 * <ol>
 *   <li>Partition counts are as even as the subscriptions allow (least sum of squares). Members
 *       with the same subscription differ by at most one.
 *   <li>As few partitions as possible move.
 *   <li>As many moved partitions as possible go to a member in their leader's zone.
 * </ol>
 *
 * <p>{@link MinCostFlow} decides how many partitions of each pool a member gets. This class picks
 * which ones. A member gives up partitions spread evenly over those it owns, and they are dealt out
 * round-robin. So no member ends up with all partitions of one busy topic.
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
   */
  record Pool(List<Integer> readers, List<Integer> local, List<Integer> holders) {}

  /**
   * Returns the owner of each partition of each pool; {@link #NOBODY} only if no member reads it.
   */
  static List<int[]> assign(int memberCount, List<Pool> pools) {
    MinCostFlow flow = new MinCostFlow(memberCount, pools);
    flow.settle();
    List<int[]> chosen = new ArrayList<>(pools.size());
    for (int pool = 0; pool < pools.size(); pool++) {
      chosen.add(choose(pools.get(pool), flow.sharesOf(pool)));
    }
    return chosen;
  }

  /**
   * Picks the owner of each partition of a pool.
   *
   * @param shares number of partitions for each reader
   */
  private static int[] choose(Pool pool, int[] shares) {
    int[] held = new int[shares.length];
    for (int holder : pool.holders()) {
      int position = Collections.binarySearch(pool.readers(), holder);
      if (position >= 0) {
        held[position]++;
      }
    }
    int[] chosen = new int[pool.holders().size()];
    Arrays.fill(chosen, NOBODY);
    int[] seen = new int[shares.length];
    int[] open = shares.clone();
    for (int i = 0; i < chosen.length; i++) {
      int position = Collections.binarySearch(pool.readers(), pool.holders().get(i));
      if (position >= 0 && isKept(seen[position]++, held[position], shares[position])) {
        chosen[i] = pool.holders().get(i);
        open[position]--;
      }
    }
    deal(pool, open, chosen);
    return chosen;
  }

  /**
   * Whether a member keeps its n-th partition. Its share is spread evenly over those that it holds.
   */
  private static boolean isKept(int nth, int held, int share) {
    return (nth + 1L) * share / held > (long) nth * share / held;
  }

  private static void deal(Pool pool, int[] open, int[] chosen) {
    int position = 0;
    for (int i = 0; i < chosen.length && open.length > 0; i++) {
      if (chosen[i] != NOBODY) {
        continue;
      }
      while (open[position] == 0) {
        position = (position + 1) % open.length;
      }
      chosen[i] = pool.readers().get(position);
      open[position]--;
      position = (position + 1) % open.length;
    }
  }
}
