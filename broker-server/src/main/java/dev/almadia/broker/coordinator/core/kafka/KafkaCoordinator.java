// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core.kafka;

import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.internal.v1.KafkaGroupChange;
import dev.almadia.internal.v1.KafkaGroupRecord;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaGroupResponse;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The Kafka groups of a coordinator's leader. One instance per leadership. Shard thread only.
 *
 * <p>Each request is a {@link Step} with a position in the log. It appends at most one change, and
 * its replies leave when the log is applied up to that position. So the groups here run ahead of
 * the replicated state, but no client sees that.
 *
 * <p>If a generation is not stored, because the append failed or the state machine refused it, the
 * group is closed. Its waiting requests fail. After its last step it resumes from the replicated
 * state, as after a failover.
 */
public final class KafkaCoordinator {
  /** The replicated state of the coordinator. */
  public interface StoredGroups {
    /** A group's stored generation; the default instance if it has none. */
    KafkaGroupRecord generationOf(String group);

    /** A group's revision; 0 if there is no such group. */
    long revisionOf(String group);

    /** The groups whose stored generation has members. */
    List<String> withMembers();

    /** Whether the group's members are under the consumer protocol. */
    boolean hasConsumers(String group);

    /** Whether the group can take Kafka members now. */
    GroupCode checkJoin(String group);

    /** Whether the leader's members of a group may grow by so much. */
    boolean admitsMembers(String group, String principal, long heapBytes);

    /** Tells what the leader's members of a group take. An empty principal keeps the owner. */
    void countMembers(String group, String principal, long heapBytes);
  }

  private record Reply(Consumer<KafkaGroupResponse> to, KafkaGroupResponse response) {}

  /** A group with members, timeouts or unfinished steps. */
  private static final class Loaded {
    private final KafkaGroup group;
    private int steps;
    private long heapBytes;
    private long dueMs;
    private GroupCode closedBy = GroupCode.NONE;

    Loaded(KafkaGroup group) {
      this.group = group;
    }
  }

  private final StoredGroups stored;
  private final Predicate<String> isServed;
  private final LongSupplier clockMs;
  private final NavigableMap<String, Loaded> groups = new TreeMap<>();

  /** The replies that the running call has caused. */
  private final List<Reply> outbox = new ArrayList<>();

  /** Late steps of an ended leadership must not change what the next one counts. */
  private boolean isClosed;

  /**
   * Resumes the stored groups. The state must include all entries of earlier leaders, and the clock
   * must be monotonic.
   *
   * @param isServed whether Kafka's clients can see the partitions of a topic with this name
   */
  public KafkaCoordinator(StoredGroups stored, Predicate<String> isServed, LongSupplier clockMs) {
    this.stored = stored;
    this.isServed = isServed;
    this.clockMs = clockMs;
    stored.withMembers().forEach(this::load);
  }

  private Loaded load(String name) {
    Loaded loaded = groups.get(name);
    if (loaded == null) {
      loaded = new Loaded(new KafkaGroup(stored.generationOf(name), isServed, clockMs.getAsLong()));
      groups.put(name, loaded);
      measure(loaded);
      count(name, loaded, "", loaded.group.heapBytes());
    }
    return loaded;
  }

  private void count(String name, Loaded loaded, String principal, long heapBytes) {
    if (!isClosed && heapBytes != loaded.heapBytes) {
      stored.countMembers(name, heapBytes > loaded.heapBytes ? principal : "", heapBytes);
      loaded.heapBytes = heapBytes;
    }
  }

  private void measure(Loaded loaded) {
    loaded.dueMs = loaded.group.dueMs();
  }

  /**
   * Decides a request. The caller appends the step's change as the next entry, and ends the step
   * once. The reply may come with a later step.
   */
  public Step handle(KafkaGroupRequest request, Consumer<KafkaGroupResponse> reply) {
    Loaded loaded = load(request.getGroup());

    Consumer<KafkaGroupResponse> held = response -> outbox.add(new Reply(reply, response));
    GroupCode error =
        loaded.closedBy == GroupCode.NONE
            ? admit(request, loaded.group)
            : GroupCode.NOT_COORDINATOR;
    KafkaGroupChange change = null;
    if (error == GroupCode.NONE) {
      change = decide(request, loaded.group, held);
      measure(loaded);
      if (!request.hasHeartbeat() && !request.hasCommit()) {
        count(request.getGroup(), loaded, request.getPrincipal(), loaded.group.heapBytes());
      }
    } else {
      held.accept(error.response(request.getSender().getMemberId()));
    }
    return new Step(request.getGroup(), loaded, change, reply);
  }

