// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.access;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.loopback.LoopbackNetwork;
import dev.almadia.broker.server.FrozenMetadata;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.server.TextCall;
import dev.almadia.broker.transport.http.RawHttp;
import dev.almadia.kafka.KafkaCluster;
import dev.almadia.kafka.RawClient;
import io.grpc.Channel;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import javax.net.SocketFactory;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A broker with outdated permissions refuses clients on all its ports, and serves again by itself
 * (G14). The simulator's OutdatedAccessTest has the exact times, and more faults.
 */
@Tag("integration")
class CutOffBrokerTest {
  private static final String LIST = "POST /almadia.v1.TopicService/ListTopics";

  private final LoopbackNetwork network = new LoopbackNetwork();
  private KafkaCluster kafka;
  private TestCluster cluster;
  private SocketFactory tls;
  private int leader;
  private int stale;
  private String token;

  @BeforeEach
  void start(@TempDir Path folder) throws Exception {
    kafka = new KafkaCluster(folder, 3);
    cluster = kafka.brokers().secured();
    for (int id = 1; id <= 3; id++) {
      network.add(id, new Endpoint("127.0.0.1", cluster.internalPort(id)));
    }
    cluster.startAll();
    SslContextBuilder client =
        SslContextBuilder.forClient()
            .sslProvider(SslProvider.JDK)
            .trustManager(cluster.certsOf(1).resolve("ca.crt").toFile());
    tls = ((JdkSslContext) client.build()).context().getSocketFactory();
    cluster.createTopic("pay", 1);
    token = admin(1, "CreateApiKey", "name: 'ann'").replaceFirst(".* token: \"([^\"]*)\".*", "$1");
    for (String principal : List.of("key:ann", "cn:ann")) {
      admin(1, "GrantRole", "binding {principal: '" + principal + "' role: ACCESS_ROLE_ADMIN}");
    }
    cluster.awaitSettled();
    leader = FrozenMetadata.leader(cluster, 1);
    stale = leader % 3 + 1;
  }

  @AfterEach
  void stop() {
    try (network) {
      kafka.close();
    }
  }

  @Test
  void aBrokerThatMissesAChangeEndsWhatIsOpenAndRefusesWhatIsNew() throws Exception {
    Channel channel = connect();
    TextCall stream = new TextCall(channel, "WatchCluster", "");
    TextCall waiting =
        new TextCall(channel, "Fetch", "topic: 'pay' position {offset: 0} max_wait_ms: 30000");
    try (RawClient established = logIn()) {
      network.split(Set.of(leader), Set.of(stale));
      admin(leader, "RevokeRole", "binding {principal: 'cn:ann' role: ACCESS_ROLE_ADMIN}");

      await().until(() -> !cluster.broker(stale).isReady());

      assertThat(stream.until("never")).contains("BROKER_STARTING");
      assertThat(waiting.first()).doesNotStartWith("OK");
      assertRefusesClients(established);
    }

    network.heal();
    assertServesAgain();
    assertThat(new TextCall(channel, "GetCluster", "").first()).startsWith("ACCESS_DENIED");
  }

  @Test
  void anIsolatedBrokerRefusesClientsButNotItsAdministrator() throws Exception {
    try (RawClient established = logIn()) {
      network.isolate(stale);

      await().atMost(Duration.ofMinutes(3)).until(() -> !cluster.broker(stale).isReady());

      assertRefusesClients(established);
    }
    assertThat(admin(stale, "GetClusterHealth", "")).contains("ACCESS_OUTDATED", "unsafe-recover");

    network.heal();
    assertServesAgain();
  }

  private void assertRefusesClients(RawClient established) throws IOException {
    assertThat(new TextCall(connect(), "ListTopics", "").first())
        .startsWith("BROKER_STARTING")
        .contains("access_outdated");
    assertThat(List.of(http(LIST), http("GET /health/ready"))).containsOnly(503);
    assertThat(List.of(http("GET /metrics"), http("GET /health/live"))).containsOnly(200);
    assertThatThrownBy(() -> established.call(new ListGroupsRequestData()))
        .isInstanceOf(IOException.class)
        .isNotInstanceOf(SocketTimeoutException.class);
    assertThatThrownBy(this::logIn).isInstanceOf(IOException.class);
  }

  private void assertServesAgain() throws IOException {
    cluster.awaitReady();
    assertThat(http(LIST)).isEqualTo(200);
    logIn().close();
  }

  private Channel connect() {
    Path files = cluster.certificates().request().subject("CN=ann").write();
    return cluster.channel(stale, cluster.certificates().credentials(files));
  }

  private RawClient logIn() throws IOException {
    RawClient client = new RawClient(tls.createSocket("127.0.0.1", kafka.port(stale)));
    client.call(new SaslHandshakeRequestData().setMechanism("PLAIN"));
    byte[] secret = ("\0any\0" + token).getBytes(StandardCharsets.UTF_8);
    SaslAuthenticateResponseData answer =
        client.call(new SaslAuthenticateRequestData().setAuthBytes(secret));
    assertThat(answer.errorCode()).isZero();
    return client;
  }

  private int http(String line) throws IOException {
    int port = cluster.broker(stale).httpPort();
    ByteString body = ByteString.copyFromUtf8(line.equals(LIST) ? "{}" : "");
    try (RawHttp http = new RawHttp(tls.createSocket(), port)) {
      return http.request(line, body, RawHttp.JSON, "authorization: Bearer " + token)
          .response()
          .status();
    }
  }

  private String admin(int broker, String rpc, String request) {
    return await()
        .until(
            () -> new TextCall(cluster.channel(broker), rpc, request).first(),
            answer -> answer.startsWith("OK"));
  }
}
