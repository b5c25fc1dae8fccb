// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.access;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.metadata.core.access.AclOp;
import dev.almadia.broker.metadata.core.access.Acls;
import dev.almadia.broker.metadata.core.access.Actions;
import dev.almadia.kafka.KafkaCluster;
import dev.almadia.kafka.RawClient;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.Acl;
import dev.almadia.v1.Binding;
import dev.almadia.v1.ChangeAclsRequest;
import dev.almadia.v1.CreateApiKeyRequest;
import dev.almadia.v1.GrantRoleRequest;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each API demands the operation that Kafka demands, also in the gRPC calls that it makes. */
@Tag("integration")
class AclDemandsTest {
  private static final Pattern REFUSAL = Pattern.compile("rrorCode=(29|30|31|53)\\b");
  private static final Map<String, String> NAMES =
      Map.of("TOPIC", "*", "GROUP", "*", "TRANSACTIONAL_ID", "*", "CLUSTER", Acls.CLUSTER_NAME);

  private static KafkaCluster cluster;
  private static AccessServiceGrpc.AccessServiceBlockingStub access;
  private static int users;

  /** A request, and what it needs, such as "TOPIC READ, GROUP READ". */
  private record Row(String needs, ApiMessage request, Predicate<String> isServed) {
    Row(String needs, ApiMessage request) {
      this(needs, request, response -> !REFUSAL.matcher(response).find());
    }
  }

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster = new KafkaCluster(folder, 1);
    cluster.brokers().secured().startAll();
    access = AccessServiceGrpc.newBlockingStub(cluster.brokers().channel(1));
    cluster.brokers().createTopic("orders", 1);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  /** A connection of a new user with these ACLs. */
  private static RawClient user(boolean isAdmin, boolean isDeny, List<String> acls)
      throws IOException {
    String name = "user-" + ++users;
    String token =
        access.createApiKey(CreateApiKeyRequest.newBuilder().setName(name).build()).getToken();
    if (isAdmin) {
      var admin =
          Binding.newBuilder().setPrincipal("key:" + name).setRole(AccessRole.ACCESS_ROLE_ADMIN);
      access.grantRole(GrantRoleRequest.newBuilder().setBinding(admin).build());
    }
    var change = ChangeAclsRequest.newBuilder();
    for (String acl : acls) {
      List<String> words = List.of(acl.split(" "));
      change.addAdded(
          Acl.newBuilder()
              .setPrincipal("User:" + name)
              .setResourceType(words.get(0))
              .setResourceName(NAMES.get(words.get(0)))
              .setOperation(words.get(1))
              .setHost("127.0.0.1")
              .setDeny(isDeny));
    }
    access.changeAcls(change.build());
    var tls =
        (JdkSslContext)
            SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(cluster.brokers().certsOf(1).resolve("ca.crt").toFile())
                .build();
    var client =
        new RawClient(tls.context().getSocketFactory().createSocket("127.0.0.1", cluster.port(1)));
    client.call(new SaslHandshakeRequestData().setMechanism("PLAIN"));
    client.call(
        new SaslAuthenticateRequestData()
            .setAuthBytes(("\0any\0" + token).getBytes(StandardCharsets.UTF_8)));
    return client;
  }

  private static List<Row> rows() {
    var create = new CreateTopicsRequestData().setValidateOnly(true);
    create
        .topics()
        .add(
            new CreateTopicsRequestData.CreatableTopic()
                .setName("new")
                .setNumPartitions(1)
                .setReplicationFactor((short) 1));
    var grow = new CreatePartitionsRequestData().setValidateOnly(true);
    grow.topics()
        .add(
            new CreatePartitionsRequestData.CreatePartitionsTopic()
                .setName("orders")
                .setCount(2)
                .setAssignments(null));
    var producers = new DescribeProducersRequestData();
    producers
        .topics()
        .add(
            new DescribeProducersRequestData.TopicRequest()
                .setName("orders")
                .setPartitionIndexes(List.of(0)));
    var shares = new AlterShareGroupOffsetsRequestData().setGroupId("jobs");
    shares
        .topics()
        .add(
            new AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic()
                .setTopicName("orders")
                .setPartitions(
                    List.of(
                        new AlterShareGroupOffsetsRequestData
                            .AlterShareGroupOffsetsRequestPartition())));
    List<Row> rows = new ArrayList<>(clusterRows());
    rows.addAll(
        List.of(
            new Row("TOPIC CREATE", create, response -> response.contains("errorCode=0")),
            new Row("TOPIC ALTER", grow),
            new Row("TOPIC DELETE", deleteAbsent()),
            new Row("TOPIC READ", producers),
            new Row("TOPIC DESCRIBE_CONFIGS", describe(ConfigResource.Type.TOPIC, "orders")),
            new Row("TOPIC ALTER_CONFIGS", alter(ConfigResource.Type.TOPIC, "orders")),
            new Row("GROUP DESCRIBE_CONFIGS", describe(ConfigResource.Type.GROUP, "g")),
            new Row("GROUP ALTER_CONFIGS", alter(ConfigResource.Type.GROUP, "g")),
            new Row("GROUP DELETE", new DeleteGroupsRequestData().setGroupsNames(List.of("g"))),
            new Row("GROUP DELETE", new DeleteShareGroupOffsetsRequestData().setGroupId("g")),
            new Row(
                "GROUP READ, TOPIC READ",
                shares,
                response -> !Pattern.compile("rrorCode=[^0]").matcher(response).find())));
    return rows;
  }

