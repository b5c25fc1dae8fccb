// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.internal.v1.OpaqueFetchResponse;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.GetServerInfoRequest;
import dev.almadia.v1.GetServerInfoResponse;
import dev.almadia.v1.Latest;
import dev.almadia.v1.ListPartitionsRequest;
import dev.almadia.v1.Partition;
import dev.almadia.v1.Position;
import dev.almadia.v1.TopicServiceGrpc;
import io.grpc.ConnectivityState;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds direct connections to leaders by broker id, so that readers save a hop. Thread-safe and
 * non-blocking.
 *
 * <p>Records carry the id of the broker that served them. The current broker keeps forwarding while
 * that id is resolved in the background:
 *
 * <ol>
 *   <li>Get the current broker's id and cluster id.
 *   <li>Get the leader's public address through the current broker.
 *   <li>Verify the broker id and cluster id at that address. An address such as 127.0.0.1:9400
 *       reaches a different broker on each machine, which may have a topic of the same name.
 * </ol>
 */
final class LeaderLocator {
  /** Backoff before a failed or unresolved broker is looked up again. */
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Timeout of each of the three calls. A lookup ends before the next one may start. */
  private static final Duration ANSWER = Duration.ofSeconds(3);

  /** The largest page of ListPartitions. */
  private static final int PAGE_MAX = 10_000;

  /**
   * Records how a broker was last reached.
   *
   * @param target null while it is looked for, and after that was in vain
   * @param sinceNanos since when
   */
  private record Way(BrokerConnections.@Nullable Target target, long sinceNanos) {}

  private final BrokerConnections brokers;

  private final Map<Integer, Way> ways = new HashMap<>();

  LeaderLocator(BrokerConnections brokers) {
    this.brokers = brokers;
  }

  /**
   * The broker that leads a partition, if it can be spoken to at once; else it is looked for.
   *
   * @param brokerId its id; 0 if that is not known
   * @return null if there is no way yet
   */
  synchronized BrokerConnections.@Nullable Target find(int brokerId, String topic, int partition) {
    BrokerConnections.Target target = connectedTo(brokerId);
    if (target == null) {
      var unused = maybeSeek(brokerId, topic, partition);
    }
    return target;
  }

  private BrokerConnections.@Nullable Target connectedTo(int brokerId) {
    Way known = ways.get(brokerId);
    return known != null && known.target != null && isConnected(known.target) ? known.target : null;
  }

  /**
   * Looks up the leaders of a topic's first partitions, and connects to them.
   *
   * @param waitMax after this time the future completes with the leaders that are known
   * @return broker ids by partition. The future never fails; a late answer still fills the map
   */
  CompletableFuture<Map<Integer, Integer>> findAll(
      String topic, int partitionCount, Duration waitMax) {
    Map<Integer, Integer> leaders = new ConcurrentHashMap<>();
    ListPartitionsRequest request =
        ListPartitionsRequest.newBuilder()
            .setTopic(topic)
            .setPageSize(Math.min(PAGE_MAX, partitionCount))
            .build();
    return UnaryCalls.ask(
            brokers.current(), TopicServiceGrpc.getListPartitionsMethod(), request, ANSWER)
        .thenCompose(page -> {
          Map<Integer, CompletableFuture<Void>> lookups = new HashMap<>();
          for (Partition each : page.getPartitionsList()) {
            leaders.put(each.getPartition(), each.getLeaderBrokerId());
            var unused =
                lookups.computeIfAbsent(
                    each.getLeaderBrokerId(), id -> maybeSeek(id, topic, each.getPartition()));
          }
          return CompletableFuture.allOf(lookups.values().toArray(CompletableFuture[]::new));
        })
        // A stage that has timed out skips its function, so only a copy may time out.
        .copy()
        .orTimeout(waitMax.toMillis(), TimeUnit.MILLISECONDS)
        .handle((found, error) -> leaders);
  }

  /** Starts a lookup, unless the broker is connected or the last lookup is recent. */
  private synchronized CompletableFuture<Void> maybeSeek(
      int brokerId, String topic, int partition) {
    Way known = ways.get(brokerId);
    boolean isRecent = known != null && brokers.clock().nanosSince(known.sinceNanos) < PAUSE_NANOS;
    if (brokerId <= 0 || isRecent || connectedTo(brokerId) != null) {
      return CompletableFuture.completedFuture(null);
    }
    ways.put(brokerId, new Way(null, System.nanoTime()));
    return seek(brokerId, topic, partition);
  }

  private static boolean isConnected(BrokerConnections.Target target) {
    return target.channel().getState(true) == ConnectivityState.READY;
  }

  /** Notes that a broker failed, or wants to be left: there is no way to it for a while. */
  synchronized void avoid(BrokerConnections.Target target) {
    Way none = new Way(null, System.nanoTime());
    ways.replaceAll((id, way) -> target.equals(way.target) ? none : way);
  }

  private synchronized void found(int brokerId, BrokerConnections.Target target) {
    ways.put(brokerId, new Way(target, System.nanoTime()));
  }

  private CompletableFuture<Void> seek(int brokerId, String topic, int partition) {
    BrokerConnections.Target inUse = brokers.current();
    return fetchServerInfo(inUse)
        .thenCompose(own ->
            own.getBrokerId() == brokerId
                ? CompletableFuture.completedFuture(Optional.of(inUse))
                : ask(inUse, topic, partition)
                    .thenCompose(answer -> check(brokerId, own.getClusterId(), answer)))
        .thenAccept(target -> target.ifPresent(way -> found(brokerId, way)));
  }

  /**
   * Whether a broker answers there that is of the cluster of the one in use.
   *
   * @return completes within seconds, with an error if one of them does not answer
   */
  static CompletableFuture<Boolean> isOfSameCluster(
      BrokerConnections brokers, BrokerConnections.Target there) {
    return fetchServerInfo(brokers.current())
        .thenCombine(
            fetchServerInfo(there),
            (own, other) -> own.getClusterId().equals(other.getClusterId()));
  }

  /**
   * Asks a broker who it is and what it can do; {@link BrokerConnections.Target#info} has it from
   * then on.
   */
  static CompletableFuture<GetServerInfoResponse> fetchServerInfo(BrokerConnections.Target target) {
    return UnaryCalls.ask(
            target,
            ClusterServiceGrpc.getGetServerInfoMethod(),
            GetServerInfoRequest.getDefaultInstance(),
            ANSWER)
        .thenApply(told -> {
          target.learn(told);
          return told;
        });
  }

  /**
   * Reads nothing, at the end of the partition: the answer says who leads it, and where that is.
   */
  private static CompletableFuture<OpaqueFetchResponse> ask(
      BrokerConnections.Target target, String topic, int partition) {
    return UnaryCalls.ask(
        target,
        OpaqueMethods.FETCH,
        FetchRequest.newBuilder()
            .setTopic(topic)
            .setPartition(partition)
            .setPosition(Position.newBuilder().setLatest(Latest.getDefaultInstance()))
            .build(),
        ANSWER);
  }

  private CompletableFuture<Optional<BrokerConnections.Target>> check(
      int brokerId, String clusterId, OpaqueFetchResponse answer) {
    var hint = answer.getHint();
    // If another one leads by now, its records will say so.
    BrokerConnections.Target there =
        hint.getLeaderBrokerId() == brokerId ? brokers.at(hint.getEndpoint()) : null;
    if (there == null) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    return fetchServerInfo(there)
        .thenApply(who ->
            who.getBrokerId() == brokerId && who.getClusterId().equals(clusterId)
                ? Optional.of(there)
                : Optional.empty());
  }
}
