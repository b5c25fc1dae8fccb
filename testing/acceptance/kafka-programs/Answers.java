// SPDX-License-Identifier: Apache-2.0
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.StreamSupport;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** PORT: sends requests whose answers clients rely on, and prints NAME ANSWER for each. */
public final class Answers {
  private static final int MINUTE = 60_000;
  private static Wire wire;

  public static void main(String[] args) throws Exception {
    try (Admin admin = Admin.create(Map.<String, Object>of("bootstrap.servers", "127.0.0.1:" + args[0]))) {
      admin.createTopics(List.of("old", "new", "late").stream().map(name -> new NewTopic(name, 1, (short) 1)).toList()).all().get();
    }
    wire = new Wire(Integer.parseInt(args[0]));
    wire.findCoordinator(0);
    wire.findCoordinator(1);
    List.of("old", "new", "late").forEach(topic -> await(() -> fetch(topic, 0, 0).errorCode() == 0));
    ids();
    beforeKip890();
    withKip890();
    timeout();
    heldOffsets();
    consumerProtocol();
    var acls = new DescribeAclsRequestData().setResourceTypeFilter((byte) 1).setPatternTypeFilter((byte) 1);
    say("acls-without-security", wire.<DescribeAclsResponseData>call(3, acls.setOperation((byte) 1).setPermissionType((byte) 1)).errorCode());
    var user = new DescribeUserScramCredentialsRequestData().setUsers(List.of(new DescribeUserScramCredentialsRequestData.UserName().setName("x")));
    say("unknown-user", wire.<DescribeUserScramCredentialsResponseData>call(0, user).results().get(0).errorCode());
  }

  /** The details count only without an error. */
  private static void say(String name, short error, Object... details) {
    System.out.println(name + " " + Errors.forCode(error) + (error == 0 ? List.of(details) : ""));
  }

  private static void say(String name, InitProducerIdResponseData answer) {
    say(name, answer.errorCode(), answer.producerEpoch());
  }

  private static void say(String name, EndTxnResponseData answer) {
    say(name, answer.errorCode(), answer.producerEpoch());
  }

  private static void say(String name, ProduceResponseData.PartitionProduceResponse answer) {
    say(name, answer.errorCode(), answer.baseOffset());
  }

  private static void say(String name, ConsumerGroupHeartbeatResponseData answer) {
    say(name, answer.errorCode(), Math.min(1, answer.memberEpoch()));
  }

  private static void say(String name, FetchResponseData.PartitionData answer) {
    var batches = StreamSupport.stream(((MemoryRecords) answer.records()).batches().spliterator(), false);
    say(name, answer.errorCode(), answer.highWatermark(), answer.lastStableOffset(),
        batches.map(batch -> batch.baseOffset() + (batch.isControlBatch() ? "m" : "r") + batch.producerEpoch()).toList(),
        answer.abortedTransactions() == null ? "none" : answer.abortedTransactions().stream().map(one -> one.firstOffset()).toList());
  }

  private static void await(BooleanSupplier condition) {
    for (int tries = 0; tries < 1_200 && !condition.getAsBoolean(); tries++) {
      LockSupport.parkNanos(50_000_000);
    }
  }

  private static FetchResponseData.PartitionData fetch(String topic, long offset, int isolation) {
    var partition = new FetchRequestData.FetchPartition().setFetchOffset(offset).setPartitionMaxBytes(1 << 20);
    var request = new FetchRequestData().setIsolationLevel((byte) isolation).setTopics(
        List.of(new FetchRequestData.FetchTopic().setTopic(topic).setPartitions(List.of(partition))));
    return wire.<FetchResponseData>call(12, request).responses().get(0).partitions().get(0);
  }

  /** Kafka writes markers after its answer. */
  private static void awaitStable(String topic, long end) {
    await(() -> fetch(topic, 0, 1).lastStableOffset() >= end);
  }

  private static void listOffset(String name, String topic, long time, int isolation) {
    var asked = new ListOffsetsRequestData.ListOffsetsTopic().setName(topic)
        .setPartitions(List.of(new ListOffsetsRequestData.ListOffsetsPartition().setTimestamp(time)));
    var request = new ListOffsetsRequestData().setReplicaId(-1).setIsolationLevel((byte) isolation).setTopics(List.of(asked));
    var answer = wire.<ListOffsetsResponseData>call(7, request).topics().get(0).partitions().get(0);
    say(name, answer.errorCode(), answer.offset());
  }

