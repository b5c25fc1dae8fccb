// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import static dev.almadia.broker.Waits.await;
import static dev.almadia.broker.transport.http.RegistryRoutesTest.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import dev.almadia.broker.security.auth.TestJwts;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.transport.http.RawHttp.Response;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.WhoAmIRequest;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import javax.net.SocketFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The HTTP port of one broker that enforces security. */
@Tag("integration")
class SecuredHttpTest {
  private static final String ACCESS = "POST /almadia.v1.AccessService/";
  private static final String WHO = "GET /almadia.v1.AccessService/WhoAmI";
  private static final String METRICS = "GET /metrics";
  private static final String LOGIN = "POST /console/session/login";
  private static final String CONSOLE = "almadia-console: 1";
  private static final SocketFactory PLAIN = SocketFactory.getDefault();

  private static TestCluster cluster;
  private static JWK key;
  private static SocketFactory tls;
  private static SocketFactory admin;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    key = TestJwts.key("a");
    Path keys = Files.writeString(folder.resolve("keys.json"), new JWKSet(key).toString());
    cluster =
        new TestCluster(folder, 1)
            .secured()
            .with("http-listen", "127.0.0.1:0")
            .with("jwt-issuer", TestJwts.ISSUER)
            .with("jwt-audience", TestJwts.AUDIENCE)
            .with("jwt-keys", keys.toString());
    cluster.startAll();
    cluster.awaitReady();
    Path certs = cluster.certificates().requestClient("admin").write();
    SslContextBuilder client =
        SslContextBuilder.forClient()
            .sslProvider(SslProvider.JDK)
            .trustManager(certs.resolve("ca.crt").toFile());
    tls = ((JdkSslContext) client.build()).context().getSocketFactory();
    client.keyManager(certs.resolve("tls.crt").toFile(), certs.resolve("tls.key").toFile());
    admin = ((JdkSslContext) client.build()).context().getSocketFactory();
    administer(
        "GrantRole",
        "{'binding':{'principal':'jwt:viewer','role':'ACCESS_ROLE_VIEWER','topicPatterns':['*']}}");
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void healthIsOpenAndMetricsNeedAViewer() throws Exception {
    for (SocketFactory sockets : List.of(PLAIN, tls)) {
      assertThat(call(sockets, "GET /health/ready", "").status()).isEqualTo(200);
      assertThat(call(sockets, METRICS, "").headers()).containsEntry("www-authenticate", "Bearer");
      assertThat(call(sockets, METRICS, "", bearer("nobody")).status()).isEqualTo(403);
      assertThat(call(sockets, METRICS, "", bearer("viewer")).text())
          .contains("almadia_audit_refusals_total");
    }
    assertThat(administer("GetSecurityReport", "{}"))
        .contains("/metrics", "PERMISSION_CLUSTER_DESCRIBE");
  }

  @Test
  void aTokenCountsBeforeTheCertificateAndNeedsTls() throws Exception {
    assertThat(call(admin, WHO, "").text()).contains("client/admin");
    assertThat(call(admin, WHO, "", bearer("ann")).text()).contains("jwt:ann");
    assertThat(call(admin, WHO, "", "authorization: Bearer canary").text())
        .contains("malformed_token")
        .doesNotContain("canary");
    assertThat(call(PLAIN, WHO, "", bearer("ann")).text()).contains("TLS_REQUIRED");
  }

  @Test
  void aTokenMayHave64KiB() throws Exception {
    String header = "authorization: Bearer ";
    assertThat(paddedToken(48_900).length()).isBetween(65_000, 65_536);

    assertThat(call(tls, WHO, "", header + paddedToken(48_900)).text()).contains("jwt:ann");
    assertThat(call(tls, WHO, "", header + paddedToken(50_000)).text()).contains("token_too_long");
    Response refused = call(tls, WHO, "", header + paddedToken(70_000));
    assertThat(refused.status()).isEqualTo(431);
    assertThat(refused.text()).contains("a token 64 KiB");
  }

