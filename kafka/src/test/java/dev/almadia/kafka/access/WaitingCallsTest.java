// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.access;

import static dev.almadia.broker.Waits.await;
import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.DescriptorProtos.MethodOptions.IdempotencyLevel;
import com.google.protobuf.Descriptors;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.server.TextCall;
import dev.almadia.broker.server.gate.Protos;
import dev.almadia.kafka.KafkaCluster;
import io.grpc.Channel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A call that waits while its right is revoked has no effect afterwards (G14). Each test has a
 * certificate, and $ stands for its name.
 */
@Tag("integration")
class WaitingCallsTest {
  private static final String BATCH = " batch {records {records {value: 'later'}}}";
  private static final String QUEUE = "group: '$.q' topic: '$' ";

  /** The RPCs that wait as long as their client wants. */
  private static final Map<String, String> LONG_WAITS =
      Map.of(
          "Fetch", "topic: '$' position {offset: 0} max_wait_ms: 30000",
          "FetchPartitions", "partitions {topic: '$'} max_wait_ms: 30000",
          "Subscribe", "topic: '$' start {earliest {}}",
          "Consume", "open {group: '$' topics: '$'}",
          "ProduceStream", "open {topic: '$'}",
          "Receive", QUEUE + "max_wait_ms: 30000",
          "WatchCluster", "",
          "GetOperation", "name: 'OPERATION' wait_ms: 60000",
          "PromoteTopics", "mirror: 'old' all: true wait_ms: 60000");

  /** The changes that wait for the leader of a partition. */
  private static final Map<String, String> LEADER_WAITS =
      Map.ofEntries(
          entry("Produce", "topic: '$'" + BATCH),
          entry("ProduceAtomic", "parts {topic: '$'" + BATCH + "}"),
          entry("OpenProducer", "topic: '$' producer_id: 'later'"),
          entry("FenceProducer", "topic: '$' producer_id: 'later'"),
          entry("DeleteProducers", "topic: '$' producers {producer_id: 'later'}"),
          entry("BeginTransaction", "only {topic: '$'}"),
          entry("TrimPartition", "topic: '$' before_offset: 1"),
          entry("ResetOffsets", "group: '$' topics: '$' position {latest {}}"),
          entry("CreateQueueGroup", "group: '$.new' topics: '$' start {latest {}}"),
          entry("ResetQueue", QUEUE + "position {latest {}}"),
          entry("Settle", QUEUE + "settlements {lease: 'LEASE' action: SETTLE_ACTION_ACCEPT}"),
          entry("ChangeJob", QUEUE + "partition: 0 offset: 0 change: JOB_CHANGE_REJECT"),
          entry("Redrive", QUEUE + "offsets: 0"));

  /**
   * The other RPCs that may change something. Add a new one only if each of its effects follows a
   * try of LeaderCall in its context, or a check of CallRights. The gate withholds the response of
   * a read.
   */
  private static final String OTHER_CHANGES =
      """
      GrantRole RevokeRole CreateApiKey DeleteApiKey SetQuota DeleteQuota SetSecurityMode
      RefuseCertificate SetPassword ChangeAcls DrainBroker UndrainBroker DecommissionBroker
      RecommissionBroker TransferLeadership MoveReplicas ChangeReplicationFactor Rebalance
      SetBalancing UnsafeRecover RestorePartition GiveUpBatches CancelOperation FinishUpgrade
      CommitOffsets PauseGroup ResumeGroup RemoveMember DeleteGroup DeleteOffsets CreateMirror
      UpdateMirror DeleteMirror GetProducer ListProducers UpdateQueueGroup DeleteQueueGroup
      RedriveDeadLetters RegisterSchema DeleteSchema UpdateSubjectConfig ImportSchemas CreateTopic
      RestoreCluster MarkObjectStore DiscardOtherHistories UpdateTopic UpdateTopicDefaults DeleteTopic
      CompactPartition CommitTransaction AbortTransaction DeleteTransactionalProducers
      """;

  private static KafkaCluster kafka;
  private static TestCluster cluster;
  private static int tests;

