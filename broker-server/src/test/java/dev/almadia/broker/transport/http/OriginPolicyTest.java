// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import static dev.almadia.broker.transport.http.RawHttp.JSON;
import static dev.almadia.broker.transport.http.TestFront.FETCH;
import static dev.almadia.broker.transport.http.TestFront.PRODUCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.broker.config.ConfigException;
import dev.almadia.broker.config.HttpAccess;
import dev.almadia.broker.transport.http.RawHttp.Response;
import dev.almadia.v1.SecurityMode;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Who gets through to the API. The ports are on loopback, whatever the settings say. */
class OriginPolicyTest {
  private static final String HERE = "host: localhost:9402";
  private static final String SCRAPE = "x-prometheus-scrape-timeout-seconds: 10";
  private static final List<String> GUARDED =
      List.of(
          "GET /",
          "GET /console/api.json",
          PRODUCE,
          "OPTIONS /v1/topics/t/records",
          "POST /v1/topics/t/records",
          "GET /v1/topics/t/records");

  private static TestFront open(Map<String, String> settings) throws Exception {
    return new TestFront(HttpLimits.DEFAULT, settings);
  }

  private static void assertRefused(TestFront port, String setting, String... headers)
      throws IOException {
    for (String line : GUARDED) {
      Response response = port.call(line, "{}", headers);
      assertThat(response.status()).as(line + List.of(headers)).isEqualTo(403);
      assertThat(response.text()).contains("HTTP_ACCESS_DENIED", "\"setting\":\"" + setting);
      assertThat(response.headers()).doesNotContainKey("access-control-allow-origin");
    }
    assertThat(port.builds).hasValue(0);
  }

  @Test
  void refusesPagesOfOtherSites() throws Exception {
    try (TestFront port = open(Map.of())) {
      for (String origin :
          List.of(
              "https://other.example",
              "null",
              "http://localhost:3000",
              "http://localhost:9402.example")) {
        assertRefused(port, "http-origins", JSON, HERE, "origin: " + origin);
        port.assertMonitored(HERE, "origin: " + origin);
      }
      assertRefused(
          port, "http-origins", HERE, "sec-fetch-site: cross-site", "sec-fetch-dest: script");

      assertThat(port.call(PRODUCE, "{}", JSON, HERE, "origin: http://localhost:9402").status())
          .isEqualTo(200);
      assertThat(
              port.call(
                      "GET /console/access.json",
                      "",
                      HERE,
                      "sec-fetch-site: cross-site",
                      "sec-fetch-dest: document")
                  .status())
          .isEqualTo(200);
    }
  }

  @Test
  void onlyPrometheusGetsTheMetricsUnderAnUnknownHostName() throws Exception {
    try (TestFront port = open(Map.of("http-hosts", "known.example"))) {
      String unknown = "host: other.example:9402";
      for (Response refused :
          List.of(
              port.call("GET /metrics", "", unknown),
              port.call("GET /metrics/", "", unknown, "accept-encoding: gzip"),
              port.call("GET /metrics", "", unknown, SCRAPE, "accept-encoding: gzip, deflate"),
              port.call("GET /metrics", "", unknown, SCRAPE, "accept-encoding: identity", "range:"),
              port.call(
                  "GET /metrics",
                  "",
                  unknown,
                  SCRAPE,
                  "accept-encoding: identity",
                  "range: bytes=0-"))) {
        assertThat(refused.status()).isEqualTo(403);
        assertThat(refused.text()).contains("http-hosts");
      }

      assertThat(port.call("GET /health/live", "", unknown).status()).isEqualTo(200);
      port.assertMonitored(unknown, SCRAPE, "accept-encoding: gzip");
      port.assertMonitored(unknown, SCRAPE, "accept-encoding: zstd, gzip");
      port.assertMonitored(unknown, SCRAPE, "accept-encoding: identity");
      port.assertMonitored("host: known.example:9402");
      port.assertMonitored("host: 192.0.2.1:9402");
    }
  }

