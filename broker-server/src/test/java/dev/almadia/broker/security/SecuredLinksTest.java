// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.await;
import static dev.almadia.broker.server.BrokerClusterTest.produce;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.broker.core.Caller;
import dev.almadia.broker.security.tls.TestCertificates;
import dev.almadia.broker.server.Broker;
import dev.almadia.broker.server.BrokerClusterTest;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.transport.grpc.ForwardedCallers;
import dev.almadia.internal.v1.AskClusterRequest;
import dev.almadia.internal.v1.AskClusterResponse;
import dev.almadia.internal.v1.BrokerRegistration;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.ControlRequest;
import dev.almadia.internal.v1.PeerHello;
import dev.almadia.internal.v1.PeerServiceGrpc;
import dev.almadia.internal.v1.RegisterBrokerRequest;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.DecommissionBrokerRequest;
import dev.almadia.v1.ProduceStreamRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.RefuseCertificateRequest;
import dev.almadia.v1.SecurityMode;
import dev.almadia.v1.SetSecurityModeRequest;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.ClientInterceptors;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A cluster that forms with certificates: joining, renewal, and brokers with the wrong certificate.
 */
@Tag("integration")
class SecuredLinksTest {
  @TempDir static Path folder;
  private static TestCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    cluster = new TestCluster(folder, 1).secured().startAll();
    cluster.createTopic("orders", 1);
    cluster.createTopic("payments", 1);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static ManagedChannel internal(ChannelCredentials credentials) {
    return cluster.channelToPort(cluster.internalPort(1), credentials);
  }

  private static AskClusterResponse ask(ManagedChannel channel, int brokerId) {
    return BrokerServiceGrpc.newBlockingStub(channel)
        .askCluster(AskClusterRequest.newBuilder().setBrokerId(brokerId).build());
  }

  @Test
  void aBrokerCannotUseTheCertificateOfAnother() throws Exception {
    ManagedChannel ofTwo = internal(cluster.certificates().broker(2));
    String reason = "Broker 3 uses the certificate of spiffe://almadia/broker/2";
    assertThat(ask(ofTwo, 2).getClusterId()).isNotEmpty();
    assertThatThrownBy(() -> ask(ofTwo, 3)).hasMessageContaining(reason);
    assertThatThrownBy(() ->
            BrokerServiceGrpc.newBlockingStub(ofTwo)
                .registerBroker(
                    RegisterBrokerRequest.newBuilder()
                        .setBroker(BrokerRegistration.newBuilder().setBrokerId(3))
                        .build()))
        .hasMessageContaining(reason);
    var link = PeerServiceGrpc.newBlockingV2Stub(ofTwo).control();
    link.write(ControlRequest.newBuilder().setHello(PeerHello.newBuilder().setBrokerId(3)).build());
    assertThatThrownBy(link::read).hasMessageContaining(reason);
    assertThatThrownBy(() -> ask(internal(InsecureChannelCredentials.create()), 2))
        .isInstanceOf(StatusRuntimeException.class);
  }

  @Test
  void aBrokerJoinsRenewsAndIsDecommissioned() throws Exception {

    cluster.join(4, Map.of());
    cluster.awaitSettled();
    assertThat(produce(cluster.channel(4), "orders", 0, "a")).isZero();

    String first = registeredKey(4);
    cluster.certificates().requestBroker(4).write(cluster.certsOf(4));
    cluster.reloadCertificates(4);
    assertThat(produce(cluster.channel(4), "orders", 0, "b")).isEqualTo(1);
    // The cluster can refuse only the key that it has heard of.
    await().until(() -> !registeredKey(4).equals(first));

    var unused =
        ClusterServiceGrpc.newBlockingStub(cluster.channel(1))
            .decommissionBroker(DecommissionBrokerRequest.newBuilder().setBrokerId(4).build());
    awaitRefusal(4, "decommissioned");
    cluster.kill(4);
    cluster.join(4, Map.of());
    awaitRefusal(4, "decommissioned");

    cluster.kill(4);
    cluster.wipe(4);
    cluster.join(4, Map.of());
    awaitRefusal(4, "The cluster refuses this certificate of spiffe://almadia/broker/4");
    cluster.certificates().requestBroker(4).write(cluster.certsOf(4));
    cluster.reloadCertificates(4);
    cluster.awaitReady();
  }

