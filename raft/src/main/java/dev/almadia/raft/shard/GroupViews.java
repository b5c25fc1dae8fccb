// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the latest view of each Raft group, and the problems of groups that do not run. Each shard
 * writes its own groups; any thread reads. Reads and view updates are lock-free; only opening and
 * closing a group changes the map.
 */
final class GroupViews {
  private static final Logger LOG = LoggerFactory.getLogger(GroupViews.class);

  private final DamagedEntries damage;
  private final ConcurrentHashMap<Long, AtomicReference<@Nullable GroupView>> cells =
      new ConcurrentHashMap<>();
  private final ConcurrentHashMap<Long, Problem> problems = new ConcurrentHashMap<>();
  private final Set<Long> awake = ConcurrentHashMap.newKeySet();
  private final Set<Long> held = ConcurrentHashMap.newKeySet();

  /**
   * Why a group is not served.
   *
   * @param isNewer nothing is damaged: a newer version wrote it
   * @param selfId the id of a replica that the store could not restore; otherwise 0
   */
  private record Problem(String what, boolean isNewer, int selfId) {}

  GroupViews(LongSupplier nanoTime) {
    this.damage = new DamagedEntries(nanoTime);
  }

  DamagedEntries damage() {
    return damage;
  }

  /** A group starts: the shard keeps the cell and writes to it. */
  AtomicReference<@Nullable GroupView> open(long groupId) {
    AtomicReference<@Nullable GroupView> cell = new AtomicReference<>();
    cells.put(groupId, cell);
    awake.add(groupId);
    return cell;
  }

  void close(long groupId) {
    cells.remove(groupId);
    awake.remove(groupId);
  }

  @Nullable GroupView view(long groupId) {
    AtomicReference<@Nullable GroupView> cell = cells.get(groupId);
    return cell == null ? null : cell.get();
  }

  void setAwake(long groupId, boolean isAwake) {
    if (isAwake) {
      awake.add(groupId);
    } else {
      awake.remove(groupId);
    }
  }

  List<Long> awake() {
    return List.copyOf(awake);
  }

  List<Long> withProblem() {
    return problems.keySet().stream().sorted().toList();
  }

  List<GroupView> all() {
    return cells.values().stream().map(AtomicReference::get).filter(Objects::nonNull).toList();
  }

  /** Records and logs only the first problem until it is solved. */
  void problem(long groupId, String what) {
    unstarted(groupId, what, 0);
  }

  void unstarted(long groupId, String what, int selfId) {
    if (problems.putIfAbsent(groupId, new Problem(what, false, selfId)) == null) {
      LOG.error("Raft group {} is damaged on this broker: {}", groupId, what);
    }
  }

  void hold(long groupId) {
    held.add(groupId);
    problems.put(
        groupId,
        new Problem("its disk was repaired, so it may lack what it has acknowledged", false, 0));
  }

  boolean isHeld(long groupId) {
    return held.contains(groupId);
  }

  /** Keeps the replica stopped until the version that wrote its data is installed. */
  void newer(long groupId, String found) {
    if (problems.putIfAbsent(groupId, new Problem(found, true, 0)) == null) {
      LOG.error(
          "Raft group {} is suspended on this broker: a newer version wrote {}", groupId, found);
    }
  }

  /** The replica is gone, or another one begins in its place. */
  void gone(long groupId) {
    solved(groupId);
    damage.forget(groupId);
  }

  int replicaId(long groupId) {
    GroupView view = view(groupId);
    if (view != null) {
      return view.selfId();
    }
    Problem problem = problems.get(groupId);
    return problem == null ? 0 : problem.selfId();
  }

  /** The replica takes part again. */
  void solved(long groupId) {
    problems.remove(groupId);
    held.remove(groupId);
  }

  @Nullable String problem(long groupId) {
    Problem problem = problems.get(groupId);
    return problem == null ? null : problem.what();
  }

  boolean isNewer(long groupId) {
    Problem problem = problems.get(groupId);
    return problem != null && problem.isNewer();
  }
}