  private GroupCode admit(KafkaGroupRequest request, KafkaGroup group) {
    return switch (request.getApiCase()) {
      case JOIN -> admitJoin(request, group);
      case SYNC -> checkRoom(request, group);
      // Without members, the state machine decides alone: it knows whether the group exists.
      case COMMIT ->
          group.isEmpty() ? GroupCode.NONE : group.admitCommit(request, clockMs.getAsLong());
      case DELETE_GROUP -> group.isEmpty() ? GroupCode.NONE : GroupCode.NON_EMPTY_GROUP;
      case HEARTBEAT, LEAVE, DELETE_OFFSETS, CONSUMER_HEARTBEAT, CONFIGURE, API_NOT_SET ->
          GroupCode.NONE;
    };
  }

  private GroupCode admitJoin(KafkaGroupRequest request, KafkaGroup group) {
    if (group.isEmpty()
        && group.dueMs() == Long.MAX_VALUE
        && stored.revisionOf(request.getGroup()) == 0
        && !request.getSender().getMemberId().isEmpty()
        && KafkaGroup.hasValidTimeout(request.getJoin())) {
      return GroupCode.UNKNOWN_MEMBER_ID;
    }
    GroupCode room = checkRoom(request, group);
    return room == GroupCode.NONE ? stored.checkJoin(request.getGroup()) : room;
  }

  /** Only growth needs room, so the groups of a full coordinator can still rebalance. */
  private GroupCode checkRoom(KafkaGroupRequest request, KafkaGroup group) {
    boolean hasPlace = !group.isEmpty() || groups.size() <= FrozenLimits.GROUPS_OF_COORDINATOR_MAX;
    return hasPlace
            && stored.admitsMembers(
                request.getGroup(), request.getPrincipal(), group.addedHeapBytes(request))
        ? GroupCode.NONE
        : GroupCode.GROUP_MAX_SIZE_REACHED;
  }

  private @Nullable KafkaGroupChange decide(
      KafkaGroupRequest request, KafkaGroup group, Consumer<KafkaGroupResponse> reply) {
    long nowMs = clockMs.getAsLong();
    KafkaGroupChange.Builder change = KafkaGroupChange.newBuilder();
    switch (request.getApiCase()) {
      case JOIN -> group.join(request, reply, nowMs);
      case SYNC -> group.sync(request, reply, nowMs);
      case HEARTBEAT -> reply.accept(group.heartbeat(request, nowMs).response());
      case LEAVE -> reply.accept(group.leave(request.getLeave(), nowMs));
      case COMMIT ->
          (request.hasTransaction()
                  ? change.setHold(request.getCommit()).setTransaction(request.getTransaction())
                  : change.setCommit(request.getCommit()))
              .setMemberId(request.getSender().getMemberId())
              .setGeneration(request.getGeneration());
      case DELETE_OFFSETS -> change.setDeleteOffsets(request.getDeleteOffsets());
      case DELETE_GROUP -> change.setDeleteGroup(true);
      case CONFIGURE -> change.setConfigure(request.getConfigure());
      case CONSUMER_HEARTBEAT ->
          throw new IllegalArgumentException("no request of the classic protocol");
      case API_NOT_SET -> {
        group.expire(nowMs);
        reply.accept(GroupCode.NONE.response());
      }
    }
    KafkaGroupRecord generation = group.takeUnstored();
    if (generation != null) {
      change.setStore(generation);
    }
    return change.getChangeCase() == KafkaGroupChange.ChangeCase.CHANGE_NOT_SET
        ? null
        : change.build();
  }

  /** A group's current members with all their protocols; null if it has none. */
  public @Nullable KafkaGroupRecord members(String name) {
    Loaded loaded = stored.generationOf(name).getMembersCount() > 0 ? load(name) : groups.get(name);
    return loaded == null || loaded.group.isEmpty() ? null : loaded.group.withAllProtocols();
  }

  /** Gives a group up to the consumer protocol. Its waiting members join again. */
  public void unload(String name) {
    Loaded loaded = groups.remove(name);
    if (loaded != null) {
      count(name, loaded, "", 0);
      close(loaded, GroupCode.REBALANCE_IN_PROGRESS);
    }
  }

