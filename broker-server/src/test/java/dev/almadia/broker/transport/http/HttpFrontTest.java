// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import static dev.almadia.broker.Waits.await;
import static dev.almadia.broker.transport.http.RawHttp.JSON;
import static dev.almadia.broker.transport.http.TestFront.FETCH;
import static dev.almadia.broker.transport.http.TestFront.PRODUCE;
import static dev.almadia.broker.transport.http.TestFront.SUBSCRIBE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.almadia.broker.config.Bound;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.transport.http.RawHttp.Response;
import dev.almadia.codec.Codecs;
import dev.almadia.v1.Codec;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Clients that are slow, stuck or wrong. Health and metrics must answer beside all of them. */
class HttpFrontTest {
  private static final int LONG_MS = 600_000;
  private static final int SHORT_MS = 100;
  private static final String HEALTH = "GET /health/live HTTP/1.1\r\n\r\n";
  private static final HttpLimits.Times PATIENT =
      new HttpLimits.Times(LONG_MS, LONG_MS, LONG_MS, LONG_MS, 20, LONG_MS);
  private static final int ROOMY = HttpLimits.DEFAULT.bodyBytesMax();

  private TestFront port;

  private void open(int bodyBytesMax, HttpLimits.Times times) throws Exception {
    port = new TestFront(new HttpLimits(30, 8, 3, bodyBytesMax, times), Map.of());
  }

  private void openWithMemory(long bytes) throws Exception {
    port = new TestFront(new HttpLimits(30, 8, 3, 1_000, PATIENT), Map.of(), bytes);
  }

  @AfterEach
  void monitoringStillAnswers() throws IOException {
    try (TestFront closing = port) {
      closing.assertMonitored();
    }
  }

  @Test
  void buildsTheApiAtItsFirstRequest() throws Exception {
    open(ROOMY, PATIENT);
    assertThat(port.call("GET /metrics?legacy=false", "").text()).isEqualTo("metrics");
    assertThat(port.builds).hasValue(0);

    port.call(FETCH, "", JSON);
    port.call(FETCH, "", JSON);

    assertThat(port.builds).hasValue(1);
  }

  @Test
  void halfSentRequestsGiveWayToNewConnectionsAndCallsDoNot() throws Exception {
    open(ROOMY, PATIENT);
    port.begin(SUBSCRIBE, "silent").head();
    RawHttp oldest = port.connect();
    for (int i = 0; i < 80; i++) {
      port.connect()
          .send(
              i % 2 == 0
                  ? "GET /health/live HT"
                  : PRODUCE + " HTTP/1.1\r\ncontent-length: 4000000\r\n\r\n{");
      port.assertMonitored();
    }

    assertThat(oldest.rest()).isEmpty();
    assertThat(port.call(PRODUCE, "{}", JSON).status()).isEqualTo(200);
    assertThat(port.cancelled).hasValue(0);
  }

  @Test
  void aBurstDoesNotCloseAConnectionBeforeItsRequest() throws Exception {
    open(ROOMY, PATIENT);
    RawHttp probe = port.connect();
    for (int i = 0; i < 50; i++) {
      assertThat(port.connect().send(HEALTH).response().status()).isEqualTo(200);
    }

    assertThat(probe.send(HEALTH).response().status()).isEqualTo(200);
  }

  @Test
  void stalledConnectionsGiveWayAtTheLimitAndAScrapeDoesNot() throws Exception {
    open(ROOMY, new HttpLimits.Times(LONG_MS, LONG_MS, LONG_MS, LONG_MS, LONG_MS, SHORT_MS));
    RawHttp scrape;
    port.rendering.lock();
    try {
      scrape = port.connect().send("GET /metrics HTTP/1.1\r\n\r\n");
      await().until(port.rendering::hasQueuedThreads);
      RawHttp oldest = port.connect().send(HEALTH);
      oldest.response();
      // Each of the two event loops must close some, whichever is first.
      for (int i = 0; i < 58; i++) {
        port.connect();
      }

      assertThat(oldest.rest()).isEmpty();
    } finally {
      port.rendering.unlock();
    }
    assertThat(scrape.response().status()).isEqualTo(200);
  }

