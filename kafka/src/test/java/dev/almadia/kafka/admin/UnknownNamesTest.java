// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import static dev.almadia.broker.Waits.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.server.FrozenMetadata;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.kafka.KafkaCluster;
import dev.almadia.kafka.RawClient;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.Binding;
import dev.almadia.v1.CreateApiKeyRequest;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.GetQueueGroupRequest;
import dev.almadia.v1.GrantRoleRequest;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.SetPasswordRequest;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;
import javax.net.ssl.SSLContext;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.sasl.SaslClient;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.scram.internals.ScramSaslClient;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Kafka port of a broker whose metadata lag. */
@SuppressWarnings("try")
@Tag("integration")
class UnknownNamesTest {
  private static final String PASSWORD = "a long enough password";
  private static final String SCRAM = "SCRAM-SHA-256";

  /** Stands for the end of the connection, which clients retry. */
  private static final Errors DISCONNECTED = Errors.NETWORK_EXCEPTION;

  private final List<RawClient> clients = new ArrayList<>();
  private KafkaCluster cluster;
  private TestCluster brokers;
  private SSLContext tls;
  private int leader;
  private int follower;

  @BeforeEach
  void start(@TempDir Path folder) throws Exception {
    cluster = new KafkaCluster(folder, 3);
    brokers = cluster.brokers().secured().startAll();
    var trust =
        SslContextBuilder.forClient()
            .sslProvider(SslProvider.JDK)
            .trustManager(brokers.certsOf(1).resolve("ca.crt").toFile());
    tls = ((JdkSslContext) trust.build()).context();
    leader = FrozenMetadata.leader(brokers, 1);
    follower = leader % 3 + 1;
  }

  @AfterEach
  void stop() throws IOException {
    for (RawClient client : clients) {
      client.close();
    }
    cluster.close();
  }

  @Test
  void aBrokerThatLagsCallsNoNewTopicUnknownAndNoNewPasswordWrong() throws Exception {
    String token = ownerKey();
    brokers.createTopic("old", 1);
    RawClient metadata = loggedIn(token);
    RawClient configs = loggedIn(token);
    RawClient plain = connect("PLAIN");
    RawClient scram = connect(SCRAM);
    SaslClient prover = prover();
    RequestHeader described;
    RequestHeader login;
    byte[] proof;

    try (var lag = new FrozenMetadata(brokers, follower)) {
      createTopicAndPassword();
      described = configs.send(configsOf("new"), 4);
      login = plain.send(sasl(("\0ann\0" + PASSWORD).getBytes(UTF_8)), 2);
      SaslAuthenticateResponseData challenge =
          scram.call(sasl(prover.evaluateChallenge(new byte[0])));
      proof = prover.evaluateChallenge(challenge.authBytes());
      assertThat(describe(metadata, "old", "new"))
          .containsExactly(Errors.NONE, Errors.LEADER_NOT_AVAILABLE);
    }

    assertThat(
            outcome(
                configs,
                described,
                (DescribeConfigsResponseData all) -> all.results().get(0).errorCode()))
        .isIn(Errors.NONE, DISCONNECTED);
    assertThat(outcome(plain, login, SaslAuthenticateResponseData::errorCode))
        .isIn(Errors.NONE, DISCONNECTED);
    // The client has used a made-up salt, so it must begin again.
    assertThat(outcome(scram, scram.send(sasl(proof), 2), SaslAuthenticateResponseData::errorCode))
        .isEqualTo(DISCONNECTED);
    brokers.awaitSettled();
    assertThat(describe(loggedIn(token), "new", "none"))
        .containsExactly(Errors.NONE, Errors.UNKNOWN_TOPIC_OR_PARTITION);
  }

