// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.coordinator.core.Capacity;
import dev.almadia.broker.coordinator.core.Capacity.Growth;
import dev.almadia.broker.coordinator.core.Capacity.Resource;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.broker.partition.core.transaction.Outcomes;
import dev.almadia.v1.ErrorReason;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Divides the memory of this broker's coordinators, and the frozen counts of each, among
 * principals. Any thread.
 *
 * <p>Existing groups keep working when {@link Bound#GROUPS} is full. Their members have a reserve
 * beside it, and their offsets may exceed their owner's share a little.
 */
public final class CoordinatorCapacities {
  /** How far one group may grow beyond its owner's share: about 200 offsets. */
  private static final long EXCESS_BYTES_OF_GROUP = 64 << 10;

  /** A limit that is no bound. Each unit takes {@code bytesEach} of the memory for transactions. */
  private record Limit(String content, long max, int bytesEach, String remedy) {}

  private final Map<Resource, Limit> limits = new EnumMap<>(Resource.class);
  private final Map<Long, Replica> replicas = new ConcurrentSkipListMap<>();
  private final MemoryBounds memory;
  private final FairShares members;

  /** What groups were granted beyond their owners' shares. */
  private final FairShares excess;

  public CoordinatorCapacities(MemoryBounds memory) {
    this.memory = memory;
    members = new FairShares(memory.partOf(Bound.GROUPS) / 2);
    excess = new FairShares(memory.partOf(Bound.GROUPS) / 32);
    String end =
        "end open transactions, and look for partitions without a leader with 'almadia doctor'";
    limit(
        Resource.MEMBER_BYTES,
        "bytes for members of groups",
        members.limit(),
        0,
        "stop unused consumers, or raise the heap");
    limit(
        Resource.GROUPS,
        "groups of a coordinator",
        FrozenLimits.GROUPS_OF_COORDINATOR_MAX,
        0,
        Bound.GROUPS.remedy());
    limit(
        Resource.PRODUCERS,
        "producers of one coordinator",
        FrozenLimits.TRANSACTIONAL_PRODUCERS_MAX,
        0,
        "delete idle names with 'almadia transactions producers prune'");
    // Health does not watch these two: new ids replace idle ones, so a full table is normal.
    limits.put(
        Resource.IDS,
        new Limit(
            "transactional ids of a coordinator", FrozenLimits.TRANSACTIONAL_IDS_MAX, 0, end));
    limits.put(
        Resource.ID_NAME_BYTES,
        new Limit(
            "bytes of a coordinator's transactional ids",
            FrozenLimits.TRANSACTIONAL_ID_BYTES_MAX,
            0,
            end));
    limit(Resource.MARKERS, "markers that a coordinator owes", FrozenLimits.MARKERS_MAX, 240, end);
    limit(
        Resource.RANGES,
        "committed batches that wait for their partitions",
        FrozenLimits.UNDELIVERED_RANGES_MAX,
        500,
        end);
    limit(
        Resource.OUTCOMES,
        "outcomes of a coordinator's transactions",
        FrozenLimits.OUTCOMES_MAX,
        Outcomes.OUTCOME_BYTES,
        "use shorter timeouts or larger transactions");
  }

  private void limit(Resource resource, String content, long max, int bytesEach, String remedy) {
    limits.put(resource, new Limit(content, max, bytesEach, remedy));
    memory.watch(
        content,
        remedy,
        () ->
            replicas.values().stream()
                .map(replica -> replica.sharesOf(resource))
                .max(Comparator.comparingLong(FairShares::used))
                .orElseGet(() -> new FairShares(max))
                .usage());
  }

  /** Begins to count for a replica, in place of an earlier one. */
  public Capacity open(long coordinator) {
    close(coordinator);
    return replicas.computeIfAbsent(coordinator, _ -> new Replica());
  }

  /** Releases what a replica holds. Its shard may still apply entries, which count nothing. */
  public void close(long coordinator) {
    Replica replica = replicas.remove(coordinator);
    if (replica != null) {
      replica.close();
    }
  }

  private int bytesEach(Resource resource) {
    Limit limit = limits.get(resource);
    return limit == null ? 0 : limit.bytesEach;
  }

  private record Account(Resource resource, String owner) {}

  private final class Replica implements Capacity {
    private final Map<Resource, FairShares> shares = new EnumMap<>(Resource.class);
    private final Map<Account, Long> held = new LinkedHashMap<>();

    /** The granted excess by owner and group. */
    private final Map<String, Map<String, Long>> granted = new TreeMap<>();

    private boolean isClosed;

    Replica() {
      limits.forEach((resource, limit) -> shares.put(resource, new FairShares(limit.max)));
      shares.put(Resource.MEMBER_BYTES, members);
      shares.put(Resource.GROUP_BYTES, memory.of(Bound.GROUPS));
      shares.put(Resource.TRANSACTION_BYTES, memory.of(Bound.TRANSACTIONS));
    }

    FairShares sharesOf(Resource resource) {
      return Objects.requireNonNull(shares.get(resource));
    }

    @Override
    public synchronized void add(Resource resource, String owner, long amount) {
      if (!isClosed && amount != 0) {
        held.merge(
            new Account(resource, owner),
            amount,
            (one, more) -> one + more == 0 ? null : one + more);
        count(resource, owner, amount);
      }
    }

    private void count(Resource resource, String owner, long amount) {
      sharesOf(resource).add(owner, amount);
      if (bytesEach(resource) > 0) {
        memory.of(Bound.TRANSACTIONS).add(owner, amount * bytesEach(resource));
      }
    }

    @Override
    public synchronized void clear() {
      held.forEach((account, amount) -> count(account.resource, account.owner, -amount));
      held.clear();
      List.copyOf(granted.keySet()).forEach(this::forgetExcess);
    }

    synchronized void close() {
      clear();
      isClosed = true;
    }

    @Override
    public synchronized Decision<Runnable> reserve(Growth growth) {
      for (Map.Entry<Resource, Long> one : growth.amounts().entrySet()) {
        Decision<Ok> room = check(growth, one.getKey(), one.getValue());
        if (room.isRefused()) {
          return Decision.refuse(memory.refusals().note(room.error()));
        }
      }
      growth.amounts().forEach((resource, amount) -> count(resource, growth.owner(), amount));
      return Decision.accept(() ->
          growth.amounts().forEach((resource, amount) -> count(resource, growth.owner(), -amount)));
    }

    @Override
    public boolean fits(Growth growth) {
      return growth.amounts().entrySet().stream()
          .noneMatch(one -> check(growth, one.getKey(), one.getValue()).isRefused());
    }

    @Override
    public boolean isShort(String owner) {
      return checkTransactions(owner, memory.of(Bound.TRANSACTIONS).heldBy(owner) + 1).isRefused();
    }

    private Decision<Ok> check(Growth growth, Resource resource, long amount) {
      String owner = growth.owner();
      long has = sharesOf(resource).heldBy(owner);
      return switch (resource) {
        case GROUP_BYTES -> checkGroupBytes(growth, amount);
        // New groups stop earlier, so that existing ones can join again.
        case MEMBER_BYTES ->
            checkShare(resource, owner, amount + (growth.group().isEmpty() ? has / 12 : 0));
        // New ids stay for days. They stop earlier, so that existing ones can still write.
        case TRANSACTION_BYTES -> checkTransactions(owner, amount + has / 12);
        // Callers without credentials reach the frozen limit, which the state machine checks.
        case GROUPS, PRODUCERS, IDS, ID_NAME_BYTES, MARKERS, RANGES, OUTCOMES ->
            checkShare(resource, owner, owner.isEmpty() ? 0 : amount)
                .then(ok ->
                    has < ORDINARY_COUNT
                        ? Decision.ok()
                        : checkTransactions(owner, amount * bytesEach(resource)));
      };
    }

    private Decision<Ok> checkGroupBytes(Growth growth, long bytes) {
      String owner = growth.owner();
      Decision<Ok> room =
          memory.checkGrowth(Bound.GROUPS, owner, bytes, ErrorReason.ERROR_REASON_GROUP_LIMIT);
      if (!room.isRefused()) {
        forgetExcess(owner);
        return room;
      }
      long total = granted.getOrDefault(owner, Map.of()).getOrDefault(growth.group(), 0L) + bytes;
      if (isClosed
          || growth.group().isEmpty()
          || total > EXCESS_BYTES_OF_GROUP
          || !excess.tryTake(owner, bytes)) {
        return room;
      }
      granted.computeIfAbsent(owner, _ -> new TreeMap<>()).put(growth.group(), total);
      return Decision.ok();
    }

    private void forgetExcess(String owner) {
      granted.getOrDefault(owner, Map.of()).values().forEach(bytes -> excess.release(owner, bytes));
      granted.remove(owner);
    }

    private Decision<Ok> checkTransactions(String owner, long bytes) {
      return memory.checkGrowth(
          Bound.TRANSACTIONS, owner, bytes, ErrorReason.ERROR_REASON_TRANSACTION_LIMIT);
    }

    private Decision<Ok> checkShare(Resource resource, String owner, long amount) {
      if (sharesOf(resource).admits(owner, amount)) {
        return Decision.ok();
      }
      Limit limit = Objects.requireNonNull(limits.get(resource));
      String name = SafeText.of(owner);
      return Decision.refuse(
          BrokerError.of(
              resource == Resource.GROUPS || resource == Resource.MEMBER_BYTES
                  ? ErrorReason.ERROR_REASON_GROUP_LIMIT
                  : ErrorReason.ERROR_REASON_TRANSACTION_LIMIT,
              ("The limit of " + limit.max + " " + limit.content + " is nearly reached")
                  + (name.isEmpty()
                      ? ""
                      : ", and " + name + " holds " + sharesOf(resource).heldBy(owner))
                  + ("; " + limit.remedy),
              "resource",
              limit.content,
              "limit",
              limit.max,
              "principal",
              name));
    }
  }
}
