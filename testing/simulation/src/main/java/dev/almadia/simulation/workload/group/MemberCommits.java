// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.group;

import dev.almadia.history.Commit;
import dev.almadia.history.Outcome;
import dev.almadia.history.Recorder;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.v1.CommitResult;
import dev.almadia.v1.ConsumeCommit;
import dev.almadia.v1.ConsumeCommitted;
import dev.almadia.v1.SessionOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** The commits of one Consume stream: each offset is an operation of the history. */
final class MemberCommits {
  /** One offset that is on its way. */
  private record Sent(long sessionId, long offset, Recorder.Begun<Commit> begun) {}

  private final Caller caller;
  private final SortedMap<Long, List<Sent>> underWay = new TreeMap<>();
  private long lastId;

  MemberCommits(Caller caller) {
    this.caller = caller;
  }

  /** Commits all that came of these partitions. */
  ConsumeCommit next(List<MemberPartition> partitions) {
    List<Sent> sent = new ArrayList<>();
    ConsumeCommit.Builder commit = ConsumeCommit.newBuilder().setCommitId(++lastId);
    for (MemberPartition partition : partitions) {
      long offset = partition.nextOffset();
      partition.commits();
      sent.add(
          new Sent(
              partition.sessionId(),
              offset,
              caller
                  .world()
                  .recorder()
                  .begin(
                      caller.client(),
                      partition.session(),
                      call ->
                          Commit.begun(
                              call,
                              partition.partition(),
                              partition.tenure(),
                              Commit.Kind.COMMIT,
                              offset))));
      commit.addOffsets(
          SessionOffset.newBuilder()
              .setPartitionSessionId(partition.sessionId())
              .setNextOffset(offset));
    }
    underWay.put(lastId, sent);
    return commit.build();
  }

  void answered(ConsumeCommitted message, String where) {
    List<Sent> sent = underWay.remove(message.getCommitId());
    if (sent == null || sent.size() != message.getResultsCount()) {
      wrong("a commit is answered once, for each of its partitions", where, message);
      return;
    }
    for (int place = 0; place < sent.size(); place++) {
      Sent one = sent.get(place);
      CommitResult result = message.getResults(place);
      if (result.getPartitionSessionId() != one.sessionId()) {
        wrong("results come in the order of the commit", where, message);
      }
      answered(one, result, where);
    }
  }

  private void answered(Sent sent, CommitResult result, String where) {
    if (result.hasFailure()) {
      CallError problem = CallError.ofPart(result.getFailure());
      caller.world().responseChecks().check(where, problem, false);
      sent.begun().complete(commit -> commit.failed(problem.outcome()));
      caller.world().counts().add("commit", problem.outcome());
      return;
    }
    if (result.getCommittedOffset() < sent.offset()) {
      wrong("a commit that was accepted counts", where, result);
    }
    sent.begun().complete(commit -> commit.applied(result.getCommittedOffset()));
    caller.world().counts().add("commit", Outcome.APPLIED);
  }

  private void wrong(String rule, String where, Object message) {
    caller.world().responseChecks().broken("G8", rule, where + ": " + message);
  }
}
