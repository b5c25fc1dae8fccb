// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.MessageLite;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.v1.CommittedOffset;
import dev.almadia.v1.GetCommittedOffsetsRequest;
import dev.almadia.v1.GetCommittedOffsetsResponse;
import dev.almadia.v1.GetGroupRequest;
import dev.almadia.v1.GetGroupResponse;
import dev.almadia.v1.Group;
import dev.almadia.v1.GroupLag;
import dev.almadia.v1.GroupMember;
import dev.almadia.v1.GroupPartition;
import dev.almadia.v1.TopicPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Groups and their committed offsets page by page. */
class GroupPagingTest {
  private static final int BYTES_MAX = 3_670_016;
  private static final int PARTITIONS = 5_000;

  /** The longest that a client may keep, of characters with three bytes. */
  private static final String NOTE = "\u8a9e".repeat(512);

  /** Longer together than two messages may be; its members alone than one. */
  private static final Group GROUP = group(40);

  private static Group group(int members) {
    Group.Builder group = Group.newBuilder().setGroup("billing");
    for (int i = 0; i < members; i++) {
      GroupMember.Builder member = GroupMember.newBuilder().setMemberId("m/" + (100 + i));
      IntStream.range(0, 1_000).forEach(topic -> member.addTopics("t".repeat(96) + topic));
      group.addMembers(member);
    }
    for (int i = 0; i < PARTITIONS; i++) {
      group.addPartitions(GroupPartition.newBuilder().setSource(source(i)).setNote(NOTE));
    }
    return group.build();
  }

  /** By name and number: ten topics. */
  private static TopicPartition source(int place) {
    return TopicPartition.newBuilder()
        .setTopic("topic-" + place / (PARTITIONS / 10))
        .setPartition(place % (PARTITIONS / 10))
        .build();
  }

  private static GetGroupResponse page(Group group, int size, String token) {
    GroupPaging paging =
        GroupPaging.of(GetGroupRequest.newBuilder().setPageSize(size).setPageToken(token).build());
    return paging.page(paging.part(group), BYTES_MAX);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 7, 1_000, 10_000})
  @Tag("integration")
  void allPagesOfAGroupTogetherAreTheGroupAndEachFitsIntoAMessage(int size) {
    Group group = size == 1 ? GROUP.toBuilder().clearPartitions().build() : GROUP;
    List<GroupMember> members = new ArrayList<>();
    List<GroupPartition> partitions = new ArrayList<>();
    String token = "";
    do {
      GetGroupResponse page = page(group, size, token);
      assertFits(
          page, page.getGroup().getMembersCount() + page.getGroup().getPartitionsCount(), size);
      assertThat(page.getGroup().getGroup()).isEqualTo("billing");
      members.addAll(page.getGroup().getMembersList());
      partitions.addAll(page.getGroup().getPartitionsList());
      token = page.getNextPageToken();
    } while (!token.isEmpty());
    assertThat(members).isEqualTo(group.getMembersList());
    assertThat(partitions).isEqualTo(group.getPartitionsList());
  }

  private static void assertFits(MessageLite page, int items, int size) {
    assertThat(items).isBetween(1, size);
    assertThat(page.getSerializedSize()).isLessThanOrEqualTo(BYTES_MAX);
  }

  @Test
  void withoutAPageSizeAGroupIsToldWhole() {
    assertThat(page(GROUP, 0, "")).isEqualTo(GetGroupResponse.newBuilder().setGroup(GROUP).build());
  }

  @Test
  void aGroupWithoutAnythingIsOnePage() {
    Group empty = Group.newBuilder().setGroup("new").build();
    assertThat(page(empty, 10, ""))
        .isEqualTo(GetGroupResponse.newBuilder().setGroup(empty).build());
  }

  @Test
  void onlyPartitionsOfThePageAreAskedForTheirLag() {
    GetGroupRequest second =
        GetGroupRequest.newBuilder().setPageSize(3).setPageToken("partition/topic-0/41").build();
    GroupPaging.Part part = GroupPaging.of(second).part(GROUP);
    assertThat(part.of(IntStream.range(0, PARTITIONS).boxed().toList()))
        .containsExactly(42, 43, 44);

    GroupPaging.Part told =
        part.with(
            IntStream.range(0, 3)
                .mapToObj(lag -> GroupLag.newBuilder().setRecords(lag).build())
                .toList());
    assertThat(told.group().getPartitionsList())
        .extracting(one -> one.getSource().getPartition() + ":" + one.getLag().getRecords())
        .containsExactly("42:0", "43:1", "44:2");
  }

  @Test
  void whatGoesBetweenTwoPagesShiftsNothing() {
    Group rest = GROUP.toBuilder().clearMembers().removePartitions(2).removePartitions(0).build();
    assertThat(page(rest, 1, "partition/topic-0/2").getGroup().getPartitions(0).getSource())
        .isEqualTo(source(3));
    assertThat(page(GROUP, 1, "member/m/100x").getGroup().getMembers(0).getMemberId())
        .isEqualTo("m/101");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void allPagesOfCommittedOffsetsTogetherAreAll(boolean isNamed) {
    List<CommittedOffset> all =
        IntStream.range(0, PARTITIONS)
            .mapToObj(
                i -> CommittedOffset.newBuilder().setSource(source(i)).setOffset(i).setNote(NOTE))
            .map(CommittedOffset.Builder::build)
            .toList();
    GetCommittedOffsetsRequest.Builder request = GetCommittedOffsetsRequest.newBuilder();
    if (isNamed) {
      all.forEach(one -> request.addSources(one.getSource()));
    }
    assertThat(OffsetPaging.of(request.build()).page(all, BYTES_MAX).getOffsetsList())
        .as("without a size")
        .isEqualTo(all);

    List<CommittedOffset> found = new ArrayList<>();
    do {
      GetCommittedOffsetsResponse page =
          OffsetPaging.of(request.setPageSize(10_000).build()).page(all, BYTES_MAX);
      assertFits(page, page.getOffsetsCount(), 10_000);
      found.addAll(page.getOffsetsList());
      request.setPageToken(page.getNextPageToken());
    } while (!request.getPageToken().isEmpty());
    assertThat(found).isEqualTo(all);
  }

  @Test
  void wrongSizesAndTokensAreRefused() {
    assertThatThrownBy(() -> page(GROUP, 10_001, "")).isInstanceOf(BrokerException.class);
    assertThatThrownBy(() -> page(GROUP, -1, "")).isInstanceOf(BrokerException.class);
    assertThatThrownBy(() -> page(GROUP, 1, "topic-0/1")).isInstanceOf(BrokerException.class);
    GetCommittedOffsetsRequest named =
        GetCommittedOffsetsRequest.newBuilder().addSources(source(0)).setPageToken("2").build();
    assertThatThrownBy(() -> OffsetPaging.of(named)).isInstanceOf(BrokerException.class);
    GetCommittedOffsetsRequest all = named.toBuilder().clearSources().build();
    assertThatThrownBy(() -> OffsetPaging.of(all)).isInstanceOf(BrokerException.class);
  }
}