  @Test
  void closesConnectionsThatStall() throws Exception {
    open(ROOMY, PATIENT);
    var stalls =
        Map.of(
            "GET /health/live HT",
            new HttpLimits.Times(SHORT_MS, LONG_MS, LONG_MS, LONG_MS, LONG_MS, LONG_MS),
            PRODUCE + " HTTP/1.1\r\ncontent-length: 9\r\n\r\n{",
            new HttpLimits.Times(LONG_MS, SHORT_MS, LONG_MS, LONG_MS, LONG_MS, 1),
            "",
            new HttpLimits.Times(LONG_MS, LONG_MS, SHORT_MS, LONG_MS, LONG_MS, LONG_MS));
    for (var stall : stalls.entrySet()) {
      try (TestFront strict =
          new TestFront(new HttpLimits(30, 8, 3, ROOMY, stall.getValue()), Map.of())) {
        assertThat(strict.connect().send(stall.getKey()).rest()).isEmpty();
      }
    }
  }

  @Test
  void answersPipelinedRequestsInOrder() throws Exception {
    port = new TestFront(HttpLimits.DEFAULT, Map.of());
    StringBuilder requests = new StringBuilder();
    for (int i = 1; i <= 100; i++) {
      requests.append(
          FETCH.replace("POST", "GET")
              + "?message={\"partition\":"
              + i
              + "} HTTP/1.1\r\n\r\nGET /health/live HTTP/1.1\r\n\r\n");
    }
    RawHttp client = port.connect().send(requests.toString()).endOutput();
    port.assertMonitored();

    for (int i = 1; i <= 100; i++) {
      assertThat(client.response().json().get("nextOffset").getAsInt()).isEqualTo(i);
      assertThat(client.response().text()).contains("UP");
    }
    assertThat(client.rest()).isEmpty();
  }

  @Test
  void refusesABodyThatIsOneByteTooLong() throws Exception {
    open(1_000, PATIENT);
    for (int bytes : List.of(1_000, 1_001)) {
      String body = " ".repeat(bytes);
      int status = bytes == 1_000 ? 200 : 413;
      String head = PRODUCE + " HTTP/1.1\r\n" + JSON + "\r\n";
      ByteString gzipped =
          ByteString.copyFrom(Codecs.compress(Codec.CODEC_GZIP, body.getBytes(UTF_8), 0, bytes));

      assertThat(port.call(PRODUCE, body, JSON).status()).isEqualTo(status);
      assertThat(
              port.connect()
                  .send(
                      head
                          + "transfer-encoding: chunked\r\n\r\n"
                          + "1\r\n \r\n".repeat(bytes)
                          + "0\r\n\r\n")
                  .response()
                  .status())
          .isEqualTo(status);
      assertThat(
              port.connect()
                  .request(PRODUCE, gzipped, JSON, "content-encoding: gzip")
                  .response()
                  .status())
          .isEqualTo(status);
      assertThat(
              port.connect()
                  .send(head + "expect: 100-continue\r\ncontent-length: " + bytes + "\r\n\r\n")
                  .head()
                  .status())
          .isEqualTo(status == 200 ? 100 : 413);
    }
    assertThat(port.call(PRODUCE, " ".repeat(8 << 20), JSON).text()).contains("BATCH_TOO_LARGE");
    assertThat(
            port.call(
                    "POST /v1/topics/t/records?key=" + "k".repeat(600),
                    "{}{}",
                    "content-type: application/x-ndjson")
                .status())
        .isEqualTo(413);
    assertThat(port.produced).hasValue(3);
  }

  @Test
  void boundsAllBodiesTogether() throws Exception {
    openWithMemory(1_000);
    RawHttp holder =
        port.connect()
            .request(
                SUBSCRIBE,
                ByteString.copyFromUtf8("{\"topic\":\"silent\"}" + " ".repeat(600)),
                JSON);
    holder.head();

    assertThat(port.call(PRODUCE, " ".repeat(600), JSON).status()).isEqualTo(429);
    port.assertMonitored();
    holder.close();
    await().until(() -> port.call(PRODUCE, " ".repeat(1_000), JSON).status() == 200);
  }

  @Test
  void longHeadersCountUntilTheirConnectionCloses() throws Exception {
    openWithMemory(400_000);
    String request = "GET /metrics HTTP/1.1\r\nx: " + "x".repeat(64 << 10) + "\r\n\r\n";
    RawHttp holder = port.connect().send(request);
    assertThat(holder.response().status()).isEqualTo(200);
    assertThat(holder.send(request).response().status()).isEqualTo(200);

    assertThatThrownBy(() -> port.connect().send(request).response())
        .isInstanceOfAny(EOFException.class, SocketException.class);
    port.assertMonitored();
    holder.close();
    await().ignoreExceptions().until(() -> port.connect().send(request).response().status() == 200);
  }

