// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security;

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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class TopicSubjectRightsTest {
  private static final String NAMING =
      "topic {topic: 'mine' partitions: 1 config {schema_value_subject: '%s'}} ";
  private static final String MASK = "update_mask {paths: 'config.schema_value_subject'}";

  @Test
  void onlyAReaderOfASubjectMayNameIt(@TempDir Path folder) throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 1).secured().startAll()) {
      Channel admin = cluster.channel(1);
      Channel owner = ownerOfMine(cluster);
      ok(admin, "RegisterSchema", "subject: 'theirs-value' schema {text: '\"long\"'}");

      denied(owner, "CreateTopic", NAMING.formatted("theirs-value"));
      ok(owner, "CreateTopic", NAMING.formatted("common.Money"));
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
    }
  }

  private static Channel ownerOfMine(TestCluster cluster) {
    String token =
        AccessServiceGrpc.newBlockingStub(cluster.channel(1))
            .createApiKey(CreateApiKeyRequest.newBuilder().setName("one").build())
            .getToken();
    ok(
        cluster.channel(1),
        "GrantRole",
        "binding {principal: 'key:one' role: ACCESS_ROLE_OWNER topic_patterns: 'mine'}");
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
