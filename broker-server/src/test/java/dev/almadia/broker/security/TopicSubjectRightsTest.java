// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.config.Bound;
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
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class TopicSubjectRightsTest {
  private static final String NAMING =
      "topic {topic: 'mine' partitions: 1 config {schema_value_subject: '%s'}} ";
  private static final String CHECKING =
      "topic {topic: 'mine' config {schema_value: SCHEMA_CHECK_%s}} update_mask {paths: 'config.schema_value'}";
  private static final String MASK = "update_mask {paths: 'config.schema_value_subject'}";

  private static TestCluster cluster;
  private static Channel admin;
  private static Channel owner;
  private static Channel other;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster =
        new TestCluster(folder, 1)
            .secured()
            .with("schema-memory-bytes", "1MiB")
            .with("max-partitions", "64")
            .startAll();
    admin = cluster.channel(1);
    owner = ownerOf("mine");
    other = ownerOf("yours");
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void aReferenceNeedsTheRightToReadItsSubjectWhetherThatExistsOrNot() {
    ok(other, "RegisterSchema", "subject: 'yours.used-value' " + named("Used", ""));
    String referrer =
        "subject: 'mine.user-value' schema {text: '[\"Used\"]' references {name: 'Used' subject: '%s' version: 1}}";
    for (String rpc : List.of("RegisterSchema", "LookupSchema", "CheckCompatibility")) {
      denied(owner, rpc, referrer.formatted("yours.used-value"));
      denied(owner, rpc, referrer.formatted("yours.none-value"));
    }

    ok(admin, "RegisterSchema", referrer.formatted("yours.used-value"));
    assertThat(new TextCall(other, "DeleteSchema", "subject: 'yours.used-value'").first())
        .contains("ask an administrator")
        .doesNotContain("mine");
  }

  @Test
  void theLargestOwnerOfSchemasIsRefusedFirstAndCanMakeRoom() {
    String answer = "OK";
    for (int i = 0; i < 20 && answer.startsWith("OK"); i++) {
      answer =
          new TextCall(
                  owner,
                  "RegisterSchema",
                  "subject: 'mine.big-value' " + named("Big", i + "d".repeat(100_000)))
              .first();
    }
    assertThat(answer).startsWith("SCHEMA_LIMIT").contains("key:mine");
    ok(other, "RegisterSchema", "subject: 'yours-value' " + named("Other", "d".repeat(50_000)));

    ok(owner, "DeleteSchema", "subject: 'mine.big-value'");
    ok(owner, "DeleteSchema", "subject: 'mine.big-value' permanent: true");
    assertThat(cluster.runningBroker(1).memory().of(Bound.SCHEMAS).heldBy("key:mine"))
        .isLessThan(10_000);
  }

  @Test
  void onlyAnAdministratorMayTakeTheLastPartitions() {
    int free = 64 - cluster.runningBroker(1).image().partitionsByRaftGroup().size();
    String all = "topic {topic: 'mine.wide' partitions: " + free + "}";
    assertThat(new TextCall(owner, "CreateTopic", all).first()).startsWith("PARTITION_LIMIT");
    ok(admin, "CreateTopic", all + " validate_only: true");
  }

  @Test
  void onlyAReaderOfASubjectMayNameItAndOnlyAWriterMayUseItAsPlain() {
    ok(admin, "RegisterSchema", "subject: 'theirs-value' schema {text: '\"long\"'}");

    denied(owner, "CreateTopic", NAMING.formatted("theirs-value"));
    ok(owner, "CreateTopic", NAMING.formatted("common.Money"));
    denied(owner, "UpdateTopic", CHECKING.formatted("PLAIN"));
    ok(owner, "UpdateTopic", CHECKING.formatted("CONTENT"));
    denied(owner, "UpdateTopic", NAMING.formatted("theirs-value") + MASK);
    denied(owner, "Encode", "subject: 'theirs-value' json: '7'");
    denied(owner, "Encode", "topic: 'theirs' json: '7'");
    assertThat(
            new TextCall(owner, "RegisterSchema", "subject: 'other' schema {text: '\"int\"'}")
                .first())
        .contains("TOPIC_WRITE on subject 'other'");

    ok(admin, "UpdateTopic", NAMING.formatted("theirs-value") + MASK);
    ok(owner, "Encode", "topic: 'mine' json: '7'");
    ok(owner, "UpdateTopic", "topic {topic: 'mine'} update_mask {paths: 'config'}");
    assertThat(new TextCall(owner, "GetTopic", "topic: 'mine'").first()).contains("theirs-value");
    denied(owner, "UpdateTopic", CHECKING.formatted("ID"));
    ok(owner, "UpdateTopic", CHECKING.formatted("OFF"));
  }

  private static String named(String name, String doc) {
    return "schema {text: '{\"type\":\"record\",\"name\":\"%s\",\"doc\":\"%s\",\"fields\":[]}'}"
        .formatted(name, doc);
  }

  private static Channel ownerOf(String team) {
    String token =
        AccessServiceGrpc.newBlockingStub(cluster.channel(1))
            .createApiKey(CreateApiKeyRequest.newBuilder().setName(team).build())
            .getToken();
    ok(
        cluster.channel(1),
        "GrantRole",
        "binding {principal: 'key:%s' role: ACCESS_ROLE_OWNER topic_patterns: '%s*'}"
            .formatted(team, team));
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), "Bearer " + token);
    return ClientInterceptors.intercept(
        cluster.channel(1, cluster.certificates().anonymous()),
        MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static void ok(Channel channel, String rpc, String request) {
    assertThat(new TextCall(channel, rpc, request).first()).startsWith("OK");
  }

  private static void denied(Channel channel, String rpc, String request) {
    assertThat(new TextCall(channel, rpc, request).first()).startsWith("ACCESS_DENIED");
  }
}
