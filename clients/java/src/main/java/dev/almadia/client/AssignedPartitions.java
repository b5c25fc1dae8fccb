// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.internal.v1.OpaqueConsumeRecords;
import dev.almadia.v1.CommitResult;
import dev.almadia.v1.ConsumeAssigned;
import dev.almadia.v1.ConsumeCommit;
import dev.almadia.v1.ConsumeCommitted;
import dev.almadia.v1.ConsumeDataLoss;
import dev.almadia.v1.ConsumeOpened;
import dev.almadia.v1.ConsumePartitionError;
import dev.almadia.v1.ConsumePause;
import dev.almadia.v1.ConsumeProgress;
import dev.almadia.v1.ConsumeRequest;
import dev.almadia.v1.ConsumeResume;
import dev.almadia.v1.ConsumeRevokeDone;
import dev.almadia.v1.ConsumeSeek;
import dev.almadia.v1.ConsumeSeeked;
import dev.almadia.v1.Position;
import dev.almadia.v1.TopicPartition;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a consumer's partitions from their assignment to their release, and sends their seeks and
 * pauses to the broker. Under the membership's lock.
 *
 * <p>{@link MemberCommits} sends their offsets, and {@link MemberCredit} their credit.
 */
final class AssignedPartitions implements DirectReads.Member {
  /** Maximum number of failures queued for later polls. */
  private static final int FAILURES_MAX = 100;

  private final ConsumerOptions options;
  private final boolean isPolled;
  private final ConsumerListener listener;
  private final CallbackQueue callbacks;
  private final ConsumerLog log;
  private final MemberCommits commits;
  private final MemberCredit credit;

  private final Map<TopicPartition, OwnedPartition> owned = new LinkedHashMap<>();

  /** Partitions by session id, including the ids from earlier streams. */
  private final Map<Long, OwnedPartition> bySession = new HashMap<>();

  /** Round-robin queue of the partitions that may have records to deliver. */
  private final Deque<OwnedPartition> ready = new ArrayDeque<>();

  /** The partitions whose onRevoke has not begun. */
  private final Map<TopicPartition, OwnedPartition> revocations = new LinkedHashMap<>();

  /** Assignments that have ended while a handler works on them. */
  private final Map<TopicPartition, OwnedPartition> endedInWork = new HashMap<>();

  /** The partitions whose onRevoke is running. */
  private final Set<TopicPartition> inOnRevoke = new HashSet<>();

  /** Failures that the next polls throw. */
  private final Deque<AlmadiaException> failures = new ArrayDeque<>();

  private @Nullable ConsumeConnection stream;

  AssignedPartitions(ConsumerContext context, CallbackQueue callbacks, ConsumerLog log) {
    this.log = log;
    this.options = context.options();
    this.isPolled = context.isPolled();
    this.listener = options.listener();
    this.callbacks = callbacks;
    this.commits = new MemberCommits(options, callbacks, log);
    this.credit = new MemberCredit(options);
  }

  /** The partitions, in the order in which they came. */
  List<OwnedPartition> all() {
    return List.copyOf(owned.values());
  }

  @Nullable OwnedPartition find(TopicPartition source) {
    return owned.get(source);
  }

  @Override
  public @Nullable OwnedPartition ofSession(long sessionId) {
    return bySession.get(sessionId);
  }

  /** A partition with records that nobody works on; null if there is none. */
  @Nullable OwnedPartition nextReady() {
    OwnedPartition next = ready.poll();
    while (next != null) {
      next.isQueued = false;
      if (next.isReady()) {
        return next;
      }
      next = ready.poll();
    }
    return null;
  }

  /** A new assignment gives no records until the handler and onRevoke of the last one return. */
  private void line(OwnedPartition partition) {
    if (!partition.isQueued
        && partition.isReady()
        && !hasOnRevoke(partition.source)
        && !endedInWork.containsKey(partition.source)) {
      partition.isQueued = true;
      ready.add(partition);
    }
  }

  // What the broker says.

  /** Switches to a new stream, which has no credit yet. */
  void connected(ConsumeConnection opened, ConsumeOpened answer) {
    stream = opened;
    credit.connected(opened, answer);
    if (answer.getIsNewMember()) {
      loseStale();
    }
  }

  /** The stream broke. */
  void disconnected() {
    stream = null;
    commits.disconnected();
    owned.values().forEach(OwnedPartition::disconnected);
    if (options.isExactlyOnce()) {
      // Only the next assignment tells whether the last transaction was committed.
      loseAll(false);
    }
  }

