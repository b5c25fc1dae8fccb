// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage.objects;

import static dev.almadia.storage.objects.ScriptedS3.error;
import static dev.almadia.storage.objects.ScriptedS3.reply;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static software.amazon.awssdk.core.SdkSystemSetting.AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE;
import static software.amazon.awssdk.core.SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_FULL_URI;
import static software.amazon.awssdk.core.SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_RELATIVE_URI;
import static software.amazon.awssdk.core.SdkSystemSetting.AWS_CONTAINER_SERVICE_ENDPOINT;

import dev.almadia.raft.store.StoreException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.retries.api.AcquireInitialTokenRequest;
import software.amazon.awssdk.retries.api.RefreshRetryTokenRequest;
import software.amazon.awssdk.retries.api.RetryStrategy;
import software.amazon.awssdk.retries.api.RetryToken;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** The real client against scripted servers on loopback. The test decides when time passes. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("integration")
class S3StoreTest {
  private static final Duration SILENCE = Duration.ofMillis(10);
  private static final Content SMALL = Content.of(new byte[1]);
  private static final String ENCRYPTION = "x-amz-server-side-encryption";

  @TempDir static Path folder;
  private static SSLContext tls;
  private static S3Options trusting;

  private final List<AutoCloseable> opened = new ArrayList<>();
  private final AtomicLong nanos = new AtomicLong();
  private final Semaphore checks = new Semaphore(0);
  private volatile boolean isTimeRunning;
  private ScriptedS3 server;
  private ScriptedS3 proxy;
  private String credentials;

