// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import com.google.common.collect.Sets;
import dev.almadia.broker.cluster.core.ClusterFacts;
import dev.almadia.broker.cluster.core.RaftGroupReport;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.OperationImage;
import dev.almadia.broker.metadata.core.OperationKind;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.core.LeaderTable;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.v1.ReplicaRole;
import io.grpc.Context;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Collects {@link ClusterFacts}: connected brokers, leaders, and the leaders' reports on Raft
 * groups whose members change. Any thread.
 */
final class ClusterFactsCollector {
  /** Maximum number of Raft groups in one query; the rest count as unknown. */
  private static final int REPORTS_MAX = 2000;

  private static final long SIZES_WAIT_MS = 2_000;

  private final BrokerContext context;
  private final Router router;
  private final ReplicaReports reports;
  private final Map<Integer, ClusterFacts.Link> links = new TreeMap<>();

  /** By broker: when it was connected last, milliseconds since 1970. Guarded by links. */
  private final Map<Integer, Long> heardMillis = new TreeMap<>();

  // Written by ends of calls, read by any.
  private volatile NavigableMap<Long, RaftGroupReport> newest = new TreeMap<>();

  /**
   * By Raft group: its last known leader, if that has answered that it does not lead. A broker that
   * returns on a new disk never resigns what it led before.
   */
  private final Map<Long, LeaderTable.Leader> deposed = new ConcurrentHashMap<>();

  ClusterFactsCollector(ControlParts parts, ReplicaReports reports) {
    this.context = parts.context();
    this.router = parts.router();
    this.reports = reports;
  }

  /** The current facts, with the reports of the last {@link #gather}. */
  ClusterFacts now() {
    return facts(context.image(), newest);
  }

  /** The current facts about brokers, without those about Raft groups. */
  ClusterFacts links() {
    long nowMillis = TimeUnit.NANOSECONDS.toMillis(context.nanoTime());
    return new ClusterFacts(
        nowMillis,
        context.wallMillis(),
        linksAt(context.image(), nowMillis),
        new TreeMap<>(),
        new TreeMap<>());
  }

  /** Records which brokers are connected. Called a few times a second. */
  void recordLinks() {
    var _ = linksAt(context.image(), TimeUnit.NANOSECONDS.toMillis(context.nanoTime()));
  }

  /** When the broker was connected last, milliseconds since 1970; 0 if not since the start. */
  long lastHeardMillis(int brokerId) {
    synchronized (links) {
      if (context.isReachable(brokerId)) {
        heardMillis.put(brokerId, context.wallMillis());
      }
      return heardMillis.getOrDefault(brokerId, 0L);
    }
  }

  /**
   * The facts with fresh reports on Raft groups that are unsettled or part of an operation. Never
   * fails.
   */
  CompletableFuture<ClusterFacts> gather() {
    MetadataImage image = context.image();
    Set<Long> concerned = concerned(image);
    deposed.keySet().retainAll(concerned);
    return ask(byLeader(concerned))
        .thenApply(found -> {
          newest = found;
          return facts(image, found);
        });
  }

  /** The facts with fresh reports on these Raft groups, at most {@link #REPORTS_MAX}. */
  CompletableFuture<ClusterFacts> gather(Collection<Long> raftGroups) {
    List<Long> few = raftGroups.stream().limit(REPORTS_MAX).toList();
    MetadataImage image = context.image();
    return ask(byLeader(few)).thenApply(found -> facts(image, found));
  }

  /** Fresh reports on those of these Raft groups whose leaders answer. */
  CompletableFuture<NavigableMap<Long, RaftGroupReport>> reportsOf(List<Long> raftGroups) {
    return ask(byLeader(raftGroups));
  }

  /** The current bytes of all partitions whose leaders answer, by Raft group. */
  CompletableFuture<Map<Long, Long>> sizes() {
    Map<Long, Long> sizes = new ConcurrentHashMap<>();
    List<CompletableFuture<Void>> calls = new ArrayList<>();
    // These queries are the broker's own, and no forwards of the caller's request.
    Context.ROOT.run(() ->
        byLeader(context.image().partitionsByRaftGroup().keySet())
            .forEach((leader, raftGroups) -> calls.add(addSizes(leader, raftGroups, sizes))));
    // This broker's own disk may hang, which is a reason to drain it.
    return CompletableFuture.anyOf(Async.all(calls), Async.pause(context, SIZES_WAIT_MS))
        .thenApply(done -> Map.copyOf(sizes));
  }

  private CompletableFuture<Void> addSizes(
      int leader, List<Long> raftGroups, Map<Long, Long> sizes) {
    return reports
        .askSizes(List.of(leader), raftGroups)
        .thenAccept(answer ->
            answer.allOf(leader).stream()
                .filter(report -> report.getRole() == ReplicaRole.REPLICA_ROLE_LEADER)
                .forEach(report -> sizes.put(report.getGroupId(), report.getLogBytes())));
  }

  private CompletableFuture<NavigableMap<Long, RaftGroupReport>> ask(
      Map<Integer, List<Long>> asked) {
    NavigableMap<Long, RaftGroupReport> found = new TreeMap<>();
    deposed.entrySet().removeIf(one -> !one.getValue().equals(router.leaderOf(one.getKey())));
    CompletableFuture<?>[] calls =
        asked.entrySet().stream()
            .map(one ->
                Async.watched(reports.ask(List.of(one.getKey()), one.getValue()))
                    .handle((answer, thrown) -> {
                      if (thrown == null) {
                        take(one.getKey(), one.getValue(), answer, found);
                      }
                      return null;
                    }))
            .toArray(CompletableFuture<?>[]::new);
    return CompletableFuture.allOf(calls)
        .thenApply(done -> {
          synchronized (found) {
            return new TreeMap<>(found);
          }
        });
  }

