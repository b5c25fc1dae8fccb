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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class LetterRightsTest {
  private static final String GROUP = "group: 'mail' ";

  @Test
  void callersNeedToReadTheTopicsAndNoRightOnTheMarks(@TempDir Path folder) throws Exception {
    try (TestCluster cluster =
        new TestCluster(folder, 2)
            .with("tick-ms", "10")
            .with("heartbeat-ms", "20")
            .secured()
            .startAll()) {
      Channel admin = cluster.channel(1);
      for (String topic : List.of("jobs", "dead")) {
        ok(
            admin,
            "CreateTopic",
            "topic {topic: '" + topic + "' partitions: 1 replication_factor: 1}");
      }
      cluster.awaitSettled();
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

      assertThat(call(withoutLetters, "ListDeadLetters", GROUP)).startsWith("ACCESS_DENIED");
      for (Channel lacking : List.of(withoutLetters, withoutJobs)) {
        assertThat(call(lacking, "RedriveDeadLetters", GROUP + "all: true"))
            .startsWith("ACCESS_DENIED");
      }
      await()
          .until(
              () ->
                  call(withBoth, "RedriveDeadLetters", GROUP + "all: true")
                      .contains("redriven: 1"));
    }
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
        "binding {principal: 'key:%s' role: ACCESS_ROLE_OWNER group_patterns: 'mail' %s}"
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
