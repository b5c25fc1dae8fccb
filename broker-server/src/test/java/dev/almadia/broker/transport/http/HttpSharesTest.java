// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import static dev.almadia.broker.Waits.await;
import static dev.almadia.broker.transport.http.RawHttp.JSON;
import static dev.almadia.broker.transport.http.TestFront.FETCH;
import static dev.almadia.broker.transport.http.TestFront.PRODUCE;
import static dev.almadia.broker.transport.http.TestFront.SUBSCRIBE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.config.Bound;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.codec.Codecs;
import dev.almadia.v1.Codec;
import dev.almadia.v1.PrincipalQuota;
import dev.almadia.v1.SecurityMode;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Two teams on one HTTP port. The first takes all that it can get. */
class HttpSharesTest {
  private static final int LONG_MS = 600_000;
  private static final int MEMORY_BYTES = 1_200_000;
  private static final ByteString SILENT = ByteString.copyFromUtf8("{\"topic\":\"silent\"}");
  private static final ByteString ENDLESS = ByteString.copyFromUtf8("{\"topic\":\"endless\"}");

  private TestFront port;
  private String ads;
  private String shop;

  @BeforeEach
  void open() throws Exception {
    var times = new HttpLimits.Times(LONG_MS, LONG_MS, LONG_MS, LONG_MS, 20, LONG_MS);
    port = new TestFront(new HttpLimits(20, 16, 8, 16 << 20, times), Map.of(), MEMORY_BYTES);
    ads = port.team("ads");
    shop = port.team("shop");
  }

  @AfterEach
  void allMemoryIsReleased() throws IOException {
    try (TestFront closing = port) {
      closing.resetClients();
      await()
          .until(() ->
              port.memory.of(Bound.REQUESTS).used() + port.memory.of(Bound.RESPONSES).used() == 0);
    }
  }

  @Test
  void aRequestThatWaitsForItsQuotaHoldsNoMemoryAndNoSlot() throws Exception {
    port.quotas.put("key:ads", PrincipalQuota.newBuilder().setRequestsPerSecond(1).build());
    assertServed(ads);
    assertServed(ads);

    RawHttp waiting = port.connect().request(PRODUCE, SILENT, JSON, ads);
    awaitQuotaDelay();
    assertServed(shop);
    await().until(() -> port.front.isIdle() && port.memory.of(Bound.REQUESTS).used() == 0);

    RawHttp hurried = port.connect().request(PRODUCE, SILENT, JSON, ads, "connect-timeout-ms: 1");
    assertThat(hurried.response().text()).contains("requests_per_second");
    assertThat(hurried.request(PRODUCE, SILENT, JSON, shop).response().status()).isEqualTo(200);
    await()
        .until(() -> {
          port.time.advance(1_000);
          return port.produced.get() == 5;
        });
    assertThat(waiting.response().status()).isEqualTo(200);
  }

  @Test
  void aStopAnswersRequestsThatWaitForTheirQuota() throws Exception {
    port.quotas.put("key:ads", PrincipalQuota.newBuilder().setRequestsPerSecond(1).build());
    assertServed(ads);
    assertServed(ads);
    RawHttp waiting = port.connect().request(PRODUCE, SILENT, JSON, ads);
    awaitQuotaDelay();

    port.front.refuseCalls(Errors.stopping(1));

    assertThat(waiting.response().text()).contains("BROKER_STOPPING");
    assertThat(port.call(PRODUCE, "{}", JSON, ads).text()).contains("BROKER_STOPPING");
  }

  @Test
  void onlyAPartlyStoredBodyWaitsForRoom() throws Exception {
    String write = "POST /v1/topics/busy/records?format=records";
    String body = "{\"partition\":0}\n{\"partition\":1}";

    assertThat(port.call(write, body, ads).status()).isEqualTo(200);
    assertThat(port.produced).hasValue(3);
    assertThat(port.call(write, body, ads).status()).isEqualTo(429);
  }

  @Test
  void ordinaryJsonFitsBesideTheLargestShare() throws Exception {
    try (var requests = port.memory.of(Bound.REQUESTS).open("key:ads");
        var responses = port.memory.of(Bound.RESPONSES).open("key:ads")) {
      requests.set(MEMORY_BYTES / 8 * 7);
      responses.set(MEMORY_BYTES / 8 * 7);
      int bytes = MEMORY_BYTES / 24;

      assertThat(port.call(PRODUCE, "{}" + " ".repeat(bytes), JSON, shop).status()).isEqualTo(200);
      assertThat(port.call(FETCH, "{\"maxBytes\":" + bytes + "}", JSON, shop).status())
          .isEqualTo(200);
    }
  }

  @Test
  void onlyASmallResponsePassesWhileItsPrincipalHasNoRoom() throws Exception {
    try (var responses = port.memory.of(Bound.RESPONSES).open("key:ads")) {
      responses.set(MEMORY_BYTES);

      assertThat(port.call(FETCH, "{\"maxBytes\":1000}", JSON, ads).status()).isEqualTo(200);
      assertThat(port.call(FETCH, "{\"maxBytes\":3000}", JSON, ads).status()).isEqualTo(429);
    }
  }