  /** Raft groups that are changing members, followed by those of running operations. */
  private static Set<Long> concerned(MetadataImage image) {
    Set<Long> raftGroups = new LinkedHashSet<>();
    if (!image.metadataGroup().isSettled()) {
      raftGroups.add(MetadataImage.METADATA_GROUP);
    }
    Set<Integer> brokers = new TreeSet<>();
    List<OperationImage> running = image.runningOperations();
    running.stream()
        .filter(
            one -> one.kind() == OperationKind.DECOMMISSION || one.kind() == OperationKind.RESEED)
        .forEach(one -> brokers.add(one.brokerId()));
    for (PartitionOfTopic placed : image.partitionsByRaftGroup().values()) {
      if (raftGroups.size() < REPORTS_MAX && !placed.partition().isSettled()) {
        raftGroups.add(placed.partition().raftGroupId());
      }
    }
    if (!brokers.isEmpty()) {
      for (PartitionOfTopic placed : image.partitionsByRaftGroup().values()) {
        if (raftGroups.size() < REPORTS_MAX
            && brokers.stream().anyMatch(placed.partition()::wants)) {
          raftGroups.add(placed.partition().raftGroupId());
        }
      }
    }
    for (OperationImage operation : running) {
      operation.moves().stream()
          .limit(Math.max(0, REPORTS_MAX - raftGroups.size()))
          .forEach(move -> raftGroups.add(move.raftGroupId()));
    }
    return raftGroups;
  }

  private Map<Integer, List<Long>> byLeader(Collection<Long> raftGroups) {
    Map<Integer, List<Long>> asked = new TreeMap<>();
    for (long raftGroupId : raftGroups) {
      int leader = router.leaderOf(raftGroupId).brokerId();
      if (leader != 0) {
        asked.computeIfAbsent(leader, _ -> new ArrayList<>()).add(raftGroupId);
      }
    }
    return asked;
  }

  private void take(
      int broker,
      List<Long> raftGroups,
      ReplicaReports.Reports answer,
      NavigableMap<Long, RaftGroupReport> found) {
    for (long raftGroupId : raftGroups) {
      ReplicaReport report = answer.of(broker, raftGroupId);
      LeaderTable.Leader known = router.leaderOf(raftGroupId);
      // A report may be older than the news of its broker's election. The next one corrects that.
      if (report == null || report.getRole() != ReplicaRole.REPLICA_ROLE_LEADER) {
        if (answer.answered(broker) && known.brokerId() == broker) {
          deposed.put(raftGroupId, known);
        }
      } else {
        deposed.remove(raftGroupId);
        RaftGroupReport read = read(broker, report);
        synchronized (found) {
          found.put(raftGroupId, read);
        }
      }
    }
  }

  private static RaftGroupReport read(int broker, ReplicaReport report) {
    List<RaftGroupReport.Follower> followers = new ArrayList<>();
    report
        .getFollowersList()
        .forEach(one ->
            followers.add(
                new RaftGroupReport.Follower(
                    one.getReplicaId(), one.getMatchIndex(), one.getActive())));
    return new RaftGroupReport(
        broker,
        GroupConfigCodec.decode(report.getConfig().toByteArray()),
        report.getLastIndex(),
        followers,
        report.getLogBytes());
  }

  private ClusterFacts facts(MetadataImage image, NavigableMap<Long, RaftGroupReport> found) {
    long nowMillis = TimeUnit.NANOSECONDS.toMillis(context.nanoTime());
    NavigableMap<Long, Integer> leaders = new TreeMap<>();
    for (long raftGroupId : image.partitionsByRaftGroup().keySet()) {
      LeaderTable.Leader leader = router.leaderOf(raftGroupId);
      if (leader.brokerId() != 0 && !leader.equals(deposed.get(raftGroupId))) {
        leaders.put(raftGroupId, leader.brokerId());
      }
    }
    int leader = router.leaderOf(MetadataImage.METADATA_GROUP).brokerId();
    if (leader != 0) {
      leaders.put(MetadataImage.METADATA_GROUP, leader);
    }
    return new ClusterFacts(
        nowMillis, context.wallMillis(), linksAt(image, nowMillis), leaders, found);
  }

  private NavigableMap<Integer, ClusterFacts.Link> linksAt(MetadataImage image, long nowMillis) {
    Set<Integer> members =
        Sets.union(image.brokers().keySet(), image.metadataGroup().formedWith().keySet());
    synchronized (links) {
      links.keySet().retainAll(members);
      heardMillis.keySet().retainAll(members);
      for (int broker : members) {
        boolean isConnected = context.isReachable(broker);
        if (isConnected) {
          heardMillis.put(broker, context.wallMillis());
        }
        ClusterFacts.@Nullable Link before = links.get(broker);
        long sinceMillis =
            before == null || before.isConnected() != isConnected
                ? nowMillis
                : before.sinceMillis();
        boolean hasBadDisk = !context.diskStateOf(broker).mayLead();
        links.put(broker, new ClusterFacts.Link(isConnected, sinceMillis, hasBadDisk));
      }
      return new TreeMap<>(links);
    }
  }
}
