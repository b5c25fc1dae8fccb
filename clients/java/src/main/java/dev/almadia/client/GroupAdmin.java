// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.CommitOffsetsRequest;
import dev.almadia.v1.CommittedOffset;
import dev.almadia.v1.DeleteGroupRequest;
import dev.almadia.v1.DeleteOffsetsRequest;
import dev.almadia.v1.GetCommittedOffsetsRequest;
import dev.almadia.v1.GetCommittedOffsetsResponse;
import dev.almadia.v1.GetGroupRequest;
import dev.almadia.v1.GetGroupResponse;
import dev.almadia.v1.Group;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.GroupSummary;
import dev.almadia.v1.ListGroupsRequest;
import dev.almadia.v1.ListGroupsResponse;
import dev.almadia.v1.OffsetChange;
import dev.almadia.v1.PartitionOffset;
import dev.almadia.v1.PauseGroupRequest;
import dev.almadia.v1.RemoveMemberRequest;
import dev.almadia.v1.ResetOffsetsRequest;
import dev.almadia.v1.ResetOffsetsResponse;
import dev.almadia.v1.ResumeGroupRequest;
import dev.almadia.v1.TopicPartition;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.Collection;
import java.util.List;

/**
 * Administers consumer groups; see {@link Admin#groups}. Thread-safe. Each call blocks for at most
 * the client's timeout, and throws {@link AlmadiaException} on failure.
 */
public final class GroupAdmin {
  private static final int PAGE_SIZE = 1_000;
  private static final Duration ATTEMPT = Duration.ofSeconds(5);

  private final UnaryCalls calls;
  private final Duration timeout;

  GroupAdmin(UnaryCalls calls, Duration timeout) {
    this.calls = calls;
    this.timeout = timeout;
  }

  private <Q, R> R read(MethodDescriptor<Q, R> method, Q request) {
    return calls.read(method, request, timeout, ATTEMPT);
  }

  /**
   * Lists the groups whose name contains the filter (empty: all), sorted by name. Reads all pages.
   */
  public List<GroupSummary> list(String filter) {
    return list(filter, false);
  }

  List<GroupSummary> list(String filter, boolean includeLag) {
    return list(ListGroupsRequest.newBuilder().setFilter(filter).setIncludeLag(includeLag));
  }

  /** Lists the groups that have a committed offset or an owner in a topic, sorted by name. */
  public List<GroupSummary> reading(String topic) {
    return list(ListGroupsRequest.newBuilder().setTopic(topic));
  }

  private List<GroupSummary> list(ListGroupsRequest.Builder request) {
    request.setPageSize(PAGE_SIZE);
    return Pages.readAll(
        token -> read(GroupServiceGrpc.getListGroupsMethod(), request.setPageToken(token).build()),
        ListGroupsResponse::getGroupsList,
        ListGroupsResponse::getNextPageToken);
  }

  /**
   * Describes a group. Reads all pages.
   *
   * @param includeLag whether to include each partition's lag
   */
  public Group get(String group, boolean includeLag) {
    GetGroupRequest request =
        GetGroupRequest.newBuilder()
            .setGroup(group)
            .setIncludeLag(includeLag)
            .setPageSize(PAGE_SIZE)
            .build();
    GetGroupResponse page = read(GroupServiceGrpc.getGetGroupMethod(), request);
    Group.Builder whole = page.getGroup().toBuilder();
    while (!page.getNextPageToken().isEmpty()) {
      GetGroupRequest next = request.toBuilder().setPageToken(page.getNextPageToken()).build();
      page = read(GroupServiceGrpc.getGetGroupMethod(), next);
      whole
          .addAllMembers(page.getGroup().getMembersList())
          .addAllPartitions(page.getGroup().getPartitionsList());
    }
    return whole.build();
  }

