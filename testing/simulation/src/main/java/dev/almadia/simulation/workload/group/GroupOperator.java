// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.group;

import dev.almadia.history.AssignmentId;
import dev.almadia.history.Commit;
import dev.almadia.history.Outcome;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Recorder;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.simulation.workload.Pace;
import dev.almadia.simulation.workload.WorkloadClient;
import dev.almadia.v1.CommitOffsetsRequest;
import dev.almadia.v1.CommitOffsetsResponse;
import dev.almadia.v1.CommittedOffset;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.GetCommittedOffsetsRequest;
import dev.almadia.v1.GetCommittedOffsetsResponse;
import dev.almadia.v1.GetGroupRequest;
import dev.almadia.v1.GetGroupResponse;
import dev.almadia.v1.GroupMember;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.Latest;
import dev.almadia.v1.PartitionOffset;
import dev.almadia.v1.PauseGroupRequest;
import dev.almadia.v1.PauseGroupResponse;
import dev.almadia.v1.Position;
import dev.almadia.v1.RemoveMemberRequest;
import dev.almadia.v1.RemoveMemberResponse;
import dev.almadia.v1.ResetOffsetsRequest;
import dev.almadia.v1.ResetOffsetsResponse;
import dev.almadia.v1.ResumeGroupRequest;
import dev.almadia.v1.ResumeGroupResponse;
import dev.almadia.v1.TopicPartition;
import io.grpc.stub.StreamObserver;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Administers running consumer groups: reads committed offsets, pauses groups, removes members and,
 * where the group allows it, resets offsets.
 */
public final class GroupOperator implements WorkloadClient {
  private static final long PAUSE_MILLIS = 700;
  private static final long DEADLINE_MILLIS = 5_000;
  private static final long GROUP_PAUSE_MILLIS_MAX = 4_000;

  private final Caller caller;
  private final List<GroupTerms> groups;
  private final Pace pace;
  private final long session;

  /** Where something is committed: only from there can an offset be shifted. */
  private final Set<String> committed = new HashSet<>();

  private int underWay;

  public GroupOperator(Caller caller, List<GroupTerms> groups) {
    this.caller = caller;
    this.groups = List.copyOf(groups);
    this.pace = new Pace(caller, PAUSE_MILLIS, this::step);
    this.session = caller.world().newSession();
  }

  @Override
  public void start() {
    pace.start();
  }

  @Override
  public void stop() {
    // Each call has a deadline.
  }

  @Override
  public boolean isIdle() {
    return underWay == 0;
  }

  private void step() {
    SimRandom random = caller.random();
    GroupTerms terms = random.pick(groups);
    KnownTopic topic = caller.world().topics().pick(random);
    if (topic == null || !terms.reads(topic)) {
      return;
    }
    PartitionId partition = topic.partition(random.below(topic.partitions()));
    switch (random.below(12)) {
      case 0 -> pause(terms);
      case 1 -> resume(terms);
      case 2 -> removeSomebody(terms);
      case 3 -> {
        if (terms.isReset()) {
          commit(terms, partition);
        }
      }
      // A reset is the quickest way in which a member loses a partition without knowing it.
      case 4, 5, 6 -> {
        if (terms.isReset()) {
          reset(terms, partition);
        } else {
          ask(terms, partition);
        }
      }
      default -> ask(terms, partition);
    }
  }

  private <R> void call(
      String method,
      BiConsumer<GroupServiceGrpc.GroupServiceStub, StreamObserver<R>> invoke,
      Consumer<R> got,
      Consumer<CallError> failed) {
    underWay++;
    caller.<GroupServiceGrpc.GroupServiceStub, R>call(
        new Caller.Ask(method, caller.broker(), DEADLINE_MILLIS, false),
        GroupServiceGrpc::newStub,
        invoke,
        response -> {
          underWay--;
          caller.world().counts().addRead("group", true);
          got.accept(response);
        },
        problem -> {
          underWay--;
          caller.world().counts().addRead("group", false);
          failed.accept(problem);
        });
  }

  private Recorder.Begun<Commit> begin(
      GroupTerms terms, PartitionId partition, Commit.Kind kind, long offset) {
    return caller
        .world()
        .recorder()
        .begin(
            caller.client(),
            session,
            call ->
                Commit.begun(call, partition, AssignmentId.nobody(terms.group()), kind, offset));
  }

  private static TopicPartition source(PartitionId partition) {
    return TopicPartition.newBuilder()
        .setTopic(partition.topic())
        .setPartition(partition.partition())
        .build();
  }

