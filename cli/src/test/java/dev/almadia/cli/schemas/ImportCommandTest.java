// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.schemas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonObject;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import dev.almadia.broker.security.tls.CertificateFiles;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.RealCluster;
import dev.almadia.v1.GetSchemaRequest;
import dev.almadia.v1.ListSchemasRequest;
import dev.almadia.v1.SchemaVersion;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Imports other registries into real brokers. Each test has names and ids of its own. */
@Tag("integration")
class ImportCommandTest {
  @RegisterExtension static final RealCluster CLUSTER = new RealCluster();

  private static final String MONEY = "{'type':'record','name':'Money','fields':[]}";
  private static final String PRICED =
      "{'type':'record','name':'Priced','fields':[{'name':'m','type':'Money'}]}";

  private MockRegistry source;

  @BeforeEach
  void startSource() throws IOException {
    source = new MockRegistry();
  }

  @AfterEach
  void stopSource() {
    source.close();
  }

  private Cli.Run importIt(String options) {
    return CLUSTER.run("schemas import --from " + source.url() + "/ " + options, "");
  }

  private static String record(String name) {
    return "{'type':'record','name':'" + name + "','fields':[]}";
  }

  private static String money(String subject, int version) {
    return "references:[{name:'Money',subject:'" + subject + "',version:" + version + "}]";
  }

  private static List<SchemaVersion> here(String prefix) {
    return CLUSTER
        .client()
        .schemas()
        .list(
            ListSchemasRequest.newBuilder()
                .setSubjectPrefix(prefix)
                .setIncludeDeleted(true)
                .setIncludeText(true)
                .build());
  }

  private static List<String> linesOf(String prefix) {
    return here(prefix).stream()
        .map(one ->
            one.getSubject()
                + " "
                + one.getVersion()
                + " "
                + one.getSchema().getId()
                + (one.getDeleted() ? " deleted" : ""))
        .toList();
  }

  private static int maxId(int knownId) {
    return CLUSTER
        .client()
        .schemas()
        .get(GetSchemaRequest.newBuilder().setId(knownId).build())
        .getMaxId();
  }

  @Test
  void copiesEverythingWithItsIdsAndCanBeRepeated() {
    String guid = "0a1b2c3d-0000-4000-8000-000000000001";
    source.add(
        "all/a b+c",
        2,
        103,
        PRICED,
        money("all/money", -1)
            + ",metadata:{properties:{owner:'me'}},ruleSet:{domainRules:[]},ts:1700000000000");
    source.add("all/money", 5, 101, MONEY, "guid:'" + guid + "',ruleSet:null");
    source.softDelete(
        source.add("all/gone", 1, 102, "syntax = 'proto3'; message M {}", "schemaType:'PROTOBUF'"));
    JsonObject json = source.add("all/json", 1, 104, "{'type':'object'}", "schemaType:'JSON'");
    source.configs.put("", "{'compatibilityLevel':'BACKWARD','normalize':true,'alias':null}");
    source.configs.put("all/json", "{'compatibilityLevel':'FULL','compatibilityPolicy':'LENIENT'}");
    source.maxId = 1_000_000;

    assertThat(importIt("--dry-run").succeeds().out())
        .isEqualTo("4 versions of 4 subjects would be copied with their ids\n");
    assertThat(here("all/")).isEmpty();
    assertThat(importIt("").succeeds().out())
        .isEqualTo("4 versions of 4 subjects copied with their ids\n");

    assertThat(linesOf("all/"))
        .containsExactly(
            "all/a b+c 2 103", "all/gone 1 102 deleted", "all/json 1 104", "all/money 5 101");
    SchemaVersion priced = here("all/a").get(0);
    assertThat(priced.getCreateTimeMs()).isEqualTo(1_700_000_000_000L);
    assertThat(priced.getSchema().getMetadataJson()).contains("owner");
    assertThat(priced.getSchema().getRuleSetJson()).contains("domainRules");
    assertThat(priced.getSchema().getReferences(0).getVersion()).isEqualTo(5);
    assertThat(here("all/money").get(0).getSchema().getGuid()).isEqualTo(guid);
    assertThat(CLUSTER.run("schemas describe all/json", "").out()).contains("FULL", "LENIENT");
    assertThat(maxId(101)).isGreaterThanOrEqualTo(1_000_000);

    source.softDelete(json);
    assertThat(importIt("-o jsonl").succeeds().out())
        .isEqualTo("{\"conflicts\":[],\"copiedVersions\":1,\"knownVersions\":3}\n");
    assertThat(linesOf("all/json")).containsExactly("all/json 1 104 deleted");
  }

