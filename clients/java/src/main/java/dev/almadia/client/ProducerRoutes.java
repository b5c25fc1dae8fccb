// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.PartitionLeader;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Maps each partition to a lane. Under the producer's lock.
 *
 * <p>A partition uses the home lane, whose broker forwards batches, until a direct lane to its
 * leader is open. Opened streams and acknowledgements name the leaders. The first acknowledgement
 * that names a leader opens its lane in the background, and all its partitions then move there. To
 * preserve order, a partition moves only when none of its batches are in flight; new batches are
 * held here meanwhile. When a direct lane ends, its partitions return to the home lane.
 */
final class ProducerRoutes {
  /** Backoff before an unreachable leader is tried again. */
  private static final long AVOIDED_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Idle time after which a direct lane without partitions is closed. */
  private static final long UNUSED_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Maximum number of direct lanes. Further leaders are reached through the home lane. */
  private static final int LANES_MAX = 256;

  /** The routing state of one partition. */
  private static final class Route {
    private ProducerLane lane;
    private String leader = "";

    /** Batches on the lane. */
    private int pending;

    /** The lane to switch to when pending reaches 0. New batches wait in held until then. */
    private @Nullable ProducerLane next;

    private final Deque<PendingBatch> held = new ArrayDeque<>();

    private Route(ProducerLane lane) {
      this.lane = lane;
    }
  }

  /** A lane to a leader. */
  private static final class Direct {
    private final ProducerLane lane;
    private long usedNanos = System.nanoTime();

    /** Whether its broker sent GoingAway. No more partitions move to it. */
    private boolean isLeft;

    private Direct(ProducerLane lane) {
      this.lane = lane;
    }

    private boolean takesPartitions() {
      return lane.isOpen() && !isLeft;
    }
  }

  private final TimeoutClock clock;
  private final ProducerLane home;
  private final Function<String, @Nullable ProducerLane> opener;
  private final Map<Integer, Route> routes = new HashMap<>();
  private final Map<String, Direct> direct = new HashMap<>();
  private final Map<String, Long> avoidedNanos = new HashMap<>();

  /** The leaders' addresses for partitions that have no route yet. */
  private final Map<Integer, String> firstLeaders = new HashMap<>();

  /** Pending batches that the server routes. They may write to any partition. */
  private int unrouted;

  /**
   * All on the home lane.
   *
   * @param opener makes a lane to an address; null if that cannot be
   */
  ProducerRoutes(
      TimeoutClock clock, ProducerLane home, Function<String, @Nullable ProducerLane> opener) {
    this.clock = clock;
    this.home = home;
    this.opener = opener;
  }

  /** A batch is complete. */
  void add(PendingBatch batch) {
    if (batch.partition == null) {
      unrouted++;
      home.add(batch);
      return;
    }
    Route route = routeOf(batch.partition);
    if (route.next != null) {
      route.held.addLast(batch);
    } else {
      route.pending++;
      route.lane.add(batch);
    }
  }

  private Route routeOf(int partition) {
    Route route = routes.get(partition);
    if (route == null) {
      route = new Route(home);
      routes.put(partition, route);
      route.leader = Objects.requireNonNullElse(firstLeaders.remove(partition), "");
      Direct known = direct.get(route.leader);
      if (known != null && known.takesPartitions()) {
        move(route, known.lane);
      }
    }
    return route;
  }

  /**
   * Starts a round on each lane that accepts one ({@link ProducerLane#takesRound}), and returns the
   * given partitions that use those lanes and are not held. Records that the server routes use the
   * home lane.
   */
  List<Integer> takeRound(Collection<Integer> partitions, IntPredicate isHeld) {
    Set<ProducerLane> free = new HashSet<>();
    if (home.takesRound()) {
      free.add(home);
    }
    for (Direct each : direct.values()) {
      if (each.lane.takesRound()) {
        free.add(each.lane);
      }
    }
    if (free.isEmpty()) {
      return List.of();
    }
    List<Integer> taken = new ArrayList<>();
    Set<ProducerLane> takers = new HashSet<>();
    for (Integer partition : partitions) {
      Route route = partition == RecordAccumulator.NONE ? null : routeOf(partition);
      ProducerLane lane = route == null ? home : route.lane;
      if ((route == null || route.next == null) && free.contains(lane) && !isHeld.test(partition)) {
        taken.add(partition);
        takers.add(lane);
      }
    }
    takers.forEach(ProducerLane::beginRound);
    return Collections.unmodifiableList(taken);
  }

  /** Records that a batch was split into parts. */
  void divided(PendingBatch batch, int parts) {
    Route route = batch.partition == null ? null : routes.get(batch.partition);
    if (route == null) {
      unrouted += parts - 1;
    } else {
      route.pending += parts - 1;
    }
  }

  /** A batch was acknowledged or given up. */
  void ended(PendingBatch batch) {
    if (batch.partition == null) {
      unrouted--;
      return;
    }
    Route route = routes.get(batch.partition);
    if (route == null) {
      throw new IllegalStateException("no route to partition " + batch.partition);
    }
    route.pending--;
    ProducerLane next = route.next;
    if (route.pending == 0 && next != null) {
      settle(route, next);
    }
  }

  private static void settle(Route route, ProducerLane lane) {
    route.lane = lane;
    route.next = null;
    route.pending += route.held.size();
    route.held.forEach(lane::add);
    route.held.clear();
  }

  /** An opened stream named the leaders. Partitions with a route follow their acknowledgements. */
  void learn(List<PartitionLeader> leaders) {
    for (PartitionLeader leader : leaders) {
      for (int partition : leader.getPartitionsList()) {
        if (!routes.containsKey(partition)) {
          firstLeaders.put(partition, leader.getEndpoint());
        }
      }
    }
  }

