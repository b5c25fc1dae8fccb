// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.raft.shard.GroupView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs one kind of background work for the replicas that this broker leads. Each owner, such as
 * retention, has one instance, with its own executor and interval. The executor has one thread, on
 * which the owner and its duties are called.
 *
 * <ul>
 *   <li>A replica has at most one duty for each term in which it is the confirmed leader.
 *   <li>A turn visits the replicas that are awake, the duties that have work, and a bounded number
 *       of the others in rotation. So its cost does not grow with the number of idle partitions.
 *   <li>A duty is closed once: when its term ends, its replica goes, or the broker stops. The next
 *       visit finds that out, so a duty must expect that its term is already over.
 *   <li>An exception in one duty is an incident, and the others get their turn. The next turn
 *       visits the failed one again.
 *   <li>No duty opens or takes a turn while the cluster is below the floor of feature levels.
 * </ul>
 *
 * @param <D> the owner's duty
 */
public final class LeaderDuties<D extends LeaderDuties.Duty> implements AutoCloseable {
  private static final String NAME = "a leader's background work";

  /** The work for one replica in one term. The next leader must need none of its state. */
  public interface Duty {
    /** Starts what is due. In this view, the replica leads in the duty's term. */
    void turn(GroupView view);

    /** Whether the next turn must visit the replica even if it sleeps. Asked after each turn. */
    boolean hasWork();

    /** No turn follows. Work that the duty has started may still run. */
    void close();
  }

  /**
   * Opens the duties, and does the part of a turn that belongs to no single one.
   *
   * @param <D> its duty
   */
  public interface Owner<D> {
    /** The pause before the next turn. */
    long intervalMs();

    /** Opens a led replica's duty. If it returns null, the next visit asks again. */
    @Nullable D open(GroupView view);

    /** Prepares a turn, or returns false to skip it. */
    default boolean beginTurn() {
      return true;
    }

    /** Ends a turn that has visited these replicas. Followers are among them. */
    default void endTurn(List<GroupView> visited) {}
  }

  private record Opened<D>(long term, D duty) {}

  private final Replicas replicas;
  private final BooleanSupplier isStopping;
  private final BooleanSupplier reachesFloor;
  private final Loop loop;
  private final Owner<D> owner;
  private final ReplicaSweep sweep;

  // The lock serves only close(), which comes from another thread.
  private final Map<Long, Opened<D>> opened = new HashMap<>();
  private Set<Long> unfinished = new HashSet<>();
  private boolean isClosed;

  /** Takes no turn before it is started. */
  public LeaderDuties(BrokerContext broker, ScheduledExecutorService executor, Owner<D> owner) {
    this(
        Replicas.of(broker.raft()),
        broker::isStopping,
        () -> Features.reachesFloor(broker.image()),
        executor,
        owner);
  }

  LeaderDuties(
      Replicas replicas,
      BooleanSupplier isStopping,
      BooleanSupplier reachesFloor,
      ScheduledExecutorService executor,
      Owner<D> owner) {
    this.replicas = replicas;
    this.isStopping = isStopping;
    this.reachesFloor = reachesFloor;
    this.loop = Loop.paced(NAME, executor, () -> Duration.ofMillis(owner.intervalMs()), this::turn);
    this.owner = owner;
    this.sweep = new ReplicaSweep(replicas);
  }

  /** Takes turns until the broker stops. */
  public void start() {
    loop.start();
  }

  /**
   * Finds or opens a replica's duty outside its turn, and lets the next turn visit it. Executor
   * only.
   *
   * @return null if the replica does not lead, the owner opens no duty, or the broker stops
   */
  public synchronized @Nullable D find(long raftGroupId) {
    if (isClosed || !reachesFloor.getAsBoolean()) {
      return null;
    }
    unfinished.add(raftGroupId);
    return dutyOf(raftGroupId, replicas.view(raftGroupId));
  }

  /** Lets the next visits include these replicas, even if they sleep or follow. Executor only. */
  public synchronized void visitNext(Collection<Long> raftGroupIds) {
    unfinished.addAll(raftGroupIds);
  }

  /**
   * Closes all duties on the caller's thread, and ends the turns. A broker calls it after its
   * executors have ended, because they may end before a turn sees the stop.
   */
  @Override
  public synchronized void close() {
    isClosed = true;
    loop.close();
    List.copyOf(opened.keySet()).forEach(this::closeDuty);
  }

  private synchronized void turn() {
    if (isClosed || isStopping.getAsBoolean()) {
      close();
    } else if (reachesFloor.getAsBoolean() && owner.beginTurn()) {
      owner.endTurn(visitAll());
    }
  }

  private List<GroupView> visitAll() {
    Set<Long> raftGroupIds = sweep.next(unfinished, opened.keySet());
    unfinished = new HashSet<>();
    List<GroupView> visited = new ArrayList<>();
    for (long raftGroupId : raftGroupIds) {
      GroupView view = replicas.view(raftGroupId);
      if (view == null) {
        closeDuty(raftGroupId);
      } else {
        visited.add(view);
        visit(view);
      }
    }
    return visited;
  }

  private void visit(GroupView view) {
    try {
      D duty = dutyOf(view.groupId(), view);
      if (duty != null) {
        duty.turn(view);
        if (duty.hasWork()) {
          unfinished.add(view.groupId());
        }
      }
    } catch (RuntimeException e) {
      unfinished.add(view.groupId());
      report(view.groupId(), e);
    }
  }

  private @Nullable D dutyOf(long raftGroupId, @Nullable GroupView view) {
    if (view == null || !view.leads()) {
      closeDuty(raftGroupId);
      return null;
    }
    Opened<D> known = opened.get(raftGroupId);
    if (known != null && known.term() == view.term()) {
      return known.duty();
    }
    closeDuty(raftGroupId);
    D duty = owner.open(view);
    if (duty != null) {
      opened.put(raftGroupId, new Opened<>(view.term(), duty));
    }
    return duty;
  }

  private void closeDuty(long raftGroupId) {
    Opened<D> ended = opened.remove(raftGroupId);
    try {
      if (ended != null) {
        ended.duty().close();
      }
    } catch (RuntimeException e) {
      report(raftGroupId, e);
    }
  }

  /** A duty handles the failures that it expects, so all that it throws is a defect. */
  private static void report(long raftGroupId, RuntimeException cause) {
    var failure =
        new IllegalStateException("A duty of Raft group " + raftGroupId + " failed", cause);
    // Incidents are told apart by the place where they were thrown.
    failure.setStackTrace(cause.getStackTrace());
    Defects.current().reportUncaught(NAME, failure);
  }
}
