// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.groups;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Timestamps;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.FakeCluster;
import dev.almadia.cli.testing.FakeGroups;
import dev.almadia.v1.DeleteGroupRequest;
import dev.almadia.v1.Group;
import dev.almadia.v1.GroupLag;
import dev.almadia.v1.GroupMember;
import dev.almadia.v1.GroupPartition;
import dev.almadia.v1.GroupState;
import dev.almadia.v1.MemberState;
import dev.almadia.v1.OffsetChange;
import dev.almadia.v1.PauseGroupRequest;
import dev.almadia.v1.RemoveMemberRequest;
import dev.almadia.v1.ResetOffsetsRequest;
import dev.almadia.v1.TopicPartition;
import dev.almadia.v1.WaitReason;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Checks tables, requests and exit codes of the {@code groups} commands. */
class GroupsCommandTest {
  private FakeCluster cluster;
  private FakeGroups groups;
  private Cli cli;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster();
    groups = cluster.groups;
    cli = new Cli(cluster);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private static GroupPartition partition(String topic, int number, long committed, long end) {
    return GroupPartition.newBuilder()
        .setSource(TopicPartition.newBuilder().setTopic(topic).setPartition(number))
        .setCommittedOffset(committed)
        .setMemberId("m" + number % 2)
        .setReason(
            committed == end
                ? WaitReason.WAIT_REASON_CAUGHT_UP
                : WaitReason.WAIT_REASON_UNSPECIFIED)
        .setLag(
            GroupLag.newBuilder()
                .setHighWatermark(end)
                .setRecords(end - committed)
                .setBytes((end - committed) * 1_024)
                .setTimeMs((end - committed) * 1_000))
        .build();
  }

  private static GroupMember member(String id, MemberState state) {
    return GroupMember.newBuilder()
        .setMemberId(id)
        .setMemberName("host-1")
        .setState(state)
        .setBrokerId(2)
        .addTopics("orders")
        .setPartitions(2)
        .setJoinTime(Timestamps.fromMillis(1_764_000_000_000L))
        .build();
  }

  private Group.Builder billing() {
    return Group.newBuilder()
        .setGroup("billing")
        .setState(GroupState.GROUP_STATE_STABLE)
        .setCoordinatorBrokerId(3)
        .setCreateTime(Timestamps.fromMillis(1_764_000_000_000L))
        .addMembers(member("m0", MemberState.MEMBER_STATE_CONNECTED))
        .addMembers(member("m1", MemberState.MEMBER_STATE_STALLED));
  }

  @Test
  void groupsAreListedWithStateAndSize() {
    groups.groups.put("billing", billing().addPartitions(partition("orders", 0, 1, 2)).build());
    assertThat(cli.run("groups list").succeeds().out())
        .isEqualTo(
            """
            GROUP    STATE   MEMBERS  PARTITIONS  COORDINATOR
            billing  stable        2           1            3
            """);
    assertThat(cli.run("groups list -o json").succeeds().out()).contains("GROUP_STATE_STABLE");
  }

  @Test
  void aGroupOfKafkaClientsIsMarked() {
    groups.groups.put("billing", billing().setKafkaProtocolType("connect").build());
    assertThat(cli.run("groups list").succeeds().out()).contains("stable (Kafka)");
    assertThat(cli.run("groups describe billing").succeeds().out()).contains("Kafka (connect)");
  }

  @Test
  void lagIsALineForEachTopicAndTheWorstPartitions() {
    Group.Builder group = billing();
    for (int number = 0; number < 1_000; number++) {
      group.addPartitions(partition("orders", number, 100, number == 7 ? 160 : 100 + number % 2));
    }
    group.addPartitions(
        partition("payments", 0, 5, 5).toBuilder()
            .setLag(
                GroupLag.newBuilder()
                    .setFailure(dev.almadia.v1.Failure.newBuilder().setReason("NO_LEADER"))));
    groups.groups.put("billing", group.build());

    Cli.Run run = cli.run("groups lag billing --worst 3").succeeds();
    assertThat(run.out())
        .isEqualTo(
            """
            TOPIC     PARTITIONS  UNOWNED  LAG≤  SIZE       OLDEST   LOST≤  NOT REACHED
            orders          1000        0   559  559.0 KiB  1 m 0 s      0            0
            payments           1        0     0  0 B        -            0            1

            PARTITION   COMMITTED  END  LAG≤  SIZE      OLDEST   LOST≤  MEMBER  WAITS
            payments/0          5    -     -  -         -            -  m0      NO_LEADER
            orders/7          100  160    60  60.0 KiB  1 m 0 s      0  m1      -
            orders/1          100  101     1  1.0 KiB   1 s          0  m1      -
            """);
    assertThat(run.err()).contains("member m1 holds records and has not committed");
    assertThat(cli.run("groups lag billing --all").succeeds().out().lines()).hasSize(1_006);
    assertThat(cli.run("groups lag billing -o json").succeeds().out())
        .contains("\"committedOffset\": \"100\"");
  }

