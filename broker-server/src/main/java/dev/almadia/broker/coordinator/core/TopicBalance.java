// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import static dev.almadia.broker.coordinator.core.Assignor.NOBODY;

import dev.almadia.broker.coordinator.core.Assignor.Pool;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Picks the partitions that each member gets, so that no member has most of one busy topic. An
 * instance is used once.
 *
 * <p>A member above its share gives up partitions of the topics that it has most of. A free
 * partition goes to a member that has few of its topic. That usually spreads each topic with the
 * fewest moves. Swaps between two members remove what is left, and keep each member's total:
 *
 * <pre>
 * a has busy, busy; b has quiet, quiet      after one swap, each has busy, quiet
 * </pre>
 */
final class TopicBalance {
  /** A free partition looks at so many members with room. A swap corrects a poor choice. */
  private static final int CANDIDATES_MAX = 64;

  /**
   * Partitions and members that the swaps look at in all, so that a shard is never held up for
   * long. The result is valid at any step, and the next assignment goes on from there.
   */
  private static final long VISITS_MAX = 1_000_000;

  private static final class Topic {
    private final List<Integer> readers;
    private final List<Slot> slots = new ArrayList<>();

    /** How many partitions each member has; no entry is 0. */
    private final Map<Integer, Integer> counts = new HashMap<>();

    private int givenUp;

    private Topic(List<Integer> readers) {
      this.readers = readers;
    }

    private int countOf(int member) {
      return counts.getOrDefault(member, 0);
    }

    private boolean isReadBy(int member) {
      return Collections.binarySearch(readers, member) >= 0;
    }

    /** How many partitions a member has beyond those that every reader can have. */
    private int excessOf(int member) {
      return countOf(member) - slots.size() / readers.size();
    }
  }

  /** One partition. */
  private static final class Slot {
    private final Topic topic;
    private final int pool;
    private final int holder;
    private int owner = NOBODY;

    private Slot(Topic topic, int pool, int holder) {
      this.topic = topic;
      this.pool = pool;
      this.holder = holder;
    }

    /** How many more partitions move if this one goes to that member: -1, 0 or 1. */
    private int movesTo(int member) {
      return (member == holder ? 0 : 1) - (owner == holder ? 0 : 1);
    }
  }

  private final List<Pool> pools;
  private final List<List<Slot>> slotsByPool = new ArrayList<>();
  private final List<Set<Slot>> slotsByMember = new ArrayList<>();
  private final Map<Long, Topic> topics = new LinkedHashMap<>();
  private long visits;

  /** At first every member keeps the partitions that it still reads. */
  TopicBalance(int memberCount, List<Pool> pools) {
    this.pools = pools;
    for (int member = 0; member < memberCount; member++) {
      slotsByMember.add(new LinkedHashSet<>());
    }
    for (Pool pool : pools) {
      List<Slot> slots = new ArrayList<>();
      for (int i = 0; i < pool.holders().size(); i++) {
        Topic topic = topics.computeIfAbsent(pool.topics().get(i), id -> new Topic(pool.readers()));
        Slot slot = new Slot(topic, slotsByPool.size(), pool.holders().get(i));
        topic.slots.add(slot);
        slots.add(slot);
        if (topic.isReadBy(slot.holder)) {
          give(slot, slot.holder);
        }
      }
      slotsByPool.add(slots);
    }
  }

  /** The owner of each partition of each pool. */
  List<int[]> owners() {
    return slotsByPool.stream()
        .map(slots -> slots.stream().mapToInt(slot -> slot.owner).toArray())
        .toList();
  }

  private void give(Slot slot, int member) {
    if (slot.owner != NOBODY) {
      slotsByMember.get(slot.owner).remove(slot);
      slot.topic.counts.compute(slot.owner, (_, count) -> count == 1 ? null : count - 1);
    }
    slot.owner = member;
    if (member != NOBODY) {
      slotsByMember.get(member).add(slot);
      slot.topic.counts.merge(member, 1, Integer::sum);
    }
  }