  @Test
  void theConsoleKeepsALongTokenInCookiesThatBrowsersTake() throws Exception {
    List<String> cookies = cookiesAfter(LOGIN, "token=" + paddedToken(48_900), "");
    assertThat(cookies).hasSize(17).allMatch(cookie -> cookie.length() < 4_096);
    String sent = String.join("; ", cookies);
    assertThat(call(tls, WHO, "", "cookie: " + sent, CONSOLE).text()).contains("jwt:ann");

    String shorter = token("bob");
    assertThat(cookiesAfter(LOGIN, "token=" + shorter, sent))
        .hasSize(17)
        .filteredOn(cookie -> !cookie.endsWith("="))
        .containsExactly("__Host-almadia=" + shorter);
    assertThat(cookiesAfter("POST /console/session/logout", "", sent))
        .hasSize(17)
        .allMatch(cookie -> cookie.endsWith("="));
  }

  /** The token's cookies that a response sets or deletes, each as NAME=VALUE. */
  private static List<String> cookiesAfter(String line, String form, String cookies)
      throws IOException {
    try (RawHttp http = connect(tls)) {
      return http.request(
              line,
              ByteString.copyFromUtf8(form),
              CONSOLE,
              "cookie: " + cookies,
              "connection: close")
          .rest()
          .lines()
          .filter(header -> header.startsWith("set-cookie: __Host-"))
          .map(header -> header.substring("set-cookie: ".length(), header.indexOf(';')))
          .toList();
    }
  }

  private static String paddedToken(int bytes) throws Exception {
    return TestJwts.sign(
        key,
        JWSAlgorithm.ES256,
        TestJwts.claims(System.currentTimeMillis() + 600_000).claim("padding", "x".repeat(bytes)));
  }

  @Test
  void aStrangersBodyIsNotRead() throws Exception {
    for (var refusal :
        Map.of(
                "POST /v1/topics/t/records",
                401,
                LOGIN,
                413,
                "OPTIONS /v1/topics",
                413,
                "POST /subjects/s",
                401)
            .entrySet()) {
      try (RawHttp http = connect(tls)) {
        assertThat(
                http.send(refusal.getKey() + " HTTP/1.1\r\ncontent-length: 1000000\r\n\r\n")
                    .response()
                    .status())
            .isEqualTo(refusal.getValue());
      }
    }
  }

  @Test
  void pipelinedRequestsKeepTheirOrderAndTheirCallers() throws Exception {
    try (RawHttp http = connect(tls)) {
      http.send(WHO + " HTTP/1.1\r\n" + bearer("ann") + "\r\n\r\n" + WHO + " HTTP/1.1\r\n\r\n");
      assertThat(http.response().text()).contains("jwt:ann");
      assertThat(http.response().status()).isEqualTo(401);
    }
  }

  @Test
  void cookiesAndCertificatesServeNoForgedRequest() throws Exception {
    String form = "token=" + token("ann");
    assertThat(call(tls, LOGIN, form, CONSOLE).headers().get("set-cookie"))
        .contains("Secure; HttpOnly; SameSite=Strict");
    assertThat(call(tls, LOGIN, form).status()).isEqualTo(403);
    assertThat(call(PLAIN, LOGIN, form, CONSOLE).status()).isEqualTo(401);
    assertThat(call(tls, LOGIN, "token=canary%", CONSOLE).text())
        .contains("INVALID_ARGUMENT")
        .doesNotContain("canary");

    String cookie = "cookie: __Host-almadia=" + token("ann");
    assertThat(call(tls, WHO, "", cookie, CONSOLE).text()).contains("jwt:ann");
    assertThat(call(tls, WHO, "", cookie).status()).isEqualTo(401);
    assertThat(call(admin, WHO, "", "host: a.example", "origin: https://a.example").status())
        .isEqualTo(200);
    assertThat(call(admin, WHO, "", "host: a.example", "origin: http://a.example").status())
        .isEqualTo(403);
  }

  @Test
  void connectionsOfBothPortsCountTogether() throws Exception {
    administer("SetQuota", "{'quota':{'principal':'jwt:one','maxConnections':1}}");
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
        "Bearer " + token("one"));
    ManagedChannel channel = cluster.channel(1, cluster.certificates().anonymous());
    var grpc =
        AccessServiceGrpc.newBlockingStub(channel)
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
    assertThat(grpc.whoAmI(WhoAmIRequest.getDefaultInstance()).getPrincipal()).isEqualTo("jwt:one");
    assertThat(call(tls, WHO, "", bearer("one")).text())
        .contains("QUOTA_EXCEEDED", "max_connections");

