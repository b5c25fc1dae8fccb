// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.coordinator.core.CoordinatorMachine;
import dev.almadia.broker.coordinator.core.GroupReconciler;
import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.broker.coordinator.core.kafka.KafkaCoordinator;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.internal.v1.MemberRecord;
import dev.almadia.internal.v1.MemberReport;
import dev.almadia.internal.v1.ReadGroupsRequest;
import dev.almadia.internal.v1.ReadGroupsResponse;
import dev.almadia.internal.v1.WatchMemberRequest;
import dev.almadia.internal.v1.WatchMemberResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The unreplicated state of a coordinator's leader: waiting watches, the members' last reports, and
 * the reconciler. It ends with the leadership. Shard thread only.
 */
final class ActiveCoordinator {
  private static final Logger LOG = LoggerFactory.getLogger(ActiveCoordinator.class);

  /** A member's broker that waits for news. */
  private record Watch(
      String memberId, long memberEpoch, CompletableFuture<WatchMemberResponse> answer) {}

  /**
   * Most reports per group, including those of former members. Live members report again within
   * seconds.
   */
  private static final int REPORTS_MAX = 2_000;

  /** Clients repeat refused joins at once, so the log names only one refusal in this time. */
  private static final long WARNING_INTERVAL_MS = 60_000;

  private final long raftGroupId;
  private final long term;
  private final GroupReconciler reconciler = new GroupReconciler();

  /** Waiting watches by group; at most one per member. */
  private final Map<String, List<Watch>> watches = new HashMap<>();

  /** By group and member. */
  private final Map<String, Map<String, MemberReport>> reports = new HashMap<>();

  /** Whether a reconciliation was requested since the last turn. */
  private boolean isReconcileDue;

  /** By group: completed when it has the assignment that it should have. */
  private final Map<String, CompletableFuture<Boolean>> plans = new HashMap<>();

  private final Supplier<MetadataImage> images;
  private final LongSupplier clockMs;
  private @Nullable KafkaCoordinator kafka;
  private long wakeUpMs;
  private long nextWarningMs = Long.MIN_VALUE;

  ActiveCoordinator(
      long raftGroupId, long term, Supplier<MetadataImage> images, LongSupplier clockMs) {
    this.images = images;
    this.clockMs = clockMs;
    this.raftGroupId = raftGroupId;
    this.term = term;
  }

  long raftGroupId() {
    return raftGroupId;
  }

  long term() {
    return term;
  }

  /**
   * The Kafka groups. The first call resumes them, so it must come from a proposal or a read, which
   * see all entries of earlier leaders.
   */
  KafkaCoordinator kafka(CoordinatorMachine machine) {
    if (kafka == null) {
      kafka = new KafkaCoordinator(machine, this::isServed, clockMs);
    }
    return kafka;
  }

  private boolean isServed(String name) {
    TopicImage topic = images.get().topic(name);
    return topic != null && !topic.awaitsOffsets();
  }

  /** Logs a refusal for lack of room, because Kafka's responses carry no explanation. */
  void warnIfFull(KafkaGroupRequest request, KafkaGroupResponse response) {
    boolean isCommit = response.getError() == GroupCode.INVALID_COMMIT_OFFSET_SIZE.number();
    boolean isMember = response.getError() == GroupCode.COORDINATOR_NOT_AVAILABLE.number();
    if ((!isCommit && !isMember) || clockMs.getAsLong() < nextWarningMs) {
      return;
    }
    nextWarningMs = clockMs.getAsLong() + WARNING_INTERVAL_MS;
    LOG.warn(
        "Kafka group '{}' has no room for more offsets. The limits are {} offsets and {} KiB for a group, and the broker's memory, which 'almadia cluster health' shows. Delete unused groups or offsets, or shorten their metadata",
        SafeText.of(request.getGroup()),
        FrozenLimits.PARTITIONS_OF_GROUP_MAX,
        FrozenLimits.KAFKA_COMMIT_BYTES_MAX >> 10);
  }

  /** Notes a reconciliation at this time. Returns true if the caller has to schedule it. */
  boolean requestWakeUp(long atMs) {
    boolean isNew = wakeUpMs != atMs;
    wakeUpMs = atMs;
    return isNew;
  }

  /** Answers the waiting Kafka members with NOT_COORDINATOR. */
  void dismissKafkaMembers() {
    if (kafka != null) {
      kafka.close();
    }
  }

  /** Marks a reconciliation as due. Returns true if the caller has to schedule it. */
  boolean requestReconcile() {
    boolean isFirst = !isReconcileDue;
    isReconcileDue = true;
    return isFirst;
  }

