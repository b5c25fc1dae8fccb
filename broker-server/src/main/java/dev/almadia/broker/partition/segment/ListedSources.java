// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Turns;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.ListSourcesRequest;
import dev.almadia.internal.v1.ListSourcesResponse;
import dev.almadia.internal.v1.Segment;
import io.grpc.Deadline;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Asks the restored partitions of this cluster which of its objects they have yet to copy. Their
 * manifests cannot prove that: after data directories are restored from a disk snapshot, the newest
 * ones show the progress of another history. Public methods may be called on any thread.
 *
 * <p>Any replica may answer, because its list is committed and only loses sources.
 */
public final class ListedSources {
  private static final long CALL_MS = 5_000;

  private final SegmentWork work;
  private final BrokerContext broker;
  private final Turns rounds;

  private Map<Long, Set<String>> known = Map.of();
  private Deadline knownUntil;

  /** When partitions without sources are asked again: an unsafe recovery can bring sources back. */
  private Deadline copiedUntil;

  ListedSources(SegmentWork work) {
    this.work = work;
    this.broker = work.broker;
    this.rounds = work.newTurns(1);
    this.knownUntil = broker.deadlineAfter(0);
    this.copiedUntil = knownUntil;
  }

  /** Serves ListSources. */
  public CompletableFuture<ListSourcesResponse> serve(ListSourcesRequest request) {
    return work.start(() -> CompletableFuture.completedFuture(ofReplica(request.getGroupId())));
  }

  private ListSourcesResponse ofReplica(long raftGroupId) {
    SegmentList list = work.partitions.get(raftGroupId).segments().list();
    String top = work.bucket.keys().top();
    return ListSourcesResponse.newBuilder()
        .setAdopted(list.state().getRestore().getLast())
        .addAllKeys(
            list.segments().stream()
                .map(Segment::getSource)
                .filter(key -> key.startsWith(top))
                .toList())
        .build();
  }

  /** As {@link #now}, but the sweeps of many partitions share one round of calls. */
  public CompletableFuture<Map<Long, Set<String>>> recent() {
    return work.start(() ->
        rounds.run(
            () -> knownUntil.isExpired() ? round() : CompletableFuture.completedFuture(known)));
  }

  /** The keys by Raft group. A partition is absent unless a replica has shown its whole list. */
  public CompletableFuture<Map<Long, Set<String>>> now() {
    return work.start(() -> rounds.run(this::round));
  }

  private CompletableFuture<Map<Long, Set<String>>> round() {
    if (copiedUntil.isExpired()) {
      known = Map.of();
      copiedUntil = broker.deadlineAfter(work.bucket.config().keepMs());
    }
    Iterator<PartitionImage> left =
        broker.image().partitionsByRaftGroup().values().stream()
            .filter(one ->
                TopicTiering.sourceOf(one.topic().config(), one.partition().partition()) != null)
            .map(one -> one.partition())
            .iterator();
    Map<Long, Set<String>> found = new HashMap<>();
    return work.repeat(() ->
            left.hasNext()
                ? askReplicas(left.next(), found).thenApply(ok -> true)
                : CompletableFuture.completedFuture(false))
        .thenApply(ok -> {
          known = Map.copyOf(found);
          knownUntil = broker.deadlineAfter(work.bucket.config().manifestMs());
          return known;
        });
  }

  private CompletableFuture<Ok> askReplicas(
      PartitionImage partition, Map<Long, Set<String>> found) {
    long raftGroupId = partition.raftGroupId();
    if (Set.of().equals(known.get(raftGroupId))) {
      found.put(raftGroupId, Set.of());
    }
    Iterator<Integer> left = reachable(partition).iterator();
    return work.repeat(() ->
        left.hasNext() && !found.containsKey(raftGroupId)
            ? Async.orElse(ask(left.next(), raftGroupId), ListSourcesResponse.getDefaultInstance())
                .thenApply(response -> {
                  if (response.getAdopted()) {
                    found.put(raftGroupId, Set.copyOf(response.getKeysList()));
                  }
                  return true;
                })
            : CompletableFuture.completedFuture(false));
  }

  /** The brokers with a replica; this one is first. */
  private List<Integer> reachable(PartitionImage partition) {
    return PartitionImage.brokersOf(partition.present()).stream()
        .filter(brokerId -> brokerId == broker.brokerId() || broker.isReachable(brokerId))
        .sorted(Comparator.comparing(brokerId -> brokerId != broker.brokerId()))
        .toList();
  }

  private CompletableFuture<ListSourcesResponse> ask(int brokerId, long raftGroupId) {
    var request = ListSourcesRequest.newBuilder().setGroupId(raftGroupId).build();
    return brokerId == broker.brokerId()
        ? serve(request)
        : work.call(brokerId, BrokerServiceGrpc.getListSourcesMethod(), request, CALL_MS);
  }
}
