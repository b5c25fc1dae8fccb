// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.access;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.server.TextCall;
import dev.almadia.kafka.KafkaCluster;
import dev.almadia.kafka.RawClient;
import dev.almadia.kafka.RawShareClient;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.Acl;
import dev.almadia.v1.Binding;
import dev.almadia.v1.ChangeAclsRequest;
import dev.almadia.v1.CreateApiKeyRequest;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.GrantRoleRequest;
import dev.almadia.v1.PrincipalQuota;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.SetQuotaRequest;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The rights and quotas of share consumers. Each test has a user and a group of one name. */
@Tag("integration")
class ShareAccessTest {
  private static KafkaCluster cluster;
  private static AccessServiceGrpc.AccessServiceBlockingStub access;
  private static int tests;

  private final String name = "user-" + ++tests;
  private RawClient client;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster = new KafkaCluster(folder, 1);
    cluster.brokers().secured().startAll();
    access = AccessServiceGrpc.newBlockingStub(cluster.brokers().channel(1));
    cluster.brokers().createTopic("jobs", 1);
    cluster.brokers().createTopic("dead", 1);
  }

  @BeforeEach
  void logIn() throws Exception {
    var tls =
        (JdkSslContext)
            SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(cluster.brokers().certsOf(1).resolve("ca.crt").toFile())
                .build();
    String token =
        access.createApiKey(CreateApiKeyRequest.newBuilder().setName(name).build()).getToken();
    client =
        new RawClient(tls.context().getSocketFactory().createSocket("127.0.0.1", cluster.port(1)));
    client.call(new SaslHandshakeRequestData().setMechanism("PLAIN"));
    client.call(
        new SaslAuthenticateRequestData()
            .setAuthBytes(("\0any\0" + token).getBytes(StandardCharsets.UTF_8)));
  }

  @AfterEach
  void logOut() throws IOException {
    client.close();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private void grant(AccessRole role, String... topics) {
    var binding =
        Binding.newBuilder()
            .setPrincipal("key:" + name)
            .setRole(role)
            .addAllTopicPatterns(List.of(topics));
    access.grantRole(
        GrantRoleRequest.newBuilder()
            .setBinding(topics.length == 0 ? binding.addGroupPatterns(name) : binding)
            .build());
  }

  private RawShareClient session() {
    long id = cluster.brokers().runningBroker(1).image().topic("jobs").topicId();
    return new RawShareClient(client, name, cluster.uuidOf(id));
  }

  private Errors setDeadLetters() throws IOException {
    var resource =
        new IncrementalAlterConfigsRequestData.AlterConfigsResource()
            .setResourceType(ConfigResource.Type.GROUP.id())
            .setResourceName(name);
    resource
        .configs()
        .add(
            new IncrementalAlterConfigsRequestData.AlterableConfig()
                .setName("errors.deadletterqueue.topic.name")
                .setValue("dead"));
    var request = new IncrementalAlterConfigsRequestData();
    request.resources().add(resource);
    IncrementalAlterConfigsResponseData response = client.call(request);
    return Errors.forCode(response.responses().get(0).errorCode());
  }

  @Test
  void aStrangerCanNeitherUseNorSeeAGroup() throws IOException {
    QueueServiceGrpc.newBlockingStub(cluster.brokers().channel(1))
        .createQueueGroup(
            CreateQueueGroupRequest.newBuilder().setGroup(name).addTopics("jobs").build());
    grant(AccessRole.ACCESS_ROLE_READER, "jobs");
    ShareGroupDescribeResponseData described =
        client.call(new ShareGroupDescribeRequestData().setGroupIds(List.of(name)));
    DescribeShareGroupOffsetsResponseData offsets =
        client.call(
            new DescribeShareGroupOffsetsRequestData()
                .setGroups(List.of(new DescribeShareGroupOffsetsRequestGroup().setGroupId(name))));
    ListGroupsResponseData listed = client.call(new ListGroupsRequestData());

    assertThat(
            List.of(
                session().join("jobs").code(),
                session().fetch(1).errorCode(),
                session().acknowledge(0, 0, 1).code(),
                described.groups().get(0).errorCode(),
                offsets.groups().get(0).errorCode()))
        .containsOnly(Errors.GROUP_AUTHORIZATION_FAILED.code());
    assertThat(listed.groups()).isEmpty();
  }

  @Test
  void aMemberNeedsTheRightToReadTheTopic() throws IOException {
    grant(AccessRole.ACCESS_ROLE_READER);
    grant(AccessRole.ACCESS_ROLE_WRITER, "jobs");
    RawShareClient session = session();

    assertThat(
            List.of(
                session.join("jobs").code(),
                RawShareClient.rowOf(session.fetch(1)).errorCode(),
                session.acknowledge(0, 0, 1).code()))
        .containsOnly(Errors.TOPIC_AUTHORIZATION_FAILED.code());
  }

  @Test
  void aReaderCreatesAGroupButCannotChangeIt() throws IOException {
    grant(AccessRole.ACCESS_ROLE_READER);
    grant(AccessRole.ACCESS_ROLE_READER, "jobs");
    assertThat(session().join("jobs")).isEqualTo(Errors.NONE);

    AlterShareGroupOffsetsResponseData altered =
        client.call(new AlterShareGroupOffsetsRequestData().setGroupId(name));
    DeleteShareGroupOffsetsResponseData removed =
        client.call(new DeleteShareGroupOffsetsRequestData().setGroupId(name));
    DeleteGroupsResponseData deleted =
        client.call(new DeleteGroupsRequestData().setGroupsNames(List.of(name)));
    assertThat(
            List.of(
                setDeadLetters().code(),
                altered.errorCode(),
                removed.errorCode(),
                deleted.results().find(name).errorCode()))
        .containsOnly(Errors.GROUP_AUTHORIZATION_FAILED.code());
  }

  @Test
  void aDeadLetterTopicNeedsTheRightToWriteThere() throws IOException {
    grant(AccessRole.ACCESS_ROLE_OWNER);
    assertThat(setDeadLetters()).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);

    grant(AccessRole.ACCESS_ROLE_WRITER, "dead");
    assertThat(setDeadLetters()).isEqualTo(Errors.NONE);
  }

  @Test
  void aSubscriptionThatAddsATopicNeedsTheRightToWriteItsDeadLetters() throws IOException {
    QueueServiceGrpc.newBlockingStub(cluster.brokers().channel(1))
        .createQueueGroup(
            CreateQueueGroupRequest.newBuilder()
                .setGroup(name)
                .setConfig(
                    QueueConfig.newBuilder()
                        .setDeadLetterTopic("dead")
                        .setFollowsSubscriptions(true))
                .build());
    grant(AccessRole.ACCESS_ROLE_READER);
    grant(AccessRole.ACCESS_ROLE_READER, "jobs");
    assertThat(session().join("jobs")).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);

    grant(AccessRole.ACCESS_ROLE_WRITER, "dead");
    assertThat(session().join("jobs")).isEqualTo(Errors.NONE);
  }

  @Test
  void aWaitingFetchTakesNoJobAfterADeny() throws IOException {
    cluster.brokers().createTopic(name, 1);
    admin("CreateQueueGroup", "group: '$' topics: '$'");
    grant(AccessRole.ACCESS_ROLE_READER);
    grant(AccessRole.ACCESS_ROLE_READER, name);
    long id = cluster.brokers().runningBroker(1).image().topic(name).topicId();
    var session = new RawShareClient(client, name, cluster.uuidOf(id));
    assertThat(RawShareClient.rowOf(session.fetch(1)).errorCode()).isZero();
    client.send(session.nextFetch(1).setMaxWaitMs(30_000), 1);

    denyRead("TOPIC");
    admin("Produce", "topic: '$' batch {records {records {value: 'later'}}}");

    assertThat(admin("Receive", "group: '$' topic: '$' max_wait_ms: 30000"))
        .contains("delivery_count: 1");
  }

  @Test
  void aWaitingJoinEndsAfterADeny() throws Exception {
    grant(AccessRole.ACCESS_ROLE_READER);
    var join =
        new JoinGroupRequestData()
            .setGroupId(name)
            .setProtocolType("any")
            .setSessionTimeoutMs(900_000)
            .setRebalanceTimeoutMs(900_000);
    join.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("any"));
    await().until(() -> client.<JoinGroupResponseData>call(join, 3).errorCode() == 0);
    // A second member waits for the first one to join again.
    client.send(join, 3);
    await()
        .until(
            () -> admin("GetGroup", "group: '$'"), group -> group.matches("(.* members \\{){2}.*"));

    denyRead("GROUP");

    assertThat(client.isClosedByBroker()).isTrue();
  }

  @Test
  void configsNameOnlyADeadLetterTopicThatTheCallerSees() throws IOException {
    admin("CreateQueueGroup", "group: '$' config {dead_letter_topic: 'dead'}");
    grant(AccessRole.ACCESS_ROLE_READER);
    var request = new DescribeConfigsRequestData();
    request
        .resources()
        .add(
            new DescribeConfigsRequestData.DescribeConfigsResource()
                .setResourceType(ConfigResource.Type.GROUP.id())
                .setResourceName(name)
                .setConfigurationKeys(null));

    await()
        .untilAsserted(() ->
            assertThat(client.call(request).toString())
                .contains("'(hidden)'")
                .doesNotContain("'dead'"));
    grant(AccessRole.ACCESS_ROLE_READER, "dead");
    assertThat(client.call(request).toString()).contains("'dead'");
  }

  private void denyRead(String type) {
    admin(
        "ChangeAcls",
        "added {principal: 'User:$' resource_type: '"
            + type
            + "' resource_name: '$' operation: 'READ' deny: true}");
  }

  private String admin(String rpc, String request) {
    String answer =
        new TextCall(cluster.brokers().channel(1), rpc, request.replace("$", name)).first();
    assertThat(answer).startsWith("OK");
    return answer;
  }

  @Test
  void leasedRecordsCountAgainstTheQuota() throws IOException {
    grant(AccessRole.ACCESS_ROLE_READER);
    grant(AccessRole.ACCESS_ROLE_OWNER, "jobs");
    session().join("jobs");
    var topic = new ProduceRequestData.TopicProduceData().setName("jobs");
    topic
        .partitionData()
        .add(
            new ProduceRequestData.PartitionProduceData()
                .setRecords(
                    MemoryRecords.withRecords(
                        Compression.NONE, new SimpleRecord(new byte[900_000]))));
    var produce = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(Integer.MAX_VALUE);
    produce.topicData().add(topic);
    client.call(produce, 9);
    access.setQuota(
        SetQuotaRequest.newBuilder()
            .setQuota(
                PrincipalQuota.newBuilder().setPrincipal("key:" + name).setOutBytesPerSecond(2_000))
            .build());

    assertThat(session().lease(1).throttleTimeMs()).isPositive();
  }

  @Test
  void onlyAMemberThatMayReadCreatesAQueue() throws IOException {
    grant(AccessRole.ACCESS_ROLE_READER);
    access.changeAcls(
        ChangeAclsRequest.newBuilder()
            .addAdded(
                Acl.newBuilder()
                    .setPrincipal("User:" + name)
                    .setResourceType("TOPIC")
                    .setResourceName("jobs")
                    .setOperation("DESCRIBE"))
            .build());
    var broker = cluster.brokers().runningBroker(1);

    assertThat(session().join("jobs")).isEqualTo(Errors.NONE);
    assertThat(broker.image().queueGroups().get(name).getQueuesCount()).isZero();

    grant(AccessRole.ACCESS_ROLE_READER, "jobs");
    assertThat(session().join("jobs")).isEqualTo(Errors.NONE);
    assertThat(broker.image().queueGroups().get(name).getQueuesCount()).isOne();
    assertThat(broker.image().queueGroups().get(name).getOwner()).isEqualTo("key:" + name);
  }
}
