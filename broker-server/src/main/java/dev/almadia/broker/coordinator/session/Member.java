// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.session;

import dev.almadia.broker.coordinator.core.Credit;
import dev.almadia.broker.coordinator.core.GroupErrors;
import dev.almadia.broker.coordinator.core.UnansweredMessages.Answer;
import dev.almadia.broker.coordinator.session.OwnedPartition.Phase;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.internal.v1.DeliveryReport;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.WatchMemberResponse;
import dev.almadia.v1.ConsumeCommit;
import dev.almadia.v1.ConsumeCredit;
import dev.almadia.v1.ConsumeDirectReads;
import dev.almadia.v1.ConsumeRequest;
import dev.almadia.v1.ConsumeSeek;
import dev.almadia.v1.SessionOffset;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A consumer that has joined its group. Dispatches the client's messages and the coordinator's
 * assignments to the parts of the session. Stream executor only.
 */
final class Member implements Membership.Listener, RecordSender.Session {
  /** Longest wait for a leaving client to read its last responses. */
  private static final long LEAVE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** The client's stream. */
  interface Stream {
    void fail(BrokerError error);

    void complete();

    /** A command was answered, so there may be room for the client's next message. */
    void answered();
  }

  private final SessionContext context;
  private final Stream stream;
  private final Membership membership;
  private final RecordSender sender;
  private final MemberAssignment assignment;
  private final CommitHandler commits;
  private final TransactionCommits transactions;
  private final ProgressReporter progress;
  private final StallWatch stalls;
  private final DirectReads direct;
  private boolean leaving;
  private long leaveUntilNanos;

  /** The member's removal is done or under way, so a disconnect need not be reported. */
  private boolean removed;

  Member(
      SessionContext context, ConsumeSession.Services services, GroupResult joined, Stream stream) {
    this.context = context;
    this.stream = stream;
    this.membership = new Membership(context, services.calls(), joined.getMemberEpoch(), this);
    this.sender = new RecordSender(context, membership, this, services.delivered());
    this.assignment = new MemberAssignment(context, membership, sender, joined);
    this.commits = new CommitHandler(context, membership, assignment);
    this.transactions = new TransactionCommits(context, membership, assignment, commits, stream);
    this.progress = new ProgressReporter(context, sender, assignment.partitions());
    this.stalls = new StallWatch(context, assignment.partitions().values());
    this.direct = new DirectReads(context, membership, assignment, sender);
  }

  void begin() {
    membership.watch();
  }

  /** Handles a message from the client. */
  void handle(ConsumeRequest request) {
    if (leaving) {
      return;
    }
    switch (request.getMessageCase()) {
      case CREDIT -> grant(request.getCredit());
      case COMMIT -> commit(request.getCommit());
      case REVOKE_DONE -> release(request.getRevokeDone().getPartitionSessionIdsList());
      case PAUSE -> pause(request.getPause().getPartitionSessionIdsList(), true);
      case RESUME -> pause(request.getResume().getPartitionSessionIdsList(), false);
      case SEEK -> seek(request.getSeek());
      case LEAVE -> leave();
      case HEARTBEAT -> {
        stalls.heartbeat(request.getHeartbeat().getStalled());
        return;
      }
      case DIRECT_READS -> {
        report(request.getDirectReads());
        return;
      }
      case OPEN, MESSAGE_NOT_SET ->
          stream.fail(Errors.invalid("message", "", "must be of a type that this broker knows"));
    }
    stalls.clientActive();
    sender.resume();
  }

  private void grant(ConsumeCredit credit) {
    Decision<Ok> valid = Credit.check(credit);
    if (valid.isRefused()) {
      stream.fail(valid.error());
    } else if (credit.getPartitionSessionId() == 0) {
      sender.credit().grant(credit.getRecords(), credit.getBytes());
      answered(sender.pace().granted(credit.getRecords(), credit.getBytes(), context.nanoTime()));
    } else {
      sender.pace().readAhead();
      forEach(
          List.of(credit.getPartitionSessionId()),
          partition -> {
            partition.credit().grant(credit.getRecords(), credit.getBytes());
            partition.held().progressed(context.nanoTime());
            sender.resume(partition);
          });
    }
  }

  private void answered(@Nullable Answer answer) {
    if (answer != null) {
      assignment.answered(answer.sentNanos());
    }
  }

  private void report(ConsumeDirectReads report) {
    Decision<Ok> valid = direct.check(report);
    if (valid.isRefused()) {
      stream.fail(valid.error());
    } else {
      direct.handle(report);
      sender.resume();
    }
  }

  private void commit(ConsumeCommit commit) {
    Decision<Ok> valid = commits.check(commit);
    if (valid.isRefused()) {
      stream.fail(valid.error());
      return;
    }
    for (SessionOffset offset : commit.getOffsetsList()) {
      long sessionId = offset.getPartitionSessionId();
      assignment.committing(sessionId, offset.getNextOffset());
      answered(sender.pace().committed(sessionId, offset.getNextOffset(), context.nanoTime()));
    }
    if (context.isExactlyOnce()) {
      transactions.handle(commit);
    } else {
      commits.handle(commit);
    }
  }

  private void release(List<Long> sessionIds) {
    forEach(
        sessionIds,
        partition -> {
          if (partition.is(Phase.REVOKING)) {
            assignment.release(partition);
          } else if (partition.is(Phase.READING)) {
            stream.fail(
                Errors.invalid(
                    "revoke_done.partition_session_ids",
                    String.valueOf(partition.sessionId()),
                    "must name a partition that is being revoked"));
          }
        });
  }

