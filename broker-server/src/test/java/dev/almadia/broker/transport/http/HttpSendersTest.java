// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.transport.http.RawHttp.Response;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

/** What webhooks, log shippers and CloudEvents libraries send. */
@Tag("integration")
class HttpSendersTest {
  private static final String LINES = "content-type: application/x-ndjson";

  private static TestCluster cluster;
  private String records;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster = new TestCluster(folder, 1).startAll();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @BeforeEach
  void createTopic(TestInfo test) {
    String topic = test.getTestMethod().orElseThrow().getName();
    cluster.createTopic(topic, 1);
    records = " /v1/topics/" + topic + "/records";
  }

  private Response post(String query, ByteString body, String... headers) throws IOException {
    return RawHttp.call(cluster.broker(1).httpPort(), "POST" + records + query, body, headers);
  }

  private Response post(String query, String body, String... headers) throws IOException {
    return post(query, ByteString.copyFromUtf8(body), headers);
  }

  private List<String> stored() throws IOException {
    List<String> lines =
        RawHttp.call(cluster.broker(1).httpPort(), "GET" + records + "?_=1", ByteString.EMPTY)
            .lines();
    return lines.subList(0, lines.size() - 1);
  }

  @Test
  void aBinaryCloudEventKeepsItsAttributes() throws Exception {
    Response sent =
        post(
            "?keep-header=X-GitHub-Event",
            "{}",
            RawHttp.JSON,
            "ce-type: paid",
            "CE-Source: /caf%C3%A9",
            "x-github-event: push",
            "x-other: no");

    assertThat(sent.status()).isEqualTo(200);
    assertThat(stored().get(0))
        .containsSubsequence(
            "content-type",
            "application/json",
            "ce_type",
            "paid",
            "ce_source",
            "/café",
            "x-github-event",
            "push")
        .doesNotContain("x-other");
  }

  @Test
  void whatIsNotUnderstoodStoresNothing() throws Exception {
    assertThat(post("?keep-header=authorization", "a").status()).isEqualTo(400);
    assertThat(post("?format=csv", "a").status()).isEqualTo(400);
    assertThat(post("?partiton=0", "a").status()).isEqualTo(400);
    assertThat(post("", "a", "content-encoding: br").status()).isEqualTo(415);
    assertThat(post("", "a", "content-encoding: deflate").status()).isEqualTo(400);

    assertThat(stored()).isEmpty();
  }

  @Test
  void aShippersLinesAreValuesAndTheRefusalSaysSo() throws Exception {
    String lines = "\uFEFF{\"level\":\"info\"}\r\n\nplain text";

    assertThat(post("", lines, LINES).text()).contains("MALFORMED_RECORDS", "format", "values");
    assertThat(post("?format=values&_=1", lines, LINES).status()).isEqualTo(200);

    assertThat(stored())
        .map(line -> JsonParser.parseString(line).getAsJsonObject().get("value").getAsString())
        .containsExactly("{\"level\":\"info\"}", "plain text");
  }

  @Test
  void aLineThatIsNotTextIsStoredAsItIs() throws Exception {
    ByteString lines = ByteString.copyFrom("tea\ncafé\n", StandardCharsets.ISO_8859_1);

    assertThat(post("?format=values", lines).status()).isEqualTo(200);

    assertThat(stored()).hasSize(2).last().asString().contains("Y2Fm6Q==");
  }

  @Test
  void aCompressedBodyWithoutItsHeaderIsRefused() throws Exception {
    ByteString.Output packed = ByteString.newOutput();
    try (var gzip = new GZIPOutputStream(packed)) {
      gzip.write("tea\n".getBytes(StandardCharsets.UTF_8));
    }

    assertThat(post("?format=values", packed.toByteString()).text()).contains("it is not text");
    assertThat(stored()).isEmpty();
  }

  @Test
  void linesInUtf16AreStoredAsUtf8() throws Exception {
    ByteString lines = ByteString.copyFrom("\uFEFFcafé\r\ntea\r\n", StandardCharsets.UTF_16LE);

    assertThat(post("?format=values", lines).status()).isEqualTo(200);

    assertThat(stored())
        .map(line -> JsonParser.parseString(line).getAsJsonObject().get("value").getAsString())
        .containsExactly("café", "tea");
  }

  @Test
  void deflateWorksWithAndWithoutItsHeader() throws Exception {
    for (boolean isRaw : List.of(false, true)) {
      ByteString.Output body = ByteString.newOutput();
      try (var out = new DeflaterOutputStream(body, new Deflater(Deflater.BEST_SPEED, isRaw))) {
        out.write("hello".getBytes(StandardCharsets.UTF_8));
      }
      assertThat(post("", body.toByteString(), "content-encoding: deflate").status())
          .isEqualTo(200);
    }

    assertThat(stored()).hasSize(2).allMatch(line -> line.contains("hello"));
  }

  @Test
  void aBodyAboveTheBatchLimitIsSplitInOrder() throws Exception {
    Response sent = post("?format=values", ("x".repeat(10_000) + "\n").repeat(600));

    assertThat(sent.status()).isEqualTo(200);
    assertThat(sent.json().getAsJsonArray("records"))
        .map(one -> one.getAsJsonObject().get("offset").getAsInt())
        .isEqualTo(IntStream.range(0, 600).boxed().toList());
  }

  @Test
  void aRecordThatCanNeverFitGetsA4xxAndStoresNothing() throws Exception {
    assertThat(post("?format=values", "small\n" + "x".repeat(2 << 20)).status())
        .isBetween(400, 499);

    assertThat(stored()).isEmpty();
  }
}
