// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.access;

import static dev.almadia.cli.testing.Hang.HANG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.cli.certs.CertificateAuthority;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.FakeMembership;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ClientOptions;
import dev.almadia.codec.tls.Pem;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.WhoAmIRequest;
import dev.almadia.v1.WhoAmIResponse;
import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.ServerCredentials;
import io.grpc.TlsServerCredentials;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The client's TLS against servers that answer only WhoAmI. */
@Tag("integration")
class HandshakeTest {
  private static final Duration DAY = Duration.ofDays(1);

  @TempDir Path folder;
  private final List<Server> servers = new ArrayList<>();
  private CertificateAuthority ours;
  private CertificateAuthority theirs;
  private Path client;

  @BeforeEach
  void issue() throws IOException {
    ours = CertificateAuthority.create(folder.resolve("ours"));
    theirs = CertificateAuthority.create(folder.resolve("theirs"));
    client = ours.issueClient("billing", DAY);
  }

  @AfterEach
  void stop() {
    servers.forEach(Server::shutdownNow);
  }

  /** With the timeout of an hour, a retry would hang the test. */
  @Test
  void eachMistakeEndsAtOnceWithItsCause() throws IOException {
    Map.of(
            serve("127.0.0.1", InsecureServerCredentials.create()),
            "does not use TLS",
            serve(theirs, "127.0.0.1", DAY),
            "no CA in",
            serve(ours, "127.0.0.2", DAY),
            "not valid for 127.0.0.2",
            serve(ours, "127.0.0.1", Duration.ofHours(-1)),
            "renew it")
        .forEach((server, cause) -> {
          for (String command :
              List.of("topics create a", "produce a", "consume a -g g", "cluster watch")) {
            run(command, server).refuses(ExitCode.AUTH, "TLS handshake failed", cause);
          }
        });
  }

  @Test
  void skipsOneBrokerWithABadCertificate() throws IOException {
    run("access whoami", serve(theirs, "127.0.0.1", DAY) + "," + serve(ours, "127.0.0.1", DAY))
        .succeeds();
  }

  @Test
  void namesTheFileThatIsWrong() throws IOException {
    String server = serve(ours, "127.0.0.1", DAY);
    Path expired = ours.issueClient("expired", Duration.ofHours(-1));
    copy(expired, "tls.key");
    run("access whoami", server).refuses(ExitCode.AUTH, "tls.key' is not the key");
    copy(expired, "tls.crt");
    run("access whoami", server).refuses(ExitCode.AUTH, "tls.crt' expired at");
    Files.writeString(
        client.resolve("ca.crt"), Files.readString(client.resolve("ca.crt")).substring(0, 99));
    run("access whoami", server).refuses(ExitCode.AUTH, "ca.crt' is cut off");
  }

  @Test
  void followsANewCaAndCertificateWithoutARestart() throws IOException {
    String both = serve(ours, "127.0.0.1", DAY) + "," + serve(theirs, "127.0.0.1", DAY);
    try (AlmadiaClient running =
        AlmadiaClient.connect(ClientOptions.to(both).certs(client).timeout(HANG).build())) {
      running.access().whoAmI();
      servers.get(0).shutdownNow();
      Path renewed = theirs.issueClient("billing", DAY);
      for (String file : List.of("ca.crt", "tls.crt", "tls.key")) {
        copy(renewed, file);
      }
      assertThat(running.access().whoAmI().getPrincipal()).isEqualTo("server 1");
    }
  }

  @Test
  void aCheckedKeyStillFitsNoOtherCertificate() throws IOException {
    Path other = ours.issueClient("other", DAY);
    X509Certificate own = Pem.certificates(client.resolve("tls.crt")).get(0);
    X509Certificate foreign = Pem.certificates(other.resolve("tls.crt")).get(0);
    Pem.key(client.resolve("tls.key"), own);
    assertThatThrownBy(() -> Pem.key(client.resolve("tls.key"), foreign))
        .hasMessageContaining("is not the key");
    assertThatThrownBy(() -> Pem.key(other.resolve("tls.key"), own))
        .hasMessageContaining("is not the key");
  }

  /** cert-manager writes PKCS#1 and SEC1 by default. */
  @Test
  void readsKeysInTheOlderFormats() throws Exception {
    Path file = folder.resolve("old.key");
    for (String algorithm : List.of("RSA", "EC")) {
      KeyPair pair = KeyPairGenerator.getInstance(algorithm).generateKeyPair();
      X509Certificate model = Pem.certificates(client.resolve("tls.crt")).get(0);
      var signed =
          new JcaX509v3CertificateBuilder(
                  model,
                  BigInteger.ONE,
                  model.getNotBefore(),
                  model.getNotAfter(),
                  model.getSubjectX500Principal(),
                  pair.getPublic())
              .build(
                  new JcaContentSignerBuilder("SHA256withECDSA")
                      .build(Pem.key(client.resolve("tls.key"), model)));
      try (JcaPEMWriter out = new JcaPEMWriter(Files.newBufferedWriter(file))) {
        out.writeObject(pair.getPrivate());
        out.writeObject(signed);
      }
      assertThat(file).content().contains("BEGIN " + algorithm + " PRIVATE KEY");
      assertThat(Pem.key(file, Pem.certificates(file).get(0))).isEqualTo(pair.getPrivate());
    }
  }

  private void copy(Path from, String file) throws IOException {
    Files.copy(from.resolve(file), client.resolve(file), StandardCopyOption.REPLACE_EXISTING);
  }

  private Cli.Run run(String command, String server) {
    Cli cli = new Cli();
    cli.input = "record\n";
    return cli.plain(
        (command + " --timeout 1h --server " + server + " --certs " + client).split(" "));
  }

  private String serve(CertificateAuthority authority, String host, Duration valid)
      throws IOException {
    Path certs = authority.issueBroker(servers.size() + 1, List.of(), valid);
    return serve(
        host,
        TlsServerCredentials.newBuilder()
            .keyManager(certs.resolve("tls.crt").toFile(), certs.resolve("tls.key").toFile())
            .trustManager(certs.resolve("ca.crt").toFile())
            .clientAuth(TlsServerCredentials.ClientAuth.REQUIRE)
            .build());
  }

  private String serve(String host, ServerCredentials credentials) throws IOException {
    WhoAmIResponse answer =
        WhoAmIResponse.newBuilder().setPrincipal("server " + servers.size()).build();
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(host, 0), credentials)
            .addService(new FakeMembership())
            .addService(
                new AccessServiceGrpc.AccessServiceImplBase() {
                  @Override
                  public void whoAmI(WhoAmIRequest request, StreamObserver<WhoAmIResponse> out) {
                    out.onNext(answer);
                    out.onCompleted();
                  }
                })
            .build()
            .start();
    servers.add(server);
    return host + ":" + server.getPort();
  }
}