  /** Follows a group that the state machine has moved to the consumer protocol, or back. */
  public void groupChanged(String name) {
    Loaded loaded = groups.get(name);
    KafkaGroupRecord generation = stored.generationOf(name);
    if (loaded != null
        && (stored.hasConsumers(name) || generation.getGeneration() > loaded.group.generation())) {
      unload(name);
    }
    if (generation.getMembersCount() > 0) {
      load(name);
    }
  }

  /** The time of the next timeout; Long.MAX_VALUE if there is none. */
  public long dueMs() {
    return groups.values().stream()
        .mapToLong(loaded -> loaded.dueMs)
        .reduce(Long.MAX_VALUE, Math::min);
  }

  /** The requests that apply the expired timeouts, one per group. */
  public List<KafkaGroupRequest> timeouts() {
    long nowMs = clockMs.getAsLong();
    return groups.entrySet().stream()
        .filter(one -> one.getValue().dueMs <= nowMs)
        .map(one -> KafkaGroupRequest.newBuilder().setGroup(one.getKey()).build())
        .toList();
  }

  /** The groups for which {@link #describe} may know more than the replicated state. */
  public Set<String> names() {
    return Collections.unmodifiableSet(groups.keySet());
  }

  /** A group's current generation, including members that are joining; null if it is empty. */
  public @Nullable KafkaGroupRecord describe(String name) {
    Loaded loaded = groups.get(name);
    return loaded == null || loaded.group.isEmpty() || stored.hasConsumers(name)
        ? null
        : loaded.group.record();
  }

  /** Sends all waiting members to the next leader. */
  public void close() {
    groups.forEach((name, loaded) -> count(name, loaded, "", 0));
    isClosed = true;
    groups.values().forEach(loaded -> close(loaded, GroupCode.NOT_COORDINATOR));
  }

  private void close(Loaded loaded, GroupCode error) {
    loaded.closedBy = error;
    loaded.group.close(error);
    takeReplies().forEach(reply -> reply.to().accept(reply.response()));
  }

  private List<Reply> takeReplies() {
    List<Reply> taken = List.copyOf(outbox);
    outbox.clear();
    return taken;
  }

  /** A decided request that waits for the log. */
  public final class Step {
    private final String name;
    private final Loaded loaded;
    private final @Nullable KafkaGroupChange change;
    private final Consumer<KafkaGroupResponse> sender;
    private final List<Reply> replies = takeReplies();

    /**
     * False if the group was already closed. Otherwise overlapping retries could keep it closed
     * forever.
     */
    private final boolean holdsGroup;

    private Step(
        String name,
        Loaded loaded,
        @Nullable KafkaGroupChange change,
        Consumer<KafkaGroupResponse> sender) {
      this.name = name;
      this.loaded = loaded;
      this.change = change;
      this.sender = sender;
      holdsGroup = loaded.closedBy == GroupCode.NONE;
      loaded.steps += holdsGroup ? 1 : 0;
    }

    /** The change to append; null if the step only waits for the earlier entries. */
    public @Nullable KafkaGroupChange change() {
      return change;
    }

    /**
     * Sends the replies.
     *
     * @param result the state machine's result; NONE if there was no change; NOT_COORDINATOR if the
     *     proposal failed
     */
    public void end(KafkaGroupResponse result) {
      GroupCode error = GroupCode.of(result.getError());
      if (change != null && !change.hasStore()) {
        sender.accept(result);
      } else if (change != null && error != GroupCode.NONE) {
        close(loaded, error);
      }
      // These replies may depend on the generation that was not stored.
      GroupCode instead =
          error == GroupCode.NONE && loaded.closedBy != GroupCode.NONE
              ? GroupCode.NOT_COORDINATOR
              : error;
      replies.forEach(reply ->
          reply.to().accept(instead == GroupCode.NONE ? reply.response() : instead.response()));
      loaded.steps -= holdsGroup ? 1 : 0;
      if (loaded.steps == 0 && loaded.equals(groups.get(name))) {
        unloadIfOver();
      }
    }

    private void unloadIfOver() {
      if (loaded.closedBy != GroupCode.NONE
          || (loaded.group.isEmpty() && loaded.dueMs == Long.MAX_VALUE)) {
        groups.remove(name);
        count(name, loaded, "", 0);
        if (stored.generationOf(name).getMembersCount() > 0) {
          load(name);
        }
      }
    }
  }
}