  private static short add(int version, String name, Wire.Pair pair, String topic) {
    var request = new AddPartitionsToTxnRequestData().setV3AndBelowTransactionalId(name);
    request.setV3AndBelowProducerId(pair.id()).setV3AndBelowProducerEpoch(pair.epoch()).v3AndBelowTopics()
        .add(new AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic().setName(topic).setPartitions(List.of(0)));
    return wire.<AddPartitionsToTxnResponseData>call(version, request).resultsByTopicV3AndBelow().iterator().next()
        .resultsByPartition().iterator().next().partitionErrorCode();
  }

  private static void describe(String name, String id) {
    var request = new DescribeTransactionsRequestData().setTransactionalIds(List.of(id));
    await(() -> !wire.call(0, request).toString().contains("Prepare"));
    var answer = wire.<DescribeTransactionsResponseData>call(0, request).transactionStates().get(0);
    say(name, answer.errorCode(), answer.transactionState(), answer.producerEpoch(), answer.topics().size());
  }

  private static Wire.Pair raised(Wire.Pair pair) {
    return new Wire.Pair(pair.id(), (short) (pair.epoch() + 1));
  }

  private static void ids() {
    Wire.Pair none = new Wire.Pair(-1, (short) -1);
    say("init-empty-id", wire.init("", none, MINUTE));
    say("init-without-timeout", wire.init("ids", none, 0));
    Wire.Pair first = wire.init("ids", MINUTE);
    describe("describe-new", "ids");
    describe("describe-unknown", "nobody");
    say("init-with-pair", wire.init("ids", first, MINUTE));
    say("init-repeated", wire.init("ids", first, MINUTE));
    say("init-new-instance", wire.init("ids", none, MINUTE));
    say("init-fenced", wire.init("ids", first, MINUTE));
    say("add-fenced", add(3, "ids", first, "old"));
    say("add-fenced-version-1", add(1, "ids", first, "old"));
    say("add-unknown-id", add(3, "nobody", first, "old"));
    say("add-unknown-topic", add(3, "ids", raised(raised(first)), "missing"));
    say("end-fenced", wire.end(4, "ids", first, true));
    say("end-unknown-id", wire.end(4, "nobody", first, true));
  }

  private static void beforeKip890() {
    Wire.Pair pair = wire.init("old", MINUTE);
    say("old-abort-of-nothing", wire.end(4, "old", pair, false));
    say("old-unlisted-version-11", wire.produce(11, "old", "old", pair, 0, "x"));
    say("old-unlisted-version-9", wire.produce(9, "old", "old", pair, 0, "x"));
    say("old-add", add(3, "old", pair, "old"));
    say("old-produce", wire.produce(11, "old", "old", pair, 0, "x"));
    say("old-produce-again", wire.produce(11, "old", "old", pair, 0, "x"));
    say("old-plain-batch", wire.produce(11, "old", null, pair, 1, "x"));
    describe("describe-open", "old");
    say("fetch-open-committed", fetch("old", 0, 1));
    say("fetch-open-uncommitted", fetch("old", 0, 0));
    listOffset("end-committed", "old", -1, 1);
    listOffset("end-uncommitted", "old", -1, 0);
    listOffset("time-committed", "old", 0, 1);
    say("old-commit", wire.end(4, "old", pair, true));
    say("old-commit-again", wire.end(4, "old", pair, true));
    say("old-abort-after-commit", wire.end(4, "old", pair, false));
    describe("describe-committed", "old");
    add(3, "old", pair, "old");
    wire.produce(11, "old", "old", pair, 1, "x");
    wire.produce(11, "old", "old", pair, 2, "x");
    say("old-abort", wire.end(4, "old", pair, false));
    awaitStable("old", 5);
    say("fetch-aborted", fetch("old", 0, 1));
    say("fetch-inside-aborted", fetch("old", 3, 1));
    say("fetch-abort-marker", fetch("old", 4, 1));
  }

  private static void withKip890() {
    Wire.Pair pair = wire.init("new", MINUTE);
    say("new-commit-of-nothing", wire.end(5, "new", pair, true));
    say("new-abort-of-nothing", wire.end(5, "new", pair, false));
    pair = raised(pair);
    say("new-first-sequence-1", wire.produce(12, "new", "new", pair, 1, "x"));
    say("new-produce", wire.produce(12, "new", "new", pair, 0, "x"));
    say("new-commit", wire.end(5, "new", pair, true));
    say("new-commit-again", wire.end(5, "new", pair, true));
    say("new-abort-after-commit", wire.end(5, "new", pair, false));
    awaitStable("new", 2);
    say("new-late-batch", wire.produce(12, "new", "new", pair, 1, "x"));
    pair = raised(pair);
    say("new-next", wire.produce(12, "new", "new", pair, 0, "x"));
    wire.init("new", MINUTE);
    awaitStable("new", 4);
    say("new-commit-fenced", wire.end(5, "new", pair, true));
    say("fetch-raised-epochs", fetch("new", 0, 1));
  }

