// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.server.TextCall;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.CreateApiKeyRequest;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class LetterRightsTest {
  private static final String GROUP = "group: 'mail' ";

  private static TestCluster cluster;
  private static Channel admin;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster =
        new TestCluster(folder, 2)
            .with("tick-ms", "10")
            .with("heartbeat-ms", "20")
            .secured()
            .startAll();
    admin = cluster.channel(1);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void callersNeedToReadTheTopicsAndNoRightOnTheMarks() {
    createTopics("jobs", "dead");
    ok(
        admin,
        "CreateQueueGroup",
        GROUP + "topics: 'jobs' config {scheduled: true dead_letter_topic: 'dead'}");
    ok(
        admin,
        "Produce",
        "topic: 'jobs' batch {records {records {headers {key: 'almadia-deliver-at' value: 'x'}}}}");
    // Broker 2 forwards redrives.
    Channel withoutLetters = owner(cluster, "one", "topic_patterns: 'jobs'");
    Channel withoutJobs = owner(cluster, "two", "topic_patterns: 'dead'");
    Channel withBoth = owner(cluster, "three", "topic_patterns: ['jobs', 'dead']");
    ok(admin, "Receive", GROUP + "topic: 'jobs'");
    await().until(() -> call(withoutLetters, "GetQueueGroup", GROUP).contains("dead_letters: 1"));
    await().until(() -> call(withBoth, "ListDeadLetters", GROUP).contains("dead_letters {"));

    assertThat(call(withoutLetters, "ListDeadLetters", GROUP))
        .startsWith("ACCESS_DENIED")
        .doesNotContain("dead");
    assertThat(call(withoutLetters, "ListQueueGroups", ""))
        .contains("(hidden)")
        .doesNotContain("\"dead\"");
    await().until(() -> call(admin, "GetSecurityReport", "").contains("ListDeadLetters"));
    for (Channel lacking : List.of(withoutLetters, withoutJobs)) {
      assertThat(call(lacking, "RedriveDeadLetters", GROUP + "all: true"))
          .startsWith("ACCESS_DENIED");
    }
    await()
        .until(() ->
            call(withBoth, "RedriveDeadLetters", GROUP + "all: true").contains("redriven: 1"));

    deny("added", "three", "GROUP", "mail.redrive");
    ok(admin, "Produce", "topic: 'dead' batch {records {records {}}}");
    assertThat(call(withBoth, "RedriveDeadLetters", GROUP + "all: true"))
        .contains("mail.redrive", "an ACL denies it");
  }

  @Test
  void aRepublishNeedsTheCallersRightAndQuotaToWrite() {
    String group = "group: 'mail3' ";
    createTopics("r.jobs", "r.dead");
    ok(admin, "CreateQueueGroup", group + "topics: 'r.jobs' config {dead_letter_topic: 'r.dead'}");
    String header = "headers {key: '__dlq.errors.%s' value: '%s'} ";
    ok(
        admin,
        "Produce",
        "topic: 'r.dead' batch {records {records {value: '%s' %s}}}"
            .formatted(
                "x".repeat(500_000),
                header
                    .repeat(4)
                    .formatted("topic", "r.jobs", "partition", 0, "offset", 9, "group", "mail3")));
    Channel caller = owner(cluster, "copier", "topic_patterns: 'r.dead'");
    String all = group + "all: true ";
    assertThat(call(caller, "RedriveDeadLetters", all + "validate_only: true")).contains("left: 1");

    grant("copier", "READER", "r.jobs");
    assertThat(call(caller, "RedriveDeadLetters", all + "consumer_group: 'other'"))
        .startsWith("ACCESS_DENIED");
    assertThat(call(caller, "RedriveDeadLetters", all + "republish: true"))
        .startsWith("ACCESS_DENIED")
        .contains("TOPIC_WRITE");

    ok(admin, "SetQuota", "quota {principal: 'key:copier' in_bytes_per_second: 1024}");
    grant("copier", "WRITER", "r.jobs");
    assertThat(call(caller, "RedriveDeadLetters", all + "republish: true"))
        .contains("republished: 1");
    assertThat(call(caller, "RedriveDeadLetters", all + "republish: true")).startsWith("THROTTLED");
  }

  private static void grant(String name, String role, String topic) {
    ok(
        admin,
        "GrantRole",
        "binding {principal: 'key:%s' role: ACCESS_ROLE_%s topic_patterns: '%s'}"
            .formatted(name, role, topic));
    cluster.awaitSettled();
  }

  @Test
  void aRefusedDeadLetterWaitsForAGrantOrAnotherWriter() {
    String group = "group: 'mail2' ";
    String config = "config {scheduled: true dead_letter_topic: 'w.dead'}";
    createTopics("w.jobs", "w.dead");
    ok(
        owner(cluster, "writer", "topic_patterns: 'w.*'"),
        "CreateQueueGroup",
        group + "topics: 'w.jobs' " + config);

    deny("added", "writer", "TOPIC", "w.dead");
    assertThat(killJob(group, "TOPIC_WRITE"))
        .contains("key:writer", "Grant the permission")
        .doesNotContain("dead_lettered");
    deny("removed", "writer", "TOPIC", "w.dead");
    awaitReport(group, "dead_lettered: 1");

    deny("added", "writer", "TOPIC", "w.jobs");
    assertThat(killJob(group, "TOPIC_READ")).contains("dead_lettered: 1");
    ok(owner(cluster, "heir", "topic_patterns: 'w.*'"), "UpdateQueueGroup", group + config);
    awaitReport(group, "dead_lettered: 2");
  }

  @Test
  void aReadersQueuesLeaveRoomOnTheTopic() {
    createTopics("shared");
    Channel reader = owner(cluster, "reader", "");
    ok(
        admin,
        "GrantRole",
        "binding {principal: 'key:reader' role: ACCESS_ROLE_READER topic_patterns: 'shared'}");
    cluster.awaitSettled();
    assertThat(
            call(
                reader,
                "CreateQueueGroup",
                "group: 'mail-all' topics: 'shared' config {max_open: 100000}"))
        .startsWith("GROUP_LIMIT");

    List<TextCall> atOnce =
        IntStream.range(0, 12)
            .mapToObj(i ->
                new TextCall(
                    reader, "CreateQueueGroup", "group: 'mail-" + i + "' topics: 'shared'"))
            .toList();

    assertThat(atOnce.stream().map(TextCall::first).filter(answer -> answer.startsWith("OK")))
        .hasSize(8);
    ok(admin, "CreateQueueGroup", "group: 'rest' topics: 'shared' config {max_open: 20000}");
  }

  private static String killJob(String group, String awaited) {
    ok(
        admin,
        "Produce",
        "topic: 'w.jobs' batch {records {records {headers {key: 'almadia-deliver-at' value: 'x'}}}}");
    ok(admin, "Receive", group + "topic: 'w.jobs'");
    return awaitReport(group, awaited);
  }

  private static String awaitReport(String group, String text) {
    return await()
        .until(() -> call(admin, "GetQueueGroup", group), report -> report.contains(text));
  }

  private static void deny(String change, String user, String type, String name) {
    ok(
        admin,
        "ChangeAcls",
        "%s {principal: 'User:%s' resource_type: '%s' resource_name: '%s' operation: 'ALL' deny: true}"
            .formatted(change, user, type, name));
    cluster.awaitSettled();
  }

  private static void createTopics(String... topics) {
    for (String topic : topics) {
      ok(
          admin,
          "CreateTopic",
          "topic {topic: '" + topic + "' partitions: 1 replication_factor: 1}");
    }
    cluster.awaitSettled();
  }

  private static Channel owner(TestCluster cluster, String name, String topics) {
    String token =
        cluster
            .confirmed(
                AccessServiceGrpc.newBlockingStub(cluster.channel(1))
                    .createApiKey(CreateApiKeyRequest.newBuilder().setName(name).build()))
            .getToken();
    ok(
        cluster.channel(1),
        "GrantRole",
        "binding {principal: 'key:%s' role: ACCESS_ROLE_OWNER group_patterns: 'mail*' %s}"
            .formatted(name, topics));
    cluster.awaitSettled();
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), "Bearer " + token);
    return ClientInterceptors.intercept(
        cluster.channel(2, cluster.certificates().anonymous()),
        MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static String call(Channel channel, String rpc, String request) {
    return new TextCall(channel, rpc, request).first();
  }

  private static void ok(Channel channel, String rpc, String request) {
    assertThat(call(channel, rpc, request)).startsWith("OK");
  }
}
