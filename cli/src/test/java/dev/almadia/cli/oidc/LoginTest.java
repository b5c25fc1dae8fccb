// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.oidc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.FakeCluster;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The device grant and renewals, against a scripted issuer on loopback. */
class LoginTest implements Issuer.User {
  private static final String OUTAGE = "outage";

  @TempDir Path folder;
  private final Queue<String> answers = new ConcurrentLinkedQueue<>();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final List<Long> pausesSeconds = new ArrayList<>();
  private HttpServer server;
  private String url;
  private final List<String> refused = new ArrayList<>();
  private long nowSeconds = 1_000;

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    url = "http://127.0.0.1:" + server.getAddress().getPort();
    String metadata =
        "{'issuer':'URL','token_endpoint':'URL/token','device_authorization_endpoint':'URL/device'}";
    serve("/.well-known/openid-configuration", () -> metadata);
    serve("/other/.well-known/openid-configuration", () -> metadata);
    serve(
        "/device",
        () ->
            "{'device_code':'d&1','user_code':'AB-CD','verification_uri':'URL/confirm',"
                + "'interval':1,'expires_in':30}");
    serve("/token", () -> answers.isEmpty() ? error("authorization_pending") : answers.remove());
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  @Test
  void pollsAsTheIssuerAsksUntilTheUserConfirms() throws Exception {
    assertThat(
            logIn(error("authorization_pending"), error("slow_down"), OUTAGE, tokens("a")).token())
        .isEqualTo(jwt("a"));
    assertThat(pausesSeconds).containsExactly(1L, 1L, 6L, 12L);
    assertThat(requests).anyMatch(form -> form.contains("device_code=d%261"));
  }

  @Test
  @Tag("integration")
  void endsIfTheUserRefusesOrNeverConfirms() {
    assertThatThrownBy(() -> logIn(error("access_denied"))).hasMessageContaining("access_denied");
    assertThatThrownBy(() -> logIn(error("slow_down")))
        .hasMessageContaining("not confirmed in time");
    assertThatThrownBy(login(url)::token).hasMessageContaining("almadia login --profile me");
  }

  @Test
  void twoCommandsUseARefreshTokenOnce() throws Exception {
    Login first = logIn(tokens("a"), tokens("b"), tokens("c"));
    nowSeconds += 240;
    assertThat(login(url).token()).isEqualTo(jwt("b"));
    assertThat(first.token()).isEqualTo(jwt("b"));
    assertThat(requests).filteredOn(form -> form.contains("refresh_token=for-a")).hasSize(1);
  }

  @Test
  void keepsTheTokenDuringAnOutageUntilItExpires() throws Exception {
    Login login = logIn(tokens("a"), OUTAGE, OUTAGE, error("invalid_grant"));
    nowSeconds += 299;
    assertThat(login.token()).isEqualTo(jwt("a"));
    nowSeconds++;
    assertThatThrownBy(login::token).isInstanceOf(IOException.class).hasMessageContaining("503");
    assertThatThrownBy(login::token)
        .isInstanceOf(LoginException.class)
        .hasMessageContainingAll("invalid_grant", "almadia login");
  }

  @Test
  void takesTheIdTokenIfTheAccessTokenIsOpaque() throws Exception {
    assertThat(logIn("{'access_token':'x','id_token':'" + jwt("id") + "'}").token())
        .isEqualTo(jwt("id"));
    assertThatThrownBy(() -> logIn("{'access_token':'x'}")).hasMessageContaining("no JWT");
  }

  @Test
  void takesTheTokenThatTheBrokerAcceptsAlsoAtARenewal() throws Exception {
    String both = "{'access_token':'%s','id_token':'%s','refresh_token':'r'}";
    String access = jwtFor("account");
    String id = jwtFor("cli");
    assertThat(logIn(both.formatted(access, id)).token()).isEqualTo(access);

    refused.add(access);
    Login login = logIn(both.formatted(access, id), both.formatted(access, id + "2"));
    assertThat(login.token()).isEqualTo(id);
    nowSeconds = 9_990;
    assertThat(login.token()).isEqualTo(id + "2");
  }