  @Test
  void refusesMalformedRequests() throws Exception {
    open(ROOMY, PATIENT);
    assertThat(port.call("GET /", "", "x: " + "x".repeat(80 << 10)).status()).isEqualTo(431);
    assertThat(port.call("GET /", "", "a:\r\n".repeat(1_000) + "a:").status()).isEqualTo(431);
    assertThat(port.call("GET /v1/topics/t/records?%zz", "").status()).isEqualTo(400);
    for (String request :
        List.of(
            "hello\r\n\r\n",
            PRODUCE + " HTTP/1.1\r\ncontent-length: -1\r\n\r\n",
            PRODUCE + " HTTP/1.1\r\ntransfer-encoding: chunked\r\n\r\nzz\r\n")) {
      assertThat(port.connect().send(request).rest()).startsWith("HTTP/1.1 400");
    }
    assertThat(port.call(FETCH, "\n\u007f", "content-type: application/proto").status())
        .isEqualTo(400);
    assertThat(port.call(FETCH, "{}", JSON, "content-encoding: br").status()).isEqualTo(501);
    assertThat(port.call(FETCH, "{}", JSON, "content-encoding: gzip").status()).isEqualTo(400);
    assertThat(port.call(SUBSCRIBE, "", JSON, "connect-timeout-ms: soon").status()).isEqualTo(400);
    assertThat(port.call(SUBSCRIBE, "{}", "content-type: application/connect+json").text())
        .startsWith("\2")
        .contains("exactly one Connect frame");
    assertThat(port.call(FETCH + "x", "{}", JSON).text())
        .contains("did you mean /almadia.v1.ConsumerService/Fetch?");
  }

  @Test
  void namesTheFlawOfAJsonRequest() throws Exception {
    open(ROOMY, PATIENT);
    String nested = "[".repeat(1_000) + "]".repeat(1_000);
    var flaws =
        Map.of(
            "{\"topic\":" + nested + "}",
            "nested",
            "[" + "1,".repeat(250_000) + "1]",
            "250000 values",
            "{}{}",
            "line 1 column",
            "{topic:1}",
            "malformed",
            "{\"topic\":\"a\",\"topic\":\"b\"}",
            "twice",
            "{\"topik\":\"a\"}",
            "topik",
            "{\"transaction\":\"hello\"}",
            "base64",
            "null",
            "object");
    for (var flaw : flaws.entrySet()) {
      Response response = port.call(PRODUCE, flaw.getKey(), JSON);
      assertThat(response.text()).contains(flaw.getValue());
      assertThat(response.status()).isEqualTo(400);
    }
    assertThat(
            port.call(
                    "POST /v1/topics/t/records",
                    "{\"value\":" + nested + "}",
                    "content-type: application/x-ndjson")
                .text())
        .contains("nested");
    assertThat(port.produced).hasValue(0);
  }

  @Test
  void aReaderThatStopsHoldsItsServiceBackAndIsClosed() throws Exception {
    open(ROOMY, new HttpLimits.Times(LONG_MS, LONG_MS, LONG_MS, 300, LONG_MS, LONG_MS));
    port.begin(SUBSCRIBE, "endless");

    await()
        .until(() -> {
          port.assertMonitored();
          return port.cancelled.get() == 1;
        });

    assertThat(port.streamedBytes).as("only what the sockets hold").hasValueLessThan(16 << 20);
    await().until(port.front::isIdle);
  }

  @Test
  void aReaderThatStopsLosesItsMemoryToOneThatReads() throws Exception {
    openWithMemory(1_380_000);
    for (int i = 0; i < 3; i++) {
      port.begin(SUBSCRIBE, "endless");
    }

    await()
        .until(() -> {
          try {
            port.call(FETCH, "{\"maxBytes\":100000}", JSON);
          } catch (IOException e) {
            return false;
          }
          return port.cancelled.get() > 0;
        });

    assertThat(port.call(FETCH, "{\"maxBytes\":100000}", JSON).status()).isEqualTo(200);
    port.memory.of(Bound.RESPONSES).add("key:other", 500_000);
    assertThat(port.call(FETCH, "{\"maxBytes\":210000}", JSON).status()).isEqualTo(429);
  }

