// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import com.google.common.collect.Iterables;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.internal.v1.GroupCommand;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The periodic decisions of a coordinator's leader: it assigns partitions, and times out leases,
 * resume windows and revocations. One instance per leadership. Shard thread only.
 *
 * <p>It only proposes commands and reads their effect from the state machine, so a lost command is
 * proposed again. All timeouts restart with the leadership, so a failover never shortens one.
 */
public final class GroupReconciler {
  /**
   * A member is marked away after its broker was silent this long. Allows for a few lost
   * WatchMember calls or a coordinator failover.
   */
  public static final long MEMBER_LEASE_MS = 6_000;

  /**
   * Added to a member's revoke timeout. A session normally enforces that timeout itself. An
   * unreachable session does not know of the revocation, and sends until its lease expires.
   */
  static final long REVOKE_MARGIN_MS = MEMBER_LEASE_MS;

  /** A command that changed nothing is proposed again after so long, in milliseconds. */
  static final long REPEAT_MS = 1_000;

  /** Longest interval between checks of a pause, because the wall clock may be set. */
  static final long PAUSE_CHECK_MS = 60_000;

  /** Delay before outdated metadata are checked again. */
  static final long METADATA_CHECK_MS = 100;

  /**
   * Approximate number of members, partitions and topics examined per turn, about 10 ms of work.
   * Keeps the shard responsive when a new topic affects thousands of groups.
   */
  static final int WORK_PER_TURN = 100_000;

  /** A sweep visits so many packed groups in one step. Each may cause a command. */
  static final int SWEEP_GROUPS = 200;

  static final long SWEEP_STEP_MS = 200;

  /** The last group that the running sweep has visited; null if none runs. */
  private @Nullable String sweptName;

  private boolean isSweepWanted;
  private long nextExpiryCheckMs = Long.MIN_VALUE;
  private long nextSweepStepMs = Long.MIN_VALUE;

  /** Timers of each group that has members or a deadline. */
  private final Map<String, GroupTimers> timersByGroup = new HashMap<>();

  /** Groups waiting for a turn, oldest first. */
  private final Set<String> changed = new LinkedHashSet<>();

  /** The next deadline of each group, earliest first; monotonic time. */
  private final NavigableSet<Due> dues =
      new TreeSet<>(Comparator.comparingLong(Due::atMs).thenComparing(Due::group));

  /** The topics at the last turn. */
  private Map<String, TopicImage> topics = Map.of();

  /** The revision of the rights at the last turn. They limit what a pattern matches. */
  private long accessRevision;

  /** Raised whenever rights, topics or partitions change; 0 before the first turn. */
  private long topicsVersion;

  private final Map<String, Integer> overLimit = new TreeMap<>();

  /**
   * Holds the readings of both clocks.
   *
   * @param monotonicMs of a clock that is never set; all deadlines but those of pauses go by it
   * @param sinceEpochMs milliseconds since 1970; pauses end by it
   * @param expiry has the time by which idle groups expire
   */
  public record Now(long monotonicMs, long sinceEpochMs, GroupExpiry expiry) {
    public Now(long monotonicMs, long sinceEpochMs) {
      this(monotonicMs, sinceEpochMs, GroupExpiry.OFF);
    }
  }

  /** The time at which a group is checked even if it did not change. */
  private record Due(long atMs, String group) {}

  /** Creates the reconciler of a new leadership. */
  public GroupReconciler() {}

  /** Renews a member's lease: its broker called WatchMember at this monotonic time. */
  public void renewLease(String group, String memberId, long memberEpoch, long nowMs) {
    GroupTimers timers = timersByGroup.get(group);
    if (timers != null) {
      timers.renewLease(memberId, memberEpoch, nowMs);
    }
  }

  /** Restarts the timeouts of the revocations that a member's session has named in its watch. */
  public void renewRevocations(String group, List<Long> sessionIds, long nowMs) {
    GroupTimers timers = timersByGroup.get(group);
    if (timers != null) {
      timers.renewRevocations(sessionIds, nowMs);
    }
  }

  /** Whether the last turn found that the group has the assignment that it should have. */
  public boolean isPlanned(CoordinatorMachine machine, String name) {
    ConsumerGroup group = machine.find(name);
    GroupTimers timers = timersByGroup.get(name);
    return group == null
        || group.memberCount() == 0
        || (timers != null && timers.isPlanned(group, topicsVersion));
  }

