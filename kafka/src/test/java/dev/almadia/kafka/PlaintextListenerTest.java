// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.almadia.broker.server.FreePorts;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.Binding;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.GetClusterHealthRequest;
import dev.almadia.v1.GrantRoleRequest;
import dev.almadia.v1.SecurityMode;
import dev.almadia.v1.SetPasswordRequest;
import dev.almadia.v1.SetSecurityModeRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A secured cluster whose listener mesh takes SCRAM without TLS, and whose listener tls does not.
 */
@Tag("integration")
class PlaintextListenerTest {
  private static final String PASSWORD = "a long password";

  private static KafkaCluster cluster;
  private static AccessServiceGrpc.AccessServiceBlockingStub access;
  private static int tlsPort;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster = new KafkaCluster(folder, 1).with("kafka-plaintext-listeners", "mesh");
    tlsPort = FreePorts.choose(1).get(0);
    String listen = "mesh=127.0.0.1:" + cluster.port(1) + ",tls=127.0.0.1:" + tlsPort;
    cluster.brokers().with(1, "kafka-listen", listen).secured().startAll();
    access = AccessServiceGrpc.newBlockingStub(cluster.brokers().channel(1));
    for (String user : List.of("boss", "guest")) {
      var request = SetPasswordRequest.newBuilder().setName(user).setPassword(PASSWORD);
      cluster.brokers().confirmed(access.setPassword(request.build()));
    }
    var role = Binding.newBuilder().setPrincipal("key:boss").setRole(AccessRole.ACCESS_ROLE_ADMIN);
    cluster
        .brokers()
        .confirmed(access.grantRole(GrantRoleRequest.newBuilder().setBinding(role).build()));
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static Clients clientsOf(String user, String password) {
    Map<String, Object> config = cluster.clientConfig();
    config.put("security.protocol", "SASL_PLAINTEXT");
    config.put("sasl.mechanism", "SCRAM-SHA-512");
    config.put(
        "sasl.jaas.config",
        "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"%s\" password=\"%s\";"
            .formatted(user, password));
    return new Clients(config);
  }

  private static SaslHandshakeResponseData offer(RawClient client, String mechanism)
      throws IOException {
    return client.call(new SaslHandshakeRequestData().setMechanism(mechanism));
  }

  private static short logInWithPlain(RawClient client) throws IOException {
    assertThat(offer(client, "PLAIN").errorCode()).isZero();
    byte[] message = ("\0boss\0" + PASSWORD).getBytes(UTF_8);
    SaslAuthenticateResponseData response =
        client.call(new SaslAuthenticateRequestData().setAuthBytes(message));
    return response.errorCode();
  }

  private static boolean isServed(RawClient client) throws IOException {
    client.send(new MetadataRequestData().setTopics(List.of()), 12);
    return !client.isClosedByBroker();
  }

  private static void setMode(SecurityMode mode) {
    var request = SetSecurityModeRequest.newBuilder().setMode(mode).setDespiteReport(true);
    cluster.brokers().confirmed(access.setSecurityMode(request.build()));
  }

  @Test
  void aUserWithScramAdministersWritesAndReads() throws Exception {
    try (Clients clients = clientsOf("boss", PASSWORD)) {
      clients.admin().createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get();
      clients.producer().send(new ProducerRecord<>("t", "v")).get();

      assertThat(clients.read("t")).containsExactly("0:v");
    }
  }

  @Test
  void passwordsAndRolesAreChecked() {
    try (Clients wrong = clientsOf("boss", "another password");
        Clients guest = clientsOf("guest", PASSWORD)) {
      assertThatThrownBy(() -> wrong.admin().listTopics().names().get())
          .hasCauseInstanceOf(SaslAuthenticationException.class);
      assertThatThrownBy(() -> guest.admin().describeTopics(List.of("t")).allTopicNames().get())
          .hasCauseInstanceOf(TopicAuthorizationException.class);
    }
  }

  @Test
  void mechanismsThatShowTheirSecretAreRefusedBeforeItIsSent() throws IOException {
    for (String mechanism : List.of("PLAIN", "OAUTHBEARER")) {
      try (RawClient client = cluster.raw(1)) {
        SaslHandshakeResponseData response = offer(client, mechanism);

        assertThat(response.errorCode()).isEqualTo(Errors.UNSUPPORTED_SASL_MECHANISM.code());
        assertThat(response.mechanisms()).containsExactly("SCRAM-SHA-256", "SCRAM-SHA-512");
      }
    }
  }

  @Test
  void aClientWithoutCredentialsIsClosed() throws IOException {
    try (RawClient client = cluster.raw(1)) {
      assertThat(isServed(client)).isFalse();
    }
  }

  @Test
  void theListenerAlsoTakesTlsWithEveryMechanism() throws IOException {
    try (RawClient client = cluster.encrypted(1)) {
      assertThat(logInWithPlain(client)).isZero();
      assertThat(isServed(client)).isTrue();
    }
  }

  @Test
  void anotherListenerStillDemandsTls() throws IOException {
    try (RawClient client = new RawClient(tlsPort)) {
      client.send(new ApiVersionsRequestData(), 0);

      assertThat(client.isClosedByBroker()).isTrue();
    }
  }

  @Test
  void aPasswordThatWasSentInTheClearStopsCountingWhenSecurityIsEnforced() throws IOException {
    try (RawClient client = cluster.raw(1)) {
      setMode(SecurityMode.SECURITY_MODE_OBSERVE);
      try {
        assertThat(logInWithPlain(client)).isZero();
      } finally {
        setMode(SecurityMode.SECURITY_MODE_ENFORCED);
      }

      assertThat(isServed(client)).isFalse();
    }
  }

  @Test
  void theDoctorNamesTheListener() {
    var service = ClusterServiceGrpc.newBlockingStub(cluster.brokers().channel(1));
    var request = GetClusterHealthRequest.newBuilder().setAllChecks(true).build();

    await()
        .untilAsserted(() ->
            assertThat(service.getClusterHealth(request).getAdvisoriesList())
                .filteredOn(finding -> finding.getCode().equals("KAFKA_PLAINTEXT"))
                .extracting(finding -> finding.getMessage())
                .containsExactly("these Kafka listeners take SCRAM without TLS: mesh on [1]"));
  }
}