  /**
   * Moves partitions of a pool until each of its readers has its share.
   *
   * @param shares number of partitions for each reader
   */
  void share(int pool, int[] shares) {
    List<Integer> readers = pools.get(pool).readers();
    Map<Integer, List<Slot>> held = new HashMap<>();
    for (Slot slot : slotsByPool.get(pool)) {
      held.computeIfAbsent(slot.owner, _ -> new ArrayList<>()).add(slot);
    }
    Map<Integer, Integer> room = new HashMap<>();
    Deque<Integer> takers = new ArrayDeque<>();
    for (int place = 0; place < shares.length; place++) {
      int member = readers.get(place);
      List<Slot> its = held.getOrDefault(member, List.of());
      if (its.size() > shares[place]) {
        giveUp(member, its, its.size() - shares[place]);
      } else if (its.size() < shares[place]) {
        room.put(member, shares[place] - its.size());
        takers.add(member);
      }
    }
    for (Slot slot : slotsByPool.get(pool)) {
      if (slot.owner == NOBODY && !takers.isEmpty()) {
        int taker = removeTaker(takers, slot.topic);
        give(slot, taker);
        if (room.merge(taker, -1, Integer::sum) > 0) {
          takers.add(taker);
        }
      }
    }
  }

  /** Among equal topics it prefers one that others have not given up, for the takers' sake. */
  private void giveUp(int member, List<Slot> held, int count) {
    Map<Topic, Deque<Slot>> byTopic = new LinkedHashMap<>();
    held.forEach(slot -> byTopic.computeIfAbsent(slot.topic, t -> new ArrayDeque<>()).add(slot));
    PriorityQueue<Deque<Slot>> next =
        new PriorityQueue<>(
            Comparator.<Deque<Slot>>comparingInt(slots -> -slots.element().topic.excessOf(member))
                .thenComparingInt(slots -> slots.element().topic.givenUp));
    next.addAll(byTopic.values());
    for (int left = count; left > 0; left--) {
      Deque<Slot> slots = next.remove();
      Slot slot = slots.removeLast();
      slot.topic.givenUp++;
      give(slot, NOBODY);
      if (!slots.isEmpty()) {
        next.add(slots);
      }
    }
  }

  /** Removes the member with the fewest partitions of the topic; among equals, the first. */
  private static int removeTaker(Deque<Integer> takers, Topic topic) {
    int best = takers.element();
    int seen = 0;
    for (int member : takers) {
      if (topic.countOf(best) == 0 || ++seen > CANDIDATES_MAX) {
        break;
      }
      best = topic.countOf(member) < topic.countOf(best) ? member : best;
    }
    takers.removeFirstOccurrence(best);
    return best;
  }

  /** Swaps while that helps. Each swap lowers the sum of the squared counts, so this ends. */
  void evenOut() {
    boolean hasSwapped = true;
    while (hasSwapped) {
      hasSwapped = false;
      for (Topic topic : topics.values()) {
        while (visits < VISITS_MAX && maybeSwap(topic)) {
          hasSwapped = true;
        }
      }
    }
  }

  /** Moves a partition from the member with most of the topic to one with at least two fewer. */
  private boolean maybeSwap(Topic topic) {
    int rich = NOBODY;
    for (Slot slot : topic.slots) {
      rich = topic.countOf(slot.owner) > topic.countOf(rich) ? slot.owner : rich;
    }
    if (topic.countOf(rich) < 2) {
      return false;
    }
    visits += topic.slots.size() + topic.readers.size();
    for (int poor : topic.readers) {
      if (topic.countOf(poor) + 2 <= topic.countOf(rich)) {
        Slot given = cheapest(topic, rich, poor);
        Slot taken = inReturn(given, poor);
        if (taken != null) {
          give(given, poor);
          give(taken, rich);
          return true;
        }
      }
    }
    return false;
  }

  private static Slot cheapest(Topic topic, int from, int to) {
    return topic.slots.stream()
        .filter(slot -> slot.owner == from)
        .min(Comparator.comparingInt(slot -> slot.movesTo(to)))
        .orElseThrow();
  }

  /**
   * A partition that the taker can give in return, of a topic that it has more of than the giver.
   * One that moves anyway is best, and then one of the same zone.
   */
  private @Nullable Slot inReturn(Slot given, int taker) {
    int giver = given.owner;
    visits += slotsByMember.get(taker).size();
    return slotsByMember.get(taker).stream()
        .filter(slot -> slot.topic.countOf(taker) > slot.topic.countOf(giver))
        .filter(slot -> slot.topic.isReadBy(giver))
        .min(
            Comparator.<Slot>comparingInt(slot -> slot.movesTo(giver))
                .thenComparing(slot -> slot.pool != given.pool))
        .orElse(null);
  }
}
