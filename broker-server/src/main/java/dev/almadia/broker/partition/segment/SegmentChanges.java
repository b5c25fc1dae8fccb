// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import com.google.common.collect.Sets;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Lineage;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.routing.Async;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.PrepareSegmentRequest;
import dev.almadia.internal.v1.PrepareSegmentResponse;
import dev.almadia.internal.v1.SegmentChange;
import dev.almadia.raft.core.config.QuorumMath;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;
import dev.almadia.v1.ErrorReason;
import io.grpc.Deadline;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Changes the list of one partition in one term of its leader. A new segment is listed only when a
 * majority or the object store has it. During a move, it also tells Raft which replicas have all
 * segments. Thread of the segments only.
 */
final class SegmentChanges {
  private static final long CALL_MS = SegmentCopies.PREPARE_WAIT_MS + 3_000;
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final SegmentWork work;
  private final Partition partition;
  private final long term;
  private final PartitionBackup backup;

  /** Drawn when it is first needed. */
  private int epoch = Lineage.NONE;

  /** During a move: the replicas that have all files of the list with holdersVersion. */
  private final Set<Integer> holders = new TreeSet<>();

  private long holdersVersion;
  private boolean isAsking;

  SegmentChanges(SegmentWork work, Partition partition, long term, PartitionBackup backup) {
    this.backup = backup;
    this.work = work;
    this.partition = partition;
    this.term = term;
  }

  static Set<Integer> membersOf(GroupView view) {
    Set<Integer> members = new TreeSet<>(view.config().voters());
    members.addAll(view.config().outgoing());
    members.addAll(view.config().learners());
    return members;
  }

  /** The view while the term lasts; throws NOT_FOUND afterwards. */
  GroupView view() {
    GroupView view = partition.view();
    if (view == null || !view.leadsIn(term)) {
      throw outdated();
    }
    return view;
  }

  static StoreException outdated() {
    return new StoreException(
        StoreException.Reason.NOT_FOUND, "the leader or the list has changed");
  }

  /** This leader's epoch. It is drawn at its first use. */
  int epoch() {
    if (epoch == Lineage.NONE) {
      epoch = 1 + work.broker.random(Integer.MAX_VALUE);
    }
    return epoch;
  }

  /**
   * The name for the next change's segment. One that is uploaded before it is listed gets no epoch:
   * if its change failed, the epoch would make it look foreign.
   */
  String newName(long firstOffset) {
    SegmentList list = partition.segments().list();
    return list.newName(
        term,
        work.broker.random(Integer.MAX_VALUE),
        list.isUploaded(firstOffset) ? Lineage.NONE : epoch());
  }

  /** Commits a change that marks segments as uploaded. */
  CompletableFuture<Ok> mark(long endOffset) {
    return work.repeat(
        new Change(stamped(backup.uploads.mark(endOffset)).build(), false, () -> true)::propose);
  }

  private SegmentChange.Builder stamped(SegmentChange.Builder change) {
    return change.setVersion(partition.segments().list().version()).setEpoch(epoch());
  }

  /**
   * Has the replicas make the change's segment, and then commits the change. The list must not have
   * changed since the segment was named.
   *
   * @param isRolled the replicas can make it from their logs
   * @param isWanted asked just before the proposal
   */
  CompletableFuture<Ok> commit(
      SegmentChange.Builder change, boolean isRolled, BooleanSupplier isWanted) {
    SegmentList list = partition.segments().list();
    stamped(change);
    if (isRolled
        || !change.hasSegment()
        || !list.isUploaded(change.getSegment().getFirstOffset())) {
      return new Change(change.build(), isRolled, isWanted).run();
    }
    // It replaces uploaded segments. Each replica decides itself whether it keeps a file.
    change.getSegmentBuilder().setUploaded(true);
    return backup
        .upload(change.getSegment())
        .thenCompose(ok -> new Change(change.build(), false, isWanted).run());
  }

  /**
   * Whether this leader has made a segment for the next change. Only a change makes that file
   * garbage.
   */
  boolean hasUnlistedFile() {
    String stamp = partition.segments().list().stamp(term);
    return partition.segments().shelf().names().stream().anyMatch(name -> name.startsWith(stamp));
  }

  private final class Change {
    private final SegmentChange change;
    private final boolean isRolled;
    private final BooleanSupplier isWanted;
    private final Set<Integer> prepared = new TreeSet<>();
    private final Deadline patience = work.broker.deadlineAfter(work.limits.replicaWaitMs());

    Change(SegmentChange change, boolean isRolled, BooleanSupplier isWanted) {
      this.change = change;
      this.isRolled = isRolled;
      this.isWanted = isWanted;
    }

