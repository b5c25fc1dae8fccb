// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.certs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.broker.security.tls.CertificateFiles;
import dev.almadia.broker.security.tls.CertificateNames;
import dev.almadia.cli.testing.Cli;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.CertificateException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The files that the certs commands write, checked as a broker checks them. */
@Tag("integration")
class CertsCommandTest {
  @TempDir Path folder;

  private Cli.Run certs(String line) {
    List<String> args = new ArrayList<>(List.of(("certs " + line).split(" ")));
    args.addAll(List.of("--dir", folder.toString()));
    return new Cli().plain(args.toArray(String[]::new));
  }

  private CertificateFiles read(String name) throws CertificateException {
    return CertificateFiles.read(folder.resolve(name));
  }

  @Test
  void issuesAndRenewsWithTheSameNames() throws Exception {
    assertThat(certs("init --brokers 1=Host-1:9401+[::1]:9401,all=*.example.org").succeeds().out())
        .contains(
            "spiffe://almadia/broker/1",
            "spiffe://almadia/broker/all",
            "*.example.org",
            "spiffe://almadia/client/admin");
    certs("issue --client billing --valid 90d").succeeds();
    CertificateFiles broker = read("broker-1");
    CertificateFiles admin = read("admin");

    assertThat(certs("renew broker-1/ billing -o json").succeeds().out())
        .contains("\"daysLeft\": 89");

    assertThat(read("admin")).isEqualTo(admin);
    assertThat(read("broker-1").key()).isNotEqualTo(broker.key());
    assertThat(CertificateNames.hostsOf(read("broker-1").chain().get(0)))
        .containsExactly("host-1", "0:0:0:0:0:0:0:1", "localhost", "127.0.0.1");
    for (String key : List.of("ca/ca.key", "billing/tls.key")) {
      assertThat(Files.getPosixFilePermissions(folder.resolve(key)))
          .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }
    certs("init --brokers 1=a").refuses(4, "already has certificates");
    certs("issue --client ../x").refuses(2, "not a client name");
    certs("issue --client broker-1").refuses(2, "not a client name");
    certs("renew nobody").refuses(3, "no certificate 'nobody'");
    Files.writeString(folder.resolve("admin/tls.key"), "");
    assertThat(certs("show").exitCode()).isEqualTo(1);
  }

  @Test
  void eachStepOfACaReplacementWorksWithTheStepBefore() throws Exception {
    certs("init --brokers 1=a").succeeds();
    certs("replace-ca switch").refuses(4, "replace-ca begin");
    CertificateFiles first = read("admin");
    CertificateFiles before = first;
    for (String step : List.of("begin", "begin", "switch", "finish")) {
      certs("replace-ca " + step).succeeds();
      CertificateFiles after = read("admin");
      verify(before, after);
      verify(after, before);
      before = after;
      if (step.equals("begin")) {
        certs("replace-ca finish").refuses(4, "replace-ca switch");
      }
    }
    assertThatThrownBy(() -> verify(read("admin"), first)).hasMessageContaining("is not in ca.crt");
  }

  private void verify(CertificateFiles trusting, CertificateFiles peer)
      throws CertificateException {
    new CertificateFiles(folder, trusting.cas(), peer.chain(), peer.key()).verify(Instant.now());
  }

  @Test
  void wrongArgumentsWriteNothing() {
    certs("init --brokers host1").refuses(2, "ID=HOST");
    certs("init --brokers 1=a,1=b").refuses(2, "each broker once");
    certs("init --brokers 1=a,2=shop_1").refuses(2, "shop_1");
    certs("init --brokers 1=0.0.0.0").refuses(2, "advertised host");
    certs("init --brokers 1=a --valid 0d").refuses(2, "3650d");
    certs("issue").refuses(2, "--broker", "--client");
    certs("issue --client billing").refuses(3, "almadia certs init");
    assertThat(folder).isEmptyDirectory();
  }
}