  @Test
  void aScriptMayAskWhetherAGroupIsTooFarBehind() {
    groups.groups.put("billing", billing().addPartitions(partition("orders", 0, 1, 21)).build());
    cli.run("groups lag billing --fail-above 20").succeeds();
    Cli.Run behind = cli.run("groups lag billing --fail-above 19");
    assertThat(behind.exitCode()).isEqualTo(ExitCode.UNHEALTHY);
    assertThat(behind.err()).contains("up to 20 records behind");
  }

  @Test
  void aGroupIsDescribedWithMembersAndTopics() {
    groups.groups.put("billing", billing().addPartitions(partition("orders", 0, 1, 21)).build());
    assertThat(cli.run("groups describe billing").succeeds().out())
        .isEqualTo(
            """
            FIELD        VALUE
            group        billing
            state        stable
            coordinator  broker 3
            created      2025-11-24T16:00:00Z
            behind       up to 20 records, 20.0 KiB

            MEMBER  NAME    STATE      BROKER  ZONE  PARTITIONS  READS   SINCE
            m0      host-1  connected       2     -           2  orders  2025-11-24T16:00:00Z
            m1      host-1  stalled         2     -           2  orders  2025-11-24T16:00:00Z

            TOPIC   PARTITIONS  UNOWNED  LAG≤  SIZE      OLDEST  LOST≤  NOT REACHED
            orders           1        0    20  20.0 KiB  20 s        0            0
            """);
    cli.run("groups describe biling")
        .refuses(ExitCode.NOT_FOUND, "did you mean 'billing'", "GROUP_NOT_FOUND");
  }

  private void change(int partition, long from, long to) {
    groups.changes.add(
        OffsetChange.newBuilder()
            .setSource(TopicPartition.newBuilder().setTopic("orders").setPartition(partition))
            .setFromOffset(from)
            .setToOffset(to)
            .setSkippedRecords(Math.max(0, to - from))
            .setReplayedRecords(Math.max(0, from - to))
            .build());
  }

  private ResetOffsetsRequest lastReset() {
    return (ResetOffsetsRequest) groups.orders.get(groups.orders.size() - 1);
  }

  @Test
  void seekShowsWhatItWouldDoAndDoesItOnlyWithoutDryRun() {
    change(0, 100, 40);
    change(1, 90, 40);
    Cli.Run dry = cli.run("groups seek billing --to 40 orders -p 0,1 --dry-run").succeeds();
    assertThat(dry.out())
        .isEqualTo(
            """
            PARTITION  FROM  TO  SKIPPED≤  REPLAYED≤
            orders/0    100  40         0         60
            orders/1     90  40         0         50
            """);
    assertThat(dry.err()).contains("nothing was changed");
    assertThat(groups.orders).hasSize(1);
    assertThat(lastReset().getValidateOnly()).isTrue();

    cli.run("groups seek billing --to 40 orders -p 0,1").succeeds();
    assertThat(lastReset().getValidateOnly()).isFalse();
    assertThat(lastReset().getPosition().getOffset()).isEqualTo(40);
    assertThat(lastReset().getPartitionsList()).containsExactly(0, 1);
    cli.run("groups seek billing --like other").succeeds();
    assertThat(lastReset().getFromGroup()).isEqualTo("other");
    cli.run("groups seek billing --shift -10").succeeds();
    assertThat(lastReset().getShift()).isEqualTo(-10);
  }

  @Test
  void seekTellsWhatWasDoneThoughItsFirstAnswerWasLost() {
    change(0, 100, 90);
    groups.isDoneBefore = true;
    assertThat(cli.run("groups seek billing --shift -10").succeeds().out())
        .contains("orders/0    100  90         0         10");
  }

  @Test
  void seekSaysThatItCreatesAGroupAndNeverAsks() {
    cli.inIsTerminal = true;
    assertThat(cli.run("group seek biling orders --to start").succeeds().err())
        .contains("does not exist", "did you mean 'billing'?", "groups delete biling");
    assertThat(lastReset().getValidateOnly()).isFalse();

    groups.groups.put("billing", billing().build());
    assertThat(cli.run("groups seek billing orders --to start").succeeds().err()).isEmpty();
  }

