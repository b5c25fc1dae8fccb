// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.CommitResult;
import dev.almadia.v1.ConsumeCommit;
import dev.almadia.v1.ConsumeCommitted;
import dev.almadia.v1.ConsumeRequest;
import dev.almadia.v1.SessionOffset;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends a group member's commits and transactions, and tracks their answers. Under the membership's
 * lock. A {@code stream} is null while the member is disconnected.
 */
final class MemberCommits {
  /** Most partitions in one commit; the rest goes with the next one. */
  static final int COMMIT_MAX = 5_000;

  private static final long MANUAL_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final ConsumerOptions options;
  private final ConsumerListener listener;
  private final CallbackQueue callbacks;
  private final ConsumerLog log;
  private final long pauseNanos;

  /** Send time of each pending commit, by commit id; System.nanoTime. */
  private final Map<Long, Long> commitNanos = new HashMap<>();

  /** The ids of the pending commits that give records back. */
  private final Set<Long> giveBackIds = new HashSet<>();

  /** Gets the answer to the transaction in flight; null if there is none. */
  private @Nullable CompletableFuture<Optional<ConsumeCommitted>> transaction;

  /** The answer that refused a transaction. The broker ends the stream after it. */
  private @Nullable ConsumeCommitted refusal;

  private long lastCommitId;
  private long committedNanos = System.nanoTime();

  MemberCommits(ConsumerOptions options, CallbackQueue callbacks, ConsumerLog log) {
    this.options = options;
    this.listener = options.listener();
    this.callbacks = callbacks;
    this.log = log;
    // What the application commits goes at once, and again if its stream broke.
    this.pauseNanos = options.isManual() ? MANUAL_PAUSE_NANOS : options.commitInterval().toNanos();
  }

  /** Whether it is time for the periodic commit. It says so once in each interval. */
  boolean isPeriodOver(long now) {
    boolean isOver = now - committedNanos >= pauseNanos;
    committedNanos = isOver ? now : committedNanos;
    return isOver;
  }

  /** Sends the offsets that are due. */
  boolean maybeSend(@Nullable ConsumeConnection stream, Iterable<OwnedPartition> partitions) {
    ConsumeCommit.Builder commit = ConsumeCommit.newBuilder();
    for (OwnedPartition partition : partitions) {
      if (partition.mark.isDue(partition.reachOffset())
          && partition.from == stream
          && !options.isAtMostOnce()
          && commit.getOffsetsCount() < COMMIT_MAX) {
        commit.addOffsets(
            SessionOffset.newBuilder()
                .setPartitionSessionId(partition.sessionId())
                .setNextOffset(partition.mark.send()));
      }
    }
    if (stream == null || commit.getOffsetsCount() == 0) {
      return false;
    }
    send(stream, commit);
    return true;
  }

  private void send(@Nullable ConsumeConnection stream, ConsumeCommit.Builder commit) {
    commitNanos.put(++lastCommitId, System.nanoTime());
    if (stream != null) {
      stream.send(ConsumeRequest.newBuilder().setCommit(commit.setCommitId(lastCommitId)));
    }
  }

  /** At most once: lowers the committed offsets to the records that the application has not got. */
  void giveBack(@Nullable ConsumeConnection stream, List<OwnedPartition> partitions) {
    if (!options.isAtMostOnce() || stream == null) {
      return;
    }
    List<SessionOffset> offsets =
        partitions.stream()
            .filter(one -> one.from == stream && !one.isReleased)
            .map(one ->
                SessionOffset.newBuilder()
                    .setPartitionSessionId(one.sessionId())
                    .setNextOffset(one.unhandedOffset())
                    .build())
            .toList();
    for (int first = 0; first < offsets.size(); first += COMMIT_MAX) {
      send(
          stream,
          ConsumeCommit.newBuilder()
              .setGivesBack(true)
              .addAllOffsets(offsets.subList(first, Math.min(offsets.size(), first + COMMIT_MAX))));
      giveBackIds.add(lastCommitId);
    }
  }

  /** Sends a transaction with the processed offsets of these partitions, and returns its answer. */
  CompletableFuture<Optional<ConsumeCommitted>> sendTransaction(
      @Nullable ConsumeConnection stream,
      ConsumeCommit.Builder commit,
      Set<OwnedPartition> partitions) {
    for (OwnedPartition partition : partitions) {
      commit
          .addOffsetsBuilder()
          .setPartitionSessionId(partition.sessionId())
          .setNextOffset(partition.workedOffset);
    }
    send(stream, commit);
    transaction = new CompletableFuture<>();
    return transaction;
  }

  /** Takes an answer. Returns the results that move the committed offsets of partitions. */
  List<CommitResult> answered(ConsumeCommitted committed) {
    if (committed.hasFailure()) {
      refusal = committed;
      return List.of();
    }
    endTransaction(committed);
    Long sentNanos = commitNanos.remove(committed.getCommitId());
    if (sentNanos != null) {
      long nanos = System.nanoTime() - sentNanos;
      callbacks.add(() -> listener.committed(options.membership().getGroup(), nanos));
    }
    if (giveBackIds.remove(committed.getCommitId())) {
      committed.getResultsList().stream()
          .filter(CommitResult::hasFailure)
          .map(one -> AlmadiaException.ofPart(one.getFailure(), Outcome.NOT_APPLIED, "Commit", ""))
          .forEach(why -> callbacks.add(() -> log.notGivenBack(why)));
      return List.of();
    }
    return committed.getResultsList();
  }

  /** Whether a commit waits for its answer. */
  boolean isPending() {
    return !commitNanos.isEmpty();
  }

  /** Whether a transaction was sent on this stream and has not succeeded. */
  boolean isCommitting() {
    return transaction != null;
  }

  /** Whether the broker has refused a transaction on this stream. */
  boolean isRefused() {
    return refusal != null;
  }

  /** The stream broke, so the pending commits get no answer. */
  void disconnected() {
    commitNanos.clear();
    giveBackIds.clear();
  }

  /** Ends the transaction in flight with its refusal, or without an answer. */
  void abandonTransaction() {
    endTransaction(refusal);
  }

  private void endTransaction(@Nullable ConsumeCommitted answer) {
    if (transaction != null) {
      transaction.complete(Optional.ofNullable(answer));
    }
    transaction = null;
    refusal = null;
  }
}