  @Test
  void aReaderThatHangsUpEndsItsCall() throws Exception {
    open(ROOMY, new HttpLimits.Times(LONG_MS, LONG_MS, LONG_MS, LONG_MS, LONG_MS, LONG_MS));
    RawHttp quiet = port.begin(SUBSCRIBE, "silent");
    RawHttp busy = port.begin(SUBSCRIBE, "endless");
    await().until(() -> port.started.get() == 2);

    quiet.close();
    busy.close();

    await().until(() -> port.cancelled.get() == 2 && port.front.isIdle());
  }

  @Test
  void boundsStreamsAndCalls() throws Exception {
    open(ROOMY, PATIENT);
    for (int i = 0; i < 3; i++) {
      assertThat(port.begin(SUBSCRIBE, "silent").head().status()).isEqualTo(200);
    }
    for (int i = 0; i < 4; i++) {
      port.begin(FETCH, "silent");
    }
    await().until(() -> port.started.get() == 7);

    Response refused = port.call(SUBSCRIBE, "", JSON);
    assertThat(refused.status()).isEqualTo(429);
    assertThat(refused.headers()).containsEntry("retry-after", "1");
    assertThat(refused.text()).contains("HTTP streams");

    await()
        .until(() -> {
          port.begin(FETCH, "silent");
          return port.started.get() == 8;
        });
    assertThat(port.call(FETCH, "", JSON).text()).contains("THROTTLED", "HTTP calls");
  }

  @Test
  void aDeadlineCancelsTheCall() throws Exception {
    open(ROOMY, PATIENT);
    assertThat(port.call(FETCH, "{\"topic\":\"silent\"}", JSON, "connect-timeout-ms: 50").status())
        .isEqualTo(504);
    assertThat(
            port.call(SUBSCRIBE, "{\"topic\":\"silent\"}", JSON, "connect-timeout-ms: 50").text())
        .contains("deadline_exceeded");
    await().until(() -> port.cancelled.get() == port.started.get());
  }

  @Test
  void keepsQuietStreamsAliveAndStreamsToOldClients() throws Exception {
    open(ROOMY, PATIENT);
    RawHttp quiet = port.begin(SUBSCRIBE, "silent");
    quiet.head();

    assertThat(quiet.until("\n\n")).isBlank();
    assertThat(port.connect().send(SUBSCRIBE + " HTTP/1.0\r\n" + JSON + "\r\n\r\n").rest())
        .doesNotContain("chunked")
        .endsWith("\n{\"end\":{}}\n");
  }

  @Test
  void aStoppingPortLetsBrowsersReconnect() throws Exception {
    open(ROOMY, PATIENT);
    port.front.refuseCalls(Errors.stopping(1));

    assertThat(port.call("POST /v1/topics/t/records", "", "accept: text/event-stream").status())
        .isEqualTo(503);
    Response events = port.call("GET /v1/topics/t/records", "", "accept: text/event-stream");
    assertThat(events.status()).isEqualTo(200);
    assertThat(events.text()).startsWith("event: error\n").contains("BROKER_STOPPING");
  }

  @Test
  void aPartlyStoredRequestIsNeitherASuccessNorSafeToRepeat() throws Exception {
    open(ROOMY, PATIENT);
    Response response =
        port.call(
            "POST /v1/topics/t/records",
            "{}\n{}\n{\"partition\":5}",
            "content-type: application/x-ndjson");

    assertThat(response.status()).isEqualTo(500);
    assertThat(response.text()).contains("OUTCOME_UNKNOWN", "Only 1 of 3");
    assertThat(response.json().get("records"))
        .isEqualTo(
            JsonParser.parseString(
                "[{partition:0,offset:0,outcome:APPLIED},{partition:1,outcome:NOT_APPLIED},{outcome:NOT_APPLIED}]"));
  }

  @Test
  void filesAreCompressedAndRevalidated() throws Exception {
    open(ROOMY, PATIENT);
    Response plain = port.call("GET /console/api.json", "", "accept-encoding: gzip;q=0");
    Response gzipped = port.call("GET /console/api.json", "", "accept-encoding: br, gzip");

    assertThat(plain.headers().get("content-security-policy")).startsWith("default-src 'self'");
    assertThat(ByteString.readFrom(new GZIPInputStream(gzipped.body().newInput())))
        .isEqualTo(plain.body());
    assertThat(
            port.call("GET /console/api.json", "", "if-none-match: " + plain.headers().get("etag"))
                .status())
        .isEqualTo(304);
  }
}
