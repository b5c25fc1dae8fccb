// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.client.Checkpoints.Checkpoint;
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
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a consumer's partitions from their assignment to their release, and sends their seeks and
 * pauses to the broker. Under the membership's lock.
 *
 * <p>{@link Checkpoints} holds their offsets back until the output is stored, and {@link
 * MemberCommits} sends them. {@link MemberCredit} sends their credit. {@link ReadyPartitions}
 * orders their deliveries, and {@link PartitionFailures} handles their failures.
 */
final class AssignedPartitions
    implements DirectReads.Member, Checkpoints.Member, PartitionFailures.Member {
  private final ConsumerOptions options;
  private final boolean isPolled;
  private final ConsumerListener listener;
  private final CallbackQueue callbacks;
  private final ConsumerLog log;
  private final MemberCommits commits;
  private final MemberCredit credit;
  private final Checkpoints checkpoints;
  private final PartitionCallbacks calls;
  private final ReadyPartitions ready;
  private final PartitionFailures failures;

  private final Map<TopicPartition, OwnedPartition> owned = new LinkedHashMap<>();

  /** Partitions by session id, including the ids from earlier streams. */
  private final Map<Long, OwnedPartition> bySession = new HashMap<>();

  private @Nullable ConsumeConnection stream;

  /** The executor runs a step later, under the lock. */
  AssignedPartitions(
      ConsumerContext context,
      ConsumerOptions options,
      CallbackQueue callbacks,
      ConsumerLog log,
      Executor underLock) {
    this.log = log;
    this.options = options;
    this.isPolled = context.isPolled();
    this.checkpoints = new Checkpoints(context.output(), underLock, this);
    this.calls = new PartitionCallbacks(options);
    this.listener = options.listener();
    this.callbacks = callbacks;
    this.commits = new MemberCommits(options, callbacks, log);
    this.credit = new MemberCredit(options);
    this.ready = new ReadyPartitions(calls);
    this.failures = new PartitionFailures(this, options, isPolled, callbacks, log);
  }

  PartitionFailures failures() {
    return failures;
  }

  /** The partitions, in the order in which they came. */
  List<OwnedPartition> all() {
    return List.copyOf(owned.values());
  }

  /** The partitions that the member can still commit. */
  List<OwnedPartition> unreleased() {
    return owned.values().stream().filter(one -> !one.isReleased).toList();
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
    return ready.next();
  }

  /** Whether records may be waiting for the application. */
  boolean hasRecords() {
    return !ready.isEmpty() || owned.values().stream().anyMatch(OwnedPartition::isBusy);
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
      calls.assigned(known);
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
      returnCredit(partition, partition.add(records, from));
      ready.offer(partition);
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
      calls.leaves(partition);
      settle(partition);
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
    failures.cancelBackOff(partition);
    failures.tellStopped(
        partition,
        partition.givenOffset(),
        AlmadiaException.ofPart(error.getFailure(), Outcome.NOT_APPLIED, "Consume", ""));
  }

  void dataLoss(ConsumeDataLoss loss) {
    OwnedPartition partition = bySession.get(loss.getPartitionSessionId());
    if (partition == null) {
      return;
    }
    TopicPartition source = partition.source;
    if (loss.getDeletesMissed()) {
      callbacks.add(() -> log.missedDeletes(source));
      callbacks.add(() -> listener.deletesMissed(source));
    } else {
      callbacks.add(() -> log.skipped(source, loss.getFromOffset(), loss.getToOffset()));
      callbacks.add(() -> listener.dataLost(source, loss.getFromOffset(), loss.getToOffset()));
    }
  }

  void seeked(ConsumeSeeked seeked) {
    OwnedPartition partition = bySession.get(seeked.getPartitionSessionId());
    if (partition != null) {
      partition.seeked(seeked.getOffset());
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
    // A poll's caller may still react to the failure with a seek to the record that it had.
    partition.isRewinding &= isPolled;
    returnCredit(partition, partition.finish(nextOffset, stream));
    settle(partition);
    boolean hasEnded = ready.finish(partition);
    ready.offer(hasEnded ? owned.getOrDefault(partition.source, partition) : partition);
  }

  /** Whether {@link #nextCall} would return one. */
  boolean isCallDue() {
    return calls.due(ready::isEndedInWork) != null;
  }

  /** The current thread is about to work on records of this partition. */
  void beginTurn(OwnedPartition partition) {
    checkpoints.beginTurn(partition);
  }

  /** Takes a call of onAssign or onRevoke; null if none is due. {@link #callEnded} follows. */
  PartitionCallbacks.@Nullable Call nextCall() {
    PartitionCallbacks.Call call = calls.due(ready::isEndedInWork);
    if (call != null) {
      calls.begin(call);
    }
    return call;
  }

  /** The failure is what the callback threw; null if it returned. */
  void callEnded(PartitionCallbacks.Call call, @Nullable Throwable failure) {
    OwnedPartition partition = call.partition();
    calls.ended(call);
    if (!call.isRevocation() && failure == null) {
      partition.handlerFailures.reset();
    } else if (!call.isRevocation() && failure != null) {
      calls.assignFailed(partition, owns(partition));
      if (!isPolled) {
        partition.handlerFailures.failedAt(partition.workedOffset);
        failures.backOff(
            partition, partition.handlerFailures.pauseNanos(), partition.workedOffset, failure);
      }
    }
    OwnedPartition present = owned.get(partition.source);
    if (present != null) {
      settle(present);
      ready.offer(present);
    }
  }

  /** Before the consumer closes: takes the partitions whose onRevoke has yet to run. */
  List<TopicPartition> takeRevocations() {
    failures.closing();
    owned.values().forEach(calls::leaves);
    return calls.takeRevocations();
  }

  /** The partitions that a failure has stopped, or that have yet to get past one. */
  List<TopicPartition> failed() {
    return owned.values().stream()
        .filter(OwnedPartition::isFailing)
        .map(one -> one.source)
        .toList();
  }

  void pause(OwnedPartition partition) {
    hold(partition, partition.pause(stream));
  }

  @Override
  public void suspend(OwnedPartition partition) {
    hold(partition, partition.stop(stream));
  }

  private void hold(OwnedPartition partition, long freeBytes) {
    returnCredit(partition, freeBytes);
    send(
        ConsumeRequest.newBuilder()
            .setPause(ConsumePause.newBuilder().addPartitionSessionIds(partition.sessionId())));
  }

  void resume(OwnedPartition partition) {
    partition.forgetFailures();
    goOn(partition, partition::go);
  }

  void seek(OwnedPartition partition, Position position) {
    if (!partition.wouldCancelRewind(position)) {
      partition.forgetFailures();
      goOn(partition, () -> move(partition, position));
    }
  }

  @Override
  public void move(OwnedPartition partition, Position position) {
    returnCredit(partition, partition.seek(position, stream));
    checkpoints.sought(partition);
  }

  /** A commit of the records in hand, which end at an offset, needs the offset of their seek. */
  void findSeekTarget(OwnedPartition partition, long endOffset) {
    partition.findSeekTarget(endOffset);
    settle(partition);
  }

  @Override
  public void reread(OwnedPartition partition) {
    returnCredit(partition, partition.drop(stream));
    settle(partition);
  }

  /** Sends the seek before the resume, so that no records arrive from the old position. */
  @Override
  public void goOn(OwnedPartition partition, Runnable step) {
    boolean wasHeld = partition.isHeld();
    failures.cancelBackOff(partition);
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
    if (isIdleForRelease(partition) && commitsByItself()) {
      checkpoints.beginProcessed(List.of(partition), true);
    }
    // An exactly-once consumer commits in its next transaction.
    if (isIdleForRelease(partition) && (!options.isExactlyOnce() || partition.isCommitted())) {
      giveBack(List.of(partition));
      partition.isReleased = true;
      boolean unused = commits.maybeSend(stream, List.of(partition));
      send(
          ConsumeRequest.newBuilder()
              .setRevokeDone(
                  ConsumeRevokeDone.newBuilder().addPartitionSessionIds(partition.sessionId())));
    }
  }

  private boolean isIdleForRelease(OwnedPartition partition) {
    return partition.isRevoking()
        && !partition.isReleased
        && stream != null
        && owns(partition)
        && !partition.isBusy()
        && !calls.holdsRelease(partition.source)
        && !checkpoints.holds(partition);
  }

  private boolean commitsByItself() {
    return !options.isManual() && !options.isAtMostOnce();
  }

  /** At most once: lowers the committed offsets to the records that the application has not got. */
  void giveBack(List<OwnedPartition> partitions) {
    commits.giveBack(stream, partitions);
  }

  // Commits and credit.

  /** Ends the back-offs that are over, and sends the periodic commits and credit. */
  void tick(long now) {
    failures.endBackOffs(now);
    if (stream == null) {
      return;
    }
    if (commits.isPeriodOver(now)) {
      if (commitsByItself() && !checkpoints.isWaiting()) {
        checkpoints.beginProcessed(unreleased(), false);
      }
      boolean unused = commits.maybeSend(stream, owned.values());
    }
    credit.tick(stream, owned.values(), now);
  }

  /** Commits these offsets once all records that the client has queued so far are stored. */
  Checkpoint commit(Map<OwnedPartition, Long> offsets) {
    return checkpoints.begin(offsets);
  }

  @Override
  public void outputStored(Set<OwnedPartition> partitions) {
    boolean unused = commits.maybeSend(stream, partitions.stream().filter(this::owns).toList());
    partitions.stream().filter(OwnedPartition::isRevoking).forEach(this::settle);
  }

  @Override
  public void outputFailed(AlmadiaException failure, Predicate<OwnedPartition> isSuspect) {
    failures.outputFailed(failure);
    for (OwnedPartition partition : all()) {
      if (partition.hasUnsafeWork() && !options.isExactlyOnce()) {
        failures.rewind(partition, failure, isSuspect.test(partition));
      }
      settle(partition);
    }
  }

  /** Sends all due commits, for a close. Returns whether any commit is still to be confirmed. */
  boolean flush() {
    if (commitsByItself() && !checkpoints.isWaiting()) {
      checkpoints.beginProcessed(unreleased(), true);
    }
    return commits.maybeSend(stream, owned.values())
        || commits.isPending()
        || checkpoints.isWaiting()
        || (commitsByItself()
            && owned.values().stream().anyMatch(OwnedPartition::awaitsSeekTarget));
  }

  /** Whether automatic commits have yet to cover processed records. */
  boolean isBehind() {
    return commitsByItself() && !unreleased().stream().allMatch(OwnedPartition::isCommitted);
  }

  @Override
  public boolean owns(OwnedPartition partition) {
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
    calls.leaves(partition);
    remove(partition);
    callbacks.add(() -> listener.lost(partition.source));
  }

  private void remove(OwnedPartition partition) {
    if (partition.isBusy() && !isPolled && !options.isExactlyOnce()) {
      ready.endedInWork(partition);
    }
    calls.removed(partition);
    failures.cancelBackOff(partition);
    credit.ended(stream, partition.end(stream));
    boolean unused = owned.remove(partition.source, partition);
    boolean unusedToo = bySession.values().removeIf(one -> one == partition);
  }
}
