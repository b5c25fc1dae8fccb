// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.testing;

import com.google.protobuf.Message;
import dev.almadia.v1.DeleteGroupRequest;
import dev.almadia.v1.DeleteGroupResponse;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.GetGroupRequest;
import dev.almadia.v1.GetGroupResponse;
import dev.almadia.v1.Group;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.GroupSummary;
import dev.almadia.v1.ListGroupsRequest;
import dev.almadia.v1.ListGroupsResponse;
import dev.almadia.v1.OffsetChange;
import dev.almadia.v1.PauseGroupRequest;
import dev.almadia.v1.PauseGroupResponse;
import dev.almadia.v1.RemoveMemberRequest;
import dev.almadia.v1.RemoveMemberResponse;
import dev.almadia.v1.ResetOffsetsRequest;
import dev.almadia.v1.ResetOffsetsResponse;
import dev.almadia.v1.ResumeGroupRequest;
import dev.almadia.v1.ResumeGroupResponse;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A GroupService that answers from fields set by the test, and records its requests. */
public final class FakeGroups extends GroupServiceGrpc.GroupServiceImplBase {
  public final Map<String, Group> groups = new TreeMap<>();
  public final List<OffsetChange> changes = new ArrayList<>();
  public final List<Message> orders = Collections.synchronizedList(new ArrayList<>());

  @Override
  public void listGroups(ListGroupsRequest request, StreamObserver<ListGroupsResponse> out) {
    ListGroupsResponse.Builder page = ListGroupsResponse.newBuilder();
    groups.values().stream()
        .filter(group -> group.getGroup().contains(request.getFilter()))
        .forEach(group ->
            page.addGroups(
                GroupSummary.newBuilder()
                    .setGroup(group.getGroup())
                    .setState(group.getState())
                    .setKafkaProtocolType(group.getKafkaProtocolType())
                    .setMembers(group.getMembersCount())
                    .setPartitions(group.getPartitionsCount())
                    .setCoordinatorBrokerId(group.getCoordinatorBrokerId())));
    FakeCluster.answer(out, page.build());
  }

  @Override
  public void getGroup(GetGroupRequest request, StreamObserver<GetGroupResponse> out) {
    Group group = groups.get(request.getGroup());
    if (group == null) {
      out.onError(
          FakeCluster.error(
              ErrorReason.ERROR_REASON_GROUP_NOT_FOUND,
              "there is no group '" + request.getGroup() + "'",
              Map.of("group", request.getGroup(), "did_you_mean", "billing")));
      return;
    }
    FakeCluster.answer(out, GetGroupResponse.newBuilder().setGroup(group).build());
  }

  /** An earlier try of each reset was carried out, and its answer lost. */
  public boolean isDoneBefore;

  @Override
  public void resetOffsets(ResetOffsetsRequest request, StreamObserver<ResetOffsetsResponse> out) {
    orders.add(request);
    ResetOffsetsResponse.Builder answer = ResetOffsetsResponse.newBuilder();
    FakeCluster.answer(
        out,
        isDoneBefore && !request.getValidateOnly()
            ? answer.setDoneBefore(true).build()
            : answer.addAllChanges(changes).build());
  }

  @Override
  public void pauseGroup(PauseGroupRequest request, StreamObserver<PauseGroupResponse> out) {
    orders.add(request);
    FakeCluster.answer(out, PauseGroupResponse.getDefaultInstance());
  }

  @Override
  public void resumeGroup(ResumeGroupRequest request, StreamObserver<ResumeGroupResponse> out) {
    orders.add(request);
    FakeCluster.answer(out, ResumeGroupResponse.getDefaultInstance());
  }

  @Override
  public void removeMember(RemoveMemberRequest request, StreamObserver<RemoveMemberResponse> out) {
    orders.add(request);
    FakeCluster.answer(out, RemoveMemberResponse.getDefaultInstance());
  }

  @Override
  public void deleteGroup(DeleteGroupRequest request, StreamObserver<DeleteGroupResponse> out) {
    orders.add(request);
    FakeCluster.answer(out, DeleteGroupResponse.getDefaultInstance());
  }
}