  @Test
  void aBrokerThatLagsDeletesTheConfigOfAGroupThatItDoesNotKnow() throws Exception {
    RawClient client = loggedIn(ownerKey());
    var queues = QueueServiceGrpc.newBlockingStub(brokers.channel(leader));
    var resource =
        new IncrementalAlterConfigsRequestData.AlterConfigsResource()
            .setResourceType(ConfigResource.Type.GROUP.id())
            .setResourceName("new");
    resource
        .configs()
        .add(
            new IncrementalAlterConfigsRequestData.AlterableConfig()
                .setName("share.record.lock.duration.ms")
                .setConfigOperation(AlterConfigOp.OpType.DELETE.id()));
    var request = new IncrementalAlterConfigsRequestData();
    request.resources().add(resource);

    try (var lag = new FrozenMetadata(brokers, follower)) {
      var unused =
          queues.createQueueGroup(
              CreateQueueGroupRequest.newBuilder()
                  .setGroup("new")
                  .setConfig(QueueConfig.newBuilder().setLeaseMs(5_000))
                  .build());
      client.send(request, 1);

      var read = GetQueueGroupRequest.newBuilder().setGroup("new").build();
      await().until(() -> queues.getQueueGroup(read).getGroup().getConfig().getLeaseMs() == 30_000);
    }
  }

  private String ownerKey() {
    var access = AccessServiceGrpc.newBlockingStub(brokers.channel(leader));
    Binding.Builder owner =
        Binding.newBuilder()
            .setPrincipal("key:app")
            .setRole(AccessRole.ACCESS_ROLE_OWNER)
            .addGroupPatterns("*")
            .addTopicPatterns("*");
    var unused = access.grantRole(GrantRoleRequest.newBuilder().setBinding(owner).build());
    return access.createApiKey(CreateApiKeyRequest.newBuilder().setName("app").build()).getToken();
  }

  private void createTopicAndPassword() {
    var unusedTopic =
        TopicServiceGrpc.newBlockingStub(brokers.channel(leader))
            .createTopic(
                CreateTopicRequest.newBuilder()
                    .setTopic(Topic.newBuilder().setTopic("new").setPartitions(1))
                    .build());
    var unusedPassword =
        AccessServiceGrpc.newBlockingStub(brokers.channel(leader))
            .setPassword(
                SetPasswordRequest.newBuilder().setName("ann").setPassword(PASSWORD).build());
  }

  private RawClient connect(String mechanism) throws IOException {
    var client =
        new RawClient(tls.getSocketFactory().createSocket("127.0.0.1", cluster.port(follower)));
    clients.add(client);
    client.call(new SaslHandshakeRequestData().setMechanism(mechanism));
    return client;
  }

  private RawClient loggedIn(String token) throws IOException {
    RawClient client = connect("PLAIN");
    SaslAuthenticateResponseData answer = client.call(sasl(("\0any\0" + token).getBytes(UTF_8)));
    assertThat(answer.errorCode()).isZero();
    return client;
  }

  private static SaslClient prover() throws IOException {
    return new ScramSaslClient.ScramSaslClientFactory()
        .createSaslClient(
            new String[] {SCRAM}, null, "kafka", "", Map.of(), UnknownNamesTest::fill);
  }

  private static void fill(Callback... callbacks) {
    for (Callback callback : callbacks) {
      if (callback instanceof NameCallback name) {
        name.setName("ann");
      } else if (callback instanceof PasswordCallback password) {
        password.setPassword(PASSWORD.toCharArray());
      }
    }
  }

  private static SaslAuthenticateRequestData sasl(byte[] message) {
    return new SaslAuthenticateRequestData().setAuthBytes(message);
  }

  private static DescribeConfigsRequestData configsOf(String topic) {
    var resource =
        new DescribeConfigsResource()
            .setResourceType(ConfigResource.Type.TOPIC.id())
            .setResourceName(topic);
    return new DescribeConfigsRequestData().setResources(List.of(resource));
  }

  private static List<Errors> describe(RawClient client, String... topics) throws IOException {
    List<String> names = List.of(topics);
    MetadataResponseData response =
        client.call(
            new MetadataRequestData()
                .setTopics(
                    names.stream().map(name -> new MetadataRequestTopic().setName(name)).toList()));
    return names.stream()
        .map(name -> Errors.forCode(response.topics().find(name).errorCode()))
        .toList();
  }

  private static <R extends ApiMessage> Errors outcome(
      RawClient client, RequestHeader sent, ToIntFunction<R> codeOf) throws IOException {
    try {
      return Errors.forCode((short) codeOf.applyAsInt(client.<R>receive(sent)));
    } catch (SocketTimeoutException e) {
      throw e;
    } catch (IOException e) {
      return DISCONNECTED;
    }
  }
}
