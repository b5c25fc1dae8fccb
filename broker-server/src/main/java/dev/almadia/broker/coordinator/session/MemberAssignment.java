// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.session;

import dev.almadia.broker.coordinator.core.NeededDeletes;
import dev.almadia.broker.coordinator.session.OwnedPartition.Phase;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.MemberPartition;
import dev.almadia.internal.v1.OffsetResult;
import dev.almadia.internal.v1.WatchMemberResponse;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.Position;
import dev.almadia.v1.ResolvedOffset;
import dev.almadia.v1.RevokeReason;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Follows the coordinator's assignment for one member: finds the start offsets of new partitions,
 * announces them to the client, and releases revoked ones. Stream executor only.
 *
 * <p>Partition session ids rise in the order of assignment. An unknown id that is not above the
 * highest one seen belongs to a released partition: the coordinator built its response before it
 * learned of the release.
 */
final class MemberAssignment {
  private final SessionContext context;
  private final BrokerContext broker;
  private final Outbox outbox;
  private final Membership membership;
  private final RecordSender sender;
  private final OffsetFinder finder;
  private final GroupResult joined;
  private final NavigableMap<Long, OwnedPartition> partitions = new TreeMap<>();
  private final Set<OwnedPartition> revoking = new LinkedHashSet<>();
  private long highestId; // highest partition session id seen
  private boolean pausedAll; // new partitions start paused

  /**
   * Starts without partitions.
   *
   * @param joined the coordinator's response to the join
   */
  MemberAssignment(
      SessionContext context, Membership membership, RecordSender sender, GroupResult joined) {
    this.context = context;
    this.broker = context.broker();
    this.outbox = context.outbox();
    this.membership = membership;
    this.sender = sender;
    this.finder = new OffsetFinder(context);
    this.joined = joined;
  }

  /** By partition session id. */
  NavigableMap<Long, OwnedPartition> partitions() {
    return Collections.unmodifiableNavigableMap(partitions);
  }

  /** The partition of this session id, null if the member does not have it. */
  @Nullable OwnedPartition find(long sessionId) {
    return partitions.get(sessionId);
  }

  /** Whether the id may belong to a partition that was revoked from this member. */
  boolean mayBeRevoked(long sessionId) {
    return sessionId > 0 && sessionId <= highestId;
  }

  /** Pauses or resumes all partitions, also future ones. */
  void pauseAll(boolean paused) {
    pausedAll = paused;
    partitions.values().forEach(partition -> partition.pause(paused));
  }

  /** Applies the coordinator's current assignment. */
  void follow(WatchMemberResponse view) {
    Map<Long, MemberPartition> given = new HashMap<>();
    Set<GroupSource> sources = new HashSet<>();
    for (MemberPartition one : view.getPartitionsList()) {
      given.put(one.getPartitionSessionId(), one);
      sources.add(one.getSource());
    }
    for (OwnedPartition partition : new ArrayList<>(partitions.values())) {
      MemberPartition now = given.get(partition.sessionId());
      if (now == null) {
        unassigned(partition, sources.contains(partition.source()));
      } else if (now.getRevoking()) {
        revoke(partition, now.getReason());
      }
    }
    long knownId = highestId;
    for (MemberPartition one : view.getPartitionsList()) {
      if (one.getPartitionSessionId() > knownId) {
        highestId = Math.max(highestId, one.getPartitionSessionId());
        begin(one);
      }
    }
  }

  private void begin(MemberPartition given) {
    OwnedPartition partition =
        new OwnedPartition(
            given,
            sender.newPoller(given.getSource()),
            NeededDeletes.of(given, broker.image()),
            pausedAll);
    partition.credit().grant(0, context.options().getPartitionCreditBytes());
    partitions.put(partition.sessionId(), partition);
    if (given.getRevoking()) {
      release(partition, false, given.getReason());
    } else {
      start(partition, given);
    }
  }

