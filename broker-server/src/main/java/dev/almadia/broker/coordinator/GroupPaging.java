// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.metadata.core.topics.PageRules;
import dev.almadia.broker.metadata.core.topics.PartitionCursor;
import dev.almadia.broker.transport.grpc.PageBytes;
import dev.almadia.v1.GetGroupRequest;
import dev.almadia.v1.GetGroupResponse;
import dev.almadia.v1.Group;
import dev.almadia.v1.GroupLag;
import dev.almadia.v1.GroupMember;
import dev.almadia.v1.GroupPartition;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Pages a group's description: first members by id, then partitions by topic and number. The token
 * names the previous page's last item, so items may be added or removed between pages.
 */
final class GroupPaging {
  private static final String MEMBER = "member/";
  private static final String PARTITION = "partition/";

  private final int pageSize;

  /** Last member of the page before, empty if there was none; null if all members were told. */
  private final @Nullable String afterMember;

  private final PartitionCursor afterPartition;

  private GroupPaging(int pageSize, @Nullable String afterMember, PartitionCursor afterPartition) {
    this.pageSize = pageSize;
    this.afterMember = afterMember;
    this.afterPartition = afterPartition;
  }

  static GroupPaging of(GetGroupRequest request) {
    PageBytes.checkSize(request.getPageSize());
    String token = request.getPageToken();
    if (token.isEmpty()) {
      return new GroupPaging(request.getPageSize(), "", PartitionCursor.START);
    }
    if (token.startsWith(MEMBER)) {
      String member = token.substring(MEMBER.length());
      return new GroupPaging(request.getPageSize(), member, PartitionCursor.START);
    }
    PartitionCursor cursor =
        token.startsWith(PARTITION)
            ? PartitionCursor.parse(token.substring(PARTITION.length()))
            : null;
    if (cursor == null) {
      throw new BrokerException(PageRules.badToken(token));
    }
    return new GroupPaging(request.getPageSize(), null, cursor);
  }

  /**
   * The candidates for a page, before the byte limit applies.
   *
   * @param group the group with only these members and partitions
   * @param firstPartition position of the first partition among all of the group
   * @param isRest whether this is the last part
   */
  record Part(Group group, int firstPartition, boolean isRest) {
    /** Selects this part from a list with one item for each partition. */
    <T> List<T> of(List<T> all) {
      return all.subList(firstPartition, firstPartition + group.getPartitionsCount());
    }

    Part with(List<GroupLag> lags) {
      Group.Builder told = group.toBuilder();
      for (int i = 0; i < lags.size(); i++) {
        told.getPartitionsBuilder(i).setLag(lags.get(i));
      }
      return new Part(told.build(), firstPartition, isRest);
    }
  }

  /** The part of a group that follows the previous page, limited to the page size. */
  Part part(Group whole) {
    int most = pageSize == 0 ? Integer.MAX_VALUE : pageSize;
    List<GroupMember> members =
        whole.getMembersList().stream()
            .filter(one -> afterMember != null && one.getMemberId().compareTo(afterMember) > 0)
            .toList();
    int first = 0;
    while (first < whole.getPartitionsCount()
        && cursorOf(whole.getPartitions(first)).compareTo(afterPartition) <= 0) {
      first++;
    }
    int membersHere = Math.min(most, members.size());
    int partitionsHere = Math.min(most - membersHere, whole.getPartitionsCount() - first);
    int end = first + partitionsHere;
    Group part =
        whole.toBuilder()
            .clearMembers()
            .addAllMembers(members.subList(0, membersHere))
            .clearPartitions()
            .addAllPartitions(whole.getPartitionsList().subList(first, end))
            .build();
    boolean isRest = membersHere == members.size() && end == whole.getPartitionsCount();
    return new Part(part, first, isRest);
  }

  /** Returns as much of the part as fits on the page. */
  GetGroupResponse page(Part part, int bytesMax) {
    Group group = part.group();
    PageBytes bytes = PageBytes.of(pageSize, bytesMax);
    int members = bytes.count(group.getMembersList(), group.getMembersCount());
    boolean isFull = members < group.getMembersCount();
    int partitions =
        isFull ? 0 : bytes.count(group.getPartitionsList(), group.getPartitionsCount());
    if (part.isRest() && !isFull && partitions == group.getPartitionsCount()) {
      return GetGroupResponse.newBuilder().setGroup(group).build();
    }
    String token =
        partitions > 0
            ? PARTITION + cursorOf(group.getPartitions(partitions - 1)).token()
            : MEMBER + group.getMembers(members - 1).getMemberId();
    return GetGroupResponse.newBuilder()
        .setGroup(
            group.toBuilder()
                .clearMembers()
                .addAllMembers(group.getMembersList().subList(0, members))
                .clearPartitions()
                .addAllPartitions(group.getPartitionsList().subList(0, partitions)))
        .setNextPageToken(token)
        .build();
  }

  private static PartitionCursor cursorOf(GroupPartition partition) {
    return new PartitionCursor(
        partition.getSource().getTopic(), partition.getSource().getPartition());
  }
}