  private void pause(List<Long> sessionIds, boolean paused) {
    if (sessionIds.isEmpty()) {
      assignment.pauseAll(paused);
      assignment.partitions().values().forEach(sender::resume);
    } else {
      forEach(
          sessionIds,
          partition -> {
            partition.pause(paused);
            sender.resume(partition);
          });
    }
  }

  private void seek(ConsumeSeek seek) {
    forEach(
        List.of(seek.getPartitionSessionId()),
        partition -> {
          if (partition.is(Phase.READING)) {
            sender.seek(partition, seek.getPosition());
          }
        });
  }

  /**
   * Runs a step for each partition that the client names. A revoked partition is ignored, because
   * the client may not have read the revocation yet. The first id that was never assigned gets an
   * error.
   */
  private void forEach(List<Long> sessionIds, Consumer<OwnedPartition> step) {
    boolean isTold = false;
    for (long sessionId : sessionIds) {
      OwnedPartition partition = assignment.find(sessionId);
      if (partition != null) {
        step.accept(partition);
      } else if (!isTold && !assignment.mayBeRevoked(sessionId)) {
        isTold = true;
        context
            .outbox()
            .send(
                ConsumeResponses.error(
                    sessionId,
                    Errors.invalid(
                        "partition_session_id",
                        String.valueOf(sessionId),
                        "must name a partition that was assigned on this stream")));
      }
    }
  }

  /**
   * The client has closed its side. Node's gRPC does that whenever it cancels a stream, so a member
   * with a session timeout leaves only by saying so. It can send no heartbeat any more.
   */
  void halfClosed() {
    if (context.options().getSessionTimeoutMs() == 0) {
      leave();
    } else if (!leaving) {
      stream.fail(fenced("expired"));
    }
  }

  /** Leaves the group once all commands are answered. The partitions are reassigned at once. */
  void leave() {
    if (!leaving) {
      leaving = true;
      leaveUntilNanos = context.nanoTime() + LEAVE_NANOS;
      sender.close();
      leaveIfSettled();
    }
  }

  private void leaveIfSettled() {
    boolean isSettled =
        membership.isSettled() && transactions.waitingBytes() == 0 && !sender.hasPromised();
    if (leaving && !removed && (isSettled || context.nanoTime() - leaveUntilNanos >= 0)) {
      removed = true;
      membership.remove(
          "left",
          () -> {
            membership.end();
            stream.complete();
          });
    }
  }

  /**
   * The stream is over.
   *
   * @param mayReturn the group keeps the partitions for the resume window
   */
  void disconnected(boolean mayReturn) {
    sender.close();
    membership.end();
    if (removed) {
      return;
    }
    if (mayReturn) {
      membership.away();
    } else {
      membership.remove("left", () -> {});
    }
  }

  /** The transport can take more messages. */
  void ready() {
    sender.resume();
  }

  /** To be called a few times a second. */
  void tick() {
    assignment.tick();
    sender.tick();
    progress.tick();
    stalls.tick();
    if (!leaving) {
      commits.commitSkipped();
    }
    leaveIfSettled();
    if (!leaving && !removed && stalls.isBeyondLimit()) {
      evict();
    }
  }

  private void evict() {
    removed = true;
    membership.remove("stalled", () -> stream.fail(fenced("stalled")));
  }

  /** Whether so long a silence of the client exceeds its session timeout. */
  boolean isTimedOut(long silentNanos) {
    long timeoutMs = context.options().getSessionTimeoutMs();
    return timeoutMs > 0 && !leaving && silentNanos >= TimeUnit.MILLISECONDS.toNanos(timeoutMs);
  }

  /** The error that ends this member's stream for a cause. */
  BrokerError fenced(String cause) {
    return GroupErrors.memberFenced(
        context.options().getGroup(), context.options().getMemberId(), cause);
  }

  /** Bytes of the client's unanswered commits. */
  long unansweredBytes() {
    return commits.waitingBytes() + transactions.waitingBytes();
  }

  @Override
  public boolean isStalled() {
    return stalls.isStalled();
  }

  @Override
  public List<Long> revokingIds() {
    return assignment.revokingIds();
  }

  @Override
  public List<DeliveryReport> reports() {
    return progress.reports();
  }

  @Override
  public void changed(WatchMemberResponse view) {
    sender.pauseGroup(view.getPaused());
    progress.pauseGroup(view.getPaused());
    direct.pauseGroup(view.getPaused());
    assignment.follow(view);
  }

  @Override
  public void renewed() {
    sender.resume();
  }

  @Override
  public void notRenewed(BrokerError error) {
    progress.reportAgain();
    if (context.broker().isCutOff()
        || (Errors.isMissedRevocation(error) && membership.isOverdue())) {
      // The client comes back through another broker, which the coordinator serves.
      stream.fail(error);
    }
  }

  @Override
  public void commandAnswered() {
    leaveIfSettled();
    stream.answered();
  }

  @Override
  public void over(BrokerError error) {
    if (!removed) {
      removed = true;
      stream.fail(error);
    }
  }

  @Override
  public int partitionCount() {
    return Math.max(1, assignment.partitions().size());
  }

  @Override
  public int leaderOf(OwnedPartition partition) {
    return direct.leaderOf(partition);
  }

  @Override
  public void promiseSettled(OwnedPartition partition) {
    assignment.announceRevocation(partition);
    leaveIfSettled();
  }

  @Override
  public void fail(BrokerError error) {
    stream.fail(error);
  }
}
