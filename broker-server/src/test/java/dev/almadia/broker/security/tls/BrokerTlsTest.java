// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import dev.almadia.broker.config.ConfigLoader;
import dev.almadia.broker.core.StartupException;
import dev.almadia.codec.tls.Trust;
import dev.almadia.storage.objects.OutsideProxy;
import dev.almadia.v1.BrokerCertificate;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLException;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The certificate files that a broker accepts, at its start and when they change. */
@Tag("integration")
class BrokerTlsTest {
  @TempDir Path folder;
  private TestCertificates ca;

  @BeforeEach
  void createCa() {
    ca = new TestCertificates(folder);
  }

  private static BrokerTls open(Path certs) throws Exception {
    return BrokerTls.open(
        ConfigLoader.load(
            null,
            Map.of(
                "broker-id",
                "3",
                "data",
                "data",
                "initial-brokers",
                "3=127.0.0.1:9401",
                "certs",
                certs.toString(),
                "broker-names",
                "spiffe://almadia/broker/*, cn:Brokers")));
  }

  private static void assertRefused(Path certs, String... words) {
    assertThatThrownBy(() -> open(certs))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining(certs.toString())
        .hasMessageContainingAll(words)
        .hasMessageNotContaining("\n");
  }

  @Test
  void refusesWrongDates() {
    assertRefused(ca.requestBroker(3).days(-5, -1).write(), "tls.crt expired at");
    assertRefused(
        ca.requestBroker(3).days(1, 5).write(), "is not valid before", "this machine's clock says");
    assertRefused(ca.intermediate(-1).requestBroker(3).write(), "intermediate CA", "expired at");
  }

  @Test
  void refusesWrongNamesAndUsages() {
    assertRefused(ca.requestBroker(2).write(), "broker/2, but this is broker 3");
    assertRefused(ca.requestBroker(13).write(), "broker/13, but this is broker 3");
    assertRefused(ca.requestClient("admin").write(), "client/admin, which is not a broker");
    assertRefused(
        ca.requestBroker(3).hosts("other.test").write(),
        "matching IP address 127.0.0.1",
        "--broker 3=127.0.0.1");
    assertRefused(ca.requestBroker(3).serverOnly().write(), "TLS client authentication");
  }

  @Test
  void refusesAmbiguousNames() {
    assertRefused(
        ca.request("spiffe://almadia/broker/3", "spiffe://almadia/client/admin").write(),
        "exactly one URI");
    assertRefused(ca.request().subject("CN=Brokers,CN=b").write(), "one common name");
    assertRefused(ca.request().subject("CN=Brokers+CN=b").write(), "one common name");
    assertRefused(ca.request("key:root").write(), "key:root cannot be a principal");
  }

  @Test
  void refusesFilesThatDoNotBelongTogether() throws IOException {
    assertRefused(folder.resolve("missing"), "is not a directory");
    Path certs = new TestCertificates(folder).requestBroker(3).write(ca.requestBroker(3).write());
    assertRefused(certs, "which is not in ca.crt");
    Files.delete(certs.resolve("tls.key"));
    assertRefused(certs, "tls.key");
    Files.copy(ca.requestBroker(3).write().resolve("tls.key"), certs.resolve("tls.key"));
    assertRefused(certs, "is not the key of the certificate");
  }

  @Test
  void acceptsFilesOfOtherCasWithBothProviders() throws Exception {
    TestCertificates issuer = ca.intermediate(20);
    for (TestCertificates.Request request :
        List.of(
            issuer.request().subject("CN=Brokers,O=Shop").rsa(),
            issuer.requestBroker(3).subject(""))) {
      Path certs = request.write();
      PrivateKey key = CertificateFiles.read(certs).key();
      byte[] traditional = PrivateKeyInfo.getInstance(key.getEncoded()).getPrivateKey().getOctets();
      Files.writeString(
          certs.resolve("tls.key"),
          TestCertificates.pem(key.getAlgorithm() + " PRIVATE KEY", traditional));
      for (String name : List.of("ca.crt", "tls.crt", "tls.key")) {
        Files.writeString(
            certs.resolve(name),
            "\uFEFF" + Files.readString(certs.resolve(name)).replace("\n", "\r\n"));
      }

      BrokerCertificate used = open(certs).describe();

      assertThat(used.getCaExpireTimeMs()).isLessThan(used.getExpireTimeMs());
      TlsContexts withJdk = TlsContexts.of(CertificateFiles.read(certs), SslProvider.JDK);
      withJdk.checkHandshake("localhost");
      assertThatThrownBy(() -> withJdk.checkHandshake("other.test"))
          .hasMessageContaining("other.test");
    }
  }