  /** Marks a changed or deleted group for the next turn. */
  public void groupChanged(String group) {
    changed.add(group);
  }

  /**
   * Returns the commands to propose now. Examines only groups that changed or are due. After the
   * topics changed, it examines all unpacked groups, and begins to sweep the packed ones.
   */
  public List<GroupCommand> turn(CoordinatorMachine machine, MetadataImage image, Now now) {
    boolean hasNewTopics = topicsVersion == 0 || topicsChanged(image.topics());
    if (hasNewTopics || accessRevision != image.access().revision()) {
      topicsVersion++;
      machine.groups().unpacked().forEach(group -> changed.add(group.name()));
    }
    isSweepWanted |= hasNewTopics;
    if (now.expiry().isOn() && now.monotonicMs() >= nextExpiryCheckMs) {
      nextExpiryCheckMs = now.monotonicMs() + now.expiry().checkIntervalMs();
      isSweepWanted = true;
    }
    sweep(machine.groups(), now.monotonicMs());
    topics = image.topics();
    accessRevision = image.access().revision();
    while (!dues.isEmpty() && dues.first().atMs() <= now.monotonicMs()) {
      changed.add(dues.first().group());
      dues.remove(dues.first());
    }
    overLimit.clear();
    List<GroupCommand> commands = new ArrayList<>();
    int work = 0;
    Iterator<String> names = changed.iterator();
    while (names.hasNext() && work < WORK_PER_TURN) {
      String name = names.next();
      names.remove();
      GroupTimers timers = timersByGroup.computeIfAbsent(name, _ -> new GroupTimers());
      dues.remove(new Due(timers.dueMs(), name));
      ConsumerGroup group = machine.find(name);
      if (group == null) {
        timersByGroup.remove(name);
        continue;
      }
      work += 1 + group.memberCount();
      work += timers.isPlanned(group, topicsVersion) ? 0 : group.offsets().size() + topics.size();
      int leftOut = timers.leftOut();
      commands.addAll(timers.review(group, image, topicsVersion, now));
      if (timers.leftOut() > leftOut) {
        overLimit.put(name, timers.leftOut());
      }
      if (timers.dueMs() != Long.MAX_VALUE) {
        dues.add(new Due(timers.dueMs(), name));
      } else if (group.memberCount() == 0) {
        timersByGroup.remove(name);
      }
    }
    // Classic members that are still joining are not in the replicated state yet.
    commands.removeIf(command ->
        command.hasExpire() && machine.table().usage().hasLedMembers(command.getGroup()));
    return commands;
  }

  /** Gives the next packed groups a turn. A sweep that is wanted waits for the one that runs. */
  private void sweep(GroupStore groups, long nowMs) {
    if (sweptName == null && isSweepWanted) {
      isSweepWanted = false;
      sweptName = "";
    }
    if (sweptName == null || nowMs < nextSweepStepMs) {
      return;
    }
    List<String> names = new ArrayList<>();
    Iterables.addAll(
        names, Iterables.limit(groups.all().tailMap(sweptName, false).keySet(), SWEEP_GROUPS));
    changed.addAll(names);
    boolean isOver = names.size() < SWEEP_GROUPS;
    sweptName = isOver ? null : names.get(SWEEP_GROUPS - 1);
    nextSweepStepMs = isOver ? Long.MIN_VALUE : nowMs + SWEEP_STEP_MS;
  }

  /**
   * The groups that the last turn found further beyond their limit, with their numbers of
   * unassigned partitions.
   */
  public Map<String, Integer> overLimit() {
    return Collections.unmodifiableMap(overLimit);
  }

  /**
   * Whether topics or partitions were added, removed, or released by a restore. Replica moves do
   * not count.
   */
  @SuppressWarnings("ReferenceEquality")
  private boolean topicsChanged(Map<String, TopicImage> present) {
    if (present == topics) {
      return false;
    }
    if (present.size() != topics.size()) {
      return true;
    }
    for (TopicImage topic : present.values()) {
      TopicImage before = topics.get(topic.name());
      if (before == null
          || before.topicId() != topic.topicId()
          || before.awaitsOffsets() != topic.awaitsOffsets()
          || before.partitions().size() != topic.partitions().size()) {
        return true;
      }
    }
    return false;
  }
}
