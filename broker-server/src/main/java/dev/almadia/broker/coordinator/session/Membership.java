// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.session;

import dev.almadia.broker.coordinator.GroupCalls;
import dev.almadia.broker.coordinator.core.MemberCommands;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.partition.read.StreamExecutor;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.DeliveryReport;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.MemberAway;
import dev.almadia.internal.v1.OffsetResult;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.RemoveGroupMember;
import dev.almadia.internal.v1.WatchMemberRequest;
import dev.almadia.internal.v1.WatchMemberResponse;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.ErrorReason;
import io.grpc.Context;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A member's link to its coordinator. Consecutive watches renew the lease and return the
 * assignment; commands are sent one at a time. Stream executor only.
 *
 * <p><b>Lease.</b> The coordinator reassigns a member's partitions after 6 s of silence. The
 * session stops sending records 4 s after it sent the last answered watch, which the coordinator
 * can only have received later. A watch takes 1.5 s, so the next renewal arrives in time.
 *
 * <pre>
 *   watch 1 sent 0.0, answered 1.5    held until 4.0
 *   watch 2 sent 1.5, answered 3.0    held until 5.5
 *   watch 3 sent 3.0, lost            records stop at 5.5; the coordinator waits until 7.5 at least
 * </pre>
 */
final class Membership {
  private static final long LEASE_NANOS = TimeUnit.MILLISECONDS.toNanos(4_000);
  private static final int WATCH_MS = 1_500;

  /** How long the command that reports a leave or disconnect is retried. */
  private static final long LAST_COMMAND_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Callbacks, on the stream executor. */
  interface Listener {
    /** The delivery reports for the next watch. */
    List<DeliveryReport> reports();

    boolean isStalled();

    /** The partitions whose revocation the session is timing. */
    List<Long> revokingIds();

    /** The assignment has changed; {@link #renewed} follows. */
    void changed(WatchMemberResponse view);

    void renewed();

    /** A watch failed: its reports may not have arrived. */
    void notRenewed(BrokerError error);

    void commandAnswered();

    void over(BrokerError error);
  }

  private final SessionContext context;
  private final StreamExecutor executor;
  private final ConsumeOpen options;
  private final GroupCalls calls;
  private final Context callContext;
  private final GroupCommandSender changes;
  private final Listener listener;
  private final String memberId;
  private final long epoch;
  private final MemberCommands commands;
  private long revision; // of the last assignment seen
  private boolean renewedOnce; // a watch has been answered
  private long renewedNanos; // when the last answered watch was sent; at first, the start

  // Set on the stream executor; read where a command is tried again.
  private volatile boolean ended;

  Membership(SessionContext context, GroupCalls calls, long epoch, Listener listener) {
    this.context = context;
    this.executor = context.executor();
    this.options = context.options();
    this.calls = calls;
    this.callContext = context.call().context();
    this.changes = new GroupCommandSender(context.broker(), calls, Decision::ok);
    this.listener = listener;
    this.memberId = options.getMemberId();
    this.epoch = epoch;
    this.renewedNanos = context.nanoTime();
    this.commands = new MemberCommands(options.getGroup(), memberId, epoch);
  }

  /**
   * Whether the member certainly still owns its partitions. False after {@link #end}: reads of a
   * cancelled call return at once and would repeat in a busy loop.
   */
  boolean hasLease() {
    return !ended && renewedOnce && !isOverdue();
  }

  /** How long the lease still holds; 0 if there is none. */
  int leaseLeftMs() {
    long leftNanos = LEASE_NANOS - (context.nanoTime() - renewedNanos);
    return hasLease() ? (int) Math.max(0, TimeUnit.NANOSECONDS.toMillis(leftNanos)) : 0;
  }

  /** Whether no watch has been answered for the length of a lease. */
  boolean isOverdue() {
    return context.nanoTime() - renewedNanos >= LEASE_NANOS;
  }

