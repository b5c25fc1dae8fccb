// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Message;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.security.auth.TestJwts;
import dev.almadia.kafka.api.CarriedCalls;
import dev.almadia.kafka.data.TestTopic;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.Acl;
import dev.almadia.v1.BeginTransactionRequest;
import dev.almadia.v1.Binding;
import dev.almadia.v1.ChangeAclsRequest;
import dev.almadia.v1.CommitTransactionRequest;
import dev.almadia.v1.CreateApiKeyRequest;
import dev.almadia.v1.DeleteApiKeyRequest;
import dev.almadia.v1.GetSecurityReportRequest;
import dev.almadia.v1.GetTopicRequest;
import dev.almadia.v1.GrantRoleRequest;
import dev.almadia.v1.ListAclsRequest;
import dev.almadia.v1.ListProducerNotesRequest;
import dev.almadia.v1.ListTopicsRequest;
import dev.almadia.v1.PrincipalQuota;
import dev.almadia.v1.RevokeRoleRequest;
import dev.almadia.v1.SecurityMode;
import dev.almadia.v1.SetQuotaRequest;
import dev.almadia.v1.SetSecurityModeRequest;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TransactionServiceGrpc;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;
import org.apache.kafka.common.security.oauthbearer.internals.secured.BasicOAuthBearerToken;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Kafka port of a cluster that enforces security. */
@Tag("integration")
class KafkaSecurityTest {
  @TempDir static Path folder;
  private static KafkaCluster cluster;
  private static AccessServiceGrpc.AccessServiceBlockingStub access;
  private static JWK signingKey;
  private static SSLContext tls;
  private final List<AutoCloseable> clients = new ArrayList<>();

  @BeforeAll
  static void start() throws Exception {
    signingKey = TestJwts.key("k");
    Path keys = Files.writeString(folder.resolve("jwks.json"), new JWKSet(signingKey).toString());
    cluster =
        new KafkaCluster(folder, 2)
            .with("jwt-issuer", TestJwts.ISSUER)
            .with("jwt-audience", TestJwts.AUDIENCE)
            .with("jwt-keys", keys.toString())
            .with("kafka-auto-create-partitions", "1");
    cluster.brokers().secured().startAll();
    tls =
        ((JdkSslContext)
                SslContextBuilder.forClient()
                    .sslProvider(SslProvider.JDK)
                    .trustManager(cluster.brokers().certsOf(1).resolve("ca.crt").toFile())
                    .build())
            .context();
    access = AccessServiceGrpc.newBlockingStub(cluster.brokers().channel(1));
    for (String name : List.of("open", "secret")) {
      cluster.brokers().createTopic(name, 1);
    }
  }

