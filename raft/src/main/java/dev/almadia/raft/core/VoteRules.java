// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core;

import dev.almadia.raft.core.Message.PreVoteRequest;
import dev.almadia.raft.core.Message.PreVoteResponse;
import dev.almadia.raft.core.Message.VoteRequest;
import dev.almadia.raft.core.Message.VoteResponse;

/**
 * Answers candidates, in any role. The answer depends on log and term only, never on the replica's
 * own membership. Its configuration may be older than the candidate's, and a voter that takes
 * itself for a learner would leave the group without a quorum.
 */
final class VoteRules {
  private final RaftState state;
  private final Roles roles;
  private final TermRules terms;

  VoteRules(RaftState state, Roles roles, TermRules terms) {
    this.state = state;
    this.roles = roles;
    this.terms = terms;
  }

  /**
   * Responds with the vote that it would give, and changes neither term, vote nor timer. If both
   * replicas campaign at once, the weaker candidate yields; otherwise both would vote for
   * themselves. The stronger one still grants the pre-vote: it may be unable to win, and refusing
   * could then block every election.
   */
  void onPreVoteRequest(PreVoteRequest request) {
    boolean isTermFree =
        request.term() > state.term()
            || (request.term() == state.term() && isVoteFreeFor(request.from()));
    boolean granted =
        isTermFree
            && (request.transfer() || !terms.isStickyAgainst(request.from()))
            && state.log.isUpToDate(request.last());
    // A refusal names the present term: a candidate that is behind catches up with it.
    long term = granted ? request.term() : state.term();
    state.out.sendNow.add(new PreVoteResponse(state.selfId(), request.from(), term, granted));
    if (granted && state.role == Role.PRE_CANDIDATE && hasLesserClaim(request)) {
      roles.becomeFollower(0);
    }
  }

  /**
   * Grants the vote unless another candidate got it in this term. A repeated request gets the same
   * response. A grant is sent only when it is durable, so that a crash cannot allow a second vote.
   */
  void onVoteRequest(VoteRequest request) {
    if (!isVoteFreeFor(request.from()) || !state.log.isUpToDate(request.last())) {
      state.out.sendNow.add(new VoteResponse(state.selfId(), request.from(), state.term(), false));
      return;
    }
    state.voteFor(request.from());
    roles.becomeFollower(0);
    state.silentTicks = 0;
    state.drawCampaignTimeout();
    state.out.sendAfterPersist.add(
        new VoteResponse(state.selfId(), request.from(), state.term(), true));
  }

  private boolean hasLesserClaim(PreVoteRequest request) {
    return !request.last().equals(state.log.last()) || request.from() < state.selfId();
  }

  private boolean isVoteFreeFor(int candidate) {
    return state.leaderId == 0 && (state.votedFor() == 0 || state.votedFor() == candidate);
  }
}