  /**
   * Returns the committed offsets of these partitions, in the given order. If none are given,
   * returns all of them, sorted by topic. Reads all pages.
   */
  public List<CommittedOffset> committed(String group, Collection<TopicPartition> partitions) {
    GetCommittedOffsetsRequest.Builder request =
        GetCommittedOffsetsRequest.newBuilder()
            .setGroup(group)
            .addAllSources(partitions)
            .setPageSize(PAGE_SIZE);
    return Pages.readAll(
        token ->
            read(
                GroupServiceGrpc.getGetCommittedOffsetsMethod(),
                request.setPageToken(token).build()),
        GetCommittedOffsetsResponse::getOffsetsList,
        GetCommittedOffsetsResponse::getNextPageToken);
  }

  /**
   * Commits offsets of partitions that no member owns.
   *
   * @return one result per offset, in order; each may hold a failure
   */
  public List<CommittedOffset> commit(String group, Collection<PartitionOffset> offsets) {
    CommitOffsetsRequest request =
        CommitOffsetsRequest.newBuilder().setGroup(group).addAllOffsets(offsets).build();
    return calls
        .write(GroupServiceGrpc.getCommitOffsetsMethod(), request, timeout)
        .getResultsList();
  }

  /**
   * Resets offsets, and returns only the changes. {@link #reset} also returns {@code done_before}.
   */
  public List<OffsetChange> resetOffsets(ResetOffsetsRequest request) {
    return reset(request).getChangesList();
  }

  /**
   * Sets committed offsets, even while the group is running. The call is retried after a lost
   * response, and takes effect only once.
   *
   * @param request {@code validate_only} only reports the changes; a missing {@code request_id} is
   *     generated
   * @return the changes; {@code done_before} is set if an earlier attempt's response was lost
   * @throws AlmadiaException on failure, with the outcome
   */
  public ResetOffsetsResponse reset(ResetOffsetsRequest request) {
    var method = GroupServiceGrpc.getResetOffsetsMethod();
    if (request.getValidateOnly()) {
      return read(method, request);
    }
    String id =
        request.getRequestId().isEmpty() ? ProducerContext.randomName() : request.getRequestId();
    return calls.writeOnce(method, request.toBuilder().setRequestId(id).build(), timeout, ATTEMPT);
  }

  /**
   * Stops all deliveries of a group.
   *
   * @param duration for how long; zero until it is resumed
   */
  public void pause(String group, Duration duration) {
    PauseGroupRequest request =
        PauseGroupRequest.newBuilder().setGroup(group).setDurationMs(duration.toMillis()).build();
    var unused = calls.write(GroupServiceGrpc.getPauseGroupMethod(), request, timeout);
  }

  /** Resumes the deliveries of a paused group. */
  public void resume(String group) {
    ResumeGroupRequest request = ResumeGroupRequest.newBuilder().setGroup(group).build();
    var unused = calls.write(GroupServiceGrpc.getResumeGroupMethod(), request, timeout);
  }

  /** Removes a member from a group. Its consumer fails with MEMBER_FENCED. */
  public void removeMember(String group, String memberId) {
    RemoveMemberRequest request =
        RemoveMemberRequest.newBuilder().setGroup(group).setMemberId(memberId).build();
    var unused = calls.write(GroupServiceGrpc.getRemoveMemberMethod(), request, timeout);
  }

  /** Deletes a group that has no members, with its committed offsets. */
  public void delete(String group) {
    DeleteGroupRequest request = DeleteGroupRequest.newBuilder().setGroup(group).build();
    var unused = calls.write(GroupServiceGrpc.getDeleteGroupMethod(), request, timeout);
  }

  /**
   * Removes a group's committed offsets in one topic that none of its members reads.
   *
   * @param validateOnly only check, and change nothing
   * @return the number of partitions that had an offset
   */
  public int deleteOffsets(String group, String topic, boolean validateOnly) {
    DeleteOffsetsRequest request =
        DeleteOffsetsRequest.newBuilder()
            .setGroup(group)
            .setTopic(topic)
            .setValidateOnly(validateOnly)
            .build();
    return calls.write(GroupServiceGrpc.getDeleteOffsetsMethod(), request, timeout).getPartitions();
  }
}