  @Test
  void aSlowBodyLeavesRoomForAnotherTeam() throws Exception {
    port.connect()
        .send(PRODUCE + " HTTP/1.1\r\n" + ads + "\r\ncontent-length: 9000000\r\n\r\n")
        .send(" ".repeat(MEMORY_BYTES));
    await().until(() -> port.memory.of(Bound.REQUESTS).heldBy("key:ads") == MEMORY_BYTES / 4 * 3);
    String body = "{}" + " ".repeat((MEMORY_BYTES / 6 + MEMORY_BYTES / 4) / HeapUse.JSON_COPIES);

    assertThat(port.call(PRODUCE, body, JSON, ads).text()).contains("THROTTLED", "key:ads");
    assertThat(port.call(PRODUCE, body, JSON, shop).status()).isEqualTo(200);
  }

  @Test
  void aLargeBodyDoesNotTakeTheLastBytes() throws Exception {
    try (var other = port.memory.of(Bound.REQUESTS).open("key:other")) {
      other.set(MEMORY_BYTES / 2);

      assertThat(port.call(PRODUCE, " ".repeat(MEMORY_BYTES / 2), JSON, ads).status())
          .isEqualTo(429);
    }
  }

  @Test
  void aBodyCountsWithWhatItBecomes() throws Exception {
    try (var other = port.memory.of(Bound.REQUESTS).open("key:shop")) {
      other.set(MEMORY_BYTES / 2);
      String write = "POST /v1/topics/t/records";
      String headers = "{\"headers\":{" + "\"a\":1,".repeat(10_000) + "\"a\":1}}";
      ByteString gzipped =
          ByteString.copyFrom(
              Codecs.compress(Codec.CODEC_GZIP, new byte[MEMORY_BYTES], 0, MEMORY_BYTES));

      assertThat(port.call(write, headers, ads).status()).isEqualTo(200);
      assertThat(port.call(write + "?format=records", headers, ads).status()).isEqualTo(429);
      assertThat(port.call(PRODUCE, "[" + "{},".repeat(10_000) + "{}]", JSON, ads).status())
          .isEqualTo(429);
      assertThat(
              port.connect()
                  .request(PRODUCE, gzipped, JSON, ads, "content-encoding: gzip")
                  .response()
                  .status())
          .isEqualTo(429);
    }
  }

  @Test
  void oneTeamCannotTakeAllStreamsOrCalls() throws Exception {
    for (int i = 0; i < 7; i++) {
      port.connect().request(SUBSCRIBE, SILENT, JSON, ads).head();
    }
    assertThat(port.call(SUBSCRIBE, "", JSON, ads).text()).contains("HTTP streams");
    await().until(() -> port.memory.watched().get(0).usage().get().used() == 7);
    for (int i = 0; i < 7; i++) {
      port.connect().request(FETCH, SILENT, JSON, ads);
    }
    await().until(() -> port.started.get() == 14);

    assertThat(port.call(FETCH, "", JSON, ads).text()).contains("HTTP calls");
    assertThat(port.call(SUBSCRIBE, "", JSON, shop).status()).isEqualTo(200);
  }

  @Test
  void theLargestUserLosesItsConnectionsFirst() throws Exception {
    RawHttp small = assertServed(shop);
    RawHttp large = assertServed(ads);
    for (int i = 0; i < 45; i++) {
      assertServed(ads);
    }

    assertThat(large.rest()).isEmpty();
    assertThat(small.request(PRODUCE, SILENT, JSON, shop).response().status()).isEqualTo(200);
  }

  @Test
  void theLargestUserLosesItsUnreadResponsesFirst() throws Exception {
    RawHttp small = port.connect().request(SUBSCRIBE, ENDLESS, JSON, shop);
    small.head();
    for (int i = 0; i < 4; i++) {
      port.connect().request(SUBSCRIBE, ENDLESS, JSON, ads);
    }

    await().until(() -> port.cancelled.get() == 3);
    for (int i = 0; i < 50; i++) {
      assertThat(small.chunk().size()).isPositive();
    }
  }

  @Test
  void callersWithoutCredentialsGetAQuarter() throws Exception {
    port.mode.set(SecurityMode.SECURITY_MODE_ENFORCED);
    try (var others = port.memory.of(Bound.REQUESTS).open("")) {
      others.set(MEMORY_BYTES / 4);

      assertThat(port.call("POST /console/session/login", "token=x").status()).isEqualTo(429);
      assertThat(port.call("GET /health/live", "").status()).isEqualTo(200);
    }
  }

  private void awaitQuotaDelay() {
    await()
        .until(() ->
            Metric.QUOTA_DELAY
                    .counter(port.time.runtime.meters(), "", "requests_per_second")
                    .count()
                > 0);
  }

  private RawHttp assertServed(String team) throws IOException {
    RawHttp client = port.connect().request(PRODUCE, SILENT, JSON, team);
    assertThat(client.response().status()).isEqualTo(200);
    return client;
  }
}
