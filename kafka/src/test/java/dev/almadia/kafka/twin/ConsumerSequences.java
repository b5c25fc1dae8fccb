// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.twin;

import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.protocol.ApiKeys;

/** The sequences of groups under the consumer protocol, also with classic members in them. */
final class ConsumerSequences {
  private final Round round;
  private final Round.Topic topic;
  private final GroupRequests group;

  private ConsumerSequences(Round round) {
    this.round = round;
    topic = round.topic("orders", 2);
    group = new GroupRequests(round, round.name("group"));
    round.awaitCoordinator(0);
  }

  static List<Sequence> all() {
    ApiKeys[] apis = {ApiKeys.CONSUMER_GROUP_HEARTBEAT, ApiKeys.CONSUMER_GROUP_DESCRIBE};
    return List.of(
        Sequence.of("consumer-refusals", round -> new ConsumerSequences(round).refusals(), apis),
        Sequence.of("consumer-members", round -> new ConsumerSequences(round).members(), apis),
        Sequence.of("consumer-static", round -> new ConsumerSequences(round).statics(), apis),
        Sequence.of("consumer-topics", round -> new ConsumerSequences(round).topics(), apis),
        Sequence.of("consumer-mixed", round -> new ConsumerSequences(round).mixed()));
  }

  private void refusals() {
    var a = new ConsumerMember(group, "a");
    round.inAnyOrder(
        () -> a.call("no-group", a.join(topic).setGroupId("")),
        () -> a.call("no-member", a.beat(round.oneOf(-1, 1)).setMemberId("")),
        () -> a.call("empty-instance", a.join(topic).setInstanceId("")),
        () -> a.call("no-timeout", a.join(topic).setRebalanceTimeoutMs(-1)),
        () -> a.call("no-topics", a.join(topic).setSubscribedTopicNames(null)),
        () -> a.call("no-partitions", a.join(topic).setTopicPartitions(null)),
        () -> a.call("assignor", a.join(topic).setServerAssignor(round.oneOf("", "sticky"))),
        () -> a.call("epoch", a.beat(round.oneOf(-2, -3))),
        () -> a.call("missing-group", a.beat(round.oneOf(1, 99))),
        () -> a.call("leave-missing-group", a.beat(-1)),
        () -> round.call("regex", a.join().setSubscribedTopicRegex("("), 1),
        () ->
            round.call(
                "describe",
                group.describeConsumers().setGroupIds(List.of(group.group(), "", group.group()))),
        () -> round.call("describe-none", group.describeConsumers().setGroupIds(List.of())));
    round.call("create", group.commit(topic, GroupRequests.offset(0, 1)));
    a.call("classic-group", a.beat(round.oneOf(-1, 1)));
    a.call("empty-rack", a.join(topic).setRackId(round.oneOf("", " ")));
  }

  private void members() {
    var a =
        new ConsumerMember(group, round.version(ApiKeys.CONSUMER_GROUP_HEARTBEAT) == 0 ? "" : "a");
    var b = new ConsumerMember(group, "b");
    a.change("join", a.join(topic).setRackId("east").setServerAssignor(round.oneOf(null, "range")));
    settle(2, a);
    int first = a.epoch();
    probe("alone", a);
    b.change("second-join", b.join(topic));
    settle(1, a, b);
    describe("pair");
    round.mask(".*partitions\\[.*");
    round.inAnyOrder(
        () -> {
          round.call("commit-kept", a.commit(topic, a.partitions().get(0), first), 9);
          round.mask(".*partitionIndex");
        },
        () -> {
          round.call("commit-lost", a.commit(topic, b.partitions().get(0), first), 10);
          round.mask(".*partitionIndex");
        },
        () -> round.call("fetch-earlier", a.fetch(topic, first), 9),
        () -> a.call("beat-earlier-without-partitions", a.beat(first)),
        () -> {
          a.call("beat-after-lost-response", a.report().setMemberEpoch(first));
          round.mask(".*partitions\\[.*");
        });
    b.call("leave", b.beat(-1));
    b.call("beat-gone", b.report());
    b.call("leave-again", b.beat(-1));
    settle(2, a);
    a.change("join-again", a.join(topic));
    settle(2, a);
    describe("joined-again");
    round.call("commit", a.commit(topic, 0, a.epoch()), 10);
    a.call("last-leaves", a.beat(-1));
    probe("empty", a);
  }