  /**
   * A partition that the member may not read stays unannounced, until it is revoked or a grant
   * arrives.
   */
  private void start(OwnedPartition partition, MemberPartition given) {
    if (!context.mayRead(partition.source().getTopic())) {
      retryStart(partition, () -> start(partition, given));
    } else if (given.hasCommittedOffset()) {
      long start = given.getCommittedOffset();
      boolean resumed = partition.sessionId() <= joined.getLastSessionId();
      assign(partition, start, Math.max(start, localHighWatermark(partition.source())), resumed);
    } else {
      findStart(partition);
    }
  }

  /** Nothing is committed. A partition that is younger than the subscription is read whole. */
  private void findStart(OwnedPartition partition) {
    GroupSource source = partition.source();
    TopicImage topic = broker.image().topic(source.getTopic());
    if (topic == null
        || topic.topicId() != source.getTopicId()
        || source.getPartition() >= topic.partitions().size()) {
      // The coordinator's metadata differs from this broker's.
      findStartAgain(partition);
      return;
    }
    long createdRevision = topic.createdRevision(source.getPartition());
    // A partition from before the group's first remembered join may have been subscribed all along.
    long subscribedRevision =
        createdRevision <= joined.getRemembersSince()
            ? joined.getGroupRevision()
            : joined.getTopicRevisionsOrDefault(source.getTopic(), joined.getGroupRevision());
    Position position =
        createdRevision > subscribedRevision
            ? Position.newBuilder().setEarliest(Earliest.getDefaultInstance()).build()
            : context.options().getInitialPosition();
    finder.find(
        partition.source(),
        position,
        () -> partition.is(Phase.STARTING),
        found -> commitStart(partition, found),
        error -> findStartAgain(partition));
  }

  /** Retries instead of releasing the partition: another member would fail the same way. */
  private void findStartAgain(OwnedPartition partition) {
    retryStart(partition, () -> findStart(partition));
  }

  private void retryStart(OwnedPartition partition, Runnable step) {
    context
        .executor()
        .afterBackoff(() -> {
          if (partition.is(Phase.STARTING)) {
            step.run();
          }
        });
  }

  /**
   * Commits the start offset before the first read. The next owner then starts there too, even if
   * the position was "latest" and this member never committed.
   */
  private void commitStart(OwnedPartition partition, ResolvedOffset found) {
    partition.deletes().waiveBefore(found.getHighWatermark());
    membership.commit(
        List.of(partition.commitOf(found.getOffset(), broker.image()).build()),
        results -> {
          OffsetResult result = results.get(0);
          if (result.getFailure().getReason().equals("GROUP_LIMIT")) {
            membership.fail(Statuses.errorOf(result.getFailure()));
          } else if (result.hasFailure()) {
            // The partition has probably moved, as the next watch will show.
            findStartAgain(partition);
          } else if (partition.is(Phase.STARTING)) {
            assign(partition, result.getCommittedOffset(), found.getHighWatermark(), false);
          }
        });
    membership.flush();
  }

  private void assign(OwnedPartition partition, long start, long end, boolean resumed) {
    partition.assign(start, end, context.nanoTime());
    outbox.send(
        partition.sessionId(),
        ConsumeResponses.assigned(partition, resumed, context.mayReadDirectly()));
    sender.resume(partition);
  }

  /** The high watermark of the local replica; 0 if there is none. */
  private long localHighWatermark(GroupSource source) {
    TopicImage topic = broker.image().topic(source.getTopic());
    if (topic == null
        || topic.topicId() != source.getTopicId()
        || source.getPartition() >= topic.partitions().size()) {
      return 0;
    }
    long raftGroupId = topic.partitions().get(source.getPartition()).raftGroupId();
    GroupView view = broker.raft().view(raftGroupId);
    return view == null ? 0 : context.reads().partitions().get(view.groupId()).stableEnd(view);
  }

  private void revoke(OwnedPartition partition, RevokeReason reason) {
    if (partition.is(Phase.STARTING)) {
      release(partition, false, reason);
    } else if (partition.is(Phase.READING)) {
      sender.stop(partition);
      if (partition.promised() == null && outbox.isAssignmentQueued(partition.sessionId())) {
        release(partition, false, reason);
      } else {
        partition.revoke(reason, context.nanoTime(), revokeDeadlineNanos());
        revoking.add(partition);
        announceRevocation(partition);
      }
    }
  }