  /** Answers the group's waiting watches. */
  void groupChanged(CoordinatorMachine machine, String group) {
    reconciler.groupChanged(group);
    if (kafka != null) {
      kafka.groupChanged(group);
    }
    List<Watch> waiting = watches.remove(group);
    if (waiting != null) {
      for (Watch watch : waiting) {
        if (!watch.answer().isDone()) {
          watch.answer().complete(machine.memberView(group, watch.memberId(), watch.memberEpoch()));
        }
      }
    }
    if (machine.revisionOf(group) == 0) {
      reports.remove(group);
    }
  }

  List<GroupCommand> turn(
      CoordinatorMachine machine, MetadataImage image, GroupReconciler.Now now) {
    isReconcileDue = false;
    List<GroupCommand> commands = reconciler.turn(machine, image, now);
    reconciler
        .overLimit()
        .forEach((group, leftOut) ->
            LOG.error(
                "Group '{}' does not read its {} newest partitions: its limit is {}. Divide its topics among several groups",
                SafeText.of(group),
                leftOut,
                FrozenLimits.PARTITIONS_OF_GROUP_MAX));
    plans
        .entrySet()
        .removeIf(plan ->
            (reconciler.isPlanned(machine, plan.getKey()) && plan.getValue().complete(true))
                || plan.getValue().isDone());
    return commands;
  }

  CompletableFuture<Boolean> awaitPlan(String group) {
    return plans.compute(
        group,
        (name, known) -> known == null || known.isDone() ? new CompletableFuture<>() : known);
  }

  /** Renews the session of a Kafka member under the consumer protocol. */
  void renewLease(String group, @Nullable MemberRecord member) {
    if (member != null) {
      reconciler.renewLease(
          group, member.getJoin().getMemberId(), member.getMemberEpoch(), clockMs.getAsLong());
    }
  }

  /** Renews a member's lease, stores its report, and returns its partitions. */
  WatchMemberResponse renewLease(
      CoordinatorMachine machine, WatchMemberRequest request, long nowMs) {
    String group = request.getGroup();
    String memberId = request.getMemberId();
    WatchMemberResponse now = machine.memberView(group, memberId, request.getMemberEpoch());
    if (now.hasFailure()) {
      return now;
    }
    reconciler.renewLease(group, memberId, request.getMemberEpoch(), nowMs);
    reconciler.renewRevocations(group, request.getRevokingSessionIdsList(), nowMs);
    Map<String, MemberReport> said = reports.computeIfAbsent(group, _ -> new HashMap<>());
    if (said.size() >= REPORTS_MAX) {
      said.clear();
    }
    MemberReport before = said.get(memberId);
    // A member without news leaves its partitions out.
    boolean isNew = request.getReportsCount() > 0;
    said.put(
        memberId,
        MemberReport.newBuilder()
            .setGroup(group)
            .setMemberId(memberId)
            .addAllReports(
                before == null || isNew ? request.getReportsList() : before.getReportsList())
            .setStalled(request.getStalled())
            .build());
    return now;
  }

  /** Parks a watch until the group changes. It replaces the member's previous watch. */
  void await(WatchMemberRequest request, CompletableFuture<WatchMemberResponse> answer) {
    List<Watch> waiting = watches.computeIfAbsent(request.getGroup(), _ -> new ArrayList<>());
    waiting.removeIf(
        watch -> watch.answer().isDone() || watch.memberId().equals(request.getMemberId()));
    waiting.add(new Watch(request.getMemberId(), request.getMemberEpoch(), answer));
  }

  ReadGroupsResponse describe(
      CoordinatorMachine machine, ReadGroupsRequest request, MetadataImage image) {
    ReadGroupsResponse.Builder answer =
        ReadGroupsResponse.newBuilder()
            .setFull(machine.groupCount() >= FrozenLimits.GROUPS_OF_COORDINATOR_MAX);
    if (request.getGroupsCount() == 0) {
      return answer
          .addAllGroups(KafkaDescriptions.summaries(machine, kafka(machine), request, image))
          .setGroupCount(machine.groupCount())
          .setTruncated(KafkaDescriptions.isTruncated(request, answer.getGroupsCount()))
          .build();
    }
    for (String name : request.getGroupsList()) {
      GroupRecord group = KafkaDescriptions.current(name, machine.group(name), kafka(machine));
      if (group == null) {
        continue;
      }
      answer.addGroups(group);
      Map<String, MemberReport> said = reports.getOrDefault(name, Map.of());
      for (MemberRecord member : group.getMembersList()) {
        MemberReport report = said.get(member.getJoin().getMemberId());
        if (report != null) {
          answer.addReports(report);
        }
      }
    }
    return answer.build();
  }

  /** Fails all watches when the leadership ends, so that they move to the next leader. */
  void end(Exception why) {
    watches
        .values()
        .forEach(waiting -> waiting.forEach(watch -> watch.answer().completeExceptionally(why)));
    watches.clear();
    dismissKafkaMembers();
  }
}
