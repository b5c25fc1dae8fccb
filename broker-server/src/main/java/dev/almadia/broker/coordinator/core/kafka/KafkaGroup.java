// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core.kafka;

import static dev.almadia.internal.v1.KafkaGroupState.KAFKA_GROUP_STATE_EMPTY;
import static dev.almadia.internal.v1.KafkaGroupState.KAFKA_GROUP_STATE_JOINING;
import static dev.almadia.internal.v1.KafkaGroupState.KAFKA_GROUP_STATE_STABLE;
import static dev.almadia.internal.v1.KafkaGroupState.KAFKA_GROUP_STATE_SYNCING;

import dev.almadia.broker.coordinator.core.HeapBytes;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.internal.v1.KafkaAssignment;
import dev.almadia.internal.v1.KafkaGroupRecord;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.internal.v1.KafkaGroupState;
import dev.almadia.internal.v1.KafkaIdentity;
import dev.almadia.internal.v1.KafkaJoin;
import dev.almadia.internal.v1.KafkaLeave;
import dev.almadia.internal.v1.KafkaMemberRecord;
import dev.almadia.internal.v1.KafkaSync;
import dev.almadia.raft.core.Invariant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One group under Kafka's classic protocol, as its coordinator's leader holds it. Shard thread
 * only. Times are those of a monotonic clock.
 *
 * <p>A rebalance has two phases. First all members join, and the group starts a generation with a
 * protocol and a leader. Then the leader sends the assignment, and each member fetches its part
 * with a sync.
 *
 * <p>After each call, the owner stores the result of {@link #takeUnstored}. It holds the replies
 * back until that is durable. So no client learns of a generation or an assignment that a failover
 * could lose.
 */
public final class KafkaGroup {
  /** The protocol type of consumers. Only their metadata and assignments name topics. */
  public static final String CONSUMER = "consumer";

  /** An empty group waits this long for more members, and again while they keep coming. */
  public static final int GATHER_MS = 500;

  /** Longest wait of a member's first join. */
  public static final int FIRST_JOIN_MS_MAX = 300_000;

  /** Most bytes of all members' metadata and assignments. One log entry holds them. */
  public static final int BYTES_MAX = 4 << 20;

  /** Kafka's default limits of session.timeout.ms. */
  private static final int SESSION_TIMEOUT_MS_MIN = 6_000;

  public static final int SESSION_TIMEOUT_MS_MAX = 1_800_000;

  /** Approximate memory of an offered member id. */
  private static final int OFFERED_ID_BYTES = 256;

  /** An empty group keeps its protocol type, so that must be short. */
  private static final int PROTOCOL_TYPE_CHARS_MAX = 255;

  /** Each join is compared with all protocols of all members. Clients offer a handful. */
  private static final int PROTOCOLS_MAX = 32;

  private static final long NEVER = Long.MAX_VALUE;

  private final KafkaMembers members;
  private final LateTopics lateTopics;

  /** The deadlines of member ids that were sent with MEMBER_ID_REQUIRED and are still unused. */
  private final Map<String, Long> offeredIds = new HashMap<>();

  /** The member ids of this generation that have not asked for their assignment. */
  private final Set<String> unsyncedIds = new HashSet<>();

  private KafkaGroupState state;
  private int generation;
  private String protocolType;
  private String protocol;

  /** When the group stops waiting for joins, or for syncs. */
  private long phaseDeadlineMs = NEVER;

  /** Whether the group was empty before this rebalance, and so waits for more members. */
  private boolean isGathering;

  private boolean hasGrown;
  private long gatherLeftMs;
  private @Nullable KafkaGroupRecord unstored;

  /**
   * Resumes a stored generation. Each member gets a full session timeout. An unfinished rebalance
   * starts again.
   */
  public KafkaGroup(KafkaGroupRecord stored, Predicate<String> isServed, long nowMs) {
    members = new KafkaMembers(stored);
    lateTopics = new LateTopics(members, isServed);
    lateTopics.startGeneration();
    state = members.isEmpty() ? KAFKA_GROUP_STATE_EMPTY : stored.getState();
    generation = stored.getGeneration();
    protocolType = stored.getProtocolType();
    protocol = stored.getProtocol();
    members.all().forEach(member -> member.renew(nowMs));
    if (state == KAFKA_GROUP_STATE_JOINING) {
      // The group has left the consumer protocol, and its members still have their assignments.
      state = KAFKA_GROUP_STATE_STABLE;
      rebalance(nowMs);
    } else if (state == KAFKA_GROUP_STATE_SYNCING) {
      rebalance(nowMs);
    }
  }

  /** Handles JoinGroup. The reply may wait for the other members. */
  public void join(KafkaGroupRequest request, Consumer<KafkaGroupResponse> reply, long nowMs) {
    KafkaIdentity sender = request.getSender();
    KafkaJoin join = request.getJoin();
    GroupCode error = checkJoin(sender, join);
    KafkaMember known = members.find(sender);
    boolean hasId = !sender.getMemberId().isEmpty();
    if (error != GroupCode.NONE) {
      reply.accept(error.response(sender.getMemberId()));
    } else if (known != null && hasId) {
      rejoin(known, join, reply, nowMs);
    } else if (known != null) {
      replaceStatic(known, join, reply, nowMs);
    } else if (!hasId && !sender.hasInstanceId() && join.getCanRejoinWithId()) {
      String memberId = join.getMember().getIdentity().getMemberId();
      offeredIds.put(memberId, nowMs + join.getMember().getSessionTimeoutMs());
      reply.accept(GroupCode.MEMBER_ID_REQUIRED.response(memberId));
    } else {
      admit(join, reply, nowMs);
    }
  }

  public static boolean hasValidTimeout(KafkaJoin join) {
    int timeoutMs = join.getMember().getSessionTimeoutMs();
    return timeoutMs
            >= (join.hasSessionTimeoutMinMs()
                ? join.getSessionTimeoutMinMs()
                : SESSION_TIMEOUT_MS_MIN)
        && timeoutMs <= SESSION_TIMEOUT_MS_MAX;
  }

  private GroupCode checkJoin(KafkaIdentity sender, KafkaJoin join) {
    KafkaMemberRecord joining = join.getMember();
    if (!hasValidTimeout(join)) {
      return GroupCode.INVALID_SESSION_TIMEOUT;
    }
    boolean typeFits =
        state == KAFKA_GROUP_STATE_EMPTY
            ? !join.getProtocolType().isEmpty()
            : join.getProtocolType().equals(protocolType);
    if (!typeFits
        || join.getProtocolType().length() > PROTOCOL_TYPE_CHARS_MAX
        || joining.getProtocolsCount() > PROTOCOLS_MAX
        || members.commonProtocols(joining).isEmpty()) {
      return GroupCode.INCONSISTENT_GROUP_PROTOCOL;
    }
    boolean isOffered = !sender.hasInstanceId() && offeredIds.containsKey(sender.getMemberId());
    GroupCode error =
        isOffered || sender.getMemberId().isEmpty() ? GroupCode.NONE : members.check(sender);
    if (error != GroupCode.NONE) {
      return error;
    }
    KafkaMember known = members.find(sender);
    int count = members.all().size() + offeredIds.size() + (known != null || isOffered ? 0 : 1);

    return count > FrozenLimits.MEMBERS_OF_GROUP_MAX
            || members.bytes() + addedBytes(sender, joining) > BYTES_MAX
        ? GroupCode.GROUP_MAX_SIZE_REACHED
        : GroupCode.NONE;
  }

  private void admit(KafkaJoin join, Consumer<KafkaGroupResponse> reply, long nowMs) {
    KafkaMember member = KafkaMember.newcomer(join.getMember(), nowMs + FIRST_JOIN_MS_MAX);
    offeredIds.remove(member.id());
    protocolType = join.getProtocolType();
    hasGrown |= isGathering;
    members.add(member);
    member.awaitGeneration(reply);
    rebalance(nowMs);
  }

  /**
   * An unchanged join repeats one whose response was lost. From a stable group's leader it asks for
   * a rebalance.
   */
  private void rejoin(
      KafkaMember member, KafkaJoin join, Consumer<KafkaGroupResponse> reply, long nowMs) {
    boolean mayRepeat =
        state == KAFKA_GROUP_STATE_SYNCING
            || (state == KAFKA_GROUP_STATE_STABLE && !members.isLeader(member));
    if (mayRepeat && member.hasProtocolsOf(join.getMember())) {
      reply.accept(joined(member).build());
      return;
    }
    member.update(join.getMember());
    member.awaitGeneration(reply);
    rebalance(nowMs);
  }

  /** A restarted static member continues in a stable generation, without a rebalance (KIP-345). */
  private void replaceStatic(
      KafkaMember former, KafkaJoin join, Consumer<KafkaGroupResponse> reply, long nowMs) {
    KafkaGroupRecord.Builder before = head();
    KafkaMember member = members.replace(former, join.getMember().getIdentity());
    member.renew(nowMs);
    member.update(join.getMember());
    if (state != KAFKA_GROUP_STATE_STABLE || !members.electProtocol().equals(protocol)) {
      member.awaitGeneration(reply);
      rebalance(nowMs);
      return;
    }
    unstored = record();
    // An older client computes an assignment if it is named as the leader, so it sees the former
    // id.
    reply.accept(
        join.getCanSkipAssignment()
            ? joined(member).setSkipAssignment(members.isLeader(member)).build()
            : joined(member).setGroup(before).build());
  }

  /** Handles SyncGroup. The reply may wait for the leader's assignment. */
  public void sync(KafkaGroupRequest request, Consumer<KafkaGroupResponse> reply, long nowMs) {
    GroupCode error = checkSync(request);
    if (error != GroupCode.NONE) {
      reply.accept(error.response());
      return;
    }
    KafkaMember member = members.get(request.getSender());
    unsyncedIds.remove(member.id());
    if (state == KAFKA_GROUP_STATE_STABLE) {
      reply.accept(synced(member));
      return;
    }
    member.awaitAssignment(reply, nowMs);
    if (members.isLeader(member)) {
      assign(request.getSync(), nowMs);
    }
  }

  private GroupCode checkSync(KafkaGroupRequest request) {
    GroupCode error = checkSender(request);
    if (error != GroupCode.NONE) {
      return error;
    }
    KafkaSync sync = request.getSync();
    if ((sync.hasProtocolType() && !sync.getProtocolType().equals(protocolType))
        || (sync.hasProtocol() && !protocol.isEmpty() && !sync.getProtocol().equals(protocol))) {
      return GroupCode.INCONSISTENT_GROUP_PROTOCOL;
    }
    return state == KAFKA_GROUP_STATE_JOINING ? GroupCode.REBALANCE_IN_PROGRESS : GroupCode.NONE;
  }

  private void assign(KafkaSync sync, long nowMs) {
    members.all().forEach(member -> member.assign(assignmentOf(member, sync)));
    if (members.bytes() > BYTES_MAX) {
      cancelAssignment(GroupCode.GROUP_MAX_SIZE_REACHED, nowMs);
      rebalance(nowMs);
      return;
    }
    setState(KAFKA_GROUP_STATE_STABLE);
    unstored = record();
    members.all().forEach(member -> member.answerSync(synced(member), nowMs));
  }

  private static KafkaAssignment assignmentOf(KafkaMember member, KafkaSync sync) {
    return sync.getAssignmentsOrDefault(member.id(), KafkaAssignment.getDefaultInstance());
  }

  private void cancelAssignment(GroupCode error, long nowMs) {
    for (KafkaMember member : members.all()) {
      member.assign(KafkaAssignment.getDefaultInstance());
      member.answerSync(error.response(), nowMs);
    }
  }

  public GroupCode heartbeat(KafkaGroupRequest request, long nowMs) {
    GroupCode error = checkSender(request);
    if (error != GroupCode.NONE) {
      return error;
    }
    KafkaMember member = members.get(request.getSender());
    member.renew(nowMs);
    // One member's heartbeats suffice for a check that reads the subscriptions of all.
    if (state == KAFKA_GROUP_STATE_STABLE
        && members.isLeader(member)
        && lateTopics.needsRebalance(nowMs)) {
      rebalance(nowMs);
    }
    return state == KAFKA_GROUP_STATE_JOINING ? GroupCode.REBALANCE_IN_PROGRESS : GroupCode.NONE;
  }

  /**
   * Checks that a member sent an OffsetCommit. An admitted commit counts as a heartbeat, unless a
   * producer sent it.
   */
  public GroupCode admitCommit(KafkaGroupRequest request, long nowMs) {
    if (request.hasTransaction()) {
      boolean isAnonymous =
          request.getGeneration() < 0
              && request.getSender().equals(KafkaIdentity.getDefaultInstance());
      return isAnonymous ? GroupCode.NONE : checkSender(request);
    }

    GroupCode error = checkSender(request);
    if (error != GroupCode.NONE) {
      return error;
    }
    if (state == KAFKA_GROUP_STATE_SYNCING) {
      return GroupCode.REBALANCE_IN_PROGRESS;
    }
    members.get(request.getSender()).renew(nowMs);
    return GroupCode.NONE;
  }

  private GroupCode checkSender(KafkaGroupRequest request) {
    GroupCode error = members.check(request.getSender());
    return error == GroupCode.NONE && request.getGeneration() != generation
        ? GroupCode.ILLEGAL_GENERATION
        : error;
  }

  public KafkaGroupResponse leave(KafkaLeave leave, long nowMs) {
    KafkaGroupResponse.Builder response = KafkaGroupResponse.newBuilder();
    leave.getMembersList().forEach(identity -> response.addItemErrors(remove(identity).number()));
    if (state != KAFKA_GROUP_STATE_EMPTY
        && response.getItemErrorsList().contains(GroupCode.NONE.number())) {
      rebalance(nowMs);
    }
    return response.build();
  }

  private GroupCode remove(KafkaIdentity identity) {
    if (offeredIds.remove(identity.getMemberId()) != null) {
      return GroupCode.NONE;
    }
    boolean isByInstanceId = identity.getMemberId().isEmpty() && members.find(identity) != null;
    GroupCode error = isByInstanceId ? GroupCode.NONE : members.check(identity);
    if (error == GroupCode.NONE) {
      members.remove(members.get(identity), GroupCode.UNKNOWN_MEMBER_ID);
    }
    return error;
  }

  /** The time of the next timeout; Long.MAX_VALUE if there is none. */
  public long dueMs() {
    long dueMs = phaseDeadlineMs;
    for (KafkaMember member : members.all()) {
      dueMs = Math.min(dueMs, member.deadlineMs());
    }
    return offeredIds.values().stream().reduce(dueMs, Math::min);
  }

  /** Applies the timeouts that have expired. */
  public void expire(long nowMs) {
    boolean lostIds = offeredIds.values().removeIf(deadlineMs -> deadlineMs <= nowMs);
    boolean lostMembers =
        members.removeIf(member -> member.deadlineMs() <= nowMs, GroupCode.UNKNOWN_MEMBER_ID);
    if (state == KAFKA_GROUP_STATE_JOINING && (lostIds || lostMembers) && haveAllJoined()) {
      startGeneration(nowMs);
    } else if (lostMembers) {
      rebalance(nowMs);
    }
    if (phaseDeadlineMs <= nowMs) {
      endPhase(nowMs);
    }
  }

  private void endPhase(long nowMs) {
    phaseDeadlineMs = NEVER;
    if (isGathering && hasGrown && gatherLeftMs > 0) {
      hasGrown = false;
      phaseDeadlineMs = nowMs + Math.min(GATHER_MS, gatherLeftMs);
      gatherLeftMs -= GATHER_MS;
    } else if (state == KAFKA_GROUP_STATE_JOINING) {
      startGeneration(nowMs);
    } else if (!unsyncedIds.isEmpty()) {
      members.removeIf(member -> unsyncedIds.contains(member.id()), GroupCode.UNKNOWN_MEMBER_ID);
      rebalance(nowMs);
    }
  }

  /** Starts a rebalance unless one is collecting joins, and ends that phase if all have joined. */
  private void rebalance(long nowMs) {
    if (state == KAFKA_GROUP_STATE_SYNCING) {
      cancelAssignment(GroupCode.REBALANCE_IN_PROGRESS, nowMs);
    }
    if (state != KAFKA_GROUP_STATE_JOINING) {
      isGathering = state == KAFKA_GROUP_STATE_EMPTY;
      gatherLeftMs = (long) members.rebalanceTimeoutMs() - GATHER_MS;
      phaseDeadlineMs = nowMs + (isGathering ? GATHER_MS : members.rebalanceTimeoutMs());
      setState(KAFKA_GROUP_STATE_JOINING);
    }
    if (!isGathering && haveAllJoined()) {
      startGeneration(nowMs);
    }
  }

  private boolean haveAllJoined() {
    return offeredIds.isEmpty() && members.all().stream().allMatch(KafkaMember::hasJoined);
  }

  /**
   * Static members stay without joining, until their sessions expire. But the leader must have
   * joined.
   */
  private void startGeneration(long nowMs) {
    members.removeIf(
        member -> !member.hasJoined() && !member.isStatic(), GroupCode.UNKNOWN_MEMBER_ID);
    isGathering = false;
    phaseDeadlineMs = members.isEmpty() ? NEVER : nowMs + members.rebalanceTimeoutMs();
    if (!members.isEmpty() && !members.electJoinedLeader()) {
      return;
    }
    generation++;
    lateTopics.startGeneration();
    protocol = members.isEmpty() ? "" : members.electProtocol();
    setState(members.isEmpty() ? KAFKA_GROUP_STATE_EMPTY : KAFKA_GROUP_STATE_SYNCING);
    unstored = record();
    unsyncedIds.clear();
    for (KafkaMember member : members.all()) {
      unsyncedIds.add(member.id());
      member.enterGeneration(joined(member).build(), nowMs);
    }
  }

  /**
   * The only change of the state.
   *
   * <pre>
   * empty, syncing, stable  to joining
   * joining                 to syncing, empty
   * syncing                 to stable
   * </pre>
   */
  private void setState(KafkaGroupState next) {
    boolean isLegal =
        next == KAFKA_GROUP_STATE_JOINING
            ? state != next
            : state
                == (next == KAFKA_GROUP_STATE_STABLE
                    ? KAFKA_GROUP_STATE_SYNCING
                    : KAFKA_GROUP_STATE_JOINING);
    Invariant.check(
        isLegal, "Kafka group state from {} to {}", state.getNumber(), next.getNumber());
    state = next;
  }

  /** Answers all waiting requests with the error. The group must not be used afterwards. */
  public void close(GroupCode error) {
    members.all().forEach(member -> member.dismiss(error));
  }

  /** The generation to store, if it changed since the last call. */
  public @Nullable KafkaGroupRecord takeUnstored() {
    KafkaGroupRecord taken = unstored;
    unstored = null;
    return taken;
  }

  /** Whether it has no members and no rebalance runs. */
  public boolean isEmpty() {
    return state == KAFKA_GROUP_STATE_EMPTY;
  }

  int generation() {
    return generation;
  }

  long heapBytes() {
    return members.all().stream().map(KafkaMember::record).mapToLong(HeapBytes::ofMember).sum()
        + offeredIds.keySet().stream().mapToLong(id -> OFFERED_ID_BYTES + id.length()).sum();
  }

  /** The heap that a join or sync adds if it succeeds. */
  long addedHeapBytes(KafkaGroupRequest request) {
    if (request.hasJoin()) {
      KafkaMember known = members.find(request.getSender());
      KafkaMemberRecord joining = request.getJoin().getMember();
      return known == null
          ? HeapBytes.ofMember(joining)
          : HeapBytes.ofMember(known.recordAfter(joining)) - HeapBytes.ofMember(known.record());
    }
    return members.all().stream()
        .mapToLong(member ->
            HeapBytes.ofAssignment(assignmentOf(member, request.getSync()))
                - HeapBytes.ofAssignment(member.record().getAssignment()))
        .sum();
  }

  private long addedBytes(KafkaIdentity sender, KafkaMemberRecord joining) {
    KafkaMember known = members.find(sender);
    return known == null
        ? joining.getSerializedSize()
        : known.recordAfter(joining).getSerializedSize()
            - (long) known.record().getSerializedSize();
  }

  /** The current generation with its members. */
  public KafkaGroupRecord record() {
    KafkaGroupRecord.Builder record = head();
    members.all().forEach(member -> record.addMembers(member.recordFor(protocol)));
    return record.build();
  }

  KafkaGroupRecord withAllProtocols() {
    return head().addAllMembers(members.all().stream().map(KafkaMember::record).toList()).build();
  }

  private KafkaGroupRecord.Builder head() {
    return KafkaGroupRecord.newBuilder()
        .setState(state)
        .setGeneration(generation)
        .setProtocolType(protocolType)
        .setProtocol(protocol)
        .setLeaderId(members.leaderId());
  }

  private KafkaGroupResponse.Builder joined(KafkaMember member) {
    return KafkaGroupResponse.newBuilder()
        .setMemberId(member.id())
        .setGroup(members.isLeader(member) ? record() : head().build());
  }

  private KafkaGroupResponse synced(KafkaMember member) {
    return KafkaGroupResponse.newBuilder()
        .setGroup(head())
        .setAssignment(member.record().getAssignment())
        .build();
  }
}