    CompletableFuture<Ok> run() {
      return work.repeat(
          () -> change.hasSegment() ? prepare().thenCompose(this::decide) : propose());
    }

    /** Asks all that lack the segment, and says whether one of them is making it. */
    private CompletableFuture<Boolean> prepare() {
      var request =
          PrepareSegmentRequest.newBuilder()
              .setSegment(change.getSegment())
              .setBrokerId(work.broker.brokerId())
              .setRolled(isRolled);
      return ask(Sets.difference(membersOf(view()), prepared), request)
          .thenApply(responses -> {
            responses.stream()
                .filter(PrepareSegmentResponse::getHeld)
                .forEach(response -> prepared.add(response.getReplicaId()));
            return responses.stream()
                .anyMatch(response -> response.getPending() && !response.getHeld());
          });
    }

    private CompletableFuture<Boolean> decide(boolean isPending) {
      boolean isStored =
          change.getSegment().getUploaded()
              || new QuorumMath(view().config()).isQuorum(prepared::contains);
      if (isStored && (!isPending || patience.isExpired())) {
        return propose();
      }
      if (!isPending && patience.isExpired()) {
        return abandon(
            new BrokerException(
                BrokerError.of(
                    ErrorReason.ERROR_REASON_QUORUM_LOST,
                    "Too few replicas could store a new segment; check their disks")));
      }
      return work.pause(isPending ? 0 : RETRY_NANOS).thenApply(ok -> true);
    }

    private CompletableFuture<Boolean> propose() {
      if (!isWanted.getAsBoolean()) {
        return abandon(outdated());
      }
      return work.onThread(partition.segments().propose(term, change, prepared))
          .thenCompose(outcome ->
              switch (outcome) {
                case APPLIED -> applied();
                case POSTPONED -> work.pause(RETRY_NANOS).thenApply(ok -> true);
                case OUTDATED -> throw outdated();
              });
    }

    private CompletableFuture<Boolean> applied() {
      if (holdersVersion == change.getVersion()) {
        holders.removeIf(replicaId -> change.hasSegment() && !prepared.contains(replicaId));
        holdersVersion++;
        publish();
      }
      return CompletableFuture.completedFuture(false);
    }

    /** Fails after it has committed an empty change, which makes the new files garbage. */
    private CompletableFuture<Boolean> abandon(RuntimeException why) {
      return commit(SegmentChange.newBuilder(), false, () -> true)
          .thenCompose(ok -> CompletableFuture.failedFuture(why));
    }
  }

  /** The answers of those replicas that give one. */
  CompletableFuture<List<PrepareSegmentResponse>> ask(
      Set<Integer> replicaIds, PrepareSegmentRequest.Builder request) {
    List<CompletableFuture<Decision<PrepareSegmentResponse>>> calls = new ArrayList<>();
    request.setGroupId(partition.raftGroupId());
    for (int brokerId : replicaIds.stream().map(ReplicaId::broker).distinct().toList()) {
      if (brokerId == work.broker.brokerId()) {
        calls.add(
            CompletableFuture.completedFuture(
                Decision.accept(SegmentCopies.stateOf(work, partition, view(), request).build())));
      } else if (work.broker.isReachable(brokerId)) {
        calls.add(
            Async.decided(
                work.call(
                    brokerId,
                    BrokerServiceGrpc.getPrepareSegmentMethod(),
                    request.build(),
                    CALL_MS)));
      }
    }
    return Async.all(calls)
        .thenApply(
            all -> all.stream().filter(one -> !one.isRefused()).map(Decision::value).toList());
  }

  /** Finds out who has all segments, as long as the members are changing. Called every second. */
  void watchHolders(GroupView view, boolean isMoving) {
    if (!isMoving && !holders.isEmpty()) {
      holders.clear();
      publish();
    }
    if (!isMoving || isAsking || partition.segments().list().isEmpty()) {
      return;
    }
    isAsking = true;
    Async.whenDone(
        work.start(() -> ask(membersOf(view), PrepareSegmentRequest.newBuilder())),
        (responses, thrown) -> {
          isAsking = false;
          if (responses != null) {
            noteHolders(responses);
          }
        });
  }

  private void noteHolders(List<PrepareSegmentResponse> responses) {
    long version = partition.segments().list().version();
    if (version != holdersVersion) {
      holders.clear();
      holdersVersion = version;
    }
    for (PrepareSegmentResponse response : responses) {
      if (response.getVersion() == version && response.getComplete()) {
        holders.add(response.getReplicaId());
      } else if (response.getVersion() == version) {
        holders.remove(response.getReplicaId());
      }
    }
    publish();
  }

  private void publish() {
    partition.segments().setHolders(term, holdersVersion, holders);
  }
}
