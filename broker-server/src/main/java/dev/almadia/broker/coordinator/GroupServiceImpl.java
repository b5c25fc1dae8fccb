// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.broker.metadata.core.topics.PageRules;
import dev.almadia.broker.metadata.core.topics.Ranking;
import dev.almadia.broker.metadata.core.topics.RedriveGroups;
import dev.almadia.broker.partition.read.PositionLookup;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.TopicLookup;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.GrpcServers;
import dev.almadia.broker.transport.grpc.PageBytes;
import dev.almadia.internal.v1.DropGroup;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.internal.v1.PauseDeliveries;
import dev.almadia.internal.v1.ReadGroupsRequest;
import dev.almadia.internal.v1.ReadGroupsResponse;
import dev.almadia.internal.v1.RemoveGroupMember;
import dev.almadia.v1.CommitOffsetsRequest;
import dev.almadia.v1.CommitOffsetsResponse;
import dev.almadia.v1.DeleteGroupRequest;
import dev.almadia.v1.DeleteGroupResponse;
import dev.almadia.v1.DeleteOffsetsRequest;
import dev.almadia.v1.DeleteOffsetsResponse;
import dev.almadia.v1.GetCommittedOffsetsRequest;
import dev.almadia.v1.GetCommittedOffsetsResponse;
import dev.almadia.v1.GetGroupRequest;
import dev.almadia.v1.GetGroupResponse;
import dev.almadia.v1.Group;
import dev.almadia.v1.GroupPartition;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.GroupSummary;
import dev.almadia.v1.LagSummary;
import dev.almadia.v1.ListGroupsRequest;
import dev.almadia.v1.ListGroupsResponse;
import dev.almadia.v1.PauseGroupRequest;
import dev.almadia.v1.PauseGroupResponse;
import dev.almadia.v1.RemoveMemberRequest;
import dev.almadia.v1.RemoveMemberResponse;
import dev.almadia.v1.ResetOffsetsRequest;
import dev.almadia.v1.ResetOffsetsResponse;
import dev.almadia.v1.ResumeGroupRequest;
import dev.almadia.v1.ResumeGroupResponse;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Implements GroupService: the operations on consumer groups that need no session. Any broker
 * answers by asking coordinators and partition leaders. Any thread; nothing blocks.
 */
public final class GroupServiceImpl extends GroupServiceGrpc.GroupServiceImplBase {
  private static final Map<String, Comparator<GroupSummary>> COLUMNS =
      Map.of(
          "name",
          Comparator.comparing(GroupSummary::getGroup),
          "members",
          Comparator.comparingInt(GroupSummary::getMembers),
          "partitions",
          Comparator.comparingInt(GroupSummary::getPartitions),
          "lag_records",
          Comparator.comparingLong(group -> group.getLag().getRecords()),
          "lag_time",
          Comparator.comparingLong(group -> group.getLag().getTimeMs()));

  private static final int MEMBER_ID_CHARS_MAX = 200;

  private final BrokerContext broker;
  private final GroupCalls calls;
  private final PositionLookup offsetLookup;
  private final GroupLags lags;

  public GroupServiceImpl(BrokerContext broker, GroupCalls calls, PositionLookup offsetLookup) {
    this.broker = broker;
    this.calls = calls;
    this.offsetLookup = offsetLookup;
    this.lags = new GroupLags(offsetLookup);
  }

  /** The groups as the current caller sees them. Must be called on the handler's thread. */
  private CheckedGroupCalls groups() {
    Caller caller = CallContext.current().caller();
    return new CheckedGroupCalls(calls, broker.access().visibleTo(caller), caller.principal());
  }

  private OffsetCommits commits() {
    return new OffsetCommits(broker, groups(), offsetLookup);
  }

  @Override
  public void listGroups(ListGroupsRequest request, StreamObserver<ListGroupsResponse> out) {
    int size = request.getPageSize();
    PageBytes.checkSize(size);
    if (!request.getPageToken().isEmpty() && !GroupNames.isValid(request.getPageToken())) {
      throw new BrokerException(PageRules.badToken(request.getPageToken()));
    }
    if (request.getFilter().length() > GroupNames.BYTES_MAX) {
      throw refused(
          "filter", request.getFilter(), "must be at most " + GroupNames.BYTES_MAX + " characters");
    }
    CallContext call = CallContext.current();
    CheckedGroupCalls groups = groups();
    CompletableFuture<Long> topicId =
        request.getTopic().isEmpty()
            ? CompletableFuture.completedFuture(0L)
            : new TopicLookup(broker).find(request.getTopic(), call).thenApply(TopicImage::topicId);
    int pageSize = size == 0 ? PageRules.SIZE_DEFAULT : size;
    Answers.sendWhenDone(
        out,
        topicId.thenCompose(id -> {
          var listing =
              ReadGroupsRequest.newBuilder().setTopicId(id).setFilter(request.getFilter());
          return request.getOrderBy().isEmpty()
              ? groups
                  .readFirst(
                      listing.setAfter(request.getPageToken()).build(), pageSize, call.deadline())
                  .thenApply(first -> page(request, first, pageSize))
              : groups
                  .readAll(listing.build(), call.deadline())
                  .thenApply(all -> ranked(request, all));
        }));
  }