    channel.shutdownNow();
    for (int connection = 0; connection < 2; connection++) {
      await().until(() -> call(tls, WHO, "", bearer("one")).status() == 200);
    }
  }

  @Test
  void aSenderThatTakesOnlyAUrlLogsInWithAnApiKey() throws Exception {
    String token =
        JsonParser.parseString(administer("CreateApiKey", "{'name':'hook'}"))
            .getAsJsonObject()
            .get("token")
            .getAsString();

    for (String pair : List.of("anybody:" + token, token + ":")) {
      assertThat(call(tls, WHO, "", basic(pair)).text()).contains("key:hook");
      assertThat(call(PLAIN, WHO, "", basic(pair)).text()).contains("TLS_REQUIRED");
    }
    assertThat(call(tls, WHO, "", basic("hook:wrong")).status()).isEqualTo(401);
  }

  @Test
  void theRegistryTakesTheCredentialsOfConfluentsClients() throws Exception {
    String token =
        JsonParser.parseString(administer("CreateApiKey", "{'name':'serializer'}"))
            .getAsJsonObject()
            .get("token")
            .getAsString();
    administer("SetPassword", "{'name':'connect','password':'a:b c+long enough'}");

    for (String credentials :
        List.of(basic("name:" + token), basic("connect:a:b c+long enough"), bearer("ann"))) {
      assertThat(call(tls, "GET /subjects", "", credentials).text()).isEqualTo("[]");
      assertRefused(call(tls, "PUT /config", "{}", credentials), 40301);
      assertRefused(call(PLAIN, "GET /subjects", "", credentials), 40101);
    }
    assertRefused(call(tls, "GET /contexts", "", basic("connect:wrong")), 40101);
  }

  @Test
  void aPasswordMayBeginLikeAnApiKey() throws Exception {
    administer("SetPassword", "{'name':'alm_user','password':'alm_long-enough'}");

    assertThat(call(tls, WHO, "", basic("alm_user:alm_long-enough")).text())
        .contains("key:alm_user");
  }

  @Test
  void aReadNeedsOneCallAndCountsAgainstTheRateOfReads() throws Exception {
    call(
        admin,
        "POST /almadia.v1.TopicService/CreateTopic",
        "{\"topic\":{\"topic\":\"paced\",\"partitions\":1,\"config\":{\"compaction\":\"COMPACTION_ON\"}}}",
        RawHttp.JSON);
    await()
        .until(() ->
            call(admin, "POST /v1/topics/paced/records?key=k", "x".repeat(10_000)).status() == 200);
    administer(
        "GrantRole",
        "{'binding':{'principal':'jwt:slow','role':'ACCESS_ROLE_READER','topicPatterns':['paced']}}");
    administer("SetQuota", "{'quota':{'principal':'jwt:slow','maxCalls':1}}");

    assertThat(
            call(tls, "GET /v1/topics/paced/records?decode&follow&count=1", "", bearer("slow"))
                .text())
        .contains("xxx")
        .doesNotContain("max_calls");

    administer("SetQuota", "{'quota':{'principal':'jwt:slow','outBytesPerSecond':1}}");
    String latest = "GET /v1/topics/paced/latest?key=k";
    assertThat(call(tls, latest, "", bearer("slow")).status()).isEqualTo(200);
    for (String read : List.of(latest, TestFront.FETCH, "POST /v1/topics/paced/queues/q/receive")) {
      assertThat(call(tls, read, "", bearer("slow")).text()).contains("out_bytes_per_second");
    }
  }

  private static String basic(String pair) {
    return "authorization: Basic "
        + Base64.getEncoder().encodeToString(pair.getBytes(StandardCharsets.UTF_8));
  }

  private static String administer(String method, String json) throws IOException {
    Response response = call(admin, ACCESS + method, json.replace('\'', '"'), RawHttp.JSON);
    assertThat(response.status()).as(response.text()).isEqualTo(200);
    return response.text();
  }

  private static String token(String subject) throws Exception {
    return TestJwts.sign(
        key,
        JWSAlgorithm.ES256,
        TestJwts.claims(System.currentTimeMillis() + 600_000).subject(subject));
  }

  private static String bearer(String subject) throws Exception {
    return "authorization: Bearer " + token(subject);
  }

  private static RawHttp connect(SocketFactory sockets) throws IOException {
    return new RawHttp(sockets.createSocket(), cluster.broker(1).httpPort());
  }

  private static Response call(SocketFactory sockets, String line, String body, String... headers)
      throws IOException {
    try (RawHttp http = connect(sockets)) {
      return http.request(line, ByteString.copyFromUtf8(body), headers).response();
    }
  }
}
