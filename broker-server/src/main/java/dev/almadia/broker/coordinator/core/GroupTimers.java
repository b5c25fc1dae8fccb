// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.internal.v1.AssignPartitions;
import dev.almadia.internal.v1.ExpireGroup;
import dev.almadia.internal.v1.ForgetTopics;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.KafkaGroupChange;
import dev.almadia.internal.v1.MemberAway;
import dev.almadia.internal.v1.MemberRecord;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.internal.v1.PauseDeliveries;
import dev.almadia.internal.v1.ReleasePartitions;
import dev.almadia.internal.v1.RemoveGroupMember;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The timeouts of one group, known only to the leader. They restart with each leadership, so a
 * failover never expires anything early.
 */
final class GroupTimers {

  /** How long an abandoned group stays. Kafka's console tools leave one behind with each run. */
  static final long ABANDONED_MS = 600_000;

  /** Lease state by member id. */
  private final Map<String, Presence> presences = new HashMap<>();

  /** Start or last renewal of each revocation by partition session id; monotonic time. */
  private final Map<Long, Long> revokingSinceMs = new HashMap<>();

  /** Commands proposed within the last REPEAT_MS; monotonic time. */
  private final Map<GroupCommand, Long> proposedAtMs = new HashMap<>();

  /** Earliest deadline, monotonic time; Long.MAX_VALUE if there is none. */
  private long dueMs;

  /** When the abandoned group is deleted; Long.MAX_VALUE while it is in use. */
  private long deleteAtMs = Long.MAX_VALUE;

  /** Group revision at which the assignment was last found up to date. */
  private long plannedRevision;

  /** Version of the topics at that moment. */
  private long plannedTopics;

  private int leftOut;

  /**
   * How a member is.
   *
   * @param isAway whether it cannot be reached
   * @param sinceMs since when it is away, or when it was heard last
   */
  private record Presence(long memberEpoch, boolean isAway, long sinceMs) {}

  /** The number of partitions that the last plan left out because of the limit. */
  int leftOut() {
    return leftOut;
  }

  /** When to look again if nothing changes. */
  long dueMs() {
    return dueMs;
  }

  /** Renews a member's lease. A member that is away must rejoin instead. */
  void renewLease(String memberId, long memberEpoch, long nowMs) {
    Presence known = presences.get(memberId);
    if (known != null && known.memberEpoch() == memberEpoch && !known.isAway()) {
      presences.put(memberId, new Presence(memberEpoch, false, nowMs));
    }
  }

  /** Restarts the timeouts of these revocations, because their session enforces them. */
  void renewRevocations(List<Long> sessionIds, long nowMs) {
    sessionIds.forEach(sessionId -> revokingSinceMs.replace(sessionId, nowMs));
  }

  /**
   * Whether the group has the assignment that it should have.
   *
   * @param topics number of the set of topics and partitions that there is
   */
  boolean isPlanned(ConsumerGroup group, long topics) {
    return plannedRevision == group.revision() && plannedTopics == topics;
  }

  /**
   * Returns the commands to propose now.
   *
   * @param topics as in {@link #isPlanned}
   */
  List<GroupCommand> review(
      ConsumerGroup group, MetadataImage image, long topics, GroupReconciler.Now now) {
    dueMs = Long.MAX_VALUE;
    List<GroupCommand> wanted = new ArrayList<>();
    checkMembers(group, now.monotonicMs(), wanted);
    checkRevocations(group, now.monotonicMs(), wanted);
    checkPause(group, now, wanted);
    checkAbandoned(group, now.monotonicMs(), wanted);
    ExpireGroup expiry = now.expiry().decide(group, image, now.sinceEpochMs());
    if (expiry != null) {
      wanted.add(command(group).setExpire(expiry).build());
    }
    if (!isPlanned(group, topics)) {
      if (image.revision() < group.nativeProtocol().assignedMetadataRevision()) {
        // The local metadata lags, so an unknown topic may still exist.
        dueBy(now.monotonicMs() + GroupReconciler.METADATA_CHECK_MS);
      } else if (!plan(group, image, wanted)) {
        plannedRevision = group.revision();
        plannedTopics = topics;
      }
    }
    return notJustProposed(wanted, now.monotonicMs());
  }

  /** Delays the repetition of a command, which may be in flight or lost. */
  private List<GroupCommand> notJustProposed(List<GroupCommand> wanted, long nowMs) {
    proposedAtMs.values().removeIf(atMs -> nowMs - atMs >= GroupReconciler.REPEAT_MS);
    List<GroupCommand> fresh = new ArrayList<>();
    for (GroupCommand command : wanted) {
      Long atMs = proposedAtMs.putIfAbsent(command, nowMs);
      if (atMs == null) {
        fresh.add(command);
      }
      dueBy((atMs == null ? nowMs : atMs) + GroupReconciler.REPEAT_MS);
    }
    return fresh;
  }

  /** Whether the deadline has passed. If not, schedules a check of the group for it. */
  private boolean isOver(long deadlineMs, long nowMs) {
    if (deadlineMs > nowMs) {
      dueBy(deadlineMs);
    }
    return deadlineMs <= nowMs;
  }

  private void dueBy(long deadlineMs) {
    dueMs = Math.min(dueMs, deadlineMs);
  }