  void assigned(ConsumeAssigned assigned) {
    TopicPartition source = assigned.getSource();
    OwnedPartition known = owned.get(source);
    if (known != null && (!assigned.getResumed() || isReset(known, assigned))) {
      lose(known);
      known = null;
    }
    if (known == null) {
      known =
          new OwnedPartition(source, assigned.getPartitionSessionId(), assigned.getStartOffset());
      owned.put(source, known);
      callbacks.add(() -> listener.assigned(source, assigned.getStartOffset()));
    } else {
      known.resumed(assigned.getPartitionSessionId(), assigned.getStartOffset());
    }
    bySession.put(known.sessionId(), known);
    known.from = stream;
    known.topicId = assigned.getTopicId();
    known.sawEnd(assigned.getHighWatermark());
    credit.assigned(stream, known);
    if (known.isHeld()) {
      send(
          ConsumeRequest.newBuilder()
              .setPause(ConsumePause.newBuilder().addPartitionSessionIds(known.sessionId())));
    }
    settle(known);
  }

  /** Whether an operator has set the offset back while the consumer was disconnected. */
  private boolean isReset(OwnedPartition known, ConsumeAssigned assigned) {
    return !options.isAtMostOnce() && known.mark.isResetTo(assigned.getStartOffset());
  }

  @Override
  public void records(OpaqueConsumeRecords records) {
    OwnedPartition partition = bySession.get(records.getPartitionSessionId());
    ConsumeConnection from = stream;
    if (partition == null || from == null) {
      credit.discarded(records.getChargedBytes());
    } else {
      if (partition.firstMissesDeletes(records)) {
        callbacks.add(() -> log.missedDeletes(partition.source));
        callbacks.add(() -> listener.deletesMissed(partition.source));
      }
      returnCredit(partition, partition.add(records, from));
      line(partition);
    }
  }

  void committed(ConsumeCommitted committed) {
    for (CommitResult result : commits.answered(committed)) {
      OwnedPartition partition = bySession.get(result.getPartitionSessionId());
      if (partition != null) {
        partition.mark.answered(result);
        settle(partition);
      }
    }
  }

  void revoking(long sessionId) {
    OwnedPartition partition = bySession.get(sessionId);
    if (partition != null) {
      returnCredit(partition, partition.revoke(stream));
      awaitOnRevoke(partition);
      settle(partition);
    }
  }

  private boolean hasOnRevoke(TopicPartition source) {
    return revocations.containsKey(source) || inOnRevoke.contains(source);
  }

  private void awaitOnRevoke(OwnedPartition partition) {
    if (options.onRevoke() != null
        && !partition.awaitsOnRevoke
        && !partition.isReleased
        && !hasOnRevoke(partition.source)) {
      partition.awaitsOnRevoke = true;
      revocations.put(partition.source, partition);
    }
  }

  void revoked(long sessionId, boolean isLost) {
    OwnedPartition partition = bySession.get(sessionId);
    if (partition == null) {
      return;
    }
    if (isLost) {
      lose(partition);
    } else {
      remove(partition);
      callbacks.add(() -> listener.revoked(partition.source));
    }
  }

  void progress(ConsumeProgress progress) {
    OwnedPartition partition = bySession.get(progress.getPartitionSessionId());
    if (partition != null) {
      partition.sawEnd(progress.getHighWatermark());
      if (!options.isManual() || options.isExactlyOnce()) {
        partition.passed(progress.getNextOffset());
      }
    }
  }

  void partitionError(ConsumePartitionError error) {
    OwnedPartition partition = bySession.get(error.getPartitionSessionId());
    if (partition == null) {
      return;
    }
    if (partition.isOvertaken()) {
      settle(partition);
      return;
    }
    returnCredit(partition, partition.stick(stream));
    tellStopped(
        partition,
        partition.givenOffset(),
        AlmadiaException.ofPart(error.getFailure(), Outcome.NOT_APPLIED, "Consume", ""));
  }

  void dataLoss(ConsumeDataLoss loss) {
    OwnedPartition partition = bySession.get(loss.getPartitionSessionId());
    if (partition != null) {
      callbacks.add(
          () -> listener.dataLost(partition.source, loss.getFromOffset(), loss.getToOffset()));
    }
  }