  @Test
  void aHalfCopiedPairChangesNothing() throws Exception {
    Path certs = ca.requestBroker(3).write();
    Path renewed = ca.requestBroker(3).write();
    BrokerTls tls = open(certs);
    String before = tls.describe().getFingerprint();
    SimpleMeterRegistry meters = new SimpleMeterRegistry();
    tls.register(meters);

    Files.copy(
        renewed.resolve("tls.crt"), certs.resolve("tls.crt"), StandardCopyOption.REPLACE_EXISTING);
    tls.reload();
    assertThat(tls.describe().getFingerprint()).isEqualTo(before);
    assertThat(tls.describe().getReloadError()).contains("tls.key");

    Files.copy(
        renewed.resolve("tls.key"), certs.resolve("tls.key"), StandardCopyOption.REPLACE_EXISTING);
    tls.reload();
    assertThat(tls.describe().getFingerprint()).isEqualTo(TestCertificates.fingerprint(renewed));
    assertThat(tls.describe().getReloadError()).isEmpty();
    assertThat(meters.get("almadia.certificate.reload.failures").functionCounter().count())
        .isEqualTo(1);
  }

  @Test
  void followsTheLinksOfAKubernetesSecret() throws Exception {
    Path data = Files.createSymbolicLink(folder.resolve("..data"), ca.requestBroker(3).write());
    for (String name : List.of("ca.crt", "tls.crt", "tls.key")) {
      Files.createSymbolicLink(folder.resolve(name), Path.of("..data", name));
    }
    BrokerTls tls = open(folder);
    TlsContexts before = tls.contexts();
    tls.reload();
    assertThat(tls.contexts()).isSameAs(before);

    Path renewed = ca.request("spiffe://almadia/broker/all").write();
    Files.move(
        Files.createSymbolicLink(folder.resolve("..data_tmp"), renewed),
        data,
        StandardCopyOption.ATOMIC_MOVE);
    tls.reload();

    assertThat(tls.describe().getPrincipal()).isEqualTo("spiffe://almadia/broker/all");
  }

  @Test
  void aChainWorksInAnyOrderAndWithItsIntermediateAmongTheCas() throws Exception {
    Path certs = ca.intermediate(30).requestBroker(3).write();
    String fingerprint = TestCertificates.fingerprint(certs);
    String[] chain = Files.readString(certs.resolve("tls.crt")).split("(?=-----BEGIN)", -1);

    Files.writeString(certs.resolve("tls.crt"), chain[1] + chain[0]);
    assertThat(open(certs).describe().getFingerprint()).isEqualTo(fingerprint);

    Files.writeString(certs.resolve("tls.crt"), chain[0]);
    Files.writeString(certs.resolve("ca.crt"), chain[1] + ca.root());
    assertThat(CertificateFiles.read(certs).chain()).hasSize(2);
    assertThat(open(certs).describe().getFingerprint()).isEqualTo(fingerprint);
  }

  @Test
  void aKeyInDerIsNamedAsSuch() throws Exception {
    Path certs = ca.requestBroker(3).write();
    Files.write(certs.resolve("tls.key"), CertificateFiles.read(certs).key().getEncoded());

    assertRefused(certs, "tls.key", "DER");
  }

  @Test
  void theCommandsCheckRefusesWhatABrokerRefuses() throws Exception {
    CertificateFiles.read(ca.requestBroker(3).write()).check(Instant.now(), null);

    assertThatThrownBy(() ->
            CertificateFiles.read(ca.requestBroker(3).serverOnly().write())
                .check(Instant.now(), null))
        .hasMessageContaining("TLS client authentication");
    assertThatThrownBy(() ->
            CertificateFiles.read(ca.requestBroker(3).write()).check(Instant.now(), "other.test"))
        .hasMessageContaining("other.test");
  }

  @Test
  void aKeyTypeThatTlsCannotUseIsNamed() throws Exception {
    KeyPairGenerator curves = KeyPairGenerator.getInstance("EC");
    curves.initialize(521);

    assertRefused(ca.requestBroker(3).keys(curves.generateKeyPair()).write(), "P-521", "P-256");
    assertRefused(
        ca.requestBroker(3).keys(KeyPairGenerator.getInstance("Ed25519").generateKeyPair()).write(),
        "Ed25519",
        "P-256");
  }

  @Test
  void anIssuerWithAPrivateCaIsTrustedOnlyWithThatCa() throws Exception {
    CertificateFiles files = CertificateFiles.read(ca.requestBroker(3).write());
    HttpsServer issuer = HttpsServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    var context =
        SslContextBuilder.forServer(files.key(), files.chain())
            .sslProvider(SslProvider.JDK)
            .build();
    issuer.setHttpsConfigurator(new HttpsConfigurator(((JdkSslContext) context).context()));
    issuer.start();
    try {
      URI uri = URI.create("https://127.0.0.1:" + issuer.getAddress().getPort() + "/");

      assertThat(
              Trust.trusting(OutsideProxy.ofEnvironment().open(uri), files.cas()).getResponseCode())
          .isEqualTo(404);
      assertThatThrownBy(
              Trust.trusting(OutsideProxy.ofEnvironment().open(uri), List.of())::getResponseCode)
          .isInstanceOf(SSLException.class);
    } finally {
      issuer.stop(0);
    }
  }
}
