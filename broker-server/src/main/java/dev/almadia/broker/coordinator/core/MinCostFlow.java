// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.coordinator.core.Assignor.Pool;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Computes how many partitions of each pool each member gets. An instance is used once.
 *
 * <p>This is a minimum-cost flow from the pools through their readers to a sink:
 *
 * <pre>
 * pool → member   free for as many as the member owns now; each further one costs a move
 * member → sink   the n-th partition of a member costs 2n - 1 times {@link #LOAD}; together n²
 * </pre>
 *
 * <p>At the start every member keeps its partitions and the sink takes the same number from each.
 * That leaves some members with a surplus and others with a deficit. Surplus then moves along the
 * cheapest paths to the deficits. A path may cross other members: a gives a partition to b, and b
 * gives another to c, which does not read a's topics. The flow has minimum cost after each round
 * (the primal-dual algorithm: Ahuja, Magnanti, Orlin, Network Flows, 9.8).
 */
final class MinCostFlow {
  /**
   * Cost of each arc. It makes the shorter of two equally cheap paths win, which prevents cycles.
   */
  private static final long STEP = 1;

  /**
   * Cost of assigning a partition outside its leader's zone; exceeds the step costs of any path.
   */
  private static final long FAR = 1L << 12;

  /** Cost of a move; exceeds that of assigning all of a group's partitions across zones. */
  private static final long MOVE = FAR << 15;

  /** Cost of unevenness: above that of all partitions of a group being moved. */
  private static final long LOAD = MOVE << 16;

  private static final long NO_PATH = Long.MAX_VALUE;

  /**
   * Steps looked at in all, so that a shard is never held up for long. Only hundreds of members
   * whose subscriptions all differ and overlap need more. What was found by then is valid, and the
   * next assignment goes on from there.
   */
  private static final long ARC_VISITS_MAX = 5_000_000;

  // Nodes are pools, then members, then the sink. Arcs lead from pools to members, then on.
  private final int poolCount;
  private final int sink;
  private final int drainArc;
  private final int[] fromOf;
  private final int[] toOf;
  private final int[] flow;
  private final int[][] arcsOf;

  /** Per arc from a pool: how many of its partitions the member has now. */
  private final int[] home;

  /** Per arc from a pool: what one more costs. */
  private final long[] price;

  /** Per node: inflow minus outflow; negative for a deficit. */
  private final int[] surplus;

  /** Per node: what the cheapest way to it costs. */
  private final long[] cost;

  private final boolean[] isTried;
  private long arcVisits;

  MinCostFlow(int memberCount, List<Pool> pools) {
    poolCount = pools.size();
    sink = poolCount + memberCount;
    drainArc = pools.stream().mapToInt(pool -> pool.readers().size()).sum();
    fromOf = new int[drainArc + memberCount];
    toOf = new int[drainArc + memberCount];
    flow = new int[drainArc + memberCount];
    home = new int[drainArc];
    price = new long[drainArc];
    surplus = new int[sink + 1];
    cost = new long[sink + 1];
    isTried = new boolean[sink + 1];
    int nextArc = 0;
    for (int pool = 0; pool < poolCount; pool++) {
      addPool(pool, pools.get(pool), nextArc);
      nextArc += pools.get(pool).readers().size();
    }
    drainEvenly();
    arcsOf = arcsByNode();
  }

  /** Its members keep what they have; the rest is surplus of the pool. */
  private void addPool(int pool, Pool its, int firstArc) {
    Set<Integer> local = new HashSet<>(its.local());
    for (int item = 0; item < its.readers().size(); item++) {
      int reader = its.readers().get(item);
      fromOf[firstArc + item] = pool;
      toOf[firstArc + item] = poolCount + reader;
      price[firstArc + item] = MOVE + (local.contains(reader) ? 0 : FAR);
    }
    for (int holder : its.holders()) {
      int item = Collections.binarySearch(its.readers(), holder);
      if (item >= 0) {
        home[firstArc + item]++;
        flow[firstArc + item]++;
        surplus[poolCount + holder]++;
      } else if (!its.readers().isEmpty()) {
        surplus[pool]++;
      }
    }
  }

  /** Members that read nothing take no part. */
  private void drainEvenly() {
    int partitions = Arrays.stream(surplus).sum();
    int[] members = Arrays.stream(toOf, 0, drainArc).distinct().toArray();
    surplus[sink] = -partitions;
    for (int member = poolCount; member < sink; member++) {
      fromOf[drainArc + member - poolCount] = member;
      toOf[drainArc + member - poolCount] = sink;
    }
    for (int member : members) {
      int share = partitions / members.length;
      flow[drainArc + member - poolCount] = share;
      surplus[member] -= share;
      surplus[sink] += share;
    }
  }

  private int[][] arcsByNode() {
    int[] counts = new int[sink + 1];
    for (int arc = 0; arc < flow.length; arc++) {
      counts[fromOf[arc]]++;
      counts[toOf[arc]]++;
    }
    int[][] arcs = new int[sink + 1][];
    Arrays.setAll(arcs, node -> new int[counts[node]]);
    for (int arc = flow.length - 1; arc >= 0; arc--) {
      arcs[fromOf[arc]][--counts[fromOf[arc]]] = arc;
      arcs[toOf[arc]][--counts[toOf[arc]]] = arc;
    }
    return arcs;
  }

  /** For each reader of a pool how many of its partitions it is to have. */
  int[] sharesOf(int pool) {
    return Arrays.stream(arcsOf[pool]).map(arc -> flow[arc]).toArray();
  }

  /** Moves all surplus to the nodes with a deficit. */
  void settle() {
    while (arcVisits < ARC_VISITS_MAX && findPaths()) {
      Arrays.fill(isTried, false);
      for (int node = 0; node <= sink; node++) {
        if (surplus[node] > 0) {
          surplus[node] -= push(node, surplus[node]);
        }
      }
    }
    for (int pool = 0; pool < poolCount; pool++) {
      placeRest(pool);
    }
  }

  /**
   * Computes the cheapest path from any surplus to each node (Bellman-Ford). Returns whether a
   * deficit is reachable.
   */
  private boolean findPaths() {
    NodeQueue open = new NodeQueue(sink + 1);
    for (int node = 0; node <= sink; node++) {
      cost[node] = surplus[node] > 0 ? 0 : NO_PATH;
      if (surplus[node] > 0) {
        open.add(node);
      }
    }
    boolean isFound = false;
    while (!open.isEmpty()) {
      int node = open.poll();
      for (int arc : arcsOf[node]) {
        int next = fromOf[arc] + toOf[arc] - node;
        if (capacityOf(arc, node) > 0 && cost[node] + STEP + costOf(arc, node) < cost[next]) {
          cost[next] = cost[node] + STEP + costOf(arc, node);
          isFound |= surplus[next] < 0;
          open.add(next);
        }
      }
      arcVisits += arcsOf[node].length;
    }
    return isFound;
  }

  /**
   * Pushes up to this amount from a node to deficits along cheapest paths. Returns the amount
   * pushed.
   */
  private int push(int node, int amount) {
    if (surplus[node] < 0) {
      int taken = Math.min(amount, -surplus[node]);
      surplus[node] += taken;
      return taken;
    }
    isTried[node] = true;
    int left = amount;
    for (int arc : arcsOf[node]) {
      int next = fromOf[arc] + toOf[arc] - node;
      int room = Math.min(left, capacityOf(arc, node));
      if (room > 0 && !isTried[next] && cost[node] + STEP + costOf(arc, node) == cost[next]) {
        int taken = push(next, room);
        flow[arc] += node == fromOf[arc] ? taken : -taken;
        left -= taken;
      }
    }
    arcVisits += arcsOf[node].length;
    isTried[node] = left > 0;
    return amount - left;
  }

  /** The marginal cost of sending a unit from this node over this arc, forwards or backwards. */
  private long costOf(int arc, int node) {
    boolean isBack = node != fromOf[arc];
    if (arc >= drainArc) {
      return isBack ? -LOAD * (2L * flow[arc] - 1) : LOAD * (2L * flow[arc] + 1);
    }
    if (isBack) {
      return flow[arc] > home[arc] ? -price[arc] : 0;
    }
    return flow[arc] < home[arc] ? 0 : price[arc];
  }

  /** How many units cost the same. */
  private int capacityOf(int arc, int node) {
    boolean isBack = node != fromOf[arc];
    if (arc >= drainArc) {
      return isBack && flow[arc] == 0 ? 0 : 1;
    }
    if (isBack) {
      return flow[arc] > home[arc] ? flow[arc] - home[arc] : flow[arc];
    }
    return flow[arc] < home[arc] ? home[arc] - flow[arc] : Integer.MAX_VALUE;
  }

  /** Gives the partitions that an aborted search left over to the least loaded members. */
  private void placeRest(int pool) {
    int[] loads = new int[surplus[pool] > 0 ? sink : 0];
    for (int arc = 0; arc < drainArc && surplus[pool] > 0; arc++) {
      loads[toOf[arc]] += flow[arc];
    }
    for (; surplus[pool] > 0; surplus[pool]--) {
      int least = arcsOf[pool][0];
      for (int arc : arcsOf[pool]) {
        least = loads[toOf[arc]] < loads[toOf[least]] ? arc : least;
      }
      flow[least]++;
      loads[toOf[least]]++;
    }
  }

  /** The nodes to visit; each is queued at most once. */
  private static final class NodeQueue {
    private final int[] nodes;
    private final boolean[] isIn;
    private int first;
    private int count;

    NodeQueue(int nodeCount) {
      nodes = new int[nodeCount];
      isIn = new boolean[nodeCount];
    }

    boolean isEmpty() {
      return count == 0;
    }

    void add(int node) {
      if (!isIn[node]) {
        isIn[node] = true;
        nodes[(first + count++) % nodes.length] = node;
      }
    }

    int poll() {
      int node = nodes[first];
      isIn[node] = false;
      first = (first + 1) % nodes.length;
      count--;
      return node;
    }
  }
}
