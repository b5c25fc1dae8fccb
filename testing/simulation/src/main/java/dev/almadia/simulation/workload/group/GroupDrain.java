// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.group;

import dev.almadia.history.AssignmentId;
import dev.almadia.history.Commit;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Recorder;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.v1.CommittedOffset;
import dev.almadia.v1.GetCommittedOffsetsRequest;
import dev.almadia.v1.GetCommittedOffsetsResponse;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.ResumeGroupRequest;
import dev.almadia.v1.ResumeGroupResponse;
import dev.almadia.v1.TopicPartition;
import java.util.ArrayList;
import java.util.List;

/**
 * After healing, runs a well-behaved member until its group reaches the end of its topics. Every
 * acknowledged record must be delivered and committed.
 */
public final class GroupDrain {
  private static final long DEADLINE_MILLIS = 5_000;
  private static final long PAUSE_MILLIS = 200;

  private final Caller caller;
  private final GroupTerms terms;
  private final List<Integer> brokers;
  private final GroupMemberClient member;
  private final long session;
  private final List<PartitionId> partitions = new ArrayList<>();
  private boolean complete;
  private String lastProblem = "nothing was asked";

  /**
   * A drain of one group.
   *
   * @param memberCaller calls of the member
   * @param brokers the healthy ones
   */
  public GroupDrain(Caller caller, Caller memberCaller, GroupTerms terms, List<Integer> brokers) {
    this.caller = caller;
    this.terms = terms;
    this.brokers = List.copyOf(brokers);
    this.session = caller.world().newSession();
    this.member =
        new GroupMemberClient(memberCaller, terms, GroupMemberClient.Style.STEADY, this::broker);
  }

  public void start(List<KnownTopic> topics) {
    for (KnownTopic topic : topics) {
      for (int number = 0; terms.reads(topic) && number < topic.partitions(); number++) {
        partitions.add(topic.partition(number));
      }
    }
    member.start();
    resume();
  }

  public boolean isDone() {
    return complete && member.isIdle();
  }

  public String lastProblem() {
    return "group " + terms.group() + ": " + lastProblem;
  }

  private int broker() {
    return caller.random().pick(brokers);
  }

  /** Somebody may have paused it. */
  private void resume() {
    ResumeGroupRequest request = ResumeGroupRequest.newBuilder().setGroup(terms.group()).build();
    caller.<GroupServiceGrpc.GroupServiceStub, ResumeGroupResponse>call(
        new Caller.Ask("ResumeGroup", broker(), DEADLINE_MILLIS, false),
        GroupServiceGrpc::newStub,
        (stub, out) -> stub.resumeGroup(request, out),
        response -> ask(),
        problem -> {
          if (problem.is("GROUP_NOT_FOUND")) {
            ask();
          } else {
            again(problem.toString(), this::resume);
          }
        });
  }

  private void ask() {
    if (partitions.isEmpty()) {
      done();
      return;
    }
    GetCommittedOffsetsRequest.Builder request =
        GetCommittedOffsetsRequest.newBuilder().setGroup(terms.group());
    for (PartitionId partition : partitions) {
      request.addSources(
          TopicPartition.newBuilder()
              .setTopic(partition.topic())
              .setPartition(partition.partition()));
    }
    List<Recorder.Begun<Commit>> questions = partitions.stream().map(this::question).toList();
    caller.<GroupServiceGrpc.GroupServiceStub, GetCommittedOffsetsResponse>call(
        new Caller.Ask("final GetCommittedOffsets", broker(), DEADLINE_MILLIS, false),
        GroupServiceGrpc::newStub,
        (stub, out) -> stub.getCommittedOffsets(request.build(), out),
        response -> answered(questions, response),
        problem -> {
          boolean isNone = problem.is("GROUP_NOT_FOUND");
          questions.forEach(question ->
              question.complete(
                  read -> isNone ? read.applied(Commit.NONE) : read.failed(problem.outcome())));
          again(problem.toString(), this::ask);
        });
  }

  private Recorder.Begun<Commit> question(PartitionId partition) {
    return caller
        .world()
        .recorder()
        .begin(
            caller.client(),
            session,
            call ->
                Commit.begun(
                    call,
                    partition,
                    AssignmentId.nobody(terms.group()),
                    Commit.Kind.READ,
                    Commit.NONE));
  }

  private void answered(
      List<Recorder.Begun<Commit>> questions, GetCommittedOffsetsResponse response) {
    for (int place = 0; place < partitions.size(); place++) {
      CommittedOffset committed = response.getOffsets(place);
      long offset = committed.hasOffset() ? committed.getOffset() : Commit.NONE;
      questions.get(place).complete(read -> read.applied(offset));
    }
    for (int place = 0; place < partitions.size(); place++) {
      PartitionId partition = partitions.get(place);
      CommittedOffset committed = response.getOffsets(place);
      long end = caller.world().acknowledgedEnd(partition);
      if (!committed.hasOffset() || committed.getOffset() < end) {
        String offset = committed.hasOffset() ? String.valueOf(committed.getOffset()) : "nothing";
        again(partition + " is acknowledged up to " + end + ", committed is " + offset, this::ask);
        return;
      }
    }
    done();
  }

  private void done() {
    complete = true;
    member.stop();
  }

  private void again(String problem, Runnable step) {
    lastProblem = problem;
    var _ = caller.process().afterMillis(caller.random().between(1, PAUSE_MILLIS), step);
  }
}