  private static BrokerException refused(String field, String value, String rule) {
    return new BrokerException(Errors.invalid(field, value, rule));
  }

  /** The token is the name of the last group of the page before. */
  private ListGroupsResponse page(
      ListGroupsRequest request, CheckedGroupCalls.Listing all, int size) {
    ListGroupsResponse.Builder page = ListGroupsResponse.newBuilder();
    PageBytes bytes = new PageBytes(GrpcServers.SEND_BYTES_MAX);
    for (GroupRecord group : all.groups().tailMap(request.getPageToken(), false).values()) {
      if (!group.getGroup().contains(request.getFilter())) {
        continue;
      }
      GroupSummary summary =
          summary(group, request.getIncludeLag() ? all.lags().get(group.getGroup()) : null);
      if (page.getGroupsCount() == size || !bytes.fits(summary)) {
        return page.setNextPageToken(page.getGroups(page.getGroupsCount() - 1).getGroup()).build();
      }
      page.addGroups(summary);
    }
    return page.build();
  }

  private GroupSummary summary(GroupRecord group, @Nullable LagSummary lag) {
    GroupSummary summary =
        GroupDescriptions.summary(
            group, calls.coordinatorOf(group.getGroup()), broker.wallMillis());
    if (RedriveGroups.ownerOf(group.getGroup(), broker.image()).isPresent()) {
      // The coordinator reports an unknown lag for a group that has long been idle.
      GroupSummary.Builder own = summary.toBuilder().setIsOfQueue(true);
      return (lag == null ? own : own.setLag(LagSummary.getDefaultInstance())).build();
    }
    return lag == null ? summary : summary.toBuilder().setLag(lag).build();
  }

  private ListGroupsResponse ranked(ListGroupsRequest request, CheckedGroupCalls.Listing all) {
    Ranking<GroupSummary> ranking =
        Ranking.of(request.getOrderBy(), COLUMNS, request.getPageToken(), request.getPageSize())
            .value();
    List<GroupSummary> groups =
        all.groups().values().stream()
            .filter(group -> group.getGroup().contains(request.getFilter()))
            .map(group -> summary(group, all.lags().get(group.getGroup())))
            .toList();
    List<GroupSummary> wanted = ranking.page(groups);
    List<GroupSummary> page =
        wanted.subList(0, new PageBytes(GrpcServers.SEND_BYTES_MAX).count(wanted, wanted.size()));
    return ListGroupsResponse.newBuilder()
        .addAllGroups(page)
        .setNextPageToken(ranking.nextToken(page.size(), groups.size()))
        .setTotalGroups(groups.size())
        .setTotalMembers(groups.stream().mapToInt(GroupSummary::getMembers).sum())
        .setTotalLagRecords(groups.stream().mapToLong(group -> group.getLag().getRecords()).sum())
        .build();
  }

  @Override
  public void getGroup(GetGroupRequest request, StreamObserver<GetGroupResponse> out) {
    CheckedGroupCalls.checkName("group", request.getGroup());
    GroupPaging paging = GroupPaging.of(request);
    CheckedGroupCalls groups = groups();
    Context call = Context.current();
    Answers.sendWhenDone(
        out,
        groups
            .read(request.getGroup(), call.getDeadline())
            .thenCompose(read ->
                GroupDescriptions.imageFor(read.getGroups(0), broker, call)
                    .thenApply(image -> withKafkaMembers(read)))
            .thenApply(groups::withVisibleTopics)
            .thenCompose(read -> described(read, request.getIncludeLag(), paging, call))
            .thenApply(part -> paging.page(part, GrpcServers.SEND_BYTES_MAX))
            .thenApply(page -> request.getPageSize() == 0 ? fitting(page) : page));
  }

  /**
   * Drops the notes from an oversized response; {@code GetCommittedOffsets} still returns them.
   * Most clients refuse messages above 4 MiB, and a client without paging gets a single response.
   */
  private GetGroupResponse fitting(GetGroupResponse answer) {
    if (answer.getSerializedSize() <= GrpcServers.SEND_BYTES_MAX) {
      return answer;
    }
    GetGroupResponse.Builder smaller = answer.toBuilder();
    smaller.getGroupBuilder().getPartitionsBuilderList().forEach(GroupPartition.Builder::clearNote);
    return smaller.build();
  }