  @Test
  void answersCorsForListedOrigins() throws Exception {
    try (TestFront port =
        open(Map.of("http-origins", "http://a.example:81, https://App.example:443/"))) {
      String origin = "origin: https://app.example";
      Response preflight =
          port.call(
              PRODUCE.replace("POST", "OPTIONS"),
              "",
              HERE,
              origin,
              "access-control-request-headers: content-type");

      assertThat(preflight.status()).isEqualTo(204);
      assertThat(preflight.headers()).containsEntry("access-control-allow-headers", "content-type");
      for (Response response :
          List.of(
              preflight,
              port.call(PRODUCE, "{}", JSON, HERE, origin),
              port.call(PRODUCE, "{", JSON, HERE, origin))) {
        assertThat(response.headers())
            .containsEntry("access-control-allow-origin", "https://app.example");
      }
      assertThat(port.produced).hasValue(1);
    }
  }

  @Test
  void refusesUnknownHostsAlthoughTheOriginAgrees() throws Exception {
    try (TestFront port =
        open(
            Map.of("advertise", "b1.example:9400", "http-hosts", "Events.example,*.svc.example"))) {
      for (String host :
          List.of(
              "other.example:9402",
              "127.0.0.1.example",
              "other.",
              "notsvc.example",
              "localhost:1@other.example",
              "localhost,other")) {
        assertRefused(port, "http-hosts", JSON, "host: " + host, "origin: http://" + host);
      }
      for (String host :
          List.of(
              "localhost",
              "192.0.2.1:80",
              "[::1]:9402",
              "broker-1",
              "B1.example:9402",
              "events.example",
              "a.svc.example")) {
        assertThat(port.call(PRODUCE, "{}", JSON, "host: " + host).status())
            .as(host)
            .isEqualTo(200);
      }
    }
  }

  @Test
  void refusesRpcsThatAFormOrALinkCouldSend() throws Exception {
    try (TestFront port = open(Map.of())) {
      for (String type :
          List.of(
              "",
              "text/plain",
              "text/plain; application/json",
              "application/x-www-form-urlencoded",
              "multipart/form-data",
              "application/connect+json")) {
        assertThat(port.call(PRODUCE, "{}", "content-type: " + type).status())
            .as(type)
            .isEqualTo(415);
      }
      assertThat(port.call(PRODUCE.replace("POST", "GET"), "").status()).isEqualTo(405);
      assertThat(port.produced).hasValue(0);
    }
  }

  @Test
  void readModeAllowsNoWrite() throws Exception {
    try (TestFront port = open(Map.of("http-api", "read"))) {
      assertThat(port.call(FETCH, "{}", JSON).status()).isEqualTo(200);
      assertThat(port.call(PRODUCE, "{}", JSON).status()).isEqualTo(403);
      assertThat(port.call("POST /v1/topics/t/records", "x").status()).isEqualTo(403);
      assertThat(port.call("GET /console/access.json", "").text())
          .isEqualTo("{\"access\":\"read\"}");
      assertThat(port.produced).hasValue(0);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1:1,auto,ON",
    "localhost:1,auto,ON",
    "[::1]:1,auto,ON",
    "0.0.0.0:1,auto,OFF",
    "[::]:1,auto,OFF",
    "192.0.2.1:1,auto,OFF",
    "127.example:1,auto,OFF",
    "0.0.0.0:1,on,ON",
    "127.0.0.1:1,off,OFF",
    "off,on,OFF"
  })
  void staysOnLoopbackUnlessTold(String listen, String api, HttpAccess.Mode mode) throws Exception {
    assertThat(TestFront.access(Map.of("http-listen", listen, "http-api", api)).mode())
        .isEqualTo(mode);
  }

