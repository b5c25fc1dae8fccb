// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.group;

import dev.almadia.history.PartitionId;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.v1.ConsumeAssigned;
import dev.almadia.v1.ConsumeCredit;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.ConsumePartitionError;
import dev.almadia.v1.ConsumeRecords;
import dev.almadia.v1.ConsumeResponse;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.Position;
import dev.almadia.v1.TopicPartition;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The assignments, records and commits of one membership, for the lifetime of its stream. */
final class MemberStream implements ConsumeCall.Listener {
  private static final long PAUSE_MILLIS_MAX = 3_000;

  /** The client whose stream it is. */
  interface Owner {
    /** The broker says which member it is. */
    void joined(String memberId);

    void ended(MemberStream stream, @Nullable CallError problem);
  }

  private final Caller caller;
  private final GroupTerms terms;
  private final GroupMemberClient.Style style;
  private final Owner owner;
  private final ConsumeCall call;
  private final MemberCommits commits;
  private final SortedMap<Long, MemberPartition> held = new TreeMap<>();
  private long openedNanos;
  private long epoch;
  private boolean commitIsDue;
  private boolean over;

  /**
   * A stream that is not open yet.
   *
   * @param broker where to open it
   */
  MemberStream(
      Caller caller, GroupTerms terms, GroupMemberClient.Style style, int broker, Owner owner) {
    this.caller = caller;
    this.terms = terms;
    this.style = style;
    this.owner = owner;
    this.call = new ConsumeCall(caller, broker, style.slowness(), this);
    this.commits = new MemberCommits(caller);
  }

  void open(ConsumeOpen request) {
    openedNanos = caller.world().nowNanos();
    call.open(request);
    call.grant(
        ConsumeCredit.newBuilder().setRecords(style.creditRecords()).setBytes(style.creditBytes()));
  }

  /** Leaves in good order, or dies. */
  void goAway() {
    if (caller.random().chance(0.4)) {
      call.leave();
    } else {
      call.cancel("the member dies");
    }
  }

  @Override
  public void received(ConsumeResponse message, String where) {
    switch (message.getMessageCase()) {
      case OPENED -> {
        epoch = message.getOpened().getMemberEpoch();
        owner.joined(message.getOpened().getMemberId());
      }
      case ASSIGNED -> assigned(message.getAssigned(), where);
      case RECORDS -> records(message.getRecords(), where);
      case COMMITTED -> commits.answered(message.getCommitted(), where);
      case REVOKING -> revoking(message.getRevoking().getPartitionSessionId(), where);
      case REVOKED -> revoked(message.getRevoked().getPartitionSessionId(), where);
      case PROGRESS -> {
        if (message.getProgress().getPartitionSessionId() != 0) {
          find(message.getProgress().getPartitionSessionId(), where)
              .ifPresent(partition -> partition.progress(message.getProgress()));
        }
      }
      case PARTITION_ERROR -> stuck(message.getPartitionError(), where);
      case DATA_LOSS ->
          find(message.getDataLoss().getPartitionSessionId(), where)
              .ifPresent(partition -> {
                partition.lost(message.getDataLoss(), where);
                commitSoon();
              });
      case SEEKED ->
          find(message.getSeeked().getPartitionSessionId(), where)
              .ifPresent(partition -> partition.seeked(message.getSeeked().getOffset()));
      case LEASE -> broken("only a member that reads from leaders gets a lease", where, 0);
      case GOING_AWAY, MESSAGE_NOT_SET ->
          throw new IllegalStateException("the call takes it: " + message);
    }
  }

  private Optional<MemberPartition> find(long sessionId, String where) {
    MemberPartition partition = held.get(sessionId);
    if (partition == null) {
      broken("a member hears of what it has", where, sessionId);
    }
    return Optional.ofNullable(partition);
  }

  private void broken(String rule, String where, long sessionId) {
    String text = where + ": partition session " + sessionId + " of group " + terms.group();
    caller.world().responseChecks().broken("G8", rule, text);
  }

