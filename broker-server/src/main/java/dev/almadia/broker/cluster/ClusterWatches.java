// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.ClusterEvents;
import dev.almadia.broker.cluster.core.ClusterSnapshot;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.routing.BrokerContext;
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
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Serves WatchCluster. While there are watchers, it takes a snapshot of the cluster ten times a
 * second and compares it with the previous one. Without watchers it does nothing. The write path is
 * not involved, and an election storm costs only a watcher's bounded queue.
 *
 * <p>Any thread; one comparison at a time.
 */
final class ClusterWatches {
  private static final long LOOK_MS = 100;

  /** More watchers than this indicate a bug in a client. */
  private static final int WATCHERS_MAX = 64;

  private final BrokerContext context;
  private final Router router;

  /** Guarded by this. */
  private final List<ClusterWatcher> watchers = new ArrayList<>();

  /** The previous snapshot; null while there are no watchers. Guarded by this. */
  private @Nullable ClusterSnapshot last;

  ClusterWatches(ControlParts parts) {
    this.context = parts.context();
    this.router = parts.router();
  }

  /** Adds a watcher. */
  void add(WatchClusterRequest request, ServerCallStreamObserver<ClusterEvent> out) {
    ClusterWatcher watcher = new ClusterWatcher(out);
    out.setOnCancelHandler(() -> remove(watcher));
    out.setOnReadyHandler(watcher::drain);
    Decision<Ok> checked = begin(watcher, request.getIncludePresent());
    if (checked.isRefused()) {
      out.onError(Statuses.toException(checked.error()));
    } else {
      watcher.drain();
    }
  }

  private synchronized Decision<Ok> begin(ClusterWatcher watcher, boolean includePresent) {
    if (watchers.size() >= WATCHERS_MAX) {
      return Decision.refuse(Errors.throttled("list of cluster watchers", WATCHERS_MAX));
    }
    ClusterSnapshot snapshot = last;
    if (snapshot == null) {
      snapshot = snapshot();
      last = snapshot;
      if (!lookLater()) {
        last = null;
        return Decision.refuse(Errors.stopping(context.brokerId()));
      }
    }
    watchers.add(watcher);
    if (includePresent) {
      watcher.offer(timed(ClusterEvents.present(snapshot)));
    }
    return Decision.ok();
  }

  private synchronized void remove(ClusterWatcher watcher) {
    watchers.remove(watcher);
  }

  private boolean lookLater() {
    try {
      var unused = context.timers().schedule(this::look, LOOK_MS, TimeUnit.MILLISECONDS);
      return true;
    } catch (RejectedExecutionException e) {
      return false;
    }
  }

  /** Timer thread. */
  private void look() {
    List<ClusterWatcher> present;
    boolean ends = context.isShuttingDown();
    synchronized (this) {
      present = List.copyOf(watchers);
      ClusterSnapshot before = last;
      if (present.isEmpty() || ends || before == null) {
        watchers.clear();
        last = null;
      } else {
        ClusterSnapshot after = snapshot();
        last = after;
        List<ClusterEvent> events = timed(ClusterEvents.between(before, after));
        present.forEach(watcher -> watcher.offer(events));
        ends = !lookLater();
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

  private List<ClusterEvent> timed(List<ClusterEvent> events) {
    long nowMs = context.wallMillis();
    List<ClusterEvent> timed = new ArrayList<>(events.size());
    events.forEach(event -> timed.add(event.toBuilder().setTimeMs(nowMs).build()));
    return timed;
  }

  private ClusterSnapshot snapshot() {
    MetadataImage image = context.image();
    NavigableMap<Long, Leader> leaders = new TreeMap<>();
    note(leaders, MetadataImage.METADATA_GROUP);
    image.partitionsByGroup().keySet().forEach(group -> note(leaders, group));
    NavigableSet<Integer> connected = new TreeSet<>();
    for (int broker : image.brokers().keySet()) {
      if (context.isReachable(broker)) {
        connected.add(broker);
      }
    }
    return new ClusterSnapshot(image, leaders, connected);
  }

  private void note(NavigableMap<Long, Leader> leaders, long groupId) {
    Leader leader = router.leaderOf(groupId);
    if (leader.term() > 0) {
      leaders.put(groupId, leader);
    }
  }
}