  @Test
  void aRefusedAdminIsNotServedThroughABrokerThatMissedTheRefusal() throws Exception {
    String stolen = "ab".repeat(32);
    long missed = cluster.runningBroker(1).access().revision();
    assertThat(produce(forwardingAdmin(stolen, missed), "payments", 0, "a")).isZero();

    var unused =
        AccessServiceGrpc.newBlockingStub(cluster.channel(1))
            .refuseCertificate(
                RefuseCertificateRequest.newBuilder().setFingerprint(stolen).build());

    assertThatThrownBy(() -> produce(forwardingAdmin(stolen, missed), "payments", 0, "b"))
        .hasMessageContaining("UNAUTHENTICATED");
    assertThat(produce(forwardingAdmin("cd".repeat(32), missed), "payments", 0, "c")).isOne();
  }

  /** Calls as broker 2 forwards them for a certificate that only its own {@code admins} names. */
  private static Channel forwardingAdmin(String fingerprint, long revision) throws Exception {
    Caller admin =
        new Caller(Caller.Kind.CERTIFICATE, "cn:operator", List.of(), fingerprint, Caller.NEVER);
    Metadata headers = new Metadata();
    headers.put(ForwardedCallers.HEADER, ForwardedCallers.encode(admin, revision, true));
    return ClientInterceptors.intercept(
        internal(cluster.certificates().broker(2)),
        MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  @Test
  void aBrokerReturnsWithoutCertificatesAfterSecurityIsTurnedOff(@TempDir Path own)
      throws Exception {
    try (TestCluster three = new TestCluster(own, 3).secured().startAll()) {
      // Meanwhile the brokers note the revision at which security is enforced.
      three.createTopic("earlier", 1);
      var unused =
          AccessServiceGrpc.newBlockingStub(three.channel(1))
              .setSecurityMode(
                  SetSecurityModeRequest.newBuilder()
                      .setMode(SecurityMode.SECURITY_MODE_OFF)
                      .build());
      three.awaitSettled();
      three.stop(1);
      three.createTopic("later", 1);

      catchUpWithoutCertificates(three);
      // A restart may replay that revision before a peer tells of it. An empty disk cannot.
      three.wipe(1);
      catchUpWithoutCertificates(three);
    }
  }

  private static void catchUpWithoutCertificates(TestCluster three) throws Exception {
    Map<String, String> settings = three.settings(1);
    settings.remove("certs");
    Broker plain = three.startOutsider(settings);
    try {
      Channel channel =
          three.channelToPort(plain.publicPort(), InsecureChannelCredentials.create());
      await()
          .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
          .until(() -> BrokerClusterTest.topicNames(channel).contains("later"));
    } finally {
      plain.kill();
    }
  }

  private static String registeredKey(int brokerId) {
    return cluster.runningBroker(1).image().brokers().get(brokerId).certificateFingerprint();
  }

  private static void awaitRefusal(int brokerId, String message) {
    await()
        .untilAsserted(() ->
            assertThatThrownBy(() -> BrokerClusterTest.topicNames(cluster.channel(brokerId)))
                .hasMessageContaining(message));
  }

  @Test
  void aStreamIsToldToMoveWhenItsCaIsRemoved() throws Exception {

    TestCertificates old = new TestCertificates(folder);
    Path trusted = cluster.certsOf(1).resolve("ca.crt");
    Files.writeString(trusted, cluster.certificates().root() + old.root());
    cluster.reloadCertificates(1);
    ManagedChannel channel =
        cluster.channel(1, cluster.certificates().credentials(old.requestClient("admin").write()));
    var stream =
        ProducerServiceGrpc.newBlockingV2Stub(channel).withDeadlineAfter(HANG).produceStream();
    ProduceStreamRequest.Builder open = ProduceStreamRequest.newBuilder();
    open.getOpenBuilder().setTopic("orders");
    stream.write(open.build());
    assertThat(stream.read().hasGoingAway()).isFalse();

    Files.writeString(trusted, cluster.certificates().root());
    cluster.reloadCertificates(1);
    cluster.reloadCertificates(1);

    assertThat(stream.read().getGoingAway().getReason()).contains("CA");
  }
}