  private void assigned(ConsumeAssigned message, String where) {
    MemberPartition.Membership membership =
        new MemberPartition.Membership(terms.group(), epoch, openedNanos, terms.forHistory());
    MemberPartition taken =
        new MemberPartition(caller, partitionOf(message.getSource()), membership, message);
    if (held.put(taken.sessionId(), taken) != null) {
      broken("a partition is assigned once", where, taken.sessionId());
    }
  }

  /** Groups read topics whose names are not used again: there is one that is meant. */
  private PartitionId partitionOf(TopicPartition source) {
    return new PartitionId(
        source.getTopic(), caller.world().topicId(source.getTopic()), source.getPartition());
  }

  private void records(ConsumeRecords message, String where) {
    find(message.getPartitionSessionId(), where)
        .ifPresent(partition -> {
          partition.records(message, where);
          maybeTurn(partition);
        });
    caller.world().counts().addRead("consume", true);
    call.grant(
        ConsumeCredit.newBuilder()
            .setRecords(message.getChargedRecords())
            .setBytes(message.getChargedBytes()));
    commitSoon();
    if (caller.random().chance(style.dying())) {
      call.cancel("the member dies with what it got");
    }
  }

  /** Now and then it wants to see something again, or nothing for a while. */
  private void maybeTurn(MemberPartition partition) {
    SimRandom random = caller.random();
    if (random.chance(style.turning())) {
      if (random.chance(0.5) && !terms.atMostOnce()) {
        call.seek(partition.sessionId(), Position.newBuilder().setOffset(partition.startOffset()));
      } else {
        call.pause(partition.sessionId(), true);
        var _ =
            caller
                .process()
                .afterMillis(
                    random.between(1, PAUSE_MILLIS_MAX),
                    () -> call.pause(partition.sessionId(), false));
      }
    }
  }

  private void commitSoon() {
    if (!commitIsDue && !terms.atMostOnce()) {
      commitIsDue = true;
      var _ =
          caller
              .process()
              .afterMillis(
                  caller.random().between(1, style.commitMillisMax()),
                  () -> {
                    commitIsDue = false;
                    commit(List.copyOf(held.values()));
                  });
    }
  }

  private void commit(List<MemberPartition> partitions) {
    List<MemberPartition> owing = partitions.stream().filter(MemberPartition::owesCommit).toList();
    if (!over && !owing.isEmpty() && !terms.atMostOnce()) {
      call.commit(commits.next(owing));
    }
  }

  /** It commits what it has done, and lets go; or the other way round, which is too late. */
  private void revoking(long sessionId, String where) {
    if (find(sessionId, where).isEmpty()) {
      return;
    }
    var _ =
        caller
            .process()
            .afterMillis(
                caller.random().between(1, style.revokeMillisMax()),
                () -> {
                  MemberPartition partition = held.get(sessionId);
                  if (over || partition == null) {
                    return;
                  }
                  boolean isLate = caller.random().chance(style.turning());
                  if (isLate) {
                    call.letGo(sessionId);
                  }
                  commit(List.of(partition));
                  if (!isLate) {
                    call.letGo(sessionId);
                  }
                });
  }

  private void revoked(long sessionId, String where) {
    find(sessionId, where).ifPresent(MemberPartition::close);
    held.remove(sessionId);
  }

  /** It cannot be read on: from its start it can. */
  private void stuck(ConsumePartitionError message, String where) {
    CallError problem = CallError.ofPart(message.getFailure());
    caller.world().responseChecks().check(where, problem, false);
    if (problem.number("requested") > problem.number("high_watermark")) {
      broken("no group is ahead of its topic", where + problem, message.getPartitionSessionId());
    }
    Position.Builder start = Position.newBuilder().setEarliest(Earliest.getDefaultInstance());
    var _ =
        caller
            .process()
            .afterMillis(
                caller.random().between(1, PAUSE_MILLIS_MAX),
                () -> call.seek(message.getPartitionSessionId(), start));
  }

  @Override
  public void ended(@Nullable CallError problem) {
    over = true;
    if (problem != null) {
      caller.world().counts().addRead("consume", false);
    }
    held.values().forEach(MemberPartition::close);
    held.clear();
    owner.ended(this, problem);
  }
}
