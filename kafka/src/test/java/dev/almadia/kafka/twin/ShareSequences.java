// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.twin;

import static dev.almadia.kafka.twin.ShareRequests.in;
import static dev.almadia.kafka.twin.ShareRequests.range;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** The sequences of share groups: sessions, members and offsets. */
final class ShareSequences {
  private final Round round;
  private final Round.Topic topic;
  private final String group;
  private final ShareRequests member;
  private int epoch;

  private ShareSequences(Round round, int partitions) {
    this.round = round;
    topic = round.topic("jobs", partitions);
    group = round.name("group");
    member = new ShareRequests(round, topic, group);
    round.awaitCoordinator(0);
  }

  static List<Sequence> all() {
    return List.of(
        Sequence.of(
            "share-session",
            round -> new ShareSequences(round, 1).session(),
            ApiKeys.SHARE_FETCH,
            ApiKeys.SHARE_ACKNOWLEDGE),
        Sequence.of(
            "share-partitions",
            round -> new ShareSequences(round, 3).partitions(),
            ApiKeys.SHARE_FETCH,
            ApiKeys.SHARE_ACKNOWLEDGE),
        Sequence.of(
            "share-members",
            round -> new ShareSequences(round, 1).members(),
            ApiKeys.SHARE_GROUP_HEARTBEAT,
            ApiKeys.SHARE_GROUP_DESCRIBE),
        Sequence.of(
            "share-offsets",
            round -> new ShareSequences(round, 1).offsets(),
            ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS,
            ApiKeys.ALTER_SHARE_GROUP_OFFSETS,
            ApiKeys.DELETE_SHARE_GROUP_OFFSETS));
  }

  private void session() {
    member.produce(0);
    member.join();
    round.call("no-session", member.acknowledge(round.oneOf(-1, 1, 7), 0, 0, 1));
    round.call("open", member.fetch(epoch++, 0).setMaxWaitMs(30_000));
    round.inAnyOrder(
        () -> round.call("wrong-epoch", member.acknowledge(round.oneOf(0, -2, 99), 0, 0, 1)),
        () -> round.call("wrong-fetch-epoch", member.fetch(round.oneOf(-2, 99), 0)),
        () -> round.call("other-member", member.fetch(epoch, 0).setMemberId("other")),
        () ->
            round.call(
                "no-member", member.fetch(0, 0).setMemberId(round.oneOf("", null, "m".repeat(37)))),
        () -> round.call("no-group", member.fetch(0, 0).setGroupId(null)),
        () -> round.call("open-with-accept", ShareRequests.accepting(member.fetch(0, 0), 0)),
        () -> round.call("wrong-type", member.acknowledge(epoch++, 0, 0, round.oneOf(-1, 5))),
        () -> round.call("backwards", member.acknowledge(epoch++, 1, 0, 1)),
        () -> {
          var request = member.acknowledge(epoch++, 0, 0, 1);
          request.topics().iterator().next().setTopicId(new Uuid(7, 7));
          round.call("unknown-topic", request);
        },
        () -> round.call("finish", member.acknowledge(epoch++, 0, 0, round.oneOf(1, 3))));
    round.call("never-leased", member.acknowledge(epoch++, 7, 7, 1));
    round.call("finished", member.acknowledge(epoch++, 0, 0, 1));
    round.call("renew-unannounced", member.acknowledge(epoch++, 1, 1, 4));
    if (round.version(ApiKeys.SHARE_ACKNOWLEDGE) > 1) {
      round.call("renew", member.acknowledge(epoch++, 1, 1, 4).setIsRenewAck(true));
      round.call("renew-with-limits", member.fetch(epoch, 0).setIsRenewAck(true), 2);
      member.configure("share.renew.acknowledge.enable", "false");
      round.call("renew-off", member.acknowledge(epoch++, 1, 1, 4).setIsRenewAck(true));
    }
    round.call("overtaken", member.acknowledge(epoch - 1, 1, 1, 1));
    round.call("open-again", member.fetch(0, 0));
    round.call("accept-in-fetch", ShareRequests.accepting(member.fetch(1, 0), 1));
    round.call("close", member.acknowledge(-1, 2, 2, 2));
    round.call("closed", member.fetch(2, 0));
    short version = round.version(ApiKeys.SHARE_FETCH);
    round.callOn(3, "released", member.fetch(0, 0).setMaxWaitMs(30_000), version);
    round.mask(".*records.*");
    round.disconnect(3);
    round.call("disconnected", member.fetch(0, 0).setMemberId("other").setMaxWaitMs(30_000));
    round.mask(".*records.*");
  }