  /** Requests that change no member. */
  private void probe(String state, ConsumerMember member) {
    int epoch = member.epoch();
    var stranger = new ConsumerMember(group, "stranger");
    var classic = new ClassicMember(group, topic, "classic", 9);
    round.inAnyOrder(
        () -> member.call(state + "-beat", member.beat(epoch)),
        () -> member.call(state + "-report", member.report()),
        () ->
            member.call(
                state + "-full",
                member
                    .report()
                    .setRebalanceTimeoutMs(300_000)
                    .setSubscribedTopicNames(List.of(topic.name()))),
        () -> member.call(state + "-future", member.beat(epoch + 9)),
        () -> member.call(state + "-stranger", stranger.beat(round.oneOf(epoch, -1))),
        () -> round.call(state + "-commit", member.commit(topic, 0, epoch), round.oneOf(9, 10)),
        () -> round.call(state + "-commit-future", member.commit(topic, 0, epoch + 9), 9),
        () -> round.call(state + "-commit-old-version", member.commit(topic, 1, epoch), 8),
        () -> round.call(state + "-commit-stranger", stranger.commit(topic, 1, epoch), 9),
        () ->
            round.call(state + "-commit-outside", group.commit(topic, GroupRequests.offset(1, 5))),
        () -> round.call(state + "-fetch", member.fetch(topic, epoch), round.oneOf(9, 10)),
        () -> round.call(state + "-fetch-stale", member.fetch(topic, round.oneOf(0, epoch + 9)), 9),
        () -> round.call(state + "-fetch-no-epoch", member.fetch(topic, -1), 9),
        () -> round.call(state + "-fetch-stranger", stranger.fetch(topic, epoch), 10),
        () ->
            round.call(
                state + "-fetch-empty-id", new ConsumerMember(group, "").fetch(topic, -1), 9),
        () -> round.call(state + "-fetch-outside", group.fetch(topic, 0)),
        () -> round.call(state + "-delete-offsets", group.deleteOffsets(topic, 0)),
        () -> classic.call(state + "-classic-beat", classic.heartbeat().setMemberId("a")),
        () -> classic.call(state + "-classic-leave", classic.leave("stranger")),
        () -> round.call(state + "-describe-classic", group.describe()),
        () -> describe(state + "-describe"),
        () -> group.list(state + "-list"));
    round.call(state + "-delete", group.delete());
  }

  private void statics() {
    var a = new ConsumerMember(group, "a").as("one");
    var next = new ConsumerMember(group, "next").as("one");
    a.change("join", a.join(topic));
    settle(2, a);
    round.inAnyOrder(
        () -> next.call("taken", next.join(topic)),
        () -> next.call("beat-fenced", next.beat(a.epoch())),
        () -> next.call("leave-fenced", next.beat(round.oneOf(-1, -2))),
        () -> a.call("other-instance", a.beat(a.epoch()).setInstanceId("two")),
        () -> a.call("leave-other-instance", a.beat(round.oneOf(-1, -2)).setInstanceId("two")),
        () -> a.call("no-instance", a.beat(a.epoch()).setInstanceId(null)));
    a.call("pause", a.beat(-2));
    describe("paused");
    group.list("list-paused");
    round.inAnyOrder(
        () -> a.call("pause-again", a.beat(-2)),
        () -> a.call("beat-paused", a.report()),
        () -> round.call("commit-paused", a.commit(topic, 0, a.epoch()), 9),
        () -> round.call("fetch-paused", a.fetch(topic, a.epoch()), 9));
    next.call("replace", next.join(topic));
    settle(2, next);
    a.call("beat-replaced", a.report());
    describe("replaced");
    var tool = new ClassicMember(group, topic, "tool", 9).as("one");
    tool.call("remove-fenced", tool.leave("a"));
    tool.call("remove", tool.leave("", ""));
    describe("removed");
  }