  private ReadGroupsResponse withKafkaMembers(ReadGroupsResponse read) {
    return read.toBuilder()
        .setGroups(0, KafkaDescriptions.asSessions(read.getGroups(0), broker.image()))
        .build();
  }

  private CompletableFuture<GroupPaging.Part> described(
      ReadGroupsResponse read, boolean includeLag, GroupPaging paging, Context call) {
    GroupRecord record = read.getGroups(0);
    MetadataImage image = broker.image();
    List<PartitionRecord> partitions = GroupDescriptions.partitionsOf(record, image);
    Group group =
        GroupDescriptions.group(record, partitions, read, broker.wallMillis()).toBuilder()
            .setCoordinatorBrokerId(calls.coordinatorOf(record.getGroup()))
            .build();
    GroupPaging.Part part = paging.part(group);
    return includeLag
        ? lags.of(GroupLags.readsOf(record, part.of(partitions)), image, call).thenApply(part::with)
        : CompletableFuture.completedFuture(part);
  }

  @Override
  public void commitOffsets(
      CommitOffsetsRequest request, StreamObserver<CommitOffsetsResponse> out) {
    Answers.sendWhenDone(out, commits().commit(request, Context.current()));
  }

  @Override
  public void getCommittedOffsets(
      GetCommittedOffsetsRequest request, StreamObserver<GetCommittedOffsetsResponse> out) {
    Answers.sendWhenDone(out, commits().get(request, Context.current()));
  }

  @Override
  public void resetOffsets(ResetOffsetsRequest request, StreamObserver<ResetOffsetsResponse> out) {
    Answers.sendWhenDone(
        out, new OffsetResets(broker, groups(), offsetLookup).reset(request, Context.current()));
  }

  @Override
  public void pauseGroup(PauseGroupRequest request, StreamObserver<PauseGroupResponse> out) {
    long duration = request.getDurationMs();
    if (duration < 0) {
      throw refused("duration_ms", String.valueOf(duration), "must not be negative");
    }
    long now = broker.wallMillis();
    boolean isForEver = duration == 0 || duration > Long.MAX_VALUE - now;
    Answers.sendWhenDone(
        out,
        change(pause(request.getGroup(), isForEver ? Long.MAX_VALUE : now + duration))
            .thenApply(done -> PauseGroupResponse.getDefaultInstance()));
  }

  @Override
  public void resumeGroup(ResumeGroupRequest request, StreamObserver<ResumeGroupResponse> out) {
    Answers.sendWhenDone(
        out,
        change(pause(request.getGroup(), 0))
            .thenApply(done -> ResumeGroupResponse.getDefaultInstance()));
  }

  private static GroupCommand.Builder pause(String group, long untilMs) {
    return GroupCommand.newBuilder()
        .setGroup(group)
        .setPause(PauseDeliveries.newBuilder().setUntilMs(untilMs));
  }

  @Override
  public void removeMember(RemoveMemberRequest request, StreamObserver<RemoveMemberResponse> out) {
    String member = request.getMemberId();
    if (member.isEmpty() || member.length() > MEMBER_ID_CHARS_MAX) {
      throw refused("member_id", member, "must be 1 to " + MEMBER_ID_CHARS_MAX + " characters");
    }
    Answers.sendWhenDone(
        out,
        change(
                GroupCommand.newBuilder()
                    .setGroup(request.getGroup())
                    .setRemove(
                        RemoveGroupMember.newBuilder().setMemberId(member).setCause("removed")))
            .thenApply(done -> RemoveMemberResponse.getDefaultInstance()));
  }

  @Override
  public void deleteOffsets(
      DeleteOffsetsRequest request, StreamObserver<DeleteOffsetsResponse> out) {
    Answers.sendWhenDone(
        out, new OffsetDeletes(broker, groups()).delete(request, CallContext.current()));
  }

  @Override
  public void deleteGroup(DeleteGroupRequest request, StreamObserver<DeleteGroupResponse> out) {
    RedriveGroups.checkOrdinary(request.getGroup(), broker.image()).require();
    Answers.sendWhenDone(
        out,
        change(
                GroupCommand.newBuilder()
                    .setGroup(request.getGroup())
                    .setDrop(DropGroup.getDefaultInstance()))
            .thenApply(done -> DeleteGroupResponse.getDefaultInstance()));
  }

  private CompletableFuture<?> change(GroupCommand.Builder command) {
    CheckedGroupCalls.checkName("group", command.getGroup());
    return groups().change(command.build(), Context.current().getDeadline());
  }
}