  private void partitions() {
    member.produce(0);
    member.produce(1);
    member.join();
    round.call("open-empty", member.fetch(epoch++));
    fetchNews("missing", member.fetch(epoch++, 2, round.oneOf(-1, 3)));
    fetchNews("missing-stays", member.fetch(epoch++));
    fetchNews("forget-missing", forgetting(member.fetch(epoch++), topic.id(), -1, 3));
    lease("lease", 6, 0, 1, round.oneOf(0, 1, 2));
    round.inAnyOrder(
        () ->
            round.call(
                "overlap", member.acknowledge(epoch++, in(0, range(0, 2, 1), range(1, 2, 1)))),
        () ->
            round.call(
                "descending", member.acknowledge(epoch++, in(0, range(2, 2, 1), range(0, 0, 1)))),
        () ->
            round.call(
                "few-types",
                member.acknowledge(epoch++, in(0, round.oneOf(range(0, 2), range(0, 2, 1, 1))))),
        () ->
            round.call(
                "past-the-end", member.acknowledge(epoch++, in(0, range(0, 0, 1), range(2, 3, 1)))),
        () -> round.call("nothing-leased", member.acknowledge(epoch++, in(2, range(0, 0, 1)))),
        () -> round.call("no-batch", member.acknowledge(epoch++, in(0))),
        () ->
            round.call(
                "no-partition",
                member.acknowledge(epoch++, in(round.oneOf(-1, 3), range(0, 0, 1)))),
        () ->
            round.call(
                "middle", member.acknowledge(epoch++, in(0, range(1, 1, round.oneOf(0, 1, 3))))));
    round.call(
        "one-fails", member.acknowledge(epoch++, in(0, range(0, 2, 1)), in(1, range(0, 0, 1))));
    round.call("rolled-back", member.acknowledge(epoch++, in(0, range(0, 0, 2), range(2, 2, 2))));
    lease("released", 2);
    fetchNews(
        "forget", forgetting(member.fetch(epoch++), round.oneOf(topic.id(), new Uuid(7, 7)), 2));
    fetchNews("forget-held", forgetting(member.fetch(epoch++), topic.id(), 1));
    round.call("partly-finished", member.acknowledge(epoch++, in(1, range(0, 2, 1, 1, 2))));
    fetchNews("forgotten", member.fetch(epoch++).setMaxWaitMs(20));
    lease("added-again", 1, 1);
    round.call(
        "named-twice", member.acknowledge(epoch++, in(0, range(0, 0, 1)), in(0, range(2, 2, 1))));
    round.call(
        "same-twice", member.acknowledge(epoch++, in(1, range(2, 2, 1)), in(1, range(2, 2, 1))));
    round.call(
        "differs-twice", member.acknowledge(epoch++, in(1, range(2, 2, 2)), in(1, range(2, 2, 1))));
    round.call("close", member.fetch(-1, 0));
  }

  /**
   * Leaves out the rows without records or error. Kafka sends those in one response or a later one,
   * so no client can await them.
   */
  private void fetchNews(String step, ShareFetchRequestData request) {
    ShareFetchResponseData response = round.call(step, request);
    List<ShareFetchResponseData.ShareFetchableTopicResponse> topics =
        response.responses().stream().map(one -> one.duplicate()).toList();
    topics.forEach(one ->
        one.partitions()
            .removeIf(row ->
                row.errorCode() == 0
                    && row.acknowledgeErrorCode() == 0
                    && row.acquiredRecords().isEmpty()));
    response.setResponses(
        new ShareFetchResponseData.ShareFetchableTopicResponseCollection(
            topics.stream().filter(one -> !one.partitions().isEmpty()).iterator()));
    round.relist(response);
  }

  private static ShareFetchRequestData forgetting(
      ShareFetchRequestData request, Uuid id, Integer... partitions) {
    return request.setForgottenTopicsData(
        List.of(
            new ShareFetchRequestData.ForgottenTopic()
                .setTopicId(id)
                .setPartitions(List.of(partitions))));
  }

  /**
   * Compares the deliveries of several fetches, because a broker may spread them over responses.
   */
  private void lease(String step, int records, int... addedPartitions) {
    Map<String, String> deliveries = new TreeMap<>();
    ShareFetchResponseData response =
        round.call(step, member.fetch(epoch++, addedPartitions).setMaxWaitMs(5_000));
    noteDeliveries(response, deliveries);
    round.until(() -> {
      if (deliveries.size() < records) {
        noteDeliveries(round.quiet(member.fetch(epoch++).setMaxWaitMs(5_000)), deliveries);
      }
      return deliveries.size() >= records;
    });
    lastFields().clear();
    lastFields().putAll(deliveries);
  }

