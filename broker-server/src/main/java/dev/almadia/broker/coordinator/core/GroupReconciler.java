// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.internal.v1.GroupCommand;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * What the leader of a coordinator decides from time to time: who is to have which partition, and
 * who was silent, away or holding on for too long. One for each leadership; shard thread only.
 *
 * <p>It only proposes, and looks at the machine for what came of it: a command that was lost is
 * proposed again. Times begin with the leadership, so nobody is ever given less than its time.
 */
public final class GroupReconciler {
  /**
   * A member whose broker was not heard for so long is away, in milliseconds: a few calls of
   * WatchMember may be lost, or the coordinator may move.
   */
  public static final long MEMBER_LEASE_MS = 6_000;

  /**
   * How much longer than a member's revoke timeout the keeper waits, in milliseconds. Its session
   * ends the wait itself; this is for one that cannot be reached, and so has not heard that it is
   * to let go. It stops sending when its lease is over, not before.
   */
  static final long REVOKE_MARGIN_MS = MEMBER_LEASE_MS;

  /** A command that changed nothing is proposed again after so long, in milliseconds. */
  static final long REPEAT_MS = 1_000;

  /**
   * The clock on the wall may be set: pauses are looked at this often at least, in milliseconds.
   */
  static final long PAUSE_CHECK_MS = 60_000;

  /** Pause before a look at metadata that were behind, in milliseconds. */
  static final long METADATA_CHECK_MS = 100;

  /**
   * Members, partitions and topics looked at in one turn, about; the rest waits for the next one.
   * About 10 ms, so that the other groups of the shard are not held up when a new topic concerns
   * thousands of consumer groups.
   */
  static final int WORK_PER_TURN = 100_000;

  private final Map<String, GroupTimers> timersByGroup = new HashMap<>();
  private final Set<String> changed = new LinkedHashSet<>();
  private final NavigableSet<Due> dues =
      new TreeSet<>(Comparator.comparingLong(Due::atMs).thenComparing(Due::group));
  private Map<String, TopicImage> topics = Map.of();
  private long topicsVersion;

  /**
   * What time it is.
   *
   * @param monotonicMs of a clock that is never set; all deadlines but those of pauses go by it
   * @param sinceEpochMs milliseconds since 1970; pauses end by it
   */
  public record Now(long monotonicMs, long sinceEpochMs) {}

  /** When a group is to be looked at although nothing changed. */
  private record Due(long atMs, String group) {}

  /** Of a leadership that begins. */
  public GroupReconciler() {}

  /** A member's broker was heard (WatchMember), at this monotonic time. */
  public void renewLease(String group, String memberId, long memberEpoch, long nowMs) {
    GroupTimers timers = timersByGroup.get(group);
    if (timers != null) {
      timers.renewLease(memberId, memberEpoch, nowMs);
    }
  }

  /** A group is not what it was, or is gone. */
  public void groupChanged(String group) {
    changed.add(group);
  }

  /**
   * Commands to be proposed now. Cheap when nothing changed: looks only at groups that changed or
   * are due, and at all when there are other topics.
   */
  public List<GroupCommand> turn(GroupMachine machine, MetadataImage image, Now now) {
    if (topicsVersion == 0 || topicsChanged(image.topics())) {
      topicsVersion++;
      machine.groups().forEach(group -> changed.add(group.name()));
    }
    topics = image.topics();
    while (!dues.isEmpty() && dues.first().atMs() <= now.monotonicMs()) {
      changed.add(dues.first().group());
      dues.remove(dues.first());
    }
    List<GroupCommand> commands = new ArrayList<>();
    int work = 0;
    Iterator<String> names = changed.iterator();
    while (names.hasNext() && work < WORK_PER_TURN) {
      String name = names.next();
      names.remove();
      GroupTimers timers = timersByGroup.computeIfAbsent(name, unused -> new GroupTimers());
      dues.remove(new Due(timers.dueMs(), name));
      ConsumerGroup group = machine.find(name);
      if (group == null) {
        timersByGroup.remove(name);
        continue;
      }
      work += 1 + group.memberCount();
      work += timers.isPlanned(group, topicsVersion) ? 0 : group.partitionCount() + topics.size();
      commands.addAll(timers.review(group, image, topicsVersion, now));
      dues.add(new Due(timers.dueMs(), name));
    }
    return commands;
  }

  /** Whether topics or partitions came or went; moves of replicas are nothing to groups. */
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
          || before.partitions().size() != topic.partitions().size()) {
        return true;
      }
    }
    return false;
  }
}