  private void checkMembers(ConsumerGroup group, long nowMs, List<GroupCommand> wanted) {
    presences.keySet().removeIf(memberId -> group.nativeProtocol().member(memberId) == null);
    for (MemberRecord member : group.nativeProtocol().members()) {
      String memberId = member.getJoin().getMemberId();
      Presence presence = presences.get(memberId);
      if (presence == null || presence.memberEpoch() != member.getMemberEpoch()) {
        presence = new Presence(member.getMemberEpoch(), member.getAway(), nowMs);
        presences.put(memberId, presence);
      } else if (presence.isAway() != member.getAway()) {
        // A member whose lease ran out counts as away since it fell silent.
        boolean wasSilent = nowMs - presence.sinceMs() >= GroupReconciler.MEMBER_LEASE_MS;
        long sinceMs = wasSilent ? presence.sinceMs() : nowMs;
        presence = new Presence(member.getMemberEpoch(), member.getAway(), sinceMs);
        presences.put(memberId, presence);
      }
      long timeoutMs =
          member.getAway() ? member.getJoin().getResumeWindowMs() : GroupReconciler.MEMBER_LEASE_MS;
      boolean isKafka = member.getJoin().hasKafka();
      if (isOver(
          presence.sinceMs() + (isKafka ? group.sessionTimeoutMs(member) : timeoutMs), nowMs)) {
        wanted.add(member.getAway() || isKafka ? expire(group, member) : away(group, member));
      }
    }
  }

  private static GroupCommand away(ConsumerGroup group, MemberRecord member) {
    return command(group)
        .setAway(
            MemberAway.newBuilder()
                .setMemberId(member.getJoin().getMemberId())
                .setMemberEpoch(member.getMemberEpoch()))
        .build();
  }

  private static GroupCommand expire(ConsumerGroup group, MemberRecord member) {
    return command(group)
        .setRemove(
            RemoveGroupMember.newBuilder()
                .setMemberId(member.getJoin().getMemberId())
                .setMemberEpoch(member.getMemberEpoch())
                .setCause("expired"))
        .build();
  }

  private void checkRevocations(ConsumerGroup group, long nowMs, List<GroupCommand> wanted) {
    Map<Long, Long> sinceMs = new HashMap<>();
    Map<String, ReleasePartitions.Builder> late = new TreeMap<>();
    for (PartitionRecord partition : group.nativeProtocol().revoking()) {
      MemberRecord member = group.nativeProtocol().member(partition.getMemberId());
      long sessionId = partition.getPartitionSessionId();
      sinceMs.put(sessionId, revokingSinceMs.getOrDefault(sessionId, nowMs));
      long timeoutMs =
          GroupReconciler.REVOKE_MARGIN_MS
              + (member == null ? 0 : member.getJoin().getRevokeTimeoutMs());
      if (member != null && member.getJoin().hasKafka()) {
        // It hears of the revocation with its next heartbeat.
        if (isOver(
            sinceMs.get(sessionId)
                + member.getJoin().getRevokeTimeoutMs()
                + group.heartbeatIntervalMs(),
            nowMs)) {
          wanted.add(expire(group, member));
        }
      } else if (isOver(sinceMs.get(sessionId) + timeoutMs, nowMs)) {
        late.computeIfAbsent(
                partition.getMemberId(), id -> ReleasePartitions.newBuilder().setMemberId(id))
            .addPartitionSessionIds(sessionId);
      }
    }
    revokingSinceMs.clear();
    revokingSinceMs.putAll(sinceMs);
    late.values().forEach(release -> wanted.add(command(group).setRelease(release).build()));
  }

  private void checkAbandoned(ConsumerGroup group, long nowMs, List<GroupCommand> wanted) {
    deleteAtMs = group.isAbandoned() ? Math.min(deleteAtMs, nowMs + ABANDONED_MS) : Long.MAX_VALUE;
    if (isOver(deleteAtMs, nowMs)) {
      wanted.add(command(group).setKafka(KafkaGroupChange.newBuilder().setExpire(true)).build());
    }
  }

  private void checkPause(ConsumerGroup group, GroupReconciler.Now now, List<GroupCommand> wanted) {
    long untilMs = group.pausedUntilMs();
    if (untilMs == 0 || untilMs == Long.MAX_VALUE) {
      return;
    }
    if (untilMs <= now.sinceEpochMs()) {
      wanted.add(command(group).setPause(PauseDeliveries.getDefaultInstance()).build());
      return;
    }
    long leftMs = untilMs - now.sinceEpochMs();
    dueBy(now.monotonicMs() + Math.min(leftMs, GroupReconciler.PAUSE_CHECK_MS));
  }

  /** Follows members and topics; whether there was something to do. */
  private boolean plan(ConsumerGroup group, MetadataImage image, List<GroupCommand> wanted) {
    TreeSet<Long> gone = new TreeSet<>();
    for (GroupSource source : group.offsets().samples()) {
      if (isGone(source, image)) {
        gone.add(source.getTopicId());
      }
    }
    if (!gone.isEmpty()) {
      wanted.add(
          command(group).setForgetTopics(ForgetTopics.newBuilder().addAllTopicIds(gone)).build());
    }
    AssignmentPlan plan = AssignmentPlan.of(group, image);
    leftOut = plan.leftOut();
    AssignPartitions assignment = plan.change();
    if (assignment != null) {
      wanted.add(command(group).setAssign(assignment).build());
    }
    return !gone.isEmpty() || assignment != null;
  }

  /**
   * A topic's id is the revision that created it. An id above the image's revision is new, not
   * deleted.
   */
  private static boolean isGone(GroupSource source, MetadataImage image) {
    TopicImage topic = image.topic(source.getTopic());
    return source.getTopicId() <= image.revision()
        && (topic == null || topic.topicId() != source.getTopicId());
  }

  private static GroupCommand.Builder command(ConsumerGroup group) {
    return GroupCommand.newBuilder().setGroup(group.name());
  }
}