  private static void noteDeliveries(
      ShareFetchResponseData response, Map<String, String> deliveries) {
    Errors.forCode(response.errorCode()).maybeThrow();
    for (var row :
        response.responses().stream().flatMap(one -> one.partitions().stream()).toList()) {
      Errors.forCode(row.errorCode()).maybeThrow();
      for (var run : row.acquiredRecords()) {
        for (long offset = run.firstOffset(); offset <= run.lastOffset(); offset++) {
          deliveries.merge(
              row.partitionIndex() + "@" + offset,
              "delivery " + run.deliveryCount(),
              String::concat);
        }
      }
    }
  }

  private void members() {
    var description = new ShareGroupDescribeRequestData().setGroupIds(List.of(group));
    round.inAnyOrder(
        () ->
            round.call(
                "missing", new ShareGroupDescribeRequestData().setGroupIds(List.of(group, ""))),
        () ->
            round.call(
                "no-member",
                member.heartbeat(round.oneOf(0, -1)).setMemberId(round.oneOf("", " "))),
        () -> round.call("long-member", member.heartbeat(0).setMemberId("m".repeat(37))),
        () -> round.call("no-rack", member.heartbeat(0).setRackId(round.oneOf("", " "))),
        () -> round.call("no-group", member.heartbeat(0).setGroupId("")),
        () -> round.call("no-topics", member.heartbeat(0).setSubscribedTopicNames(null)),
        () -> round.call("empty-topics", member.heartbeat(0).setSubscribedTopicNames(List.of())),
        () -> round.call("wrong-epoch", member.heartbeat(-2)));
    // Otherwise Kafka assigns at most once a second.
    member.configure("share.assignment.interval.ms", "0");
    int joined = member.join();
    round.inAnyOrder(
        () -> callSince(joined, "beat", member.heartbeat(joined)),
        () ->
            callSince(joined, "beat-short", member.heartbeat(joined).setSubscribedTopicNames(null)),
        () -> round.call("future-epoch", member.heartbeat(99)),
        () -> round.call("stranger-leaves", member.heartbeat(-1).setMemberId("other")),
        () ->
            round.call(
                "stranger",
                member.heartbeat(joined).setMemberId("m".repeat(36)).setSubscribedTopicNames(null)),
        () -> callSince(joined, "describe", description),
        () -> round.call("alter-busy", member.alter(topic.name(), 0, 0)),
        () -> round.call("delete-busy", member.delete(topic.name())));
    int idle =
        member.awaitAssignment(member.heartbeat(joined).setSubscribedTopicNames(List.of()), 0);
    callSince(joined, "describe-idle", description);
    member.awaitAssignment(member.heartbeat(idle), 1);
    callSince(idle, "describe-again", description);
    round.call("old-epoch", member.heartbeat(joined));
    round.call("stranger-subscribes", member.heartbeat(idle).setMemberId("other"));
    round.call("leave", member.heartbeat(-1));
  }

  /** Shows epochs relative to an earlier one. Their numbers depend on timing, also in Kafka. */
  private void callSince(int earlierEpoch, String step, ApiMessage request) {
    round.call(step, request);
    lastFields()
        .replaceAll((path, value) ->
            path.endsWith("Epoch")
                ? "compares as " + Integer.compare(Integer.parseInt(value), earlierEpoch)
                : value);
  }

  private Map<String, String> lastFields() {
    return round.answers().get(round.answers().size() - 1).fields();
  }

  private void offsets() {
    member.produce(0);
    round.call("delete-missing", member.delete(topic.name()));
    round.call("alter", member.alter(topic.name(), round.oneOf(0, 1, 3), 0, 9));
    round.inAnyOrder(
        () -> round.call("alter-no-topic", member.alter(round.name("missing"), 0, 0)),
        () -> round.call("delete-no-topic", member.delete(round.name("missing"))),
        () -> round.call("describe", member.describe()));
    round.call("alter-beyond", member.alter(topic.name(), 99, 0));
    round.call("alter-negative", member.alter(topic.name(), round.oneOf(-1, -2), 0));
    round.quiet(RecordSequences.trim(topic, 0, 2));
    round.call("alter-trimmed", member.alter(topic.name(), 1, 0));
    round.call("alter-again", member.alter(topic.name(), 2, 0, 0));
    round.call("delete", member.delete(topic.name()));
    round.call("delete-again", member.delete(topic.name()));
    round.call("describe-deleted", member.describe());
  }
}