  @Test
  void findsDeletedVersionsWhateverTheListOfSchemasSays() {
    for (MockRegistry.Listing listing : MockRegistry.Listing.values()) {
      String subject = "listing-" + listing;
      source.listing = listing;
      source.ignoresOffset = listing == MockRegistry.Listing.INVERTED;
      source.add(subject, 1, 201, record("A"), "");
      source.softDelete(source.add(subject, 2, 202, record("B"), ""));
      importIt("").succeeds();
      assertThat(linesOf(subject)).containsExactly(subject + " 1 201", subject + " 2 202 deleted");
    }
  }

  @Test
  void followsThePagesOfTheSourceAndChecksLaterPartsWithTheirReferences() {
    source.pageItemsMax = 300;
    source.add("paged-a", 1, 10_000, MONEY, "");
    IntStream.rangeClosed(1, 1_100)
        .forEach(n ->
            source.add(
                "paged-b", n, 10_000 + n, PRICED.replace("Priced", "P" + n), money("paged-a", 1)));

    assertThat(importIt("--dry-run").succeeds().out())
        .startsWith("1,101 versions of 2 subjects would be copied with");
    assertThat(source.requests).noneMatch(request -> request.matches(".*/versions/.*"));
    importIt("").succeeds();
    assertThat(here("paged-")).hasSize(1_101);
  }

  @Test
  void listsAllThatItCannotCopyAndThenWritesNothing() {
    source.add("taken-first", 1, 301, record("First"), "");
    importIt("").succeeds();
    source.add("bad-taken", 1, 301, record("Other"), "");
    IntStream.rangeClosed(1, 120).forEach(n -> source.add("bad-text", n, 400 + n, "{nonsense", ""));
    source.add("bad-type", 1, 303, "<x/>", "schemaType:'XSD'");
    source.add("bad-reference", 1, 304, PRICED, money("nowhere", 1));
    source.add(":.staging:bad", 1, 1, MONEY, "");
    source.add("good", 1, 305, record("Good"), "");
    source.configs.put("good", "{'compatibilityLevel':'NONE','compatibilityGroup':'major'}");

    Cli.Run refused = importIt("");
    assertThat(refused.exitCode()).isEqualTo(ExitCode.PRECONDITION);
    assertThat(refused.out())
        .contains(
            "'bad-taken' version 1: The id 301 names another schema here",
            "'bad-text' version 120: ",
            "'bad-type' version 1: its type 'XSD' is not",
            "'bad-reference' version 1: it refers to 'nowhere' version 1",
            "--exclude ':.staging:*'",
            "the config of 'good': Almadia lacks compatibilityGroup");
    assertThat(refused.err()).contains("nothing was written because of 125 conflicts");
    assertThat(refused.err())
        .containsSubsequence("schemas delete SUBJECT", "--permanent", "--reuse-deleted-ids")
        .containsOnlyOnce("--reuse-deleted-ids");
    assertThat(here("good")).isEmpty();

    Cli.Run rest =
        importIt("--exclude bad-* --exclude :.staging:* --exclude typo --skip-unknown-settings")
            .succeeds();
    assertThat(rest.out())
        .isEqualTo("2 versions of 2 subjects: 1 copied, 1 here already; 5 subjects left out\n");
    assertThat(rest.err())
        .contains("--exclude 'typo' matches no subject", "copied without compatibilityGroup");
    assertThat(linesOf("good")).containsExactly("good 1 305");
  }

  @Test
  void reservesTheIdsOfExcludedSubjects() {
    source.listing = MockRegistry.Listing.MISSING;
    source.add("reserve-kept", 1, 601, record("Kept"), "");
    source.add("reserve-out", 1, 2_000_000, record("Out"), "");
    importIt("--exclude reserve-out").succeeds();
    assertThat(maxId(601)).isGreaterThanOrEqualTo(2_000_000);
  }

  @Test
  void takesThePermanentlyDeletedIdOfAnotherSchemaOnlyOnRequest() {
    source.add("reuse", 1, 701, record("Old"), "");
    importIt("").succeeds();
    CLUSTER.run("schemas delete reuse --yes", "").succeeds();
    CLUSTER.run("schemas delete reuse --yes --permanent", "").succeeds();
    source.add("reuse", 1, 701, record("New"), "");
    assertThat(importIt("").out()).contains("--reuse-deleted-ids");
    importIt("--reuse-deleted-ids").succeeds();
    assertThat(here("reuse").get(0).getSchema().getText()).contains("New");
  }

