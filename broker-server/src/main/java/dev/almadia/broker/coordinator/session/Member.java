// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.session;

import dev.almadia.broker.coordinator.core.Credit;
import dev.almadia.broker.coordinator.core.GroupErrors;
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
import dev.almadia.v1.ConsumeRequest;
import dev.almadia.v1.ConsumeSeek;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * A consumer that is in its group: does what the client asks for and what the coordinator says. In
 * the session's synchronization context.
 */
final class Member implements Membership.Listener, Deliveries.Session {
  /** A client that leaves and does not read its last answers is waited for so long. */
  private static final long LEAVE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** The client's stream. */
  interface Stream {
    void fail(BrokerError error);

    void complete();

    /** Less waits for an answer than before. */
    void answered();
  }

  private final SessionParts parts;
  private final Stream stream;
  private final Membership membership;
  private final Deliveries deliveries;
  private final Ownership ownership;
  private final Commits commits;
  private final Progress progress;
  private boolean leaving;
  private long leaveUntilNanos;

  /** It is out of the group, or about to be: nobody has to be told that it is gone. */
  private boolean removed;

  Member(
      SessionParts parts, ConsumeSession.Surroundings around, GroupResult joined, Stream stream) {
    this.parts = parts;
    this.stream = stream;
    this.membership = new Membership(parts, around.calls(), joined.getMemberEpoch(), this);
    this.deliveries = new Deliveries(parts, membership, this, around.delivered());
    this.ownership = new Ownership(parts, membership, deliveries, joined);
    this.commits = new Commits(parts, membership, ownership);
    this.progress = new Progress(parts, deliveries, ownership.partitions());
  }

  void begin() {
    membership.watch();
  }

  /** Does what the client asks for. */
  void take(ConsumeRequest request) {
    if (leaving) {
      return;
    }
    switch (request.getMessageCase()) {
      case CREDIT -> grant(request.getCredit());
      case COMMIT -> commit(request.getCommit());
      case REVOKE_DONE -> letGo(request.getRevokeDone().getPartitionSessionIdsList());
      case PAUSE -> pause(request.getPause().getPartitionSessionIdsList(), true);
      case RESUME -> pause(request.getResume().getPartitionSessionIdsList(), false);
      case SEEK -> seek(request.getSeek());
      case LEAVE -> leave();
      case OPEN, MESSAGE_NOT_SET ->
          stream.fail(Errors.invalid("message", "", "must be one that this broker knows"));
    }
    progress.sign();
    deliveries.goOn();
  }

  private void grant(ConsumeCredit credit) {
    Decision<Ok> valid = Credit.check(credit);
    if (valid.isRefused()) {
      stream.fail(valid.error());
    } else if (credit.getPartitionSessionId() == 0) {
      deliveries.credit().grant(credit.getRecords(), credit.getBytes());
    } else {
      forEach(
          List.of(credit.getPartitionSessionId()),
          partition -> {
            partition.credit().grant(credit.getRecords(), credit.getBytes());
            deliveries.goOn(partition);
          });
    }
  }

  private void commit(ConsumeCommit commit) {
    BrokerError refusal = Commits.refusalOf(commit);
    if (refusal != null) {
      stream.fail(refusal);
    } else {
      commits.take(commit);
    }
  }

  private void letGo(List<Long> sessionIds) {
    forEach(
        sessionIds,
        partition -> {
          if (partition.is(Phase.REVOKING)) {
            ownership.letGo(partition);
          } else if (partition.is(Phase.READING)) {
            stream.fail(
                Errors.invalid(
                    "revoke_done.partition_session_ids",
                    String.valueOf(partition.sessionId()),
                    "must be one that is being revoked"));
          }
        });
  }

  private void pause(List<Long> sessionIds, boolean paused) {
    if (sessionIds.isEmpty()) {
      ownership.pauseAll(paused);
      ownership.partitions().values().forEach(deliveries::goOn);
    } else {
      forEach(
          sessionIds,
          partition -> {
            partition.pause(paused);
            deliveries.goOn(partition);
          });
    }
  }

  private void seek(ConsumeSeek seek) {
    forEach(
        List.of(seek.getPartitionSessionId()),
        partition -> {
          if (partition.is(Phase.READING)) {
            deliveries.seek(partition, seek.getPosition());
          }
        });
  }

  /**
   * Does something with partitions that the client names. One that it had is passed over: it was
   * told that it has it no more, and may not have read that yet. Of those that it never had the
   * first is told.
   */
  private void forEach(List<Long> sessionIds, Consumer<OwnedPartition> step) {
    boolean isTold = false;
    for (long sessionId : sessionIds) {
      OwnedPartition partition = ownership.find(sessionId);
      if (partition != null) {
        step.accept(partition);
      } else if (!isTold && !ownership.mayHaveBeen(sessionId)) {
        isTold = true;
        parts
            .outbox()
            .say(
                Messages.error(
                    sessionId,
                    Errors.invalid(
                        "partition_session_id",
                        String.valueOf(sessionId),
                        "must be one that was assigned on this stream")));
      }
    }
  }

  /** Goes when all is answered; the partitions go on to others at once. */
  void leave() {
    if (!leaving) {
      leaving = true;
      leaveUntilNanos = parts.nanoTime() + LEAVE_NANOS;
      deliveries.close();
      leaveIfSettled();
    }
  }

  private void leaveIfSettled() {
    boolean isSettled = membership.isSettled() && !deliveries.hasPromised();
    if (leaving && !removed && (isSettled || parts.nanoTime() - leaveUntilNanos >= 0)) {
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
  void gone(boolean mayReturn) {
    deliveries.close();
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

  /** The transport takes more. */
  void ready() {
    deliveries.goOn();
  }

  /** To be called a few times a second. */
  void tick() {
    ownership.tick();
    progress.tick();
    if (!leaving) {
      commits.passOver();
    }
    leaveIfSettled();
    if (!leaving && !removed && progress.isBeyondLimit()) {
      evict();
    }
  }

  private void evict() {
    removed = true;
    membership.remove(
        "stalled",
        () ->
            stream.fail(
                GroupErrors.memberFenced(
                    parts.terms().getGroup(), parts.terms().getMemberId(), "stalled")));
  }

  /** Bytes of what the client asked for and has no answer to. */
  long unansweredBytes() {
    return commits.waitingBytes();
  }

  @Override
  public boolean isStalled() {
    return progress.isStalled();
  }

  @Override
  public List<DeliveryReport> reports() {
    return progress.reports();
  }

  @Override
  public void changed(WatchMemberResponse view) {
    deliveries.pauseGroup(view.getPaused());
    progress.pauseGroup(view.getPaused());
    ownership.follow(view);
  }

  @Override
  public void renewed() {
    deliveries.goOn();
  }

  @Override
  public void notRenewed(BrokerError error) {
    progress.reportAgain();
    if (parts.broker().isCutOff()) {
      // The client comes back through another broker, which reaches the coordinator.
      stream.fail(error);
    }
  }

  @Override
  public void commanded() {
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
    return Math.max(1, ownership.partitions().size());
  }

  @Override
  public void kept(OwnedPartition partition) {
    ownership.kept(partition);
    leaveIfSettled();
  }

  @Override
  public void fail(BrokerError error) {
    stream.fail(error);
  }
}