  private static List<Row> clusterRows() {
    byte any = AclOperation.ANY.code();
    var acl =
        new CreateAclsRequestData.AclCreation()
            .setResourceType(ResourceType.TOPIC.code())
            .setResourcePatternType(PatternType.LITERAL.code())
            .setOperation(AclOperation.READ.code())
            .setPermissionType(AclPermissionType.DENY.code())
            .setResourceName("t")
            .setPrincipal("User:x")
            .setHost("10.0.0.0/8");
    var quota =
        new AlterClientQuotasRequestData.EntryData()
            .setEntity(
                List.of(
                    new AlterClientQuotasRequestData.EntityData()
                        .setEntityType("user")
                        .setEntityName("x")))
            .setOps(
                List.of(
                    new AlterClientQuotasRequestData.OpData()
                        .setKey("producer_byte_rate")
                        .setValue(1e6)));
    var password =
        new AlterUserScramCredentialsRequestData.ScramCredentialDeletion()
            .setName("x")
            .setMechanism((byte) 1);
    return List.of(
        new Row(
            "CLUSTER DESCRIBE",
            new DescribeLogDirsRequestData().setTopics(null),
            response -> response.contains("orders")),
        new Row(
            "CLUSTER DESCRIBE",
            new DescribeAclsRequestData()
                .setResourceTypeFilter(any)
                .setPatternTypeFilter(any)
                .setOperation(any)
                .setPermissionType(any)),
        new Row("CLUSTER DESCRIBE", new DescribeUserScramCredentialsRequestData()),
        new Row("CLUSTER DESCRIBE", new DescribeQuorumRequestData()),
        new Row("CLUSTER DESCRIBE_CONFIGS", new DescribeClientQuotasRequestData()),
        new Row("CLUSTER DESCRIBE_CONFIGS", describe(ConfigResource.Type.BROKER, "1")),
        new Row(
            "CLUSTER DESCRIBE_CONFIGS",
            new ListConfigResourcesRequestData()
                .setResourceTypes(List.of(ConfigResource.Type.TOPIC.id())),
            response -> response.contains("orders")),
        new Row(
            "CLUSTER ALTER",
            new CreateAclsRequestData().setCreations(List.of(acl)),
            response -> response.contains("errorCode=0")),
        new Row(
            "CLUSTER ALTER",
            new AlterUserScramCredentialsRequestData().setDeletions(List.of(password))),
        new Row("CLUSTER ALTER", new ElectLeadersRequestData()),
        new Row("CLUSTER ALTER", new AlterPartitionReassignmentsRequestData()),
        new Row("CLUSTER ALTER", new UnregisterBrokerRequestData().setBrokerId(9)),
        new Row("CLUSTER ALTER_CONFIGS", alter(ConfigResource.Type.BROKER, "1")),
        new Row(
            "CLUSTER ALTER_CONFIGS",
            new AlterClientQuotasRequestData().setEntries(List.of(quota))));
  }

  private static ApiMessage deleteAbsent() {
    return new DeleteTopicsRequestData()
        .setTopics(List.of(new DeleteTopicsRequestData.DeleteTopicState().setName("absent")));
  }

  private static ApiMessage describe(ConfigResource.Type type, String name) {
    return new DescribeConfigsRequestData()
        .setResources(
            List.of(
                new DescribeConfigsRequestData.DescribeConfigsResource()
                    .setResourceType(type.id())
                    .setResourceName(name)));
  }