  private static void timeout() {
    Wire.Pair pair = wire.init("late", 1_000);
    add(3, "late", pair, "late");
    wire.produce(11, "late", "late", pair, 0, "x");
    awaitStable("late", 2);
    say("late-produce", wire.produce(11, "late", "late", pair, 1, "x"));
    say("late-commit", wire.end(4, "late", pair, true));
    describe("describe-timed-out", "late");
  }

  private static short hold(Wire.Pair pair, int version, String member, int generation) {
    var offset = new TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition().setCommittedOffset(7);
    var request = new TxnOffsetCommitRequestData().setTransactionalId("held").setGroupId("held").setMemberId(member)
        .setGenerationIdOrMemberEpoch(generation).setProducerId(pair.id()).setProducerEpoch(pair.epoch())
        .setTopics(List.of(new TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic().setName("old").setPartitions(List.of(offset))));
    return wire.<TxnOffsetCommitResponseData>call(version, request).topics().get(0).partitions().get(0).errorCode();
  }

  private static OffsetFetchResponseData.OffsetFetchResponsePartition committed(boolean isStable) {
    var topic = new OffsetFetchRequestData.OffsetFetchRequestTopic().setName("old").setPartitionIndexes(List.of(0));
    var request = new OffsetFetchRequestData().setGroupId("held").setRequireStable(isStable).setTopics(List.of(topic));
    return wire.<OffsetFetchResponseData>call(7, request).topics().get(0).partitions().get(0);
  }

  private static void heldOffsets() {
    Wire.Pair pair = wire.init("held", MINUTE);
    say("hold-unlisted", hold(pair, 3, "", -1));
    say("hold", hold(pair, 5, "", -1));
    say("hold-as-stranger", hold(pair, 5, "stranger", 1));
    say("held-offset", committed(false).errorCode(), committed(false).committedOffset());
    say("held-offset-stable", committed(true).errorCode());
    wire.end(5, "held", pair, true);
    await(() -> committed(true).errorCode() == 0);
    say("held-offset-committed", committed(true).errorCode(), committed(true).committedOffset());
    say("hold-fenced", hold(pair, 5, "", -1));
  }

  private static ConsumerGroupHeartbeatRequestData member(String id, int epoch) {
    var request = new ConsumerGroupHeartbeatRequestData().setGroupId("modern").setMemberId(id).setMemberEpoch(epoch);
    return epoch != 0 ? request : request.setRebalanceTimeoutMs(MINUTE).setSubscribedTopicNames(List.of("old")).setTopicPartitions(List.of());
  }

  private static ConsumerGroupHeartbeatResponseData beat(ConsumerGroupHeartbeatRequestData request) {
    return wire.call(1, request);
  }

  private static short commit(int version, String member, int epoch) {
    var topic = new OffsetCommitRequestData.OffsetCommitRequestTopic().setName("old")
        .setPartitions(List.of(new OffsetCommitRequestData.OffsetCommitRequestPartition()));
    var request = new OffsetCommitRequestData().setGroupId("modern").setMemberId(member).setGenerationIdOrMemberEpoch(epoch);
    return wire.<OffsetCommitResponseData>call(version, request.setTopics(List.of(topic))).topics().get(0).partitions().get(0).errorCode();
  }

  private static void consumerProtocol() {
    say("heartbeat-unknown-group", beat(member("a", 3)));
    say("join-without-id", beat(member("", 0)));
    say("join-without-topics", beat(member("a", 0).setSubscribedTopicNames(null)));
    say("join-unknown-assignor", beat(member("a", 0).setServerAssignor("mine")));
    say("join-bad-regex", beat(member("a", 0).setSubscribedTopicRegex("(")));
    ConsumerGroupHeartbeatResponseData joined = beat(member("a", 0).setInstanceId("one"));
    int epoch = joined.memberEpoch();
    say("join", joined);
    say("join-taken-instance", beat(member("b", 0).setInstanceId("one")));
    say("heartbeat-other-instance", beat(member("b", epoch).setInstanceId("one")));
    say("heartbeat-unknown-member", beat(member("b", epoch)));
    say("heartbeat-future-epoch", beat(member("a", epoch + 9)));
    say("commit", commit(9, "a", epoch));
    say("commit-version-8", commit(8, "a", epoch));
    say("commit-future-epoch", commit(9, "a", epoch + 9));
    say("commit-unknown-member", commit(9, "b", epoch));
    say("commit-without-member", commit(9, "", -1));
    say("leave-for-a-while", beat(member("a", -2).setInstanceId("one")));
    say("join-released-instance", beat(member("b", 0).setInstanceId("one")));
    say("leave", beat(member("b", -1).setInstanceId("one")));
  }
}
