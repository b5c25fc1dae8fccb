// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import com.google.common.collect.Iterables;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.internal.v1.KafkaOutcome;
import dev.almadia.internal.v1.TransactionalIdRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Orders the transactional ids of a coordinator for replacement. The largest owner's ids come
 * first. Among them, those with at most one transaction come first, and then the longest idle ones.
 * Shard thread only.
 *
 * <p>The order is not replicated: the leader chooses, and its entry names the ids.
 */
final class ReplaceableIds {
  /** The heap of an id's place in this order. */
  private static final int PLACE_BYTES = 48;

  /** An owner's ids without an open transaction, longest idle first. */
  private static final class Owner {
    final String name;
    final Set<String> casual = new LinkedHashSet<>();
    final Set<String> regular = new LinkedHashSet<>();

    /** The heap of all its ids, including those with an open transaction. */
    long heapBytes;

    Owner(String name) {
      this.name = name;
    }
  }

  private final Map<String, Owner> owners = new HashMap<>();
  private final NavigableSet<Owner> largestFirst =
      new TreeSet<>(
          Comparator.<Owner>comparingLong(owner -> -owner.heapBytes)
              .thenComparing(owner -> owner.name));

  /** The ids that pending entries name. Two new ids must not count on the same room. */
  private final Set<String> claimed = new HashSet<>();

  private long heapBytes;

  static long heapBytesOf(String name) {
    return HeapBytes.ofId(name) + PLACE_BYTES;
  }

  /** The heap of all ids. */
  long heapBytes() {
    return heapBytes;
  }

  /** Counts an id for its owner, or with the sign -1 releases it. */
  void count(TransactionalIdRecord id, int sign) {
    Owner owner = owners.computeIfAbsent(id.getOwner(), Owner::new);
    long bytes = sign * heapBytesOf(id.getName());
    largestFirst.remove(owner);
    owner.heapBytes += bytes;
    heapBytes += bytes;
    unlist(owner, id.getName());
    if (owner.heapBytes == 0) {
      owners.remove(owner.name);
    } else {
      largestFirst.add(owner);
    }
  }

  /** Moves a counted id to the end of its owner's order. */
  void touch(TransactionalIdRecord id) {
    Owner owner = Objects.requireNonNull(owners.get(id.getOwner()));
    unlist(owner, id.getName());
    if (id.getOutcome() != KafkaOutcome.KAFKA_OUTCOME_OPEN) {
      (id.getRegular() ? owner.regular : owner.casual).add(id.getName());
    }
  }

  private static void unlist(Owner owner, String name) {
    owner.casual.remove(name);
    owner.regular.remove(name);
  }

  /** The largest owner's longest idle id with at most one transaction. */
  @Nullable String firstCasual() {
    return largestFirst.isEmpty() ? null : Iterables.getFirst(largestFirst.first().casual, null);
  }

  /**
   * Claims the first ids whose names have so many bytes, or all if there are too few. They stay
   * claimed until {@link #release}. Owners that are smaller than the claimant keep theirs, or a
   * team with only open transactions could displace all others.
   */
  List<String> claim(
      int nameBytes, String claimant, Predicate<String> isBusy, ToLongFunction<String> idleMs) {
    List<String> chosen = new ArrayList<>();
    int missingBytes = nameBytes;
    for (Owner owner : largestFirst) {
      for (Set<String> kind : kindsInOrder(owner, idleMs)) {
        for (String name : kind) {
          if (!isBusy.test(name) && claimed.add(name)) {
            chosen.add(name);
            missingBytes -= TransactionalIds.bytesOf(name);
            if (missingBytes <= 0) {
              return chosen;
            }
          }
        }
      }
      if (owner.name.equals(claimant)) {
        break;
      }
    }
    return chosen;
  }

  /**
   * A producer that has just started looks casual too, so a regular id that is idle for longer goes
   * before it.
   */
  private static List<Set<String>> kindsInOrder(Owner owner, ToLongFunction<String> idleMs) {
    if (owner.casual.isEmpty() || owner.regular.isEmpty()) {
      return List.of(owner.casual, owner.regular);
    }
    long casualMs = idleMs.applyAsLong(owner.casual.iterator().next());
    long regularMs = idleMs.applyAsLong(owner.regular.iterator().next());
    return casualMs >= Math.min(regularMs, FrozenLimits.CASUAL_ID_IDLE_MS)
        ? List.of(owner.casual, owner.regular)
        : List.of(owner.regular, owner.casual);
  }

  void release(List<String> names) {
    names.forEach(claimed::remove);
  }
}