  void seeked(ConsumeSeeked seeked) {
    OwnedPartition partition = bySession.get(seeked.getPartitionSessionId());
    if (partition != null) {
      boolean unused = partition.seeked(seeked.getOffset());
      settle(partition);
    }
  }

  // What the application does.

  /**
   * Nobody works on the partition any more.
   *
   * @param nextOffset the first record that was given out and not processed
   */
  void finish(OwnedPartition partition, long nextOffset) {
    partition.workedOffset = nextOffset;
    returnCredit(partition, partition.finish(nextOffset, stream));
    settle(partition);
    boolean hasEnded = endedInWork.remove(partition.source, partition);
    line(hasEnded ? owned.getOrDefault(partition.source, partition) : partition);
  }

  /** Takes a partition whose onRevoke is due; null if none. {@link #onRevokeEnded} follows. */
  @Nullable OwnedPartition nextRevocation() {
    for (OwnedPartition partition : revocations.values()) {
      if (!partition.isBusy()) {
        inOnRevoke.add(partition.source);
        return revocations.remove(partition.source);
      }
    }
    return null;
  }

  void onRevokeEnded(OwnedPartition partition) {
    partition.awaitsOnRevoke = false;
    inOnRevoke.remove(partition.source);
    OwnedPartition present = owned.get(partition.source);
    if (present != null) {
      settle(present);
      line(present);
    }
  }

  /** Before the consumer closes: takes the partitions whose onRevoke has yet to run. */
  Set<TopicPartition> takeRevocations() {
    owned.values().forEach(this::awaitOnRevoke);
    Set<TopicPartition> all = new LinkedHashSet<>(revocations.keySet());
    revocations.clear();
    return all;
  }

  /** The partitions that a failure has stopped. */
  List<TopicPartition> failed() {
    return owned.values().stream().filter(one -> one.hasFailed).map(one -> one.source).toList();
  }

  /** Stops a partition until the application resumes it or seeks. */
  void stop(OwnedPartition partition, long offset, Throwable failure) {
    hold(partition, partition.stop(stream));
    tellStopped(partition, offset, failure);
  }

  private void tellStopped(OwnedPartition partition, long offset, Throwable failure) {
    partition.hasFailed = true;
    if (isPolled && failure instanceof AlmadiaException known && failures.size() < FAILURES_MAX) {
      failures.add(known);
    }
    callbacks.add(() -> log.stopped(partition.source, offset, failure));
    callbacks.add(() -> listener.stopped(partition.source, offset, failure));
  }

  /** Suspends a partition until {@link #retry}. */
  void wait(OwnedPartition partition) {
    hold(partition, partition.stop(stream));
  }

  /** The pause is over. */
  void retry(OwnedPartition partition) {
    goOn(partition, partition::retry);
  }

  void pause(OwnedPartition partition) {
    hold(partition, partition.pause(stream));
  }

  private void hold(OwnedPartition partition, long freeBytes) {
    returnCredit(partition, freeBytes);
    send(
        ConsumeRequest.newBuilder()
            .setPause(ConsumePause.newBuilder().addPartitionSessionIds(partition.sessionId())));
  }

  void resume(OwnedPartition partition) {
    goOn(partition, partition::go);
  }

  void seek(OwnedPartition partition, Position position) {
    goOn(partition, () -> returnCredit(partition, partition.seek(position, stream)));
  }

  @Override
  public void reread(OwnedPartition partition) {
    returnCredit(partition, partition.drop(stream));
    settle(partition);
  }

  /** Sends the seek before the resume, so that no records arrive from the old position. */
  private void goOn(OwnedPartition partition, Runnable step) {
    boolean wasHeld = partition.isHeld();
    step.run();
    settle(partition);
    if (wasHeld && !partition.isHeld()) {
      send(
          ConsumeRequest.newBuilder()
              .setResume(ConsumeResume.newBuilder().addPartitionSessionIds(partition.sessionId())));
    }
  }

  /** Sends a partition's pending seek or release. */
  private void settle(OwnedPartition partition) {
    Position position = stream == null ? null : partition.nextSeek();
    if (position != null) {
      send(
          ConsumeRequest.newBuilder()
              .setSeek(
                  ConsumeSeek.newBuilder()
                      .setPartitionSessionId(partition.sessionId())
                      .setPosition(position)));
    }
    if (partition.isRevoking() && isDone(partition) && !partition.isReleased && stream != null) {
      giveBack(List.of(partition));
      partition.isReleased = true;
      boolean unused = commits.maybeSend(stream, List.of(partition));
      send(
          ConsumeRequest.newBuilder()
              .setRevokeDone(
                  ConsumeRevokeDone.newBuilder().addPartitionSessionIds(partition.sessionId())));
    }
  }