  @Test
  void seekWithNoCreateRefusesAMissingGroup() {
    cli.run("groups seek biling orders --to start --no-create")
        .refuses(ExitCode.NOT_FOUND, "did you mean 'billing'");
    assertThat(lastReset().getValidateOnly()).isTrue();
  }

  @Test
  void kafkasDatetimeIsInUtc() {
    cli.run("groups reset-offsets --group g --all-topics --to-datetime 1970-01-01T00:01:00.500")
        .succeeds();
    assertThat(lastReset().getPosition().getTimestampMs()).isEqualTo(60_500);
    cli.run("groups seek g orders --all-topics --to end").refuses(ExitCode.USAGE, "either");
  }

  @Test
  void skippingRecordsNeedsAWord() {
    change(0, 40, 100);
    Cli.Run refused = cli.run("groups seek billing --to end");
    assertThat(refused.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(refused.err()).contains("this skips up to 60 records and needs --yes");
    assertThat(groups.orders).hasSize(1);

    cli.inIsTerminal = true;
    cli.input = "billing\n";
    assertThat(cli.run("groups seek billing --to end").succeeds().err())
        .contains("will never see up to 60 records");
    assertThat(lastReset().getValidateOnly()).isFalse();
    cli.run("groups seek billing --to end --yes").succeeds();
  }

  @Test
  void manyPartitionsAreALineForEachTopic() {
    for (int partition = 0; partition < 500; partition++) {
      change(partition, 10, 5);
    }
    assertThat(cli.run("groups seek billing --shift -5 --dry-run").succeeds().out())
        .isEqualTo(
            """
            TOPIC   PARTITIONS  SKIPPED≤  REPLAYED≤
            orders         500         0      2,500
            """);
    assertThat(cli.run("groups seek billing --shift -5 --dry-run --all").succeeds().out().lines())
        .hasSize(501);
  }

  @Test
  void ordersGoToTheGroup() {
    cli.run("groups pause billing --for 10m").succeeds();
    assertThat(groups.orders.get(0))
        .isEqualTo(
            PauseGroupRequest.newBuilder().setGroup("billing").setDurationMs(600_000).build());
    cli.run("groups resume billing").succeeds();
    cli.run("groups kick billing m1").succeeds();
    assertThat(groups.orders.get(2))
        .isEqualTo(RemoveMemberRequest.newBuilder().setGroup("billing").setMemberId("m1").build());
    cli.run("groups delete billing").refuses(ExitCode.USAGE, "needs --yes");
    cli.run("groups delete billing --yes").succeeds();
    assertThat(groups.orders).hasSize(4);
  }

  @Test
  void wrongOptionsAreOneLine() {
    cli.run("groups seek billing").refuses(ExitCode.USAGE, "--to, --like and --shift");
    cli.run("groups seek billing --to end --shift 1").refuses(ExitCode.USAGE, "one of");
    cli.run("groups seek billing --to 5:9").refuses(ExitCode.USAGE, "one position");
    cli.run("groups seek billing --to end -p 1").refuses(ExitCode.USAGE, "exactly one topic");
    cli.run("consume -g g a -O start").refuses(ExitCode.USAGE, "--from");
    cli.run("consume a --from end").refuses(ExitCode.USAGE, "need a group");
    cli.run("consume -g g a --from 5:9").refuses(ExitCode.USAGE, "one position");
    cli.run("consume -g g no-topic").refuses(ExitCode.NOT_FOUND, "no-topic");
  }

  @Test
  void pruneDeletesOnlyGroupsWithoutMembersAndWithoutNewCommits() {
    Group.Builder empty =
        billing().clearMembers().clearPartitions().setState(GroupState.GROUP_STATE_EMPTY);
    groups.groups.put("billing", billing().build());
    groups.groups.put("abandoned", empty.setGroup("abandoned").build());
    groups.groups.put(
        "nightly",
        empty
            .setGroup("nightly")
            .addPartitions(
                partition("orders", 0, 1, 1).toBuilder()
                    .setCommitTime(Timestamps.fromMillis(System.currentTimeMillis())))
            .build());

    assertThat(cli.run("groups prune --idle-for 1d --dry-run").succeeds().out())
        .contains("abandoned")
        .doesNotContain("billing", "nightly");
    assertThat(cli.run("groups prune --idle-for 1d").exitCode()).isNotZero();
    assertThat(groups.orders).isEmpty();

    cli.run("groups prune --idle-for 1d --yes").succeeds();
    assertThat(groups.orders)
        .containsExactly(DeleteGroupRequest.newBuilder().setGroup("abandoned").build());
  }
}