  @Test
  void autoOpensTheConsoleOnlyWhileSecurityIsEnforced() throws Exception {
    try (TestFront port = open(Map.of("http-listen", "0.0.0.0:9402"))) {
      port.mode.set(SecurityMode.SECURITY_MODE_ENFORCED);
      assertThat(port.call("GET /", "").status()).isEqualTo(200);
      port.mode.set(SecurityMode.SECURITY_MODE_OBSERVE);
      assertThat(port.call("GET /", "").status()).isEqualTo(403);
      port.assertMonitored();
      assertThat(port.audited)
          .satisfiesExactly(
              line -> assertThat(line).contains("\"refused\"", "HTTP_ACCESS_DENIED"),
              line -> assertThat(line).contains("would_refuse", "/metrics"));
    }
  }

  @Test
  void explicitSettingsHoldWhileSecurityIsEnforced() throws Exception {
    try (TestFront port = open(Map.of("http-api", "off", "metrics-open", "true"))) {
      port.mode.set(SecurityMode.SECURITY_MODE_ENFORCED);
      assertThat(port.call("GET /", "").status()).isEqualTo(403);
      port.assertMonitored();
    }
  }

  @Test
  void anUpgradeOpensNothingOnAPortThatWasOpenedForPrometheus() throws Exception {
    try (TestFront port = open(Map.of("http-listen", "0.0.0.0:9402"))) {
      assertRefused(port, "http-api", JSON, "host: broker-1.example:9402");
      port.assertMonitored("host: broker-1.example:9402", SCRAPE, "accept-encoding: gzip");

      assertThat(port.call("GET /health/live", "").text()).isEqualTo("{\"status\":\"UP\"}\n");
      assertThat(port.connect().send("GET /health/ready HTTP/1.0\r\n\r\n").rest())
          .startsWith("HTTP/1.1 503")
          .endsWith("{\"status\":\"DOWN\",\"checks\":{\"a\":true,\"b\":false}}\n");
      assertThat(port.connect().send("GET /metrics/ HTTP/1.1\r\n\r\n").endOutput().rest())
          .endsWith("metrics");
      assertThat(port.connect().send("HEAD /metrics HTTP/1.0\r\n\r\n").rest())
          .startsWith("HTTP/1.1 200")
          .endsWith("\r\n\r\n");
      assertThat(port.call("POST /metrics", "").status()).isEqualTo(405);
      assertThat(port.call("GET /nothing", "").status()).isEqualTo(404);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "http-api,yes",
    "http-origins,*",
    "http-origins,app.example",
    "http-origins,https://a.example/app",
    "http-hosts,*",
    "http-hosts,a.example:9402"
  })
  void namesAWrongSetting(String key, String value) {
    assertThatThrownBy(() -> TestFront.access(Map.of(key, value)))
        .isInstanceOf(ConfigException.class)
        .hasMessageStartingWith(key + " = " + value);
  }

  @Test
  void servesNoFileOutsideTheConsole() throws Exception {
    try (TestFront port = open(Map.of())) {
      for (String up : List.of("../", "%2e%2e/", "/", "a/../../", "..%2f")) {
        assertThat(port.call("GET /console/" + up + "almadia/v1/record.proto", "").status())
            .isEqualTo(404);
      }
    }
  }

  @Test
  void theConsoleLoadsBehindAProxyThatChangesTheHost() throws Exception {
    String outside = "origin: http://events.example";
    try (TestFront port = open(Map.of())) {
      assertThat(
              port.call(PRODUCE, "{}", JSON, HERE, outside, "sec-fetch-site: same-origin").status())
          .isEqualTo(200);
      // Over plain http a browser vouches for nothing. The scripts load, and show the refusal.
      assertThat(port.call("GET /console/main.js", "", HERE, outside).status()).isEqualTo(200);
      assertThat(port.call(PRODUCE, "{}", JSON, HERE, outside).text())
          .contains("HTTP_ACCESS_DENIED", "pass the Host header");
    }
  }
}