  @BeforeAll
  static void makeACertificate() throws Exception {
    Path file = folder.resolve("server.p12");
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-keystore",
                file.toString()));
    command.addAll(
        List.of(
            "-genkeypair -alias s3 -keyalg EC -storepass secret -dname CN=s3 -ext san=ip:127.0.0.1 -startdate -1d"
                .split(" ")));
    assertThat(new ProcessBuilder(command).redirectErrorStream(true).start().waitFor()).isZero();
    KeyStore keys = KeyStore.getInstance(file.toFile(), "secret".toCharArray());
    var managers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    managers.init(keys, "secret".toCharArray());
    tls = SSLContext.getInstance("TLS");
    tls.init(managers.getKeyManagers(), null, null);
    String pem = Base64.getMimeEncoder().encodeToString(keys.getCertificate("s3").getEncoded());
    Path ca =
        Files.writeString(
            folder.resolve("ca.crt"),
            "-----BEGIN CERTIFICATE-----\n" + pem + "\n-----END CERTIFICATE-----\n");
    trusting = new S3Options("", "", ca.toString());
  }

  @BeforeEach
  void start() throws IOException {
    server = serve(null);
    credentials =
        "file:"
            + Files.writeString(
                folder.resolve("key"), "aws_access_key_id=id\naws_secret_access_key=secret");
  }

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable one : opened) {
      one.close();
    }
  }

  private ScriptedS3 serve(SSLContext context) throws IOException {
    ScriptedS3 started = new ScriptedS3(context);
    opened.add(started);
    return started;
  }

  private ObjectStore open() {
    return open(server.url(), S3Options.NONE);
  }

  private ObjectStore open(String endpoint, S3Options options) {
    return open(new StoreAddress("s3://streams", endpoint, "", credentials, options), "streams");
  }

  private ObjectStore open(StoreAddress address, String bucket) {
    var route =
        ProxyConfiguration.builder()
            .useEnvironmentVariableValues(false)
            .useSystemPropertyValues(false);
    if (proxy != null) {
      route.endpoint(URI.create(proxy.url()));
    }
    ObjectStore store =
        new S3Store(
            address,
            bucket,
            "",
            route.build(),
            http -> new WatchedHttpClient(http, SILENCE, this::nanoTime));
    opened.add(0, store);
    return store;
  }

  private long nanoTime() {
    if (!Thread.currentThread().getName().equals("object-store-timeouts")) {
      return nanos.get();
    }
    long now = nanos.addAndGet(isTimeRunning ? 1_000 * SILENCE.toNanos() : 0);
    checks.release();
    return now;
  }

  /** Lets so many limits of silence pass, and waits until the client has checked its request. */
  private void pass(double silences) throws InterruptedException {
    checks.drainPermits();
    nanos.addAndGet((long) (silences * SILENCE.toNanos()));
    checks.acquire();
  }

  private void fallSilent() throws InterruptedException {
    isTimeRunning = true;
    new CountDownLatch(1).await();
  }

  private static String failureOf(Runnable call) {
    var failure = catchThrowableOfType(ObjectStoreException.class, call::run);
    assertThat(failure.reason()).isEqualTo(ObjectStoreException.Reason.UNAVAILABLE);
    return failure.getMessage();
  }

  private static String failureOfPut(ObjectStore store) {
    return failureOf(() -> store.put("a", SMALL));
  }

  @Test
  void aFileThatVanishesDuringItsUploadIsNoFaultOfTheStore() {
    var gone = new StoreException(StoreException.Reason.IO, "the file does not exist");
    ObjectStore store = open();
    // Both pieces are read for the checksums, then for the signature, and then to be sent.
    for (int goodReads = 2; goodReads < 6; goodReads++) {
      AtomicLong left = new AtomicLong(goodReads);
      Content content =
          new Content(
              (position, length) -> {
                if (left.getAndDecrement() <= 0) {
                  throw gone;
                }
                return new byte[length];
              },
              200 << 10);

      assertThatThrownBy(() -> store.put("a", content)).isSameAs(gone);
    }
  }

  @Test
  void aGetGoesOnWhileBytesArrive() {
    Semaphore arrived = new Semaphore(0);
    server.script =
        exchange -> {
          exchange.sendResponseHeaders(206, 5);
          for (int i = 0; i < 5; i++) {
            exchange.getResponseBody().write(i);
            exchange.getResponseBody().flush();
            arrived.acquire();
            if (i < 4) {
              pass(0.9);
            }
          }
        };
    assertThat(open().get("a", 0, 5, arrived::release)).containsExactly(0, 1, 2, 3, 4);
    assertThat(server.requests).hasSize(1);
  }

  @Test
  void aPutWaitsWhileBuffersDrainAndACopyWhileTheStoreWorks() {
    server.script =
        exchange -> {
          exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
          pass(1.9);
          ScriptedS3.succeed(exchange);
        };
    ObjectStore store = open();
    store.put("a", Content.of(new byte[2 << 20]));
    store.copy("a", "b");
    assertThat(server.requests).hasSize(2);
    // With this header, a store can give its refusal before it would break a long request off.
    assertThat(server.requests.get(0).header("Expect")).isEqualTo("100-continue");
  }

  @Test
  void aCopyThatHasTimedOutGetsMoreTime() {
    server.script =
        exchange -> {
          pass(7);
          if (server.requests.size() == 1) {
            new CountDownLatch(1).await();
          }
          ScriptedS3.succeed(exchange);
        };
    open().copy("a", "b");
    assertThat(server.requests).hasSize(2);
  }

  @Test
  void theAllowanceDoublesOnceForTimeoutsAtOnceAndShrinksOnAFastLink() {
    Allowance allowance = new Allowance();
    long full = Allowance.HIDDEN_BYTES_MAX;
    allowance.noteTimeout(100, 1);
    assertThat(allowance.factor()).isEqualTo(1);
    allowance.noteTimeout(full, 1);
    allowance.noteTimeout(full, 1);
    allowance.noteSuccess(100, 0);
    allowance.noteSuccess(full, 6);
    assertThat(allowance.factor()).isEqualTo(2);
    allowance.noteSuccess(full, 1);
    assertThat(allowance.factor()).isEqualTo(1);
    allowance.noteTimeout(full, 64);
    assertThat(allowance.factor()).isEqualTo(64);
  }

  @Test
  void aWriteThatBlocksForEverEnds() throws IOException {
    server = serve(tls);
    Content large = Content.of(new byte[12 << 20]);
    server.script = exchange -> fallSilent();
    ObjectStore store = open(server.url(), trusting);
    assertThat(failureOf(() -> store.put("a", large))).contains("does not answer in time");
  }

  @Test
  void aBodyThatStopsEnds() {
    Semaphore arrived = new Semaphore(0);
    server.script =
        exchange -> {
          exchange.sendResponseHeaders(206, 2);
          exchange.getResponseBody().write(1);
          exchange.getResponseBody().flush();
          arrived.acquire();
          pass(1);
          new CountDownLatch(1).await();
        };
    assertThat(failureOf(() -> open().get("a", 0, 2, arrived::release)))
        .contains("does not answer in time");
  }

  @Test
  void aListingAndAHandshakeWithoutAnswerEnd() throws IOException {
    server.script = exchange -> fallSilent();
    assertThat(failureOf(() -> open().list(""))).contains("does not answer in time");
    try (var mute = new ServerSocket(0, 8, InetAddress.getByName("127.0.0.1"))) {
      assertThat(failureOfPut(open("https://127.0.0.1:" + mute.getLocalPort(), trusting)))
          .contains("does not answer in time");
    }
  }

  @Test
  void putsAndCopiesAskForEncryptionAndGetsDoNot() {
    String key = "arn:aws:kms:eu-west-1:111122223333:key/1234-abcd";
    for (String[] row :
        new String[][] {
          {"", null, null},
          {"s3", "AES256", null},
          {"kms", "aws:kms", null},
          {"kms:" + key, "aws:kms", key}
        }) {
      ObjectStore store = open(server.url(), new S3Options("", row[0], ""));
      server.requests.clear();
      store.put("a", SMALL);
      store.copy("a", "b");
      store.get("b", 0, 1);
      assertThat(server.requests)
          .map(request -> request.header(ENCRYPTION))
          .containsExactly(row[1], row[1], null);
      assertThat(server.requests)
          .map(request -> request.header(ENCRYPTION + "-aws-kms-key-id"))
          .containsExactly(row[2], row[2], null);
    }
  }

  @Test
  void theBucketIsInThePathOrInTheHost() {
    // As its proxy, the server gets these requests without any look-up of a name.
    proxy = server;
    open("http://s3.test", S3Options.NONE).put("a", SMALL);
    open("http://s3.test", new S3Options("virtual-host", "", "")).put("a", SMALL);
    assertThat(server.requests)
        .map(request -> request.header("Host") + request.path())
        .containsExactly("s3.test/streams/a", "streams.s3.test/a");
  }

  @Test
  void aProxyThatRefusesIsNamed() {
    proxy = server;
    ObjectStore store = open("http://s3.test", S3Options.NONE);
    server.script = exchange -> reply(exchange, 403, "<html>Forbidden</html>");
    assertThat(failureOfPut(store)).contains("the proxy 127.0.0.1:" + server.port(), "NO_PROXY");
    server.script = exchange -> reply(exchange, 407, "");
    assertThat(failureOf(() -> store.delete("a"))).contains("the proxy wants a login");
  }

  @Test
  void aPrivateCaIsTrustedOnlyIfItIsSetAndOnlyForItsNames() throws IOException {
    server = serve(tls);
    assertThat(failureOfPut(open())).contains("not trusted", "object-tls-ca");
    assertThat(failureOfPut(open("https://localhost:" + server.port(), trusting)))
        .contains("for another name");
    assertThat(server.requests).isEmpty();
    assertThat(open(server.url(), trusting).get("a", 0, 1)).hasSize(1);
    assertThat(
            failureOf(
                () -> open(server.url(), new S3Options("", "", folder.resolve("key").toString()))))
        .contains("object-tls-ca", "PEM");
  }

  @Test
  void eachRefusalNamesItsCauseAndNotTheStoresText() {
    String rows =
        """
        400 | KMS.DisabledException | | KMS key is disabled
        400 | KMS.NotFoundException | | KMS key does not exist
        400 | KMS.KMSInvalidStateException | | awaits deletion
        400 | KMS.InvalidKeyUsageException | | check the KMS key
        403 | AccessDenied | not authorized to perform: kms:GenerateDataKey on | permission kms:GenerateDataKey
        400 | KMS.AccessDeniedException | not authorized to perform: kms:Decrypt on | permission kms:Decrypt
        403 | AccessDenied | with an explicit deny in a resource-based policy | a policy denies s3:PutObject
        403 | AccessDenied | Access Denied | if a policy demands encryption, set object-encryption
        501 | NotImplemented | Server side encryption specified | that the store has a KMS
        400 | RequestTimeout | | did not reach the store in time
        403 | QuotaExceeded | | raise the quota
        307 | TemporaryRedirect | | redirects
        301 | PermanentRedirect | | correct object-region to eu-west-3
        400 | InvalidBucketName | | does not allow this name
        503 | SlowDown | | fewer requests
        403 | RequestTimeTooSkewed | | correct the clock
        400 | ExpiredToken | | token has expired
        403 | InvalidObjectState | | is archived
        403 | SecondLevelDomainForbidden | | virtual-host
        409 | Some.NewCode | | look up this code
        """;
    ObjectStore store = open();
    for (String row : rows.lines().toList()) {
      String[] cells = row.split(" ?\\| ?", -1);
      server.script =
          exchange -> {
            exchange.getResponseHeaders().add("x-amz-bucket-region", "eu-west-3");
            reply(exchange, Integer.parseInt(cells[0]), error(cells[1], cells[2] + " TOKEN"));
          };
      assertThat(failureOfPut(store))
          .contains(cells[3])
          .endsWith("(" + cells[0] + " " + cells[1] + ")")
          .doesNotContain("TOKEN");
    }
  }

  private void set(SdkSystemSetting setting, String value) {
    System.setProperty(setting.property(), value);
    opened.add(() -> System.clearProperty(setting.property()));
  }

  /** All addresses that the provider can use lead to this server. */
  private ScriptedS3 credentialsAgent() throws IOException {
    assumeTrue(
        System.getenv().keySet().stream().noneMatch(name -> name.startsWith("AWS_CONTAINER_")));
    ScriptedS3 agent = serve(null);
    set(AWS_CONTAINER_SERVICE_ENDPOINT, agent.url());
    credentials = "container";
    agent.script =
        exchange ->
            reply(
                exchange,
                200,
                "{\"AccessKeyId\":\"ROLE\",\"SecretAccessKey\":\"s\",\"Token\":\"session\",\"Expiration\":\"2200-01-01T00:00:00Z\"}");
    return agent;
  }

  @Test
  void anEcsTaskRoleSignsRequests() throws IOException {
    ScriptedS3 agent = credentialsAgent();
    assertThat(failureOfPut(open())).contains("'container' gives no key", "ECS task role");
    set(AWS_CONTAINER_CREDENTIALS_RELATIVE_URI, "/v2/credentials/task");
    ObjectStore store = open();
    store.put("a", SMALL);
    store.put("b", SMALL);
    assertThat(agent.requests)
        .map(ScriptedS3.Request::path)
        .containsExactly("/v2/credentials/task");
    assertThat(server.last().header("Authorization")).contains("Credential=ROLE/");
  }

  @Test
  void aPodIdentityShowsItsTokenAndNoErrorRepeatsIt() throws IOException {
    ScriptedS3 agent = credentialsAgent();
    set(AWS_CONTAINER_CREDENTIALS_FULL_URI, agent.url() + "/v1/credentials");
    set(
        AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE,
        Files.writeString(folder.resolve("token"), "POD-TOKEN").toString());
    open().put("a", SMALL);
    assertThat(agent.last().header("Authorization")).isEqualTo("POD-TOKEN");
    assertThat(server.last().header("x-amz-security-token")).isEqualTo("session");
    agent.script = exchange -> reply(exchange, 400, "{\"message\":\"POD-TOKEN is wrong\"}");
    assertThat(failureOfPut(open()))
        .contains("gives no key (status 400)")
        .doesNotContain("POD-TOKEN");
  }

  @Test
  void aThrottledRequestIsRepeatedAfterAtLeastASecond() {
    for (Map.Entry<String, Integer> answer :
        Map.of("TooManyRequests", 429, "SlowDown", 503).entrySet()) {
      Throwable refusal =
          S3Exception.builder()
              .statusCode(answer.getValue())
              .awsErrorDetails(AwsErrorDetails.builder().errorCode(answer.getKey()).build())
              .build();
      // The pauses are random, so a short one would show only in some rounds.
      for (int round = 0; round < 50; round++) {
        RetryStrategy retries = S3Store.retries();
        RetryToken token =
            retries.acquireInitialToken(AcquireInitialTokenRequest.create("s3")).token();
        var again = RefreshRetryTokenRequest.builder().token(token).failure(refusal).build();
        assertThat(retries.refreshRetryToken(again).delay())
            .isGreaterThanOrEqualTo(Duration.ofSeconds(1));
      }
    }
  }

  @Test
  void theProviderJudgesTheNameOfABucket() {
    for (String name : List.of("acme_streams", "Streams", "s", "a.".repeat(100) + "b")) {
      var address =
          new StoreAddress("s3://" + name + "/p", server.url(), "", credentials, S3Options.NONE);
      open(address, name).put("a", SMALL);
      assertThat(server.last().path()).isEqualTo("/" + name + "/a");
    }
  }

  @Test
  void aBucketThatWouldNeedEscapingIsRefusedWithoutItsName() {
    for (String name : List.of("", "..", "a b", "a?b", "id:SECRET@streams")) {
      assertThatThrownBy(() ->
              new StoreAddress("s3://" + name + "/p", server.url(), "", "env", S3Options.NONE))
          .hasMessageContaining("letters, digits")
          .hasMessageNotContaining("SECRET");
    }
  }

  @Test
  void settingsThatWouldBeIgnoredAreRefused() {
    S3Options byHost = new S3Options("virtual-host", "", "");
    assertThatThrownBy(() -> new StoreAddress("s3://a_b", "https://s3.test", "", "env", byHost))
        .hasMessageContaining("fits into a host name");
    assertThatThrownBy(() -> new StoreAddress("s3://streams", server.url(), "", "env", byHost))
        .hasMessageContaining("not an IP address");
    assertThatThrownBy(() -> new StoreAddress("s3://a.b", "https://s3.test", "", "env", byHost))
        .hasMessageContaining("without dots");
    assertThatThrownBy(() -> new StoreAddress("s3://streams", server.url(), "", "env", trusting))
        .hasMessageContaining("with https");
    assertThatThrownBy(() -> new StoreAddress("file:objects", "", "", "", byHost))
        .hasMessageContaining("s3://");
    assertThatThrownBy(() -> new S3Options("", "aws:kms", ""))
        .hasMessageContaining("object-encryption");
  }
}