  @Test
  void logsInWithAPasswordOrATokenAndNeverPrintsThem(@TempDir Path folder) throws IOException {
    List<String> logins = new CopyOnWriteArrayList<>();
    source.interceptor =
        exchange -> {
          String login = exchange.getRequestHeaders().getFirst("Authorization");
          logins.add(String.valueOf(login));
          return MockRegistry.send(
              exchange, 401, "{\"message\":\"" + login + " or s3cret is wrong\"}");
        };
    importIt("").refuses(ExitCode.AUTH, "status 401", "--from-credentials FILE");
    for (String line : List.of("\uFEFFada:s3cret\r\n", "s3cret\n", "Bearer s3cret")) {
      Cli.Run run =
          importIt("--from-credentials " + Files.writeString(folder.resolve("login"), line));
      run.refuses(ExitCode.AUTH, "*** or *** is wrong");
    }
    assertThat(logins)
        .containsExactly("null", "Basic YWRhOnMzY3JldA==", "Bearer s3cret", "Bearer s3cret");

    Cli.Run twoLines =
        importIt(
            "--from-credentials " + Files.writeString(folder.resolve("login"), "ada:\ns3cret"));
    twoLines.refuses(ExitCode.USAGE, "must have one line");
    Cli.Run inUrl =
        CLUSTER.run("schemas import --from " + source.url().replace("//", "//ada:s3cret@"), "");
    inUrl.refuses(ExitCode.USAGE, "--from takes no password");
    assertThat(twoLines.err() + inUrl.err()).doesNotContain("s3cret");
  }

  @Test
  void trustsAPrivateCaOnlyIfItIsNamed(@TempDir Path folder) throws Exception {
    new Cli()
        .plain("certs", "init", "--brokers", "1=127.0.0.1", "--dir", folder.toString())
        .succeeds();
    CertificateFiles files = CertificateFiles.read(folder.resolve("broker-1"));
    var tls =
        SslContextBuilder.forServer(files.key(), files.chain())
            .sslProvider(SslProvider.JDK)
            .build();
    HttpsServer server = HttpsServer.create();
    server.setHttpsConfigurator(new HttpsConfigurator(((JdkSslContext) tls).context()));
    try (MockRegistry secure = new MockRegistry(server)) {
      String line = "schemas import --from " + secure.url().replace("http:", "https:");
      CLUSTER.run(line, "").refuses(ExitCode.FAILED, "add --from-ca FILE");
      assertThat(
              CLUSTER
                  .run(line + " --from-ca " + folder.resolve("broker-1/ca.crt"), "")
                  .succeeds()
                  .out())
          .startsWith("0 versions");
    }
  }

  @Test
  void copiesSwitchesThatAreOnOrOff() {
    source.add("switches", 1, 91, record("Switches"), "");
    source.configs.put("switches", "{'validateNewSchemas':false,'validateFields':true}");
    importIt("").succeeds();

    var config = CLUSTER.client().schemas().config("switches").getEffective();
    assertThat(config.getValidateFields()).isTrue();
    assertThat(config.getValidateNewSchemas()).isFalse();
  }

  @Test
  void followsRedirectsOnlyWithinTheOrigin() throws IOException {
    try (MockRegistry other = new MockRegistry()) {
      for (String target : List.of(other.url() + "/subjects", "/subjects")) {
        source.interceptor =
            exchange -> {
              exchange.getResponseHeaders().add("Location", target);
              return MockRegistry.send(exchange, 307, "");
            };
        importIt("")
            .refuses(
                ExitCode.FAILED,
                target.startsWith("/") ? "too often" : "redirects to " + other.url());
      }
      assertThat(other.requests).isEmpty();
    }
  }

  @Test
  void triesAgainAfterAPassingFailure() {
    source.add("retried", 1, 801, record("Retried"), "");
    source.interceptor =
        exchange ->
            source.requests.size() <= 2
                && MockRegistry.send(exchange, source.requests.size() == 1 ? 503 : 429, "");
    importIt("").succeeds();
    assertThat(linesOf("retried")).hasSize(1);
  }

  @Test
  void refusesAnswersThatAreNotOfARegistry() {
    for (String body : List.of("<html>", "{}", "[[1]]", "[".repeat(100_000))) {
      source.interceptor = exchange -> MockRegistry.send(exchange, 200, body);
      importIt("")
          .refuses(ExitCode.FAILED, "nothing was written", "something else than Confluent's API");
    }
    source.interceptor =
        exchange -> MockRegistry.send(exchange, 200, " ".repeat(SourceHttp.BODY_BYTES_MAX + 1));
    importIt("").refuses(ExitCode.FAILED, "with more than 32");
    CLUSTER
        .run("schemas import --from http://" + CLUSTER.servers().split(",")[0], "")
        .refuses(ExitCode.FAILED, "does not speak HTTP/1.1");
  }

  @Test
  void givesUpOnAnAnswerThatNeverEnds() throws IOException {
    CompletableFuture<Boolean> end = new CompletableFuture<>();
    source.interceptor =
        exchange -> {
          exchange.sendResponseHeaders(200, 0);
          exchange.getResponseBody().flush();
          return end.join();
        };
    SourceHttp http =
        new SourceHttp(source.url(), SourceLogin.read(null), null, Duration.ofMillis(50));
    assertThatThrownBy(() -> http.get("/subjects"))
        .hasMessageContaining("no complete response within 50ms");
    end.complete(true);
  }
}