  /** An acknowledgement named the leader of a partition. */
  void hint(int partition, String endpoint) {
    Route route = routes.get(partition);
    if (route == null || endpoint.isEmpty()) {
      return;
    }
    route.leader = endpoint;
    ProducerLane aim = route.next == null ? route.lane : route.next;
    if (aim.where().equals(endpoint)) {
      return;
    }
    if (home.where().equals(endpoint)) {
      move(route, home);
      return;
    }
    Direct known = direct.get(endpoint);
    if (known == null) {
      tryLane(endpoint);
    } else if (known.takesPartitions()) {
      move(route, known.lane);
    }
  }

  private void tryLane(String endpoint) {
    Long failedNanos = avoidedNanos.get(endpoint);
    if (direct.size() >= LANES_MAX
        || (failedNanos != null && clock.nanosSince(failedNanos) < AVOIDED_NANOS)) {
      return;
    }
    avoidedNanos.remove(endpoint);
    ProducerLane lane = opener.apply(endpoint);
    if (lane == null) {
      avoid(endpoint);
      return;
    }
    direct.put(endpoint, new Direct(lane));
    lane.open();
  }

  private void avoid(String endpoint) {
    if (avoidedNanos.size() >= LANES_MAX) {
      avoidedNanos.clear();
    }
    avoidedNanos.put(endpoint, System.nanoTime());
  }

  /** Moves a partition to another lane as soon as none of its batches are pending. */
  private void move(Route route, ProducerLane lane) {
    // What the server routes may be for this partition too, and goes over the home lane.
    if (unrouted > 0 && lane != home) {
      return;
    }
    if (route.lane == lane || route.pending == 0) {
      settle(route, lane);
    } else {
      route.next = lane;
    }
  }

  /** A direct lane may be used. */
  void opened(ProducerLane lane) {
    for (Route route : routes.values()) {
      if (route.leader.equals(lane.where())) {
        move(route, lane);
      }
    }
  }

  /** The broker of a direct lane asks to be left. */
  void leaving(ProducerLane lane) {
    avoid(lane.where());
    Direct known = direct.get(lane.where());
    if (known != null) {
      known.isLeft = true;
    }
    for (Route route : routes.values()) {
      if (route.lane == lane || route.next == lane) {
        move(route, home);
      }
    }
  }

  /** A direct lane ended with these batches unsent or to be sent again. */
  void lost(ProducerLane lane, boolean oneByOne, List<PendingBatch> left) {
    direct.values().removeIf(each -> each.lane == lane);
    avoid(lane.where());
    home.takeOver(left, oneByOne);
    for (Route route : routes.values()) {
      if (route.lane == lane) {
        settle(route, home);
      } else if (route.next == lane) {
        settle(route, route.lane);
      }
    }
  }

  /** Whether any lane waits for an acknowledgement. */
  boolean hasInFlight() {
    return home.hasInFlight() || direct.values().stream().anyMatch(each -> each.lane.hasInFlight());
  }

  /** Ends all streams; what was under way waits on the home lane, in order. */
  void interrupt() {
    List<PendingBatch> taken = new ArrayList<>();
    direct.values().forEach(each -> taken.addAll(each.lane.interrupt()));
    direct.clear();
    List<PendingBatch> unused = home.interrupt();
    home.takeOver(taken, false);
    for (Route route : routes.values()) {
      if (route.lane != home || route.next != null) {
        settle(route, home);
      }
    }
  }

  /**
   * Visits the batches that wait to be sent, in the order of each partition. Call it after an
   * interruption.
   */
  void forEachReady(Consumer<PendingBatch> step) {
    home.forEachReady(step);
  }

  /** Removes the batches that wait to be sent, in order. Call it after an interruption. */
  List<PendingBatch> takeWaiting() {
    List<PendingBatch> waiting = home.takeReady();
    waiting.forEach(this::ended);
    return waiting;
  }

  /** Lets all lanes send what they may. */
  void pump() {
    home.pump();
    if (!direct.isEmpty()) {
      direct.values().forEach(each -> each.lane.pump());
    }
  }

  /** Looks after all lanes; closes those that nobody uses any more. */
  void tick() {
    home.tick();
    if (direct.isEmpty()) {
      return;
    }
    new ArrayList<>(direct.values()).forEach(each -> each.lane.tick());
    long nowNanos = System.nanoTime();
    for (Direct each : new ArrayList<>(direct.values())) {
      if (isUsed(each.lane)) {
        each.usedNanos = nowNanos;
      } else if (each.isLeft || clock.nanosSince(each.usedNanos) > UNUSED_NANOS) {
        direct.remove(each.lane.where());
        each.lane.close(
            ProducerErrors.notSent(
                Status.Code.CANCELLED, "the broker no longer leads any of the partitions"));
      }
    }
  }

  private boolean isUsed(ProducerLane lane) {
    return !lane.isIdle()
        || routes.values().stream().anyMatch(route -> route.lane == lane || route.next == lane);
  }

  /** Fails everything that waits, but for what direct lanes have. */
  void failWaiting(AlmadiaException failure) {
    for (Route route : routes.values()) {
      // Where it is failed with the others.
      route.pending += route.held.size();
      route.held.forEach(home::add);
      route.held.clear();
    }
    home.failReady(failure);
  }

  /** Ends all streams; what is left fails. */
  void close(AlmadiaException failure) {
    failWaiting(failure);
    home.close(failure);
    new ArrayList<>(direct.values()).forEach(each -> each.lane.close(failure));
    direct.clear();
  }
}
