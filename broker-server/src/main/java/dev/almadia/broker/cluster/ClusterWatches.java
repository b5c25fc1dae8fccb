// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.ClusterEvents;
import dev.almadia.broker.cluster.core.ClusterSnapshot;
import dev.almadia.broker.cluster.core.history.LeaderFlaps;
import dev.almadia.broker.cluster.core.history.RecentEvents;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.routing.Loop;
import dev.almadia.broker.routing.core.LeaderTable.Leader;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.v1.ClusterEvent;
import dev.almadia.v1.WatchClusterRequest;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Serves WatchCluster and remembers recent events. It polls for changes of metadata, links and
 * leaders, and after a change compares a snapshot of the cluster with the previous one. The write
 * path is not involved, and an election storm costs only a watcher's bounded queue.
 *
 * <p>Any thread; one comparison at a time.
 */
final class ClusterWatches {
  private static final long LOOK_MS = 100;

  /** Without watchers, comparing less often affects only the remembered times. */
  private static final int IDLE_LOOKS = 5;

  /** A comparison visits all partitions, so a large cluster skips one look per this many. */
  private static final int PARTITIONS_PER_LOOK = 5_000;

  /** More watchers than this indicate a bug in a client. */
  private static final int WATCHERS_MAX = 64;

  private final ControlContext context;
  private final Router router;
  private final LongSupplier leaderChanges;
  private final Loop loop;

  // All that follows is guarded by this.
  private final List<ClusterWatcher> watchers = new ArrayList<>();

  private final RecentEvents recent = new RecentEvents();
  private final LeaderFlaps flaps = new LeaderFlaps();
  private ClusterSnapshot last;
  private long lastLeaderChanges;
  private long looks;

  /** Whether the broker served at the last comparison. Until then it replays old metadata. */
  private boolean wasServing;

  ClusterWatches(ControlParts parts) {
    this.context = parts.context();
    this.router = parts.router();
    this.leaderChanges = parts.leaderChanges();
    this.loop = Loop.every("the watch of the cluster", context.timers(), LOOK_MS, this::look);
    this.last = new ClusterSnapshot(context.image(), new TreeMap<>(), new TreeSet<>());
  }

  /** Records events until the broker shuts down. */
  void start() {
    loop.start();
  }

  /** The resources whose leader changes too often. */
  synchronized List<String> flapping() {
    return flaps.flapping(context.wallMillis());
  }

  void add(
      WatchClusterRequest request,
      Predicate<ClusterEvent> isVisible,
      ServerCallStreamObserver<ClusterEvent> out) {
    ClusterWatcher watcher = new ClusterWatcher(out, isVisible);
    out.setOnCancelHandler(() -> remove(watcher));
    out.setOnReadyHandler(watcher::drain);
    Decision<Ok> checked = begin(watcher, request);
    if (checked.isRefused()) {
      out.onError(Statuses.toException(checked.error()));
    } else {
      watcher.drain();
    }
  }

  private synchronized Decision<Ok> begin(ClusterWatcher watcher, WatchClusterRequest request) {
    int count = request.getRecentEvents();
    if (count < 0 || count > RecentEvents.EVENTS_MAX) {
      return Decision.refuse(
          Errors.invalid("recent_events", String.valueOf(count), "must be from 0 to 1,000"));
    }
    if (watchers.size() >= WATCHERS_MAX) {
      return Decision.refuse(Errors.throttled("list of cluster watchers", WATCHERS_MAX));
    }
    if (context.isShuttingDown()) {
      return Decision.refuse(Errors.stopping(context.brokerId()));
    }
    compare();
    watchers.add(watcher);
    watcher.offer(recent.last(count));
    if (request.getIncludePresent()) {
      watcher.offer(timed(ClusterEvents.present(last)));
    }
    return Decision.ok();
  }

  private synchronized void remove(ClusterWatcher watcher) {
    watchers.remove(watcher);
  }

  /** Runs on the timer thread. */
  private void look() {
    List<ClusterWatcher> present;
    boolean ends = context.isShuttingDown();
    synchronized (this) {
      present = List.copyOf(watchers);
      if (ends) {
        watchers.clear();
        loop.close();
      } else {
        int stride = 1 + context.image().partitionsByRaftGroup().size() / PARTITIONS_PER_LOOK;
        if (++looks % ((long) stride * (present.isEmpty() && wasServing ? IDLE_LOOKS : 1)) == 0) {
          compare();
        }
      }
    }
    for (ClusterWatcher watcher : present) {
      if (ends) {
        watcher.end(Errors.stopping(context.brokerId()));
      } else {
        watcher.drain();
      }
    }
  }

  /**
   * Publishes what has happened since the last snapshot. Without a change it visits no partition.
   */
  private void compare() {
    boolean isNews = wasServing;
    wasServing = !context.checkServing().isRefused();
    long changes = leaderChanges.getAsLong();
    MetadataImage image = context.image();
    NavigableSet<Integer> connected = new TreeSet<>(image.brokers().keySet());
    connected.removeIf(broker -> !context.isReachable(broker));
    if (changes == lastLeaderChanges
        && image.revision() == last.image().revision()
        && connected.equals(last.connected())) {
      return;
    }
    ClusterSnapshot before = last;
    last = new ClusterSnapshot(image, leaders(image), connected);
    lastLeaderChanges = changes;
    List<ClusterEvent> events = timed(ClusterEvents.between(before, last));
    watchers.forEach(watcher -> watcher.offer(events));
    if (isNews) {
      events.forEach(recent::add);
      events.forEach(flaps::add);
    }
  }

  private List<ClusterEvent> timed(List<ClusterEvent> events) {
    long nowMs = context.wallMillis();
    List<ClusterEvent> timed = new ArrayList<>(events.size());
    events.forEach(event -> timed.add(event.toBuilder().setTimeMs(nowMs).build()));
    return timed;
  }

  private NavigableMap<Long, Leader> leaders(MetadataImage image) {
    NavigableMap<Long, Leader> leaders = new TreeMap<>();
    note(leaders, MetadataImage.METADATA_GROUP);
    image.partitionsByRaftGroup().keySet().forEach(raftGroup -> note(leaders, raftGroup));
    return leaders;
  }

  private void note(NavigableMap<Long, Leader> leaders, long raftGroupId) {
    Leader now = router.leaderOf(raftGroupId);
    // During an election, keep the previous leader so that the next event can name it.
    Leader leader = now.term() > 0 ? now : last.leaders().get(raftGroupId);
    if (leader != null) {
      leaders.put(raftGroupId, leader);
    }
  }
}
