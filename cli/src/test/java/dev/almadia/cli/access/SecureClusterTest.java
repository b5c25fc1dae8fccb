// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.access;

import static dev.almadia.cli.testing.Hang.HANG;
import static dev.almadia.cli.testing.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.cli.certs.CertificateAuthority;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.RealCluster;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.ConsumerOptions;
import dev.almadia.client.ExactlyOnceConsumer;
import dev.almadia.client.GroupConsumer;
import dev.almadia.client.Producer;
import dev.almadia.client.ProducerOptions;
import dev.almadia.client.TokenSource;
import dev.almadia.client.Transaction;
import dev.almadia.v1.Record;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The commands and the Java client against brokers that enforce security. */
@Tag("integration")
class SecureClusterTest {
  @RegisterExtension static final RealCluster CLUSTER = new RealCluster().secured();
  private static final Record RECORD =
      Record.newBuilder().setValue(ByteString.copyFromUtf8("v")).build();
  private static final Duration POLL = Duration.ofMillis(100);

  @TempDir Path folder;

  @Test
  void writersAndReadersNeedNoOtherRole() {
    ok("topics create orders --partitions 3");
    String writer = key("writer", "writer --topic orders --producer shop-*");
    String reader = key("reader", "reader --topic orders --group billing");
    for (String how : List.of("", " --atomic --partition 0", " --idempotent shop-1")) {
      CLUSTER.run("produce orders" + how + writer, "a\n").succeeds();
    }
    assertThat(ok("consume orders --offset start --until-end" + reader)).hasLineCount(3);
    assertThat(ok("consume orders -g billing -n 3" + reader)).hasLineCount(3);
    ok("groups describe billing" + reader);
    ok("topics describe orders" + writer);
    for (String line :
        List.of(
            "consume orders" + writer,
            "consume orders -g other" + reader,
            "doctor" + reader,
            "cluster health --wait" + reader,
            "top --once" + reader,
            "keys list" + writer)) {
      run(line).refuses(ExitCode.AUTH, "ACCESS_DENIED");
    }
    assertThat(CLUSTER.run("produce orders" + reader, "a\n").exitCode()).isEqualTo(ExitCode.AUTH);
    assertThat(ok("security report")).contains("key:writer", "topic-read orders");
  }

  @Test
  void aGrantNamesWhatMayBeMistypedAndANewKeyNamesTheRolesThatItInherits() {
    ok("topics create hinted");
    assertThat(run("keys create ann").succeeds().err()).doesNotContain("warning");
    assertThat(run("access grant ann reader --topic hinted").succeeds().err())
        .contains("its principal is key:ann");
    assertThat(run("access grant key:anne reader --topic hinte").succeeds().err())
        .contains("principal key:anne yet", "no topic 'hinte'");
    assertThat(run("access grant key:ann reader --topic hinted,new-*").succeeds().err()).isEmpty();
    assertThat(run("keys create ann").succeeds().err()).as("a rotation").doesNotContain("warning");
    ok("keys delete ann --yes");
    assertThat(run("keys create ann").succeeds().err()).contains("the new key gets: reader");
  }

  @Test
  void transactionsNeedOnlyTheRolesOfTheirTopics() {
    ok("topics create in --partitions 3");
    ok("topics create out");
    key("worker", "writer --topic in,out");
    try (AlmadiaClient client = connect("worker")) {
      try (Transaction first = client.transaction()) {
        first.send("in", RECORD, 0);
        first.send("out", RECORD, 0);
        first.commit();
      }
      client.transaction().abort();
      ok("access grant key:worker reader --topic in --group workers");
      try (ExactlyOnceConsumer worker = client.exactlyOnce(ConsumerOptions.of("workers", "in"))) {
        await().until(() -> worker.process(POLL, (record, out) -> out.send("out", "k", "v")) == 1);
      }
    }
  }

