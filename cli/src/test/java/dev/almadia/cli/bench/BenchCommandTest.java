// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.sun.net.httpserver.HttpServer;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.FakeCluster;
import dev.almadia.cli.testing.FakeMembership;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The commands that measure: what they count, and that they say so. No times: a time is no test.
 */
@Tag("integration")
class BenchCommandTest {
  private FakeCluster cluster;
  private Cli cli;

  @BeforeEach
  void start() throws IOException {
    cluster = new FakeCluster();
    cli = new Cli(cluster);
    cli.run("topics create load --partitions 4").succeeds();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private JsonObject json(String line) {
    return JsonParser.parseString(cli.run(line + " -o json").succeeds().out()).getAsJsonObject();
  }

  private long written() {
    long records = 0;
    for (int partition = 0; partition < 4; partition++) {
      records += cluster.log.end("load", partition);
    }
    return records;
  }

  @Test
  void singleRecordsAreWrittenAndCountedOneByOne() {
    JsonObject told = json("bench produce --topic load --records 500 --single --record-bytes 100");
    assertThat(told.get("records").getAsLong()).isEqualTo(500);
    assertThat(written()).isEqualTo(500);
    assertThat(told.getAsJsonObject("latencyMs").keySet())
        .containsExactly("p50", "p90", "p99", "p99.9", "max");
  }

  @Test
  void whatIsWrittenInTheWarmupIsInNoFigure() {
    JsonObject told = json("bench produce --topic load --batch-bytes 1 --warmup 1h --records 125");
    assertThat(written()).isEqualTo(125);
    assertThat(told.get("records").getAsLong()).isZero();
  }

  @Test
  void aBurstIsDueAtOnce() {
    // The second burst is due when the load ends.
    json("bench produce --topic load --batch-bytes 1 --rate 2 --burst 1000 --duration 500s");
    assertThat(written()).isEqualTo(1000);
    cli.run("bench produce --topic load --burst 10").refuses(ExitCode.USAGE, "needs a --rate");
  }

  @Test
  void aBatchThatExceedsTheRateOfTheWholeRunGetsAHint() {
    String line = "bench produce --topic load --rate 1 --duration 60s --records 100";
    assertThat(cli.run(line).succeeds().err()).contains("use --single");
    assertThat(cli.run(line.replace("--rate 1 ", "--rate 2 ")).succeeds().err())
        .doesNotContain("use --single");
  }

  @Test
  void intervalsHaveFiguresOfTheirOwn() {
    Cli.Run run =
        cli.run(
                "bench produce --topic load --batch-bytes 1 --rate 200 --records 100"
                    + " --interval 200ms -o json")
            .succeeds();
    JsonObject told = JsonParser.parseString(run.out()).getAsJsonObject();
    assertThat(told.getAsJsonArray("intervals")).isNotEmpty();
    assertThat(run.err()).contains("records/s").contains("p99");
  }

  @Test
  void whatIsThereIsReadOnce() {
    json("bench produce --topic load --records 1000 --record-bytes 100 --batch-bytes 1000");
    JsonObject told = json("bench consume --topic load --from start --consumers 3");
    assertThat(told.get("records").getAsLong()).isEqualTo(written());
    assertThat(told.get("consumers").getAsInt()).isEqualTo(3);
    JsonObject half = json("bench consume --topic load --from 100");
    assertThat(half.get("records").getAsLong()).isEqualTo(written() - 400);
  }

  @Test
  void anEmptyTopicHasNothingToReadFromItsStart() {
    cli.run("bench consume --topic load --from start")
        .refuses(ExitCode.PRECONDITION, "there is nothing to read in 'load'");
    cli.run("bench consume --topic load --from yesterday")
        .refuses(ExitCode.USAGE, "--from must be start, end or an offset");
  }

  @Test
  void eachRecordIsFollowedFromItsWriterToItsReader() {
    JsonObject told = json("bench e2e --topic load --rate 200 --duration 500ms");
    assertThat(told.get("records").getAsLong()).isEqualTo(100);
    assertThat(told.get("missing").getAsLong()).isZero();
    assertThat(told.getAsJsonObject("latencyMs").get("p50").getAsDouble()).isPositive();
    assertThat(told.getAsJsonObject("acknowledgementMs").get("p50").getAsDouble()).isPositive();
  }

  @Test
  void theDiskIsMeasuredForBothKindsOfFileAndLeftAsItWas(@TempDir Path directory)
      throws IOException {
    JsonObject told = json("bench disk --duration 50ms --dir " + directory);
    assertThat(told.getAsJsonArray("files")).hasSize(2);
    try (Stream<Path> left = Files.list(directory)) {
      assertThat(left).isEmpty();
    }
    cli.run("bench disk --dir " + directory.resolve("missing"))
        .refuses(ExitCode.USAGE, "there is no directory");
  }

  @Test
  void eachBrokerIsCalledAtItsOwnAddress() throws IOException {
    cluster.membership.brokers.clear();
    cluster.membership.brokers.put(
        1, FakeMembership.broker(1).setEndpoint(cluster.address()).build());
    Cli.Run run;
    try (FakeCluster stopped = new FakeCluster()) {
      stopped.stop();
      cluster.membership.brokers.put(
          2, FakeMembership.broker(2).setEndpoint(stopped.address()).build());
      run = cli.runUntilTimeout("bench network --duration 100ms -o json");
    }
    assertThat(run.exitCode()).isEqualTo(ExitCode.PARTLY_DONE);
    var brokers = JsonParser.parseString(run.out()).getAsJsonObject().getAsJsonArray("brokers");
    assertThat(brokers.get(0).getAsJsonObject().get("callsPerSecond").getAsDouble()).isPositive();
    assertThat(brokers.get(1).getAsJsonObject().has("failure")).isTrue();
    assertThat(run.err()).contains("broker 2");
  }

  @Test
  void processorTimeOfBrokersComesFromTheirMetrics() throws IOException {
    AtomicLong nanos = new AtomicLong();
    HttpServer metrics =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    metrics.createContext(
        "/metrics",
        exchange -> {
          // 50 ms more with each look.
          String text = "other 1\nprocess_cpu_seconds_total " + nanos.addAndGet(50_000_000) / 1e9;
          exchange.sendResponseHeaders(200, 0);
          exchange.getResponseBody().write(text.getBytes(StandardCharsets.UTF_8));
          exchange.close();
        });
    metrics.start();
    try {
      cluster.membership.brokers.put(
          1,
          FakeMembership.broker(1)
              .setHttpEndpoint("127.0.0.1:" + metrics.getAddress().getPort())
              .build());
      JsonObject told = json("bench produce --topic load --records 1000 --batch-bytes 1000");
      JsonObject brokers = told.getAsJsonObject("cpuMsPerMb").getAsJsonObject("brokers");
      assertThat(brokers.keySet()).containsExactly("1");
      // 50 ms for 1000 records of 1 KiB.
      assertThat(brokers.get("1").getAsDouble()).isCloseTo(50 / 1.024, within(0.01));
    } finally {
      metrics.stop(0);
    }
  }
}