  @Test
  void failsWithTheBrokersReasonIfItAcceptsNoToken() {
    refused.add(jwt("a"));
    assertThatThrownBy(() -> logIn(tokens("a"))).hasMessageContaining("wrong audience");
    assertThatThrownBy(login(url)::token).hasMessageContaining("not logged in");
  }

  private Optional<String> refusalOf(String token) {
    return refused.contains(token) ? Optional.of("wrong audience") : Optional.empty();
  }

  private static String jwtFor(String audience) {
    String claims = "{\"exp\":9999,\"aud\":\"" + audience + "\"}";
    return "e30."
        + Base64.getUrlEncoder().encodeToString(claims.getBytes(StandardCharsets.UTF_8))
        + ".x";
  }

  @Test
  void trustsOnlyTheConfiguredIssuer() throws Exception {
    logIn(tokens("a"));
    assertThatThrownBy(login(url + "/other")::token).hasMessageContaining("not logged in");
    assertThatThrownBy(() -> login(url + "/other").start("", this, this::refusalOf))
        .hasMessageContaining("another issuer");
    assertThatThrownBy(() -> login(url + "/none").start("", this, this::refusalOf))
        .hasMessageContaining("404");
    assertThatThrownBy(() -> new Issuer("http://id.invalid", "c", "", null))
        .hasMessageContaining("https://");
  }

  @Test
  @Tag("integration")
  void commandsNeedTheLoginOfTheirProfile() throws Exception {
    try (FakeCluster cluster = new FakeCluster()) {
      Cli cli = new Cli(cluster);
      cli.environment.put("XDG_CONFIG_HOME", folder.toString());
      cli.run("profile create me --oidc " + url).succeeds();
      answers.add(tokens("a"));
      assertThat(cli.plain("login", "--profile", "me").succeeds().err())
          .contains(url + "/confirm", "AB-CD")
          .doesNotContain(jwt("a"));
      assertThat(Files.getPosixFilePermissions(folder.resolve("almadia/profiles/me.login")))
          .isEqualTo(PosixFilePermissions.fromString("rw-------"));
      cli.run("topics list --profile me").succeeds();
      cli.plain("logout", "--profile", "me").succeeds();
      cli.run("topics list --profile me").refuses(ExitCode.AUTH, "almadia login --profile me");
    }
  }

  @Override
  public void prompt(String page, String code) {
    assertThat(code).isEqualTo("AB-CD");
  }

  @Override
  public void pause(Duration time) {
    pausesSeconds.add(time.toSeconds());
  }

  private Login logIn(String... script) throws Exception {
    answers.addAll(List.of(script));
    Login login = login(url);
    login.start("openid", this, this::refusalOf);
    return login;
  }

  private Login login(String issuer) {
    return new Login(
        "me",
        new Issuer(issuer, "cli", "", null),
        folder.resolve("me.login"),
        () -> Instant.ofEpochSecond(nowSeconds));
  }

  private static String error(String code) {
    return "{'error':'" + code + "'}";
  }

  private static String tokens(String name) {
    return "{'access_token':'%s','refresh_token':'for-%s','expires_in':300}"
        .formatted(jwt(name), name);
  }

  private static String jwt(String name) {
    return "e30."
        + Base64.getUrlEncoder().encodeToString("{\"exp\":9999}".getBytes(StandardCharsets.UTF_8))
        + "."
        + name;
  }

  private void serve(String path, Supplier<String> answer) {
    server.createContext(
        path,
        exchange -> {
          try (exchange) {
            requests.add(
                new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
            String body = answer.get().replace('\'', '"').replace("URL", url);
            exchange.sendResponseHeaders(
                body.equals(OUTAGE) ? 503 : body.contains("error") ? 400 : 200, body.length());
            exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
          }
        });
  }
}