  /** Renews the lease repeatedly until {@link #end}. */
  void watch() {
    if (ended) {
      return;
    }
    long sentNanos = context.nanoTime();
    WatchMemberRequest request =
        WatchMemberRequest.newBuilder()
            .setGroup(options.getGroup())
            .setMemberId(memberId)
            .setMemberEpoch(epoch)
            .setKnownRevision(revision)
            .setMaxWaitMs(WATCH_MS)
            .addAllReports(listener.reports())
            .setStalled(listener.isStalled())
            .addAllRevokingSessionIds(listener.revokingIds())
            .build();
    callContext.run(() ->
        Async.whenDone(
            calls.watch(request),
            (answer, thrown) -> executor.handOff(() -> watched(sentNanos, answer, thrown))));
  }

  private void watched(
      long sentNanos, @Nullable WatchMemberResponse answer, @Nullable Throwable thrown) {
    if (ended) {
      return;
    }
    if (answer == null) {
      BrokerError error = changes.errorOf(thrown);
      if (error.reason() == ErrorReason.ERROR_REASON_MEMBER_FENCED) {
        listener.over(error);
        return;
      }
      listener.notRenewed(error);
      executor.afterBackoff(this::watch);
    } else if (answer.hasFailure()) {
      listener.over(Statuses.errorOf(answer.getFailure()));
    } else {
      renewedOnce = true;
      renewedNanos = sentNanos;
      if (answer.getRevision() != revision) {
        revision = answer.getRevision();
        listener.changed(answer);
      }
      listener.renewed();
      watch();
    }
  }

  /** Queues a commit for {@link #flush}; see {@link MemberCommands#commit}. */
  void commit(List<OffsetToCommit> offsets, Consumer<List<OffsetResult>> answer) {
    commands.commit(offsets, answer);
  }

  /** Queues a transaction; see {@link MemberCommands#transaction}. */
  void transaction(Runnable start) {
    commands.transaction(start);
    flush();
  }

  /** The transaction in flight is committed, so the next command may leave. */
  void transactionCommitted() {
    commandAnswered(() -> commands.done(GroupResult.getDefaultInstance()));
  }

  long epoch() {
    return epoch;
  }

  /** Queues the release of a partition for {@link #flush}. */
  void release(long sessionId, Consumer<GroupResult> answer) {
    commands.letGo(sessionId, answer);
  }

  /** Sends the next command, unless one is under way. */
  void flush() {
    GroupCommand command = ended ? null : commands.next();
    if (command == null) {
      return;
    }
    Async.whenDone(
        changes.change(command, () -> !ended),
        result -> executor.handOff(() -> commandAnswered(() -> commands.done(result))),
        error ->
            executor.handOff(
                () -> commandAnswered(() -> commands.failed(Statuses.toFailure(error)))));
  }

  private void commandAnswered(Runnable answer) {
    if (!ended) {
      answer.run();
      flush();
      listener.commandAnswered();
    }
  }

  boolean isSettled() {
    return commands.isEmpty();
  }

  /** Removes the member from the group, then runs {@code next} on the stream executor. */
  void remove(String cause, Runnable next) {
    sendLast(
        GroupCommand.newBuilder()
            .setRemove(
                RemoveGroupMember.newBuilder()
                    .setMemberId(memberId)
                    .setMemberEpoch(epoch)
                    .setCause(cause)),
        next);
  }

  /** Ends the session with an error that a retry would meet again. */
  void fail(BrokerError error) {
    executor.handOff(() -> {
      if (!ended) {
        listener.over(error);
      }
    });
  }

  /** Stops watching and sending. Responses to calls in flight are ignored. */
  void end() {
    ended = true;
  }

  /**
   * Reports a broken stream; the group keeps the partitions for the resume window. The client's
   * queued commits are still sent. Queued at-most-once commits are dropped, because their records
   * were not delivered.
   */
  void away() {
    GroupCommand rest = commands.rest();
    if (rest != null && !context.isAtMostOnce()) {
      Async.detach(changes.change(rest, () -> false));
    }
    sendLast(
        GroupCommand.newBuilder()
            .setAway(MemberAway.newBuilder().setMemberId(memberId).setMemberEpoch(epoch)),
        () -> {});
  }

  private void sendLast(GroupCommand.Builder command, Runnable next) {
    long beganNanos = context.nanoTime();
    // If this fails, the coordinator removes the member when its lease expires.
    Async.whenDone(
        changes.change(
            command.setGroup(options.getGroup()).build(),
            () -> context.nanoTime() - beganNanos < LAST_COMMAND_NANOS),
        (result, thrown) -> executor.handOff(next));
  }
}
