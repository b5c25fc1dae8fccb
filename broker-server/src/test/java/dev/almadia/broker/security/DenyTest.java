// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.server.TextCall;
import dev.almadia.v1.BeginTransactionRequest;
import dev.almadia.v1.TransactionServiceGrpc;
import io.grpc.Channel;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * ACLs on the gRPC port. There are two brokers, so one of them forwards each call. Each test has a
 * certificate and a topic of one name.
 */
@Tag("integration")
class DenyTest {
  private static final String BATCH = " batch {records {records {value: 'x'}}}";
  private static TestCluster cluster;
  private static int tests;

  private final String name = "t" + ++tests;
  private final String topic = "topic: '" + name + "'";
  private final List<Channel> channels;

  DenyTest() {
    Path files = cluster.certificates().request().subject("CN=" + name + ",O=Shop").write();
    channels =
        cluster.running().stream()
            .<Channel>map(id -> cluster.channel(id, cluster.certificates().credentials(files)))
            .toList();
    admin("CreateTopic", "topic {" + topic + " partitions: 1 replication_factor: 1}");
  }

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster =
        new TestCluster(folder, 2)
            .with("tick-ms", "10")
            .with("heartbeat-ms", "20")
            .secured()
            .startAll();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static void admin(String rpc, String request) {
    assertThat(new TextCall(cluster.channel(1), rpc, request).first()).startsWith("OK");
    cluster.awaitSettled();
  }

  private void makeAdmin() {
    admin("GrantRole", "binding {principal: 'cn:" + name + "' role: ACCESS_ROLE_ADMIN}");
  }

  private String acl(String type, String operation, String more) {
    return "added {principal: 'User:CN=%s,O=Shop' resource_type: '%s' resource_name: '%s' operation: '%s' %s}"
        .formatted(name, type, type.equals("CLUSTER") ? "kafka-cluster" : name, operation, more);
  }

  private void deny(String type, String operation) {
    admin("ChangeAcls", acl(type, operation, "deny: true"));
  }

  /** OK or the error's reason, from each broker. */
  private List<String> call(String rpc, String request) {
    return channels.stream()
        .map(channel -> new TextCall(channel, rpc, request).first().split(":")[0])
        .toList();
  }

  @Test
  void aForwardedCallKeepsItsSubjectAndHost() {
    admin(
        "ChangeAcls",
        acl("TOPIC", "WRITE", "host: '127.0.0.1'") + acl("TOPIC", "READ", "host: '10.0.0.7'"));

    assertThat(call("Produce", topic + BATCH)).containsOnly("OK");
    assertThat(call("Fetch", topic)).containsOnly("ACCESS_DENIED");
  }

  @Test
  void aDenyEndsAnOpenStreamAndSaysSo() {
    makeAdmin();
    assertThat(call("Produce", topic + BATCH)).containsOnly("OK");
    TextCall stream = new TextCall(channels.get(0), "Subscribe", topic);
    assertThat(stream.next()).startsWith("OK");

    deny("TOPIC", "READ");

    assertThat(stream.until("ACCESS_DENIED")).contains("ACCESS_DENIED", "an ACL denies it");
    assertThat(call("Produce", topic + BATCH)).containsOnly("OK");
  }

  @Test
  void aHandleDoesNotHideItsTopicFromADeny() {
    makeAdmin();
    var begin = BeginTransactionRequest.newBuilder();
    begin.getOnlyBuilder().setTopic(name);
    var begun =
        TransactionServiceGrpc.newBlockingStub(channels.get(0)).beginTransaction(begin.build());

    deny("TOPIC", "ALL");

    String handle = "transaction: '" + TextFormat.escapeBytes(begun.getTransaction()) + "'";
    assertThat(new TextCall(channels.get(1), "CommitTransaction", handle).first())
        .startsWith("ACCESS_DENIED")
        .doesNotContain("'" + name + "'");
    assertThat(new TextCall(channels.get(1), "ListTopics", "").first())
        .startsWith("OK")
        .doesNotContain('"' + name + '"');
  }

  @Test
  void offsetsNeedReadOnTheirTopicAsInKafka() {
    String group = "group: '" + name + "' ";
    String reset = group + "position {latest {}} ";
    admin("CommitOffsets", group + "offsets {source {" + topic + "}}");
    admin("ChangeAcls", acl("TOPIC", "READ", "host: '*'") + acl("GROUP", "READ", "host: '*'"));
    assertThat(call("ResetOffsets", reset)).containsOnly("OK");

    makeAdmin();
    deny("TOPIC", "READ");

    for (String topics : List.of("", "topics: '*'", "topics: '" + name + "'")) {
      assertThat(call("ResetOffsets", reset + topics)).containsOnly("ACCESS_DENIED");
    }
    assertThat(call("DeleteOffsets", group + topic)).containsOnly("ACCESS_DENIED");
    assertThat(call("ListProducers", topic)).containsOnly("ACCESS_DENIED");
  }

  @Test
  void aDenyOfDeleteKeepsTheQueuesOfAGroup() {
    makeAdmin();
    deny("GROUP", "DELETE");

    assertThat(call("UpdateQueueGroup", "group: '" + name + "' remove_topics: 'any'"))
        .containsOnly("ACCESS_DENIED");
  }

  @Test
  void alterAddsPartitionsAndChangesNoSetting() {
    admin("ChangeAcls", acl("TOPIC", "ALTER", "host: '*'"));

    assertThat(
            call(
                "UpdateTopic",
                "topic {"
                    + topic
                    + " partitions: 2} update_mask {paths: 'partitions'} validate_only: true"))
        .containsOnly("OK");
    assertThat(call("UpdateTopic", "topic {" + topic + "} update_mask {paths: 'labels'}"))
        .containsOnly("ACCESS_DENIED");
  }

  @Test
  void alterOnTheClusterChangesAclsButNoRoles() {
    admin("ChangeAcls", acl("CLUSTER", "ALTER", "host: '*'"));

    assertThat(call("ChangeAcls", acl("TOPIC", "READ", "host: '*'"))).containsOnly("OK");
    assertThat(call("ListAcls", "")).containsOnly("OK");
    assertThat(call("GrantRole", "binding {principal: 'cn:x' role: ACCESS_ROLE_ADMIN}"))
        .containsOnly("ACCESS_DENIED");
  }

  @Test
  void anAdministratorCannotDenyItselfButAnotherCan() {
    makeAdmin();
    assertThat(call("ChangeAcls", acl("CLUSTER", "ALL", "deny: true")))
        .containsOnly("ACCESS_CHANGE_REFUSED");

    deny("CLUSTER", "ALL");

    assertThat(call("ChangeAcls", "")).containsOnly("ACCESS_DENIED");
    assertThat(call("GetCluster", "")).containsOnly("ACCESS_DENIED");
  }
}