  private final String name = "t" + ++tests;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    kafka = new KafkaCluster(folder, 3);
    cluster = kafka.brokers().secured().startAll();
  }

  @AfterAll
  static void stop() {
    kafka.close();
  }

  @Test
  void everyRpcThatCanWaitIsClassified() {
    List<String> changes = new ArrayList<>();
    List<String> longWaits = new ArrayList<>();
    for (Descriptors.MethodDescriptor rpc : Protos.publicRpcs()) {
      if (rpc.isClientStreaming()
          || rpc.isServerStreaming()
          || rpc.getInputType().getFields().stream()
              .anyMatch(one -> one.getName().contains("wait"))) {
        longWaits.add(rpc.getName());
      } else if (rpc.getOptions().getIdempotencyLevel() != IdempotencyLevel.NO_SIDE_EFFECTS) {
        changes.add(rpc.getName());
      }
    }
    // Reflection needs no right.
    longWaits.remove("ServerReflectionInfo");
    changes.removeAll(LEADER_WAITS.keySet());

    assertThat(longWaits).hasSameElementsAs(LONG_WAITS.keySet());
    assertThat(changes).containsExactlyInAnyOrder(OTHER_CHANGES.split("\\s+"));
  }

  @Test
  void aLongWaitEndsWithTheRefusal(@TempDir Path folder) throws Exception {
    create(1);
    try (KafkaCluster source = new KafkaCluster(folder, 1).startAll()) {
      source.brokers().createTopic("copied", 1);
      admin(
          "CreateMirror",
          "mirror {mirror: 'old' topics: 'copied' bootstrap_servers: '"
              + source.bootstrap()
              + "'}");
      await().until(() -> cluster.runningBroker(1).image().topic("copied") != null);
    }
    admin("CreateTopic", "topic {topic: 'moved' partitions: 1} assignments {broker_ids: 3}");
    cluster.awaitSettled();
    cluster.stop(3);
    String operation = field("name", admin("MoveReplicas", "moves {topic: 'moved' broker_ids: 2}"));
    List<TextCall> calls = new ArrayList<>();
    Map<String, String> waits = new TreeMap<>(LONG_WAITS);
    for (Channel channel : List.of(connect(1), connect(2))) {
      waits.forEach((rpc, request) ->
          calls.add(begin(channel, rpc, request.replace("OPERATION", operation))));
      // Only the leader lets this one wait.
      waits.remove("FetchPartitions");
    }

    revoke();
    admin("Produce", "topic: '$'" + BATCH);

    List<String> ends = calls.stream().map(call -> call.until("\"later\"")).toList();
    cluster.start(3);
    cluster.awaitSettled();
    assertThat(ends).allSatisfy(end -> assertThat(end).contains("ACCESS_DENIED"));
    assertThat(admin("Receive", QUEUE + "max_wait_ms: 30000")).contains("delivery_count: 1");
    assertThat(cluster.runningBroker(1).image().topic("copied").isMirrored()).isTrue();
  }

  @Test
  void aChangeThatWaitsForALeaderIsNotApplied() throws Exception {
    create(3);
    admin("Produce", "topic: '$'" + BATCH.replace("later", "before"));
    String offsets = admin("GetCommittedOffsets", "group: '$'");
    String lease = field("lease", admin("Receive", QUEUE + "max_wait_ms: 30000"));
    Channel channel = connect(1);
    TextCall stream = begin(channel, "ProduceStream", "open {topic: '$'}");
    assertThat(stream.next()).contains("opened");
    cluster.stop(3);
    stream.send("batch {batch_id: 1" + BATCH + "}");

    // On a slow machine, a call can give up before the revocation. It then gets another round.
    Map<String, String> left = new TreeMap<>(LEADER_WAITS);
    await()
        .untilAsserted(() -> {
          grant();
          Map<String, TextCall> calls = new TreeMap<>();
          left.forEach((rpc, request) ->
              calls.put(rpc, begin(channel, rpc, request.replace("LEASE", lease))));
          revoke();
          left.keySet().removeIf(rpc -> calls.get(rpc).first().contains("ACCESS_DENIED"));
          assertThat(left).isEmpty();
        });
    cluster.start(3);
    cluster.awaitSettled();

    assertThat(stream.until("ACCESS_DENIED")).contains("NOT_APPLIED");
    assertThat(admin("Fetch", "topic: '$' position {offset: 0}"))
        .contains("before")
        .doesNotContain("later");
    assertThat(admin("GetCommittedOffsets", "group: '$'")).isEqualTo(offsets);
    assertThat(admin("ListProducers", "topic: '$'")).doesNotContain("later");
    assertThat(admin("ListJobs", QUEUE)).contains("jobs {");
    assertThat(admin("ListQueueGroups", "")).doesNotContain(".new");
  }

  @Test
  void aRevokedRedriveMarksTheLettersThatItHasRedriven() throws Exception {
    grant();
    admin(
        "CreateTopic",
        "topic {topic: '$' partitions: 2} assignments {broker_ids: 1} assignments {broker_ids: 3}");
    admin("CreateTopic", "topic {topic: '$.dead' partitions: 1} assignments {broker_ids: 1}");
    admin("CommitOffsets", "group: '$' offsets {source {topic: '$'}}");
    cluster.awaitSettled();
    admin("CreateQueueGroup", "group: '$.q' topics: '$' config {dead_letter_topic: '$.dead'}");
    for (int partition = 0; partition < 2; partition++) {
      admin("Produce", "topic: '$' partition: " + partition + BATCH);
      String lease = field("lease", admin("Receive", QUEUE + "max_wait_ms: 30000"));
      admin("Settle", QUEUE + "settlements {lease: '" + lease + "' action: SETTLE_ACTION_REJECT}");
    }
    await().until(() -> deadLetters() == 2);
    cluster.stop(3);
    TextCall redrive = begin(connect(1), "RedriveDeadLetters", "group: '$.q' all: true");
    assertThat(admin("Receive", QUEUE + "partitions: 0 max_wait_ms: 30000")).contains("later");

    revoke();
    String end = redrive.first();
    cluster.start(3);
    cluster.awaitSettled();

    assertThat(end).doesNotContain("NOT_APPLIED");
    assertThat(deadLetters()).isOne();
  }

  private int deadLetters() {
    return admin("ListDeadLetters", "group: '$.q'").split("dead_letters \\{", -1).length - 1;
  }

  private void create(int brokerId) {
    grant();
    admin(
        "CreateTopic",
        "topic {topic: '$' partitions: 1} assignments {broker_ids: " + brokerId + "}");
    cluster.awaitSettled();
    admin("CreateQueueGroup", "group: '$.q' topics: '$'");
    admin("CommitOffsets", "group: '$' offsets {source {topic: '$'}}");
    cluster.awaitSettled();
  }

  private void grant() {
    admin("GrantRole", "binding {principal: 'cn:$' role: ACCESS_ROLE_ADMIN}");
  }

  private void revoke() {
    await()
        .until(
            () -> admin("RevokeRole", "binding {principal: 'cn:$' role: ACCESS_ROLE_ADMIN}"),
            answer -> !answer.matches(".*unconfirmed_broker_ids: [12].*"));
  }

  private Channel connect(int brokerId) {
    Path files = cluster.certificates().request().subject("CN=" + name).write();
    return cluster.channel(brokerId, cluster.certificates().credentials(files));
  }

  /**
   * A connection's calls start in order, so the gate has allowed this one when the next has ended.
   */
  private TextCall begin(Channel channel, String rpc, String request) {
    TextCall call = new TextCall(channel, rpc, request.replace("$", name));
    assertThat(new TextCall(channel, "WhoAmI", "").first()).startsWith("OK");
    return call;
  }

  private String admin(String rpc, String request) {
    String answer =
        await()
            .until(
                () -> new TextCall(cluster.channel(1), rpc, request.replace("$", name)).first(),
                end -> !end.startsWith("NO_LEADER"));
    assertThat(answer).startsWith("OK");
    return answer;
  }

  private static String field(String field, String answer) {
    return answer.replaceFirst(".*? " + field + ": \"([^\"]*)\".*", "$1");
  }
}
