// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import dev.almadia.broker.metadata.core.access.Passwords;
import dev.almadia.broker.security.auth.Authenticator;
import dev.almadia.broker.security.auth.TestJwts;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.Binding;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.GrantRoleRequest;
import dev.almadia.v1.SaltedPassword;
import dev.almadia.v1.ScramMechanism;
import dev.almadia.v1.SetPasswordRequest;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.WhoAmIRequest;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Passwords that are set again, and long tokens, on the ports of two secured brokers. */
@Tag("integration")
class CredentialsTest {
  private static final String PASSWORD = "a long password";
  private static final ScramMechanism SHA_256 = ScramMechanism.SCRAM_MECHANISM_SHA_256;
  private static final ScramMechanism SHA_512 = ScramMechanism.SCRAM_MECHANISM_SHA_512;

  private static KafkaCluster cluster;
  private static AccessServiceGrpc.AccessServiceBlockingStub access;
  private static JWK key;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    key = TestJwts.key("k");
    Path keys = Files.writeString(folder.resolve("jwks.json"), new JWKSet(key).toString());
    cluster =
        new KafkaCluster(folder, 2)
            .with("jwt-issuer", TestJwts.ISSUER)
            .with("jwt-audience", TestJwts.AUDIENCE)
            .with("jwt-keys", keys.toString());
    cluster.brokers().secured().startAll();
    access = AccessServiceGrpc.newBlockingStub(cluster.brokers().channel(1));
    var admins =
        Binding.newBuilder().setPrincipal("group:admins").setRole(AccessRole.ACCESS_ROLE_ADMIN);
    cluster
        .brokers()
        .confirmed(access.grantRole(GrantRoleRequest.newBuilder().setBinding(admins).build()));
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  /** An administrator's JWT. The last of its groups gives the role. */
  private static String jwt(int groups) throws Exception {
    List<String> names =
        Stream.concat(
                IntStream.range(0, groups).mapToObj(i -> Integer.toString(i, 36)),
                Stream.of("admins"))
            .toList();
    return TestJwts.sign(
        key,
        JWSAlgorithm.ES256,
        TestJwts.claims(System.currentTimeMillis() + 3_600_000).claim("groups", names));
  }

  /** Short names make the largest header between brokers. */
  private static String longestJwt() throws Exception {
    String token = jwt(8_360);
    assertThat(token.length()).isBetween(65_000, Authenticator.TOKEN_CHARS_MAX);
    return token;
  }

  private static SaslAuthenticateResponseData bearer(RawClient client, String token)
      throws IOException {
    client.call(new SaslHandshakeRequestData().setMechanism("OAUTHBEARER"));
    return authenticate(
        client, ("n,,\1auth=Bearer " + token + "\1\1").getBytes(StandardCharsets.UTF_8));
  }

  private static SaslAuthenticateResponseData authenticate(RawClient client, byte[] message)
      throws IOException {
    return client.call(new SaslAuthenticateRequestData().setAuthBytes(message));
  }

  /** Begins SCRAM-SHA-512, and returns the message that ends it. */
  private static byte[] proofFor(RawClient client, String user) throws Exception {
    var scram = new ScramClient("SCRAM-SHA-512", user, PASSWORD, "");
    client.call(new SaslHandshakeRequestData().setMechanism("SCRAM-SHA-512"));
    return scram.last(authenticate(client, scram.first()).authBytes(), nonce -> nonce);
  }

  private static RawClient loggedIn(String user) throws Exception {
    RawClient client = cluster.encrypted(1);
    assertThat(authenticate(client, proofFor(client, user)).errorCode()).isZero();
    return client;
  }

  private static boolean isServed(RawClient client) throws IOException {
    client.send(new MetadataRequestData().setTopics(List.of()), 12);
    return !client.isClosedByBroker();
  }

  private static SaltedPassword salted(String password, ScramMechanism mechanism, String salt) {
    return Passwords.salt(
        password, mechanism, ByteString.copyFromUtf8(salt), Passwords.ITERATIONS_MIN);
  }

  /** Sets the password as Kafka's admin client does. */
  private static void upsert(String user, SaltedPassword... passwords) throws Exception {
    var request = new AlterUserScramCredentialsRequestData();
    for (SaltedPassword one : passwords) {
      request
          .upsertions()
          .add(
              new AlterUserScramCredentialsRequestData.ScramCredentialUpsertion()
                  .setName(user)
                  .setMechanism((byte) one.getMechanismValue())
                  .setIterations(one.getIterations())
                  .setSalt(one.getSalt().toByteArray())
                  .setSaltedPassword(one.getSaltedPassword().toByteArray()));
    }
    try (RawClient tool = cluster.encrypted(1)) {
      bearer(tool, jwt(0));
      AlterUserScramCredentialsResponseData response = tool.call(request);
      assertThat(response.results().get(0).errorCode()).isZero();
    }
  }