  @Test
  void streamsOutliveTheRotationOfTheirKeyButNotItsEnd() {
    ok("topics create rotating --partitions 1");
    key("app", "owner --topic rotating --group app");
    String oldId =
        CLUSTER.client().access().keys().stream()
            .filter(key -> key.getName().equals("app"))
            .findFirst()
            .orElseThrow()
            .getId();
    AtomicInteger handled = new AtomicInteger();
    try (AlmadiaClient client = connect("app");
        Producer producer = client.producer("rotating", ProducerOptions.defaults());
        GroupConsumer consumer =
            client.consumer(
                ConsumerOptions.of("app", "rotating"),
                record -> handled.set((int) record.offset() + 1))) {
      producer.send(RECORD).join();
      await().until(() -> handled.get() == 1);
      ok("keys create app --replace --file " + folder.resolve("app"));
      ok("keys delete app --yes --id " + oldId);
      assertThat(producer.send(RECORD).join().offset()).isEqualTo(1);
      await().until(() -> handled.get() == 2);
      ok("keys delete key:app --yes");
      assertThatThrownBy(consumer.ended()::get)
          .cause()
          .extracting(e -> ((AlmadiaException) e).reason())
          .isEqualTo("UNAUTHENTICATED");
    }
  }

  @Test
  void commandsWithConnectionsOfTheirOwnUseTheCredentials() throws IOException {
    String owner = key("team", "owner --topic load");
    ok(
        "apply -f "
            + Files.writeString(folder.resolve("t.yaml"), "topics: {load: {partitions: 1}}")
            + owner);
    assertThat(ok("bench produce --topic load --records 10")).contains("CPU ms/MB of 3 brokers");
    ok("bench consume --topic load --from start" + owner);
    assertThat(run("doctor").out()).contains("3 of 3 answer this machine");
  }

  @Test
  void managesRolesAndQuotas() {
    ok("access grant ann Reader --topic a.*,b --group g");
    assertThat(ok("access explain ann read a.x")).startsWith("allowed");
    assertThat(ok("access revoke ann reader --topic a.*")).doesNotContain("a.*");
    assertThat(run("access explain ann read a.x").exitCode()).isEqualTo(ExitCode.PRECONDITION);
    run("access grant ann boss").refuses(ExitCode.USAGE, "viewer, reader");
    run("access revoke ann").refuses(ExitCode.USAGE, "--all");
    run("access revoke anne --all").refuses(ExitCode.NOT_FOUND, "nothing was revoked");
    ok("access revoke ann --all");
    assertThat(ok("access list ann -o jsonl")).isEmpty();
    ok("quotas set ann --in 1MiB");
    assertThat(ok("quotas set ann --topics 77")).contains("1MiB", "77");
    ok("quotas delete ann");
    run("quotas delete ann").refuses(ExitCode.NOT_FOUND, "no quota");
  }

  @Test
  void refusesACertificateAndChangesTheMode() throws IOException {
    Path lost =
        CertificateAuthority.open(CLUSTER.certs("")).issueClient("lost", Duration.ofDays(1));
    assertThat(ok("access whoami --certs " + lost)).contains("client/lost", "no roles");
    ok("security refuse " + lost.resolve("tls.crt"));
    assertThat(run("access whoami --certs " + lost).exitCode()).isEqualTo(ExitCode.AUTH);
    // The certificate of a broker that answers late is left out.
    String status = await().until(() -> ok("security status"), shown -> shown.contains("broker/3"));
    assertThat(status).contains("mode: enforced", "broker/3", "refused: ");
    new Cli()
        .plain("topics", "list", "--server", CLUSTER.servers())
        .refuses(ExitCode.AUTH, "TLS_REQUIRED", "--certs");
    run("security off").refuses(ExitCode.USAGE, "--yes");
    ok("security observe --yes");
    assertThat(ok("security enforce --despite-report")).contains("was observe");
  }

  /** Creates a key with a role, and returns the option that uses it. */
  private String key(String name, String role) {
    assertThat(ok("keys create " + name + " -o json --file " + folder.resolve(name)))
        .doesNotContain("alm_");
    ok("access grant key:" + name + " " + role);
    return " --token-file " + folder.resolve(name);
  }

  private AlmadiaClient connect(String key) {
    return AlmadiaClient.connect(
        ClientOptions.to(CLUSTER.servers())
            .timeout(HANG)
            .build()
            .withCerts(CLUSTER.certs("ca"))
            .withToken(TokenSource.file(folder.resolve(key))));
  }

  private static String ok(String line) {
    return run(line).succeeds().out();
  }

  private static Cli.Run run(String line) {
    return CLUSTER.run(line, "");
  }
}
