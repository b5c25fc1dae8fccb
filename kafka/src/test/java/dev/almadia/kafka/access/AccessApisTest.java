// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.kafka.Clients;
import dev.almadia.kafka.KafkaCluster;
import dev.almadia.kafka.RawClient;
import dev.almadia.kafka.ScramClient;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.Binding;
import dev.almadia.v1.GrantRoleRequest;
import dev.almadia.v1.ListQuotasRequest;
import dev.almadia.v1.SetPasswordRequest;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Passwords, ACLs and quotas through Kafka's admin client, and the roles that the newer APIs need.
 */
@Tag("integration")
class AccessApisTest {
  private static final String PASSWORD = "correct horse";
  private static KafkaCluster cluster;
  private static AccessServiceGrpc.AccessServiceBlockingStub access;
  private static Clients root;
  private static Admin admin;
  private final List<Clients> users = new ArrayList<>();

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster = new KafkaCluster(folder, 1);
    cluster.brokers().secured().startAll();
    access = AccessServiceGrpc.newBlockingStub(cluster.brokers().channel(1));
    cluster.brokers().createTopic("a.t", 1);
    createUser("root", Binding.newBuilder().setRole(AccessRole.ACCESS_ROLE_ADMIN));
    root = new Clients(config("SCRAM-SHA-512", "root", PASSWORD));
    admin = root.admin();
  }

  @AfterEach
  void closeClients() {
    users.forEach(Clients::close);
  }

  @AfterAll
  static void stop() {
    root.close();
    cluster.close();
  }

  private static void createUser(String name, Binding.Builder binding) {
    access.setPassword(SetPasswordRequest.newBuilder().setName(name).setPassword(PASSWORD).build());
    if (binding.getRoleValue() != 0) {
      access.grantRole(
          GrantRoleRequest.newBuilder().setBinding(binding.setPrincipal("key:" + name)).build());
    }
  }

  private static Map<String, Object> config(String mechanism, String user, String password) {
    Map<String, Object> config = cluster.clientConfig();
    Class<?> module = mechanism.equals("PLAIN") ? PlainLoginModule.class : ScramLoginModule.class;
    config.putAll(
        Map.of(
            "security.protocol",
            "SASL_SSL",
            "ssl.truststore.type",
            "PEM",
            "ssl.truststore.certificates",
            cluster.brokers().certificates().root(),
            "sasl.mechanism",
            mechanism,
            "sasl.jaas.config",
            "%s required username=\"%s\" password=\"%s\";"
                .formatted(module.getName(), user, password)));
    return config;
  }

  private Clients login(String mechanism, String user, String password) {
    users.add(new Clients(config(mechanism, user, password)));
    return users.get(users.size() - 1);
  }

  private static Errors errorOf(Future<?> call) throws InterruptedException {
    try {
      call.get();
      return Errors.NONE;
    } catch (ExecutionException e) {
      return Errors.forException(e);
    }
  }

  private Errors tryLogin(String mechanism, String user, String password)
      throws InterruptedException {
    return errorOf(login(mechanism, user, password).admin().listTopics().names());
  }

  @Test
  void aPasswordOfKafkasToolWorksForItsMechanismUntilItIsDeleted() throws Exception {
    var info = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 8192);
    admin
        .alterUserScramCredentials(
            List.of(new UserScramCredentialUpsertion("ann", info, "s3cret,=")))
        .all()
        .get();
    assertThat(
            admin
                .describeUserScramCredentials(List.of("ann"))
                .description("ann")
                .get()
                .credentialInfos())
        .containsExactly(info);
    assertThat(
            List.of(
                tryLogin("SCRAM-SHA-256", "ann", "s3cret,="), tryLogin("PLAIN", "ann", "s3cret,=")))
        .containsOnly(Errors.NONE);
    assertThat(
            List.of(
                tryLogin("SCRAM-SHA-256", "ann", "wrong"),
                tryLogin("PLAIN", "ann", "wrong"),
                tryLogin("SCRAM-SHA-512", "ann", "s3cret,="),
                tryLogin("SCRAM-SHA-256", "nobody", "s3cret,=")))
        .containsOnly(Errors.SASL_AUTHENTICATION_FAILED);

    Admin connected = login("SCRAM-SHA-256", "ann", "s3cret,=").admin();
    connected.listTopics().names().get();
    admin
        .alterUserScramCredentials(
            List.of(new UserScramCredentialDeletion("ann", ScramMechanism.SCRAM_SHA_256)))
        .all()
        .get();
    assertThat(errorOf(connected.listTopics().names()))
        .isEqualTo(Errors.SASL_AUTHENTICATION_FAILED);
    assertThat(errorOf(admin.describeUserScramCredentials(List.of("ann")).description("ann")))
        .isEqualTo(Errors.RESOURCE_NOT_FOUND);
  }

  private static AclBinding acl(
      String user, AclOperation operation, AclPermissionType type, String host) {
    return new AclBinding(
        new ResourcePattern(ResourceType.TOPIC, "bob.", PatternType.PREFIXED),
        new AccessControlEntry(user, host, operation, type));
  }

  @Test
  void anAclReadsBackAsItWasSentAndGivesOnlyItsOperation() throws Exception {
    createUser("bob", Binding.newBuilder());
    List<AclBinding> acls =
        Stream.of(AclOperation.CREATE, AclOperation.WRITE)
            .map(operation -> acl("User:bob", operation, AclPermissionType.ALLOW, "*"))
            .toList();
    admin.createAcls(acls).all().get();
    var his =
        new AclBindingFilter(
            ResourcePatternFilter.ANY,
            new AccessControlEntryFilter(
                "User:bob", null, AclOperation.ANY, AclPermissionType.ANY));
    assertThat(admin.describeAcls(his).values().get()).containsExactlyInAnyOrderElementsOf(acls);

    Clients bob = login("SCRAM-SHA-256", "bob", PASSWORD);
    Admin own = bob.admin();
    own.createTopics(List.of(new NewTopic("bob.t", 1, (short) 1))).all().get();
    KafkaProducer<String, String> producer = bob.producer();
    producer.send(new ProducerRecord<>("bob.t", "x")).get();
    assertThat(
            List.of(
                errorOf(own.deleteTopics(List.of("bob.t")).all()),
                errorOf(own.createTopics(List.of(new NewTopic("other", 1, (short) 1))).all())))
        .containsOnly(Errors.TOPIC_AUTHORIZATION_FAILED);
    assertThatThrownBy(() -> bob.read("bob.t")).isInstanceOf(TopicAuthorizationException.class);

    assertThat(admin.deleteAcls(List.of(his)).all().get())
        .containsExactlyInAnyOrderElementsOf(acls);
    assertThat(errorOf(producer.send(new ProducerRecord<>("bob.t", "x"))))
        .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
  }

  @Test
  void aFilterThatMatchesARoleDeletesNoDeny() throws Exception {
    createUser(
        "mia",
        Binding.newBuilder().setRole(AccessRole.ACCESS_ROLE_READER).addTopicPatterns("bob.*"));
    AclBinding deny = acl("User:mia", AclOperation.ALL, AclPermissionType.DENY, "*");
    admin.createAcls(List.of(deny)).all().get();
    var hers =
        new AclBindingFilter(
            ResourcePatternFilter.ANY,
            new AccessControlEntryFilter(
                "User:mia", null, AclOperation.ANY, AclPermissionType.ANY));

    assertThat(errorOf(admin.deleteAcls(List.of(hers)).all())).isEqualTo(Errors.INVALID_REQUEST);

    assertThat(admin.deleteAcls(List.of(deny.toFilter())).all().get()).containsExactly(deny);
  }

  @Test
  void anAclThatWouldNotBeEnforcedIsRefused() throws Exception {
    for (AclBinding acl :
        List.of(
            acl("Group:eve", AclOperation.READ, AclPermissionType.DENY, "*"),
            acl("User:eve", AclOperation.READ, AclPermissionType.ALLOW, "10.0.0.0/33"),
            acl("User:eve", AclOperation.READ, AclPermissionType.ALLOW, ""))) {
      assertThat(errorOf(admin.createAcls(List.of(acl)).all()))
          .as("%s", acl)
          .isEqualTo(Errors.INVALID_REQUEST);
    }
  }

  private static KafkaFuture<Void> setQuota(Admin as, String type, String key, Double value) {
    return as.alterClientQuotas(
            List.of(
                new ClientQuotaAlteration(
                    new ClientQuotaEntity(Map.of(type, "cat")),
                    List.of(new ClientQuotaAlteration.Op(key, value)))))
        .all();
  }

  @Test
  void aUsersByteRateIsItsQuota() throws Exception {
    setQuota(admin, "user", "producer_byte_rate", 2e6).get();
    assertThat(access.listQuotas(ListQuotasRequest.getDefaultInstance()).toString())
        .contains("key:cat", "2000000", "inherits_default: true");
    assertThat(admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get())
        .containsEntry(
            new ClientQuotaEntity(Map.of("user", "cat")), Map.of("producer_byte_rate", 2e6));
    assertThat(
            List.of(
                errorOf(setQuota(admin, "client-id", "producer_byte_rate", 2e6)),
                errorOf(setQuota(admin, "user", "request_percentage", 5.0))))
        .containsOnly(Errors.INVALID_REQUEST);
    setQuota(admin, "user", "request_percentage", null).get();
    setQuota(admin, "user", "producer_byte_rate", null).get();
    assertThat(admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get()).isEmpty();
  }

  /**
   * A request about the topic a.t, the group a.g or the transactional id a.x, and the first letters
   * of the roles that may send it.
   */
  private record Row(String roles, int version, ApiMessage request) {}

  private static List<Row> matrix() {
    var added = new AddPartitionsToTxnRequestData().setV3AndBelowTransactionalId("a.x");
    added
        .v3AndBelowTopics()
        .add(
            new AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic()
                .setName("a.t")
                .setPartitions(List.of(0)));
    var offset =
        new TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic()
            .setName("a.t")
            .setPartitions(
                List.of(new TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition()));
    var marker =
        new WriteTxnMarkersRequestData.WritableTxnMarker()
            .setTopics(
                List.of(
                    new WriteTxnMarkersRequestData.WritableTxnMarkerTopic()
                        .setName("a.t")
                        .setPartitionIndexes(List.of(0))));
    var producers = new DescribeProducersRequestData();
    producers
        .topics()
        .add(
            new DescribeProducersRequestData.TopicRequest()
                .setName("a.t")
                .setPartitionIndexes(List.of(0)));
    byte topic = ResourceType.TOPIC.code();
    byte literal = PatternType.LITERAL.code();
    byte read = AclOperation.READ.code();
    byte allow = AclPermissionType.ALLOW.code();
    return List.of(
        new Row("VWOPA", 3, new FindCoordinatorRequestData().setKeyType((byte) 1).setKey("a.x")),
        new Row(
            "WOA",
            4,
            new InitProducerIdRequestData()
                .setTransactionalId("a.x")
                .setTransactionTimeoutMs(1_000)),
        new Row("WOA", 3, added),
        new Row(
            "OA", 3, new AddOffsetsToTxnRequestData().setTransactionalId("a.x").setGroupId("a.g")),
        new Row(
            "OA",
            5,
            new TxnOffsetCommitRequestData()
                .setTransactionalId("a.x")
                .setGroupId("a.g")
                .setTopics(List.of(offset))),
        new Row("WOA", 5, new EndTxnRequestData().setTransactionalId("a.x")),
        new Row(
            "VWOPA", 0, new DescribeTransactionsRequestData().setTransactionalIds(List.of("a.x"))),
        new Row("VRWOPA", 0, producers),
        new Row("PA", 1, new WriteTxnMarkersRequestData().setMarkers(List.of(marker))),
        new Row(
            "ROA",
            1,
            new ConsumerGroupHeartbeatRequestData()
                .setGroupId("a.g")
                .setMemberId("m")
                .setMemberEpoch(1)),
        new Row("VROPA", 1, new ConsumerGroupDescribeRequestData().setGroupIds(List.of("a.g"))),
        new Row("A", 0, new DescribeUserScramCredentialsRequestData()),
        new Row(
            "A",
            0,
            new AlterUserScramCredentialsRequestData()
                .setDeletions(
                    List.of(
                        new AlterUserScramCredentialsRequestData.ScramCredentialDeletion()
                            .setName("x")
                            .setMechanism((byte) 1)))),
        new Row(
            "A",
            3,
            new DescribeAclsRequestData()
                .setResourceTypeFilter(topic)
                .setPatternTypeFilter(literal)
                .setOperation(read)
                .setPermissionType(allow)),
        new Row(
            "A",
            3,
            new CreateAclsRequestData()
                .setCreations(
                    List.of(
                        new CreateAclsRequestData.AclCreation()
                            .setResourceType(topic)
                            .setResourcePatternType(literal)
                            .setOperation(read)
                            .setPermissionType(allow)
                            .setResourceName("a.t")
                            .setPrincipal("User:x")
                            .setHost("*")))),
        new Row(
            "A",
            3,
            new DeleteAclsRequestData()
                .setFilters(
                    List.of(
                        new DeleteAclsRequestData.DeleteAclsFilter()
                            .setResourceTypeFilter(topic)
                            .setPatternTypeFilter(literal)
                            .setOperation(read)
                            .setPermissionType(allow)))),
        new Row("A", 1, new DescribeClientQuotasRequestData()),
        new Row(
            "A",
            1,
            new AlterClientQuotasRequestData()
                .setEntries(List.of(new AlterClientQuotasRequestData.EntryData()))));
  }

  /** A role with patterns gets them for a.*, and once more for b.*, which must allow nothing. */
  @ParameterizedTest
  @CsvSource({
    "VIEWER,V,tgp",
    "READER,R,tg",
    "WRITER,W,tp",
    "OWNER,O,tgp",
    "OPERATOR,P,",
    "ADMIN,A,"
  })
  void eachApiNeedsItsRole(String role, String letter, String patterns) throws Exception {
    root.transactional("a.listed");
    for (String prefix : patterns == null ? List.of("a") : List.of("a", "b")) {
      Binding.Builder binding =
          Binding.newBuilder().setRole(AccessRole.valueOf("ACCESS_ROLE_" + role));
      if (patterns != null) {
        binding
            .addTopicPatterns(prefix + ".*")
            .addAllGroupPatterns(patterns.contains("g") ? List.of(prefix + ".*") : List.of())
            .addAllProducerPatterns(patterns.contains("p") ? List.of(prefix + ".*") : List.of());
      }
      createUser(letter + prefix, binding);
      String allowed = prefix.equals("a") ? letter : "none";
      try (RawClient client = rawLogin(letter + prefix)) {
        for (Row row : matrix()) {
          String response = client.call(row.request(), row.version()).toString();
          assertThat(Pattern.compile("rrorCode=(29|30|31|53)\\b").matcher(response).find())
              .as("%s%s is refused: %s", letter, prefix, response)
              .isEqualTo(!row.roles().contains(allowed));
        }
        assertThat(client.call(new ListTransactionsRequestData()).toString().contains("a.listed"))
            .isEqualTo("VWOPA".contains(allowed));
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"SCRAM-SHA-256,old", "SCRAM-SHA-512,\u00f6ld"})
  void scramTakesTheNonceOfOldLibrdkafkaButNoOtherAndNoReplay(String mechanism, String user)
      throws Exception {
    createUser(user, Binding.newBuilder());
    var scram = new ScramClient(mechanism, user, PASSWORD, "");
    byte[] proof;
    try (RawClient client = encrypted()) {
      proof = scram.last(challenge(client, mechanism, scram), nonce -> ScramClient.NONCE + nonce);
      assertThat(scram.isProof(authenticate(client, proof).authBytes())).isTrue();
    }

    for (boolean isReplay : List.of(true, false)) {
      try (RawClient client = encrypted()) {
        byte[] other = scram.last(challenge(client, mechanism, scram), nonce -> "x" + nonce);
        assertThat(authenticate(client, isReplay ? proof : other).errorCode())
            .isEqualTo(Errors.SASL_AUTHENTICATION_FAILED.code());
      }
    }
  }

  private static byte[] challenge(RawClient client, String mechanism, ScramClient scram)
      throws IOException {
    client.call(new SaslHandshakeRequestData().setMechanism(mechanism));
    return authenticate(client, scram.first()).authBytes();
  }

  private static SaslAuthenticateResponseData authenticate(RawClient client, byte[] message)
      throws IOException {
    return client.call(new SaslAuthenticateRequestData().setAuthBytes(message));
  }

  private static RawClient encrypted() throws IOException {
    var tls =
        (JdkSslContext)
            SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(cluster.brokers().certsOf(1).resolve("ca.crt").toFile())
                .build();
    return new RawClient(
        tls.context().getSocketFactory().createSocket("127.0.0.1", cluster.port(1)));
  }

  private static RawClient rawLogin(String user) throws IOException {
    RawClient client = encrypted();
    client.call(new SaslHandshakeRequestData().setMechanism("PLAIN"));
    client.call(
        new SaslAuthenticateRequestData()
            .setAuthBytes(("\0" + user + "\0" + PASSWORD).getBytes(StandardCharsets.UTF_8)));
    return client;
  }
}