  private static void set(String user, String password) {
    var request = SetPasswordRequest.newBuilder().setName(user).setPassword(password).build();
    assertThat(cluster.brokers().confirmed(access.setPassword(request)).getChanged()).isTrue();
  }

  private static long accessRevision() {
    return cluster.brokers().runningBroker(1).image().access().revision();
  }

  @Test
  void theSamePasswordAndSaltKeepConnectionsAndWriteNoEntry() throws Exception {
    upsert("operated", salted(PASSWORD, SHA_512, "salt"));
    long revision = accessRevision();
    try (RawClient client = loggedIn("operated")) {
      upsert("operated", salted(PASSWORD, SHA_512, "salt"));

      assertThat(isServed(client)).isTrue();
      assertThat(accessRevision()).isEqualTo(revision);
    }
  }

  @Test
  void theSamePasswordInTheClearKeepsConnectionsWhoeverSaltedIt() throws Exception {
    upsert("scripted", salted(PASSWORD, SHA_512, "salt"));
    try (RawClient client = loggedIn("scripted")) {
      set("scripted", PASSWORD);
      long revision = accessRevision();
      set("scripted", PASSWORD);

      assertThat(isServed(client)).isTrue();
      assertThat(accessRevision()).isEqualTo(revision);
    }
  }

  @Test
  void anotherPasswordInTheClearClosesConnections() throws Exception {
    set("changed", PASSWORD);
    try (RawClient client = loggedIn("changed")) {
      set("changed", "another password");

      assertThat(isServed(client)).isFalse();
    }
  }

  @Test
  void anotherPasswordForOneMechanismClosesItsConnections() throws Exception {
    upsert("both", salted("unchanged", SHA_256, "salt"), salted(PASSWORD, SHA_512, "salt"));
    try (RawClient client = loggedIn("both")) {
      upsert("both", salted("another password", SHA_512, "salt"));

      assertThat(isServed(client)).isFalse();
    }
  }

  @Test
  void aNewSaltDuringALoginLetsTheClientRetry() throws Exception {
    upsert("raced", salted(PASSWORD, SHA_512, "salt"));
    try (RawClient client = cluster.encrypted(1)) {
      byte[] proof = proofFor(client, "raced");
      upsert("raced", salted(PASSWORD, SHA_512, "pepper"));

      // Clients take an error as final, but retry after a disconnect.
      client.send(new SaslAuthenticateRequestData().setAuthBytes(proof), 2);
      assertThat(client.isClosedByBroker()).isTrue();
    }
    loggedIn("raced").close();
  }

  @Test
  void theKafkaPortTakesTheLongestToken() throws Exception {
    try (RawClient client = cluster.encrypted(2)) {
      assertThat(bearer(client, longestJwt()).errorCode()).isZero();
      assertThat(isServed(client)).isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {8_500, 50_000})
  void theKafkaPortSaysThatATokenIsTooLong(int groups) throws Exception {
    try (RawClient client = cluster.encrypted(1)) {
      SaslAuthenticateResponseData refusal = bearer(client, jwt(groups));

      assertThat(refusal.errorCode()).isEqualTo(Errors.SASL_AUTHENTICATION_FAILED.code());
      assertThat(refusal.errorMessage()).contains("64 KiB");
    }
  }

  /** One of the brokers forwards the call to the leader of the metadata. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void grpcTakesAndForwardsTheLongestToken(int broker) throws Exception {
    var topic = Topic.newBuilder().setTopic("by-" + broker).setPartitions(1);

    var created =
        TopicServiceGrpc.newBlockingStub(cluster.channel(broker, longestJwt()))
            .createTopic(CreateTopicRequest.newBuilder().setTopic(topic).build());

    assertThat(created.getTopic().getTopicId()).isPositive();
  }

  @Test
  void grpcSaysThatATokenIsTooLong() throws Exception {
    var stub = AccessServiceGrpc.newBlockingStub(cluster.channel(1, jwt(8_500)));

    assertThatThrownBy(() -> stub.whoAmI(WhoAmIRequest.getDefaultInstance()))
        .hasMessageContaining("longer than 64 KiB");
  }

  @Test
  void otherGrpcHeadersCannotTakeTheTokensRoom() throws Exception {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("padding", Metadata.ASCII_STRING_MARSHALLER), "x".repeat(9 << 10));
    var stub =
        AccessServiceGrpc.newBlockingStub(cluster.channel(1, jwt(0)))
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));

    assertThatThrownBy(() -> stub.whoAmI(WhoAmIRequest.getDefaultInstance()))
        .hasMessageContaining("8 KiB beside the token");
  }
}