  private static ApiMessage alter(ConfigResource.Type type, String name) {
    var request = new IncrementalAlterConfigsRequestData().setValidateOnly(true);
    request
        .resources()
        .add(
            new IncrementalAlterConfigsRequestData.AlterConfigsResource()
                .setResourceType(type.id())
                .setResourceName(name));
    return request;
  }

  @Test
  void anApiIsAllowedByItsOperationAndRefusedByItsDeny() throws IOException {
    for (String needs : rows().stream().map(Row::needs).distinct().toList()) {
      List<String> acls = List.of(needs.split(", "));
      try (RawClient allowed = user(false, false, acls);
          RawClient denied = user(true, true, acls.subList(0, 1))) {
        for (Row row : rows().stream().filter(one -> one.needs().equals(needs)).toList()) {
          // A group's coordinator may still be starting.
          await()
              .untilAsserted(() ->
                  assertThat(allowed.call(row.request()).toString())
                      .as(needs)
                      .matches(row.isServed()));
          assertThat(denied.call(row.request()).toString())
              .as("deny " + needs)
              .containsPattern(REFUSAL);
        }
      }
    }
  }

  @Test
  void aDenyOfDescribeStopsADeletionByNameAndASubscription() throws IOException {
    var subscribe =
        new ShareGroupHeartbeatRequestData()
            .setGroupId("mail")
            .setMemberId("m")
            .setSubscribedTopicNames(List.of("orders"));
    try (RawClient denied = user(true, true, List.of("TOPIC DESCRIBE"))) {
      assertThat(denied.call(deleteAbsent()).toString()).contains("errorCode=29");
      // The group's coordinator may still be starting.
      await()
          .untilAsserted(
              () -> assertThat(denied.call(subscribe).toString()).contains("errorCode=29"));
    }
  }

  @Test
  void aDenyOfDescribeDoesNotStopADeletionById() throws IOException {
    cluster.brokers().createTopic("retired", 1);
    var named = new MetadataRequestData.MetadataRequestTopic().setName("retired");
    try (RawClient reader = user(false, false, List.of("TOPIC DESCRIBE"));
        RawClient denied = user(true, true, List.of("TOPIC DESCRIBE"))) {
      MetadataResponseData metadata =
          reader.call(new MetadataRequestData().setTopics(List.of(named)));
      var byId =
          new DeleteTopicsRequestData.DeleteTopicState()
              .setTopicId(metadata.topics().find("retired").topicId());

      assertThat(denied.call(new DeleteTopicsRequestData().setTopics(List.of(byId))).toString())
          .contains("errorCode=0");
    }
  }

  @Test
  void readingAndWritingEverythingAllowsNoOtherOperation() throws IOException {
    try (RawClient client =
        user(
            false,
            false,
            List.of("TOPIC READ", "TOPIC WRITE", "GROUP READ", "CLUSTER IDEMPOTENT_WRITE"))) {
      for (Row row : rows().stream().filter(one -> !one.needs().contains("READ")).toList()) {
        assertThat(client.call(row.request()).toString()).as(row.needs()).containsPattern(REFUSAL);
      }
    }
  }

  @Test
  void anOperationOnTheClusterStandsInForOneOnAName() throws IOException {
    var added = new AddPartitionsToTxnRequestData();
    var transaction =
        new AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction().setTransactionalId("x");
    transaction
        .topics()
        .add(
            new AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic()
                .setName("orders")
                .setPartitions(List.of(0)));
    added.transactions().add(transaction);
    Map<String, ApiMessage> requests =
        Map.of(
            "IDEMPOTENT_WRITE", new InitProducerIdRequestData().setTransactionalId(null),
            "CLUSTER_ACTION", added,
            "ALL", deleteAbsent());

    try (RawClient other = user(false, false, List.of("CLUSTER ALTER"))) {
      for (var one : requests.entrySet()) {
        try (RawClient client = user(false, false, List.of("CLUSTER " + one.getKey()))) {
          assertThat(client.call(one.getValue()).toString()).doesNotContainPattern(REFUSAL);
        }
        assertThat(other.call(one.getValue()).toString()).containsPattern(REFUSAL);
      }
    }
  }

  @Test
  void theTableUsesKafkasNames() {
    assertThat(Actions.calls().stream().filter(call -> call.startsWith(Actions.KAFKA)))
        .isSubsetOf(Stream.of(ApiKeys.values()).map(api -> Actions.KAFKA + api.name).toList());
    assertThat(Stream.of(AclOperation.values()).map(AclOperation::name))
        .filteredOn(name -> AclOp.named(name) == null)
        .containsExactly("UNKNOWN", "ANY");
  }
}