  /** Without an onRevoke, nothing tells an application to commit, so its next commit is awaited. */
  private boolean isDone(OwnedPartition partition) {
    boolean awaitsCommit =
        options.isExactlyOnce()
            || (options.isManual() && !options.isAtMostOnce() && options.onRevoke() == null);
    return !partition.isBusy()
        && !partition.awaitsOnRevoke
        && (!awaitsCommit || partition.isCommitted());
  }

  /** At most once: lowers the committed offsets to the records that the application has not got. */
  void giveBack(List<OwnedPartition> partitions) {
    commits.giveBack(stream, partitions);
  }

  /** Takes the next unreported failure; null if none. */
  @Nullable AlmadiaException nextFailure() {
    return failures.poll();
  }

  // Commits and credit.

  /** Sends the periodic commits and credit. */
  void tick(long now) {
    if (stream == null) {
      return;
    }
    commits.tick(stream, owned.values(), now);
    credit.tick(stream, owned.values(), now);
  }

  /** Sends all due commits. Returns whether any commit is still pending. */
  boolean flush() {
    return commits.maybeSend(stream, owned.values()) || commits.isPending();
  }

  /** Whether this assignment of the partition still holds. */
  boolean owns(OwnedPartition partition) {
    return owned.get(partition.source) == partition;
  }

  /** The partitions with processed or filtered-out records that are not committed. */
  List<OwnedPartition> uncommitted() {
    return owned.values().stream()
        .filter(one -> !one.isReleased && !one.mark.isCommitted(one.workedOffset))
        .toList();
  }

  /**
   * Sends a transaction with the processed offsets, unless one of its inputs was lost.
   *
   * @param inputs the partitions whose records it has processed
   * @return its answer; empty if it was not sent, or the stream ended first. A refusal is reported
   *     once the stream has ended. The future completes under the lock
   */
  CompletableFuture<Optional<ConsumeCommitted>> commitTransaction(
      ConsumeCommit.Builder commit, Set<OwnedPartition> inputs) {
    Set<OwnedPartition> partitions = new LinkedHashSet<>(inputs);
    for (OwnedPartition partition : uncommitted()) {
      if (partitions.size() < MemberCommits.COMMIT_MAX) {
        partitions.add(partition);
      }
    }
    if (partitions.isEmpty() || !inputs.stream().allMatch(this::owns)) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    return commits.sendTransaction(stream, commit, partitions);
  }

  /** Whether a transaction was sent on this stream and has not succeeded. */
  boolean isCommitting() {
    return commits.isCommitting();
  }

  /** Whether the broker has refused a transaction on this stream. */
  boolean isRefused() {
    return commits.isRefused();
  }

  @Override
  public void returnCredit(OwnedPartition partition, long freeBytes) {
    credit.giveBack(stream, partition, freeBytes);
  }

  private void send(ConsumeRequest.Builder message) {
    if (stream != null) {
      stream.send(message);
    }
  }

  // Ends.

  /** Drops the partitions that were not reassigned on the current stream. */
  void loseStale() {
    for (OwnedPartition partition : new ArrayList<>(owned.values())) {
      if (partition.from != stream || stream == null) {
        lose(partition);
      }
    }
  }

  /**
   * The consumer has ended.
   *
   * @param inOrder it left the group by itself
   */
  void loseAll(boolean inOrder) {
    commits.abandonTransaction();
    stream = null;
    for (OwnedPartition partition : new ArrayList<>(owned.values())) {
      if (inOrder) {
        remove(partition);
        callbacks.add(() -> listener.revoked(partition.source));
      } else {
        lose(partition);
      }
    }
  }

  private void lose(OwnedPartition partition) {
    awaitOnRevoke(partition);
    remove(partition);
    callbacks.add(() -> listener.lost(partition.source));
  }

  private void remove(OwnedPartition partition) {
    if (partition.isBusy() && !isPolled && !options.isExactlyOnce()) {
      endedInWork.put(partition.source, partition);
    }
    credit.ended(stream, partition.end(stream));
    boolean unused = owned.remove(partition.source, partition);
    boolean unusedToo = bySession.values().removeIf(one -> one == partition);
  }
}
