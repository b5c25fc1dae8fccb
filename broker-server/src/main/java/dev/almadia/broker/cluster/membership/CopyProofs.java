// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import com.google.common.collect.Maps;
import dev.almadia.broker.cluster.core.OtherCopies;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.GetReplicasRequest;
import dev.almadia.internal.v1.GetReplicasResponse;
import dev.almadia.internal.v1.ReplicaReport;
import io.grpc.Deadline;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Proves that a broker's replicas may go. No replica is destroyed or set aside unasked without this
 * proof:
 *
 * <ol>
 *   <li>The other replicas are a majority, so the newest of their logs has all committed entries.
 *   <li>One of their voters, the witness, reads its log up to the end of that one, and its
 *       segments.
 *   <li>The others are then still a majority, and the witness still knows of no damage.
 * </ol>
 *
 * <p>A replica asks only while it is damaged, and is no witness for that time. So two replicas
 * never vouch for each other. A read that meets damage shows in the witness's next report, and is
 * not repeated before that damage has ended.
 *
 * <p>Callers ask again and again. Each round reads for a moment and is followed by a pause, so a
 * proof takes about half of one thread on one broker. Any thread; the rounds run on the timer.
 */
public final class CopyProofs {
  private static final long REPORT_MS = 2_000;

  /** A round starts no further read after this time, and the pause is at least as long. */
  private static final long ROUND_MS = 500;

  /** A round gets the reports of all its Raft groups, so the pause grows with their number. */
  private static final int GROUPS_PER_PAUSE_MS = 5;

  private final BrokerContext context;
  private final Forwarder forwarder;
  private final int without;
  private final Map<Long, WitnessRead> reads = new TreeMap<>();

  /** The voters that reports have named. A broker with damaged metadata may not know them. */
  private final Set<Integer> named = new TreeSet<>();

  private Deadline pause;
  private @Nullable CompletableFuture<Progress> round;

  /**
   * The Raft groups after a round. Those in neither list are still being read.
   *
   * @param needed those whose other replicas have no majority, or no witness
   */
  public record Progress(List<Long> proven, List<Long> needed) {}

  /**
   * Begins without any proof.
   *
   * @param without the broker whose replicas are to go; 0 if they have left their Raft groups
   */
  public CopyProofs(BrokerContext context, Forwarder forwarder, int without) {
    this.context = context;
    this.forwarder = forwarder;
    this.without = without;
    this.pause = context.deadlineAfter(0);
  }

  /**
   * Starts a round, or joins the one that runs. It forgets what was read of other Raft groups.
   *
   * @param raftGroups at least one; they are read in this order
   * @param brokers those to ask
   */
  public synchronized CompletableFuture<Progress> advance(
      List<Long> raftGroups, Collection<Integer> brokers) {
    if (round == null || round.isDone()) {
      long pauseMs = Math.max(0, pause.timeRemaining(TimeUnit.MILLISECONDS));
      round =
          Async.startOn(
              step -> Async.schedule(context, step, pauseMs), () -> run(raftGroups, brokers));
    }
    return round;
  }

  /** Forgets what was read, because nothing is to go any more. Timer thread, between rounds. */
  void reset() {
    reads.clear();
  }

  private CompletableFuture<Progress> run(List<Long> raftGroups, Collection<Integer> brokers) {
    reads.keySet().retainAll(new TreeSet<>(raftGroups));
    Set<Integer> asked = new TreeSet<>(brokers);
    asked.addAll(named);
    named.clear();
    return ask(raftGroups, asked)
        .thenCompose(before -> {
          Deadline end = context.deadlineAfter(ROUND_MS);
          List<WitnessRead> open = unfinished(before);
          return open.isEmpty()
              ? CompletableFuture.completedFuture(before)
              : readInTurn(open.iterator(), end).thenCompose(ok -> ask(raftGroups, asked));
        })
        .thenApply(this::conclude);
  }

  /** Chooses a witness where there is none, and returns those that have more to read. */
  private List<WitnessRead> unfinished(Map<Long, OtherCopies> found) {
    List<WitnessRead> open = new ArrayList<>();
    found.forEach((raftGroupId, others) -> {
      named.addAll(others.voterBrokers());
      WitnessRead read = reads.remove(raftGroupId);
      if (others.witnesses().isEmpty()) {
        return;
      }
      if (read == null || !read.maybeFollow(others)) {
        read = new WitnessRead(context, forwarder, raftGroupId, others);
      }
      reads.put(raftGroupId, read);
      if (!read.isComplete()) {
        open.add(read);
      }
    });
    return open;
  }

  private CompletableFuture<Ok> readInTurn(Iterator<WitnessRead> left, Deadline end) {
    return !left.hasNext() || end.isExpired()
        ? CompletableFuture.completedFuture(Ok.OK)
        : Async.onTimer(context, left.next().readUntil(end))
            .thenCompose(ok -> readInTurn(left, end));
  }

  private Progress conclude(Map<Long, OtherCopies> found) {
    List<Long> proven = new ArrayList<>();
    List<Long> needed = new ArrayList<>();
    found.forEach((raftGroupId, others) -> {
      WitnessRead read = reads.get(raftGroupId);
      if (others.witnesses().isEmpty()) {
        needed.add(raftGroupId);
      } else if (read != null && read.maybeFollow(others) && read.isComplete()) {
        proven.add(raftGroupId);
      }
    });
    pause = context.deadlineAfter(Math.max(ROUND_MS, found.size() / GROUPS_PER_PAUSE_MS));
    return new Progress(proven, needed);
  }

  /** It needs no links, which a broker with damaged metadata may lack. */
  private CompletableFuture<Map<Long, OtherCopies>> ask(
      List<Long> raftGroups, Set<Integer> brokers) {
    var request = GetReplicasRequest.newBuilder().addAllGroupIds(raftGroups).setBrief(true).build();
    Map<Integer, Map<Long, ReplicaReport>> reports = new ConcurrentSkipListMap<>();
    List<CompletableFuture<Void>> calls = new ArrayList<>();
    for (int broker : brokers) {
      CompletableFuture<GetReplicasResponse> call =
          forwarder.unary(
              Forwarder.Destination.of(broker),
              BrokerServiceGrpc.getGetReplicasMethod(),
              request,
              Forwarder.Effect.READ,
              context.deadlineAfter(REPORT_MS));
      calls.add(
          Async.orElse(call, GetReplicasResponse.getDefaultInstance())
              .thenAccept(answer ->
                  reports.put(
                      broker,
                      Maps.uniqueIndex(answer.getReplicasList(), ReplicaReport::getGroupId))));
    }
    return Async.onTimer(context, Async.all(calls))
        .thenApply(done -> Maps.toMap(raftGroups, id -> new OtherCopies(id, without, reports)));
  }
}