  private void topics() {
    Round.Topic other = round.topic("refunds", 1);
    var missing = new Round.Topic(round.name("missing"), Uuid.ZERO_UUID);
    var a = new ConsumerMember(group, "a");
    a.change("join", a.join(missing, other, other));
    settle(1, a);
    describe("named");
    round.call("delete-offsets", group.deleteOffsets(topic, 0));
    if (round.version(ApiKeys.CONSUMER_GROUP_HEARTBEAT) > 0) {
      a.change("regex", a.report().setSubscribedTopicRegex(round.name("ord.*")));
      settle(3, a);
      describe("matched");
      a.change(
          "join-again",
          a.join().setSubscribedTopicNames(null).setSubscribedTopicRegex(round.name("o.*")));
      settle(3, a);
      a.change("join-without-regex", a.join(other));
      settle(3, a);
      describe("joined-again");
      round.call("delete-matched-offsets", group.deleteOffsets(topic, 0));
      a.change("no-regex", a.report().setSubscribedTopicRegex(""));
    }
    var foreign =
        new ConsumerGroupHeartbeatRequestData.TopicPartitions()
            .setTopicId(new Uuid(7, 7))
            .setPartitions(List.of(-1, 9));
    a.change("foreign-topic", a.report().setTopicPartitions(List.of(foreign)));
    a.change("no-topics", a.report().setSubscribedTopicNames(List.of()));
    settle(0, a);
    describe("idle");
    a.call("leave", a.beat(-1));
  }

  /** A consumer converts a classic group, and leaves it again. */
  private void mixed() {
    var old = new ClassicMember(group, topic, "old", round.oneOf(3, 5, 9));
    var a = new ConsumerMember(group, "a");
    old.askForId();
    old.take(old.call("join", old.join()));
    old.call("sync", old.sync(old.id()));
    a.change("convert", a.join(topic));
    round.until(() -> a.isAtRest() && a.partitions().size() == 1);
    old.call("beat", old.heartbeat());
    JoinGroupResponseData joined = old.call("rejoin", old.join());
    old.take(joined);
    round.mask("generationId");
    old.call("sync-converted", old.sync());
    round.inAnyOrder(
        () -> old.call("beat-converted", old.heartbeat()),
        () -> round.call("beat-as-static", old.heartbeat().setGroupInstanceId("one"), 4),
        () -> old.call("beat-stale", old.heartbeat().setGenerationId(99)),
        () -> old.call("sync-stale", old.sync().setGenerationId(99)),
        () -> round.call("sync-other-protocol", old.sync().setProtocolName("other"), 5),
        () -> old.call("commit", old.commit()),
        () -> old.call("commit-stale", old.commit().setGenerationIdOrMemberEpoch(99)),
        () -> old.call("other-type", old.join().setProtocolType("connect")),
        () -> old.call("other-protocol", old.join("sticky")),
        () -> old.call("timeout", old.join().setSessionTimeoutMs(1)),
        () -> round.call("fetch-stale", new ConsumerMember(group, old.id()).fetch(topic, 99), 9),
        () -> describe("describe"));
    a.call("leave", a.beat(-1));
    old.call("beat-alone", old.heartbeat());
    group.list("list");
    old.call("last-leaves", old.leave(old.id()));
  }

  /** Beats until each member owns that many partitions, and nothing more is planned. */
  private void settle(int partitions, ConsumerMember... members) {
    round.until(() -> {
      boolean isAtRest = true;
      for (ConsumerMember member : members) {
        isAtRest &= member.isAtRest() && member.partitions().size() == partitions;
      }
      var described =
          round
              .<ConsumerGroupDescribeResponseData>quiet(
                  new ConsumerGroupDescribeRequestData().setGroupIds(List.of(group.group())))
              .groups()
              .get(0);
      return isAtRest
          && described.assignmentEpoch() == described.groupEpoch()
          && Stream.of(members).allMatch(member -> member.epoch() == described.groupEpoch())
          && described.groupState().equals("Stable");
    });
  }

  /** Epochs are compared by their order to the group's. */
  private void describe(String step) {
    ConsumerGroupDescribeResponseData response = round.call(step, group.describeConsumers());
    var described = response.groups().get(0);
    int epoch = described.groupEpoch();
    described
        .setGroupEpoch(ConsumerMember.orderOf(epoch, epoch))
        .setAssignmentEpoch(ConsumerMember.orderOf(described.assignmentEpoch(), epoch));
    for (var member : described.members()) {
      member.setMemberEpoch(ConsumerMember.orderOf(member.memberEpoch(), epoch));
      Stream.of(member.assignment(), member.targetAssignment())
          .flatMap(assignment -> assignment.topicPartitions().stream())
          .forEach(one -> one.partitions().sort(null));
    }
    round.relist(response);
  }
}