  private long revokeDeadlineNanos() {
    return context.nanoTime()
        + TimeUnit.MILLISECONDS.toNanos(context.options().getRevokeTimeoutMs());
  }

  /** The session ids of the partitions that the client must release. */
  List<Long> revokingIds() {
    return revoking.stream().map(OwnedPartition::sessionId).toList();
  }

  /** The client has answered records, so it has come closer to the revocations behind them. */
  void answered(long sentNanos) {
    for (OwnedPartition partition : revoking) {
      if (partition.isRevokedAfter(sentNanos)) {
        partition.extendRevocation(revokeDeadlineNanos());
      }
    }
  }

  /** The client commits an offset. While it advances a revoked partition, that gets more time. */
  void committing(long sessionId, long offset) {
    OwnedPartition partition = partitions.get(sessionId);
    if (partition != null
        && offset <= partition.commitMax()
        && partition.held().committed(offset, context.nanoTime())
        && partition.is(Phase.REVOKING)) {
      partition.extendRevocation(revokeDeadlineNanos());
    }
  }

  /** Asks the client to release a revoked partition, unless a promised piece is unsent. */
  void announceRevocation(OwnedPartition partition) {
    if (partition.is(Phase.REVOKING) && partition.promised() == null) {
      long leftNanos = Math.max(0, partition.revokeUntilNanos() - context.nanoTime());
      outbox.send(
          partition.sessionId(),
          ConsumeResponses.revoking(partition, TimeUnit.NANOSECONDS.toMillis(leftNanos)));
    }
  }

  /** Ends the deliveries of a partition whose unprocessed records the client gives back. */
  void giveBack(OwnedPartition partition) {
    boolean wasPromised = partition.promised() != null;
    partition.giveBack();
    sender.drop(partition);
    if (wasPromised) {
      announceRevocation(partition);
    }
  }

  /** The client has released a revoked partition. */
  void release(OwnedPartition partition) {
    release(partition, false, partition.revokeReason());
  }

  /** Releases partitions whose revocation has timed out. Called a few times a second. */
  void tick() {
    long now = context.nanoTime();
    for (OwnedPartition partition : List.copyOf(revoking)) {
      if (now - partition.revokeUntilNanos() >= 0) {
        release(partition, true, RevokeReason.REVOKE_REASON_TIMEOUT);
      }
    }
  }

  /** Tells the coordinator to reassign the partition. Earlier commits are sent first. */
  private void release(OwnedPartition partition, boolean lost, RevokeReason reason) {
    end(partition, lost, reason);
    membership.release(partition.sessionId(), result -> forget(partition));
    membership.flush();
  }

  /** The coordinator no longer assigns the partition to this member. */
  private void unassigned(OwnedPartition partition, boolean comesBack) {
    if (!partition.is(Phase.RELEASED)) {
      TopicImage topic = broker.image().topic(partition.source().getTopic());
      boolean isGone = topic == null || topic.topicId() != partition.source().getTopicId();
      end(
          partition,
          true,
          comesBack
              ? RevokeReason.REVOKE_REASON_RESET
              : isGone
                  ? RevokeReason.REVOKE_REASON_UNSUBSCRIBED
                  : RevokeReason.REVOKE_REASON_TIMEOUT);
    }
    forget(partition);
  }

  private void end(OwnedPartition partition, boolean lost, RevokeReason reason) {
    sender.drop(partition);
    revoking.remove(partition);
    boolean isTold =
        !partition.is(Phase.STARTING) && !outbox.isAssignmentQueued(partition.sessionId());
    if (!isTold) {
      outbox.discard(partition.sessionId());
    }
    partition.release(isTold, lost, reason);
  }

  private void forget(OwnedPartition partition) {
    if (partitions.remove(partition.sessionId()) != null && partition.isTold()) {
      outbox.send(partition.sessionId(), ConsumeResponses.revoked(partition));
    }
  }
}
