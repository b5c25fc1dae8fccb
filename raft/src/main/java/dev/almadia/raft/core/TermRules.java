// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core;

import dev.almadia.raft.core.Message.AppendRequest;
import dev.almadia.raft.core.Message.AppendResponse;
import dev.almadia.raft.core.Message.HeartbeatResponse;
import dev.almadia.raft.core.Message.PreVoteResponse;
import dev.almadia.raft.core.Message.VoteRequest;
import dev.almadia.raft.core.Message.VoteResponse;

/**
 * Checks a message's term before any other code sees the message. No other class compares message
 * terms. Every admitted message is of the current term, except those of the pre-vote.
 */
final class TermRules {
  private final RaftState state;
  private final Roles roles;

  TermRules(RaftState state, Roles roles) {
    this.state = state;
    this.roles = roles;
  }

  /** Enters the message's term if it is higher; returns whether the message is to be handled. */
  boolean admit(Message message) {
    return switch (message.kind()) {
      // A pre-vote carries the term that the sender would campaign in, so nobody enters that term.
      case PRE_VOTE_REQUEST -> true;
      case PRE_VOTE_RESPONSE -> admitPreVoteResponse((PreVoteResponse) message);
      case VOTE_REQUEST -> admitVoteRequest((VoteRequest) message);
      case APPEND_REQUEST, HEARTBEAT, TIMEOUT_NOW, RESET_LOG -> admitFromLeader(message);
      case VOTE_RESPONSE, APPEND_RESPONSE, HEARTBEAT_RESPONSE, RESET_RESPONSE ->
          admitResponse(message);
    };
  }

  /**
   * Whether leader stickiness applies: a leader was heard so recently that a vote or pre-vote would
   * only disrupt it (Raft thesis, 4.2.3). It applies on the leader itself until it steps down. It
   * does not apply if the candidate is the known leader, which evidently no longer leads.
   */
  boolean isStickyAgainst(int candidate) {
    if (state.role == Role.LEADER) {
      return true;
    }
    return state.leaderId != 0
        && state.leaderId != candidate
        && state.silentTicks < state.config.electionTimeoutTicks();
  }

  private boolean admitPreVoteResponse(PreVoteResponse response) {
    if (response.granted()) {
      return response.term() == state.term() + 1;
    }
    enterIfHigher(response.term());
    return true;
  }

  /**
   * A sticky voter does not even enter the term, so an isolated replica cannot depose a leader that
   * the others hear.
   */
  private boolean admitVoteRequest(VoteRequest request) {
    if (request.term() < state.term()) {
      state.out.sendNow.add(new VoteResponse(state.selfId(), request.from(), state.term(), false));
      return false;
    }
    if (request.term() > state.term()) {
      if (!request.transfer() && isStickyAgainst(request.from())) {
        return false;
      }
      enterIfHigher(request.term());
    }
    return true;
  }

  /** A leader of an earlier term is told of the present one, so that it stops. */
  private boolean admitFromLeader(Message message) {
    if (message.term() >= state.term()) {
      enterIfHigher(message.term());
      return true;
    }
    state.out.sendNow.add(refusal(message));
    return false;
  }

  private Message refusal(Message message) {
    if (message.kind() == Message.Kind.APPEND_REQUEST) {
      return new AppendResponse(
          state.selfId(),
          message.from(),
          state.term(),
          false,
          0,
          ((AppendRequest) message).prev().index(),
          EntryId.ZERO,
          false);
    }
    return new HeartbeatResponse(state.selfId(), message.from(), state.term(), 0, 0);
  }

  private boolean admitResponse(Message message) {
    enterIfHigher(message.term());
    return message.term() == state.term();
  }

  private void enterIfHigher(long term) {
    if (term > state.term()) {
      state.enterTerm(term);
      roles.becomeFollower(0);
    }
  }
}