  private void ask(GroupTerms terms, PartitionId partition) {
    Recorder.Begun<Commit> begun = begin(terms, partition, Commit.Kind.READ, Commit.NONE);
    GetCommittedOffsetsRequest request =
        GetCommittedOffsetsRequest.newBuilder()
            .setGroup(terms.group())
            .addSources(source(partition))
            .build();
    this.<GetCommittedOffsetsResponse>call(
        "GetCommittedOffsets",
        (stub, out) -> stub.getCommittedOffsets(request, out),
        response -> {
          if (response.getOffsets(0).hasOffset()) {
            committed.add(key(terms, partition));
          }
          end(begun, response.getOffsets(0));
        },
        problem -> {
          if (problem.is("GROUP_NOT_FOUND")) {
            begun.complete(commit -> commit.applied(Commit.NONE));
          } else {
            end(begun, problem);
          }
        });
  }

  private static String key(GroupTerms terms, PartitionId partition) {
    return terms.group() + " " + partition;
  }

  /** Accepted only while nobody has the partition. */
  private void commit(GroupTerms terms, PartitionId partition) {
    long end = caller.world().acknowledgedEnd(partition);
    long offset = caller.random().between(0L, end);
    Recorder.Begun<Commit> begun = begin(terms, partition, Commit.Kind.COMMIT, offset);
    CommitOffsetsRequest request =
        CommitOffsetsRequest.newBuilder()
            .setGroup(terms.group())
            .addOffsets(PartitionOffset.newBuilder().setSource(source(partition)).setOffset(offset))
            .build();
    this.<CommitOffsetsResponse>call(
        "CommitOffsets",
        (stub, out) -> stub.commitOffsets(request, out),
        response -> end(begun, response.getResults(0)),
        problem -> end(begun, problem));
  }

  private void end(Recorder.Begun<Commit> begun, CommittedOffset result) {
    if (result.hasFailure()) {
      end(begun, CallError.ofPart(result.getFailure()));
    } else {
      long offset = result.hasOffset() ? result.getOffset() : Commit.NONE;
      begun.complete(commit -> commit.applied(offset));
    }
  }

  private static void end(Recorder.Begun<Commit> begun, CallError problem) {
    begun.complete(commit -> commit.failed(problem.outcome()));
  }

  private void reset(GroupTerms terms, PartitionId partition) {
    Recorder.Begun<Commit> begun = begin(terms, partition, Commit.Kind.RESET, Commit.NONE);
    ResetOffsetsRequest.Builder request =
        ResetOffsetsRequest.newBuilder()
            .setGroup(terms.group())
            .addTopics(partition.topic())
            .addPartitions(partition.partition());
    switch (caller.random().below(committed.contains(key(terms, partition)) ? 4 : 2)) {
      case 0 ->
          request.setPosition(Position.newBuilder().setEarliest(Earliest.getDefaultInstance()));
      case 1 -> request.setPosition(Position.newBuilder().setLatest(Latest.getDefaultInstance()));
      default -> request.setShift(caller.random().between(-50, 50));
    }
    this.<ResetOffsetsResponse>call(
        "ResetOffsets",
        (stub, out) -> stub.resetOffsets(request.build(), out),
        response -> {
          caller.world().counts().add("reset", Outcome.APPLIED);
          long offset = response.getChanges(0).getToOffset();
          begun.complete(commit -> commit.applied(offset));
        },
        problem -> {
          caller.world().counts().add("reset", problem.outcome());
          end(begun, problem);
        });
  }

  private void pause(GroupTerms terms) {
    PauseGroupRequest request =
        PauseGroupRequest.newBuilder()
            .setGroup(terms.group())
            .setDurationMs(caller.random().between(0L, GROUP_PAUSE_MILLIS_MAX))
            .build();
    this.<PauseGroupResponse>call(
        "PauseGroup", (stub, out) -> stub.pauseGroup(request, out), done -> {}, problem -> {});
    var _ =
        caller
            .process()
            .afterMillis(
                caller.random().between(1, GROUP_PAUSE_MILLIS_MAX),
                () -> {
                  if (!caller.world().isStopping()) {
                    resume(terms);
                  }
                });
  }

  private void resume(GroupTerms terms) {
    ResumeGroupRequest request = ResumeGroupRequest.newBuilder().setGroup(terms.group()).build();
    this.<ResumeGroupResponse>call(
        "ResumeGroup", (stub, out) -> stub.resumeGroup(request, out), done -> {}, problem -> {});
  }

  private void removeSomebody(GroupTerms terms) {
    GetGroupRequest request = GetGroupRequest.newBuilder().setGroup(terms.group()).build();
    this.<GetGroupResponse>call(
        "GetGroup",
        (stub, out) -> stub.getGroup(request, out),
        response -> remove(terms, response.getGroup().getMembersList()),
        problem -> {});
  }

  private void remove(GroupTerms terms, List<GroupMember> members) {
    @Nullable GroupMember member = members.isEmpty() ? null : caller.random().pick(members);
    if (member != null && !caller.world().isStopping()) {
      RemoveMemberRequest request =
          RemoveMemberRequest.newBuilder()
              .setGroup(terms.group())
              .setMemberId(member.getMemberId())
              .build();
      this.<RemoveMemberResponse>call(
          "RemoveMember",
          (stub, out) -> stub.removeMember(request, out),
          done -> {},
          problem -> {});
    }
  }
}
