// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import static dev.almadia.broker.transport.http.RegistryRoutesTest.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.almadia.broker.config.HttpAccess;
import dev.almadia.broker.transport.http.RawHttp.Response;
import dev.almadia.v1.SecurityMode;
import dev.almadia.v1.SettleAction;
import dev.almadia.v1.Settlement;
import java.io.EOFException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the port does around the registry's routes: access, limits, long lists and outages. */
class RegistryFrontTest {
  private static final String HERE = "host: localhost:9402";
  private static final String REGISTER = "POST /subjects/s/versions";

  private static TestFront open(Map<String, String> settings) throws Exception {
    return new TestFront(HttpLimits.DEFAULT, settings);
  }

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1:1,auto,auto,ON,ON",
    "0.0.0.0:1,auto,auto,OFF,ON",
    "0.0.0.0:1,read,auto,READ,READ",
    "0.0.0.0:1,off,on,ON,ON",
    "127.0.0.1:1,on,off,OFF,OFF"
  })
  void autoFollowsTheHttpApi(
      String listen, String api, String registry, HttpAccess.Mode open, HttpAccess.Mode enforced)
      throws Exception {
    HttpAccess access =
        TestFront.access(
            Map.of("http-listen", listen, "http-api", api, "schema-registry", registry));

    assertThat(List.of(access.registryMode(false), access.registryMode(true)))
        .containsExactly(open, enforced);
  }

  @Test
  void aPageOfAnotherSiteChangesNothingWithAPlainForm() throws Exception {
    try (TestFront port = open(Map.of("http-api", "off", "schema-registry", "on"))) {
      for (String line : List.of(REGISTER, "OPTIONS /config", "PUT /config", "GET /subjects")) {
        for (List<String> headers :
            List.of(
                List.of(HERE, "origin: https://other.example"),
                List.of(HERE, "origin: null"),
                List.of(HERE, "sec-fetch-site: same-site"),
                List.of("host: other.example", "origin: http://other.example"))) {
          assertRefused(
              port.call(line, "{}", "content-type: text/plain", headers.get(0), headers.get(1)),
              40301);
        }
      }
      assertRefused(
          port.call(REGISTER, "{}", HERE, "sec-fetch-site: cross-site", "sec-fetch-dest: document"),
          40301);
      assertThat(port.builds).hasValue(0);
    }
  }

  @Test
  void aListedOriginMayUseAllMethods() throws Exception {
    try (TestFront port = open(Map.of("http-origins", "https://app.example"))) {
      assertThat(port.call("OPTIONS /config", "", HERE, "origin: https://app.example").headers())
          .containsEntry("access-control-allow-methods", "GET, POST, PUT, DELETE");
    }
  }

  @Test
  void refusalsOfThePortHaveTheRegistrysForm() throws Exception {
    try (TestFront port = open(Map.of())) {
      assertRefused(port.call(REGISTER, "{\"schema\":"), 400);
      assertRefused(port.call(REGISTER, "[".repeat(100_000)), 400);
      assertRefused(port.call(REGISTER, "", "x: " + "x".repeat(80 << 10)), 431);
      assertRefused(
          port.connect().send(REGISTER + " HTTP/1.1\r\ncontent-length: 5000000\r\n\r\n").response(),
          413);
      assertThat(port.call("PUT /subjects/s/versions", "").headers())
          .containsEntry("allow", "GET, HEAD, POST");
      port.mode.set(SecurityMode.SECURITY_MODE_ENFORCED);
      assertRefused(port.call("GET /schemas/types", ""), 40101);
    }
    try (TestFront port = open(Map.of("schema-registry", "off"))) {
      assertRefused(port.call("GET /v1/metadata/id", ""), 40301);
      assertThat(port.call("GET /subjects", "").text()).contains("set schema-registry");
    }
  }

  @Test
  void theRootIsTheConsoleUnlessJsonIsWantedOrTheConsoleIsOff() throws Exception {
    String browser = "accept: text/html,application/xhtml+xml,*/*;q=0.8";
    try (TestFront port = open(Map.of())) {
      assertThat(port.call("GET /", "", browser).text()).contains("<html");
      assertThat(port.call("GET /", "", "accept: */*").text()).contains("<html");
      assertThat(port.call("GET /", "", "accept: " + RegistryRequest.CONTENT_TYPE).json().keySet())
          .isEmpty();
    }
    try (TestFront port = open(Map.of("http-api", "off", "schema-registry", "read"))) {
      assertThat(port.call("GET /", "", browser).text()).contains("set http-api");
      assertThat(port.call("GET /", "").json().keySet()).isEmpty();
    }
  }

  @Test
  void aListOfManyPagesIsOneArray() throws Exception {
    try (TestFront port = open(Map.of())) {
      Response all = port.call("GET /subjects", "");

      assertThat(all.headers()).containsEntry("content-type", RegistryRequest.CONTENT_TYPE);
      assertThat(JsonParser.parseString(all.text()).getAsJsonArray()).hasSize(TestFront.PAGES);
      assertThat(port.call("GET /subjects?offset=2&limit=2", "").text()).isEqualTo("[\"2\",\"3\"]");
      assertThat(port.started).hasValue(TestFront.PAGES + 4);
    }
  }

  @Test
  void aJobThatCannotBeDecodedNowKeepsItsDelivery() throws Exception {
    try (TestFront port = open(Map.of())) {
      assertThat(port.call("POST /v1/topics/t/queues/g/receive?decode", "").status())
          .isEqualTo(503);

      assertThat(port.settled)
          .containsExactly(
              Settlement.newBuilder()
                  .setLease("one")
                  .setAction(SettleAction.SETTLE_ACTION_RETURN)
                  .build());
    }
  }

  @Test
  void aMissingLeaderIsRetryableAndNeverShortensAList() throws Exception {
    try (TestFront port = open(Map.of())) {
      Response first = port.call("GET /subjects?subjectPrefix=0", "", "accept: text/event-stream");
      RawHttp later = port.connect().request("GET /subjects?subjectPrefix=2", ByteString.EMPTY);

      assertThat(first.status()).isEqualTo(503);
      assertThat(first.json().get("error_code").getAsInt()).isEqualTo(50004);
      assertThat(later.head().status()).isEqualTo(200);
      assertThat(later.until("50004")).doesNotContain("]");
      assertThatThrownBy(later::chunk).isInstanceOf(EOFException.class);
    }
  }
}