  @AfterEach
  void closeClients() throws Exception {
    for (AutoCloseable client : clients) {
      client.close();
    }
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static Binding grant(String principal, AccessRole role, String topics) {
    return confirmed(
            access.grantRole(
                GrantRoleRequest.newBuilder()
                    .setBinding(
                        Binding.newBuilder()
                            .setPrincipal(principal)
                            .setRole(role)
                            .addTopicPatterns(topics))
                    .build()))
        .getBinding();
  }

  private static String newKey(String name) {
    return confirmed(access.createApiKey(CreateApiKeyRequest.newBuilder().setName(name).build()))
        .getToken();
  }

  private static void setMode(SecurityMode mode) {
    confirmed(
        access.setSecurityMode(
            SetSecurityModeRequest.newBuilder().setMode(mode).setDespiteReport(true).build()));
  }

  private static <R extends Message> R confirmed(R response) {
    return cluster.brokers().confirmed(response);
  }

  /** Waits for a report of all brokers; one that answers late is left out. */
  private static List<String> report() {
    return await()
        .until(
            () -> access.getSecurityReport(GetSecurityReportRequest.getDefaultInstance()),
            report -> report.getUnreachableBrokerIdsCount() == 0)
        .getCallsList()
        .stream()
        .map(calls -> calls.getMethod() + " " + calls.getReason())
        .toList();
  }

  private static Map<String, Object> config(Map<String, String> credentials) {
    Map<String, Object> config = cluster.clientConfig();
    config.putAll(
        Map.of(
            "security.protocol",
            "SASL_SSL",
            "ssl.truststore.type",
            "PEM",
            "ssl.truststore.certificates",
            cluster.brokers().certificates().root()));
    config.putAll(credentials);
    return config;
  }

  private static Map<String, String> plain(String token) {
    return Map.of(
        "sasl.mechanism",
        "PLAIN",
        "sasl.jaas.config",
        PlainLoginModule.class.getName()
            + " required username=\"any\" password=\""
            + token
            + "\";");
  }

  private <T extends AutoCloseable> T closing(T client) {
    clients.add(client);
    return client;
  }

  private Admin admin(Map<String, String> credentials) {
    return closing(Admin.create(config(credentials)));
  }

  private RawClient encrypted(int broker) throws IOException {
    return closing(
        new RawClient(tls.getSocketFactory().createSocket("127.0.0.1", cluster.port(broker))));
  }

  private static SaslAuthenticateResponseData login(RawClient client, String token)
      throws IOException {
    client.call(new SaslHandshakeRequestData().setMechanism("PLAIN"));
    return client.call(
        new SaslAuthenticateRequestData()
            .setAuthBytes(("\0any\0" + token).getBytes(StandardCharsets.UTF_8)));
  }

  private RawClient loggedIn(int broker, String token) throws IOException {
    RawClient client = encrypted(broker);
    assertThat(login(client, token).errorCode()).isZero();
    return client;
  }

  private static Errors describe(RawClient client, String topic) throws IOException {
    MetadataResponseData response =
        client.call(
            new MetadataRequestData()
                .setTopics(List.of(new MetadataRequestTopic().setName(topic))));
    return Errors.forCode(response.topics().find(topic).errorCode());
  }

  private static void assertDisconnected(RawClient client) {
    assertThatThrownBy(() -> describe(client, "open"))
        .isInstanceOf(IOException.class)
        .isNotInstanceOf(SocketTimeoutException.class);
  }

  private static void assertFails(KafkaFuture<?> call, Errors error) {
    assertThatThrownBy(call::get).cause().isExactlyInstanceOf(error.exception().getClass());
  }

  @Test
  void noApiAnswersWithoutCredentials() throws IOException {
    ApiVersionsResponseData served = encrypted(1).call(new ApiVersionsRequestData(), 0);
    for (ApiVersion row : served.apiKeys()) {
      ApiKeys api = ApiKeys.forId(row.apiKey());
      if (api != ApiKeys.API_VERSIONS && !api.name.startsWith("Sasl")) {
        RawClient client = encrypted(1);
        client.send(api.messageType.newRequest(), row.maxVersion());
        assertThat(client.isClosedByBroker()).as(api.name).isTrue();
      }
    }
    assertThat(report()).contains("kafka/Metadata UNAUTHENTICATED");
  }

  private static <Q, R> Decision<R> carry(
      RawClient client, MethodDescriptor<Q, R> method, Q request) throws IOException {
    return CarriedCalls.answerOf(method, client.call(CarriedCalls.requestOf(method, request)))
        .orElseThrow();
  }

  @Test
  void aCarriedCallHasTheRightsOfTheGrpcPort() throws IOException {
    RawClient client = loggedIn(2, newKey("standby"));
    grant("key:standby", AccessRole.ACCESS_ROLE_READER, "open");
    var secret = GetTopicRequest.newBuilder().setTopic("secret").build();

    assertThat(
            carry(
                    client,
                    TopicServiceGrpc.getListTopicsMethod(),
                    ListTopicsRequest.getDefaultInstance())
                .value()
                .getTopicsList())
        .map(topic -> topic.getTopic())
        .containsExactly("open");
    assertThat(
            List.of(
                carry(client, TopicServiceGrpc.getGetTopicMethod(), secret),
                carry(
                    client,
                    AccessServiceGrpc.getListAclsMethod(),
                    ListAclsRequest.getDefaultInstance())))
        .allMatch(
            answer -> Failures.codeOf(answer.error()) == Status.Code.PERMISSION_DENIED.value());
  }

  @Test
  void aListOfNotesSaysThatADenyHasHiddenOne() throws IOException {
    var transactions = TransactionServiceGrpc.newBlockingStub(cluster.brokers().channel(1));
    var begun =
        transactions.beginTransaction(
            BeginTransactionRequest.newBuilder().setProducerId("importer").build());
    var unused =
        transactions.commitTransaction(
            CommitTransactionRequest.newBuilder()
                .setTransaction(begun.getTransaction())
                .setNote("line 3")
                .build());
    var acl =
        Acl.newBuilder()
            .setPrincipal("User:notes")
            .setResourceType("TRANSACTIONAL_ID")
            .setOperation("DESCRIBE");
    confirmed(
        access.changeAcls(
            ChangeAclsRequest.newBuilder()
                .addAdded(acl.setResourceName("*"))
                .addAdded(acl.setResourceName("importer").setDeny(true))
                .build()));

    var page =
        carry(
                loggedIn(1, newKey("notes")),
                TransactionServiceGrpc.getListProducerNotesMethod(),
                ListProducerNotesRequest.getDefaultInstance())
            .value();

    assertThat(page.getNotesList()).isEmpty();
    assertThat(page.getRestricted()).isTrue();
  }

  @Test
  void aPlainConnectionEndsBeforeItSendsASecret() throws IOException {
    RawClient client = closing(cluster.raw(1));
    client.send(new SaslHandshakeRequestData().setMechanism("PLAIN"), 1);
    assertThat(client.isClosedByBroker()).isTrue();
    assertThat(report()).contains("kafka/SaslHandshake TLS_REQUIRED");
  }

  @Test
  void aStrangerMaySendOnlySmallRequests() throws IOException {
    RawClient client = encrypted(1);
    client.sendBytes(ByteBuffer.allocate(4).putInt(1 << 20).array());
    assertThat(client.isClosedByBroker()).isTrue();
  }

  @Test
  void aCertificateNamesTheCallerUnlessAWrongTokenFollows() throws Exception {
    grant("billing", AccessRole.ACCESS_ROLE_READER, "open");
    Path files = cluster.brokers().certificates().requestClient("billing").write();
    Map<String, String> certificate =
        new HashMap<>(
            Map.of(
                "security.protocol",
                "SSL",
                "ssl.keystore.type",
                "PEM",
                "ssl.keystore.key",
                Files.readString(files.resolve("tls.key")),
                "ssl.keystore.certificate.chain",
                Files.readString(files.resolve("tls.crt"))));
    Admin billing = admin(certificate);
    assertThat(billing.listTopics().names().get()).containsExactly("open");
    assertThat(
            billing
                .describeTopics(
                    List.of("open"), new DescribeTopicsOptions().includeAuthorizedOperations(true))
                .allTopicNames()
                .get()
                .get("open")
                .authorizedOperations())
        .containsOnly(AclOperation.READ, AclOperation.DESCRIBE, AclOperation.DESCRIBE_CONFIGS);
    certificate.remove("security.protocol");
    certificate.putAll(plain("alm_wrong"));
    assertFails(admin(certificate).listTopics().names(), Errors.SASL_AUTHENTICATION_FAILED);
  }

  @Test
  void anOwnerManagesItsTopicsThroughEachBrokerAndLearnsNothingOfOthers() throws Exception {
    String token = newKey("shop");
    grant("key:shop", AccessRole.ACCESS_ROLE_OWNER, "shop.*");
    for (int broker = 1; broker <= 2; broker++) {
      assertThat(describe(loggedIn(broker, token), "shop." + broker)).isEqualTo(Errors.NONE);
    }
    Admin shop = admin(plain(token));
    var edit =
        List.of(new AlterConfigOp(new ConfigEntry("retention.ms", "1"), AlterConfigOp.OpType.SET));
    shop.incrementalAlterConfigs(
            Map.of(new ConfigResource(ConfigResource.Type.TOPIC, "shop.1"), edit))
        .all()
        .get();
    for (String name : List.of("secret", "missing")) {
      var resource = new ConfigResource(ConfigResource.Type.TOPIC, name);
      Stream.of(
              shop.describeTopics(List.of(name)).allTopicNames(),
              shop.createTopics(List.of(new NewTopic(name, 1, (short) 1))).all(),
              shop.deleteTopics(List.of(name)).all(),
              shop.createPartitions(Map.of(name, NewPartitions.increaseTo(9))).all(),
              shop.describeConfigs(List.of(resource)).all(),
              shop.incrementalAlterConfigs(Map.of(resource, edit)).all())
          .forEach(call -> assertFails(call, Errors.TOPIC_AUTHORIZATION_FAILED));
    }
    assertFails(
        shop.describeLogDirs(List.of(1)).allDescriptions(), Errors.CLUSTER_AUTHORIZATION_FAILED);
    assertFails(
        shop.describeConfigs(List.of(new ConfigResource(ConfigResource.Type.BROKER, "1"))).all(),
        Errors.CLUSTER_AUTHORIZATION_FAILED);
    Stream.of(
            shop.alterPartitionReassignments(
                    Map.of(new TopicPartition("shop.1", 0), Optional.empty()))
                .all(),
            shop.electLeaders(ElectionType.PREFERRED, null).all(),
            shop.describeMetadataQuorum().quorumInfo(),
            shop.unregisterBroker(1).all(),
            shop.listConfigResources().all(),
            shop.incrementalAlterConfigs(
                    Map.of(new ConfigResource(ConfigResource.Type.BROKER, "1"), edit))
                .all())
        .forEach(call -> assertFails(call, Errors.CLUSTER_AUTHORIZATION_FAILED));
    assertThat(report()).contains("kafka/DeleteTopics ACCESS_DENIED");

    setQuota(PrincipalQuota.newBuilder().setPrincipal("key:shop").setMaxTopics(2));
    assertFails(
        shop.createTopics(List.of(new NewTopic("shop.3", 1, (short) 1))).all(),
        Errors.POLICY_VIOLATION);
  }

  private static void setQuota(PrincipalQuota.Builder quota) {
    confirmed(access.setQuota(SetQuotaRequest.newBuilder().setQuota(quota).build()));
  }

  @Test
  void revocationsReachOpenConnections() throws IOException {
    RawClient client = loggedIn(2, newKey("brief"));
    Binding binding = grant("key:brief", AccessRole.ACCESS_ROLE_WRITER, "*");
    assertThat(describe(client, "open")).isEqualTo(Errors.NONE);
    assertThat(describe(client, "not-its-to-create")).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
    confirmed(access.revokeRole(RevokeRoleRequest.newBuilder().setBinding(binding).build()));
    assertThat(describe(client, "open")).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
    confirmed(access.deleteApiKey(DeleteApiKeyRequest.newBuilder().setName("brief").build()));
    assertDisconnected(client);
  }

  @Test
  void aJwtCanBeRenewedButNotSwappedForAnotherPrincipal() throws Exception {
    grant("jwt:ann", AccessRole.ACCESS_ROLE_READER, "open");
    String jwt =
        TestJwts.sign(
            signingKey,
            JWSAlgorithm.ES256,
            TestJwts.claims(System.currentTimeMillis() + 3_600_000));

    Admin ann =
        admin(
            Map.of(
                "sasl.mechanism",
                "OAUTHBEARER",
                "sasl.jaas.config",
                OAuthBearerLoginModule.class.getName() + " required jwt=\"" + jwt + "\";",
                "sasl.login.callback.handler.class",
                FixedJwt.class.getName()));
    assertThat(ann.listTopics().names().get()).containsExactly("open");

    RawClient client = loggedIn(1, jwt);
    assertThat(login(client, jwt).sessionLifetimeMs()).isPositive();
    assertThat(login(client, newKey("other")).errorCode())
        .isEqualTo(Errors.SASL_AUTHENTICATION_FAILED.code());
    assertDisconnected(client);
    assertThat(
            login(
                    encrypted(1),
                    TestJwts.sign(signingKey, JWSAlgorithm.ES256, TestJwts.claims(1000)))
                .errorMessage())
        .contains("expired");
  }

  @Test
  void connectionsCountAgainstTheQuota() throws IOException {
    String token = newKey("few");
    setQuota(
        PrincipalQuota.newBuilder().setPrincipal("key:few").setMaxConnections(1).setMaxCalls(1));
    RawClient first = loggedIn(1, token);
    describe(first, "open");
    assertDisconnected(loggedIn(1, token));
    describe(first, "open");
    first.close();
    await().ignoreExceptions().untilAsserted(() -> describe(loggedIn(1, token), "open"));
  }

  @Test
  void observeServesAndReportsWhatEnforceThenEnds() throws IOException {
    RawClient client = closing(cluster.raw(2));
    setMode(SecurityMode.SECURITY_MODE_OBSERVE);
    try {
      assertThat(describe(client, "secret")).isEqualTo(Errors.NONE);
      assertThat(report()).contains("kafka/Metadata TLS_REQUIRED");
    } finally {
      setMode(SecurityMode.SECURITY_MODE_ENFORCED);
    }
    assertDisconnected(client);
  }

  /** Gives the client the JWT of its JAAS configuration. */
  public static final class FixedJwt implements AuthenticateCallbackHandler {
    private String jwt;

    @Override
    public void configure(
        Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> jaas) {
      jwt = (String) jaas.get(0).getOptions().get("jwt");
    }

    @Override
    public void handle(Callback[] callbacks) {
      if (callbacks[0] instanceof OAuthBearerTokenCallback wanted) {
        long now = System.currentTimeMillis();
        wanted.token(new BasicOAuthBearerToken(jwt, Set.of(), now + 3_600_000, "ann", now));
      }
    }

    @Override
    public void close() {}
  }

  @Test
  void eachDataApiNeedsItsPermission() throws IOException {
    TestTopic topic = TestTopic.create(cluster.brokers().channel(1), "data", 1, Map.of());
    cluster.brokers().awaitSettled();
    String token = newKey("data");
    RawClient first = loggedIn(1, token);
    Errors no = Errors.TOPIC_AUTHORIZATION_FAILED;
    Errors ok = Errors.NONE;
    assertThat(topic.tryEachApi(first)).containsOnly(no);
    assertThat(new TestTopic("missing", topic.id()).tryEachApi(first)).containsOnly(no);
    InitProducerIdResponseData init =
        first.call(new InitProducerIdRequestData().setTransactionalId(null));
    assertThat(init.errorCode()).isEqualTo(Errors.CLUSTER_AUTHORIZATION_FAILED.code());

    RawClient second = loggedIn(2, token);
    for (var role :
        Map.of(
                AccessRole.ACCESS_ROLE_READER,
                List.of(no, ok, ok, ok, no),
                AccessRole.ACCESS_ROLE_WRITER,
                List.of(ok, no, ok, ok, no),
                AccessRole.ACCESS_ROLE_OWNER,
                List.of(ok, ok, ok, ok, ok))
            .entrySet()) {
      Binding binding = grant("key:data", role.getKey(), "data");
      assertThat(List.of(topic.tryEachApi(first), topic.tryEachApi(second)))
          .as("at the leader")
          .contains(role.getValue());
      confirmed(access.revokeRole(RevokeRoleRequest.newBuilder().setBinding(binding).build()));
    }
  }
}
