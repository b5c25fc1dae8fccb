// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import static dev.almadia.cli.testing.Hang.HANG;
import static dev.almadia.cli.testing.Hang.HANG_SECONDS;
import static dev.almadia.cli.testing.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.RealCluster;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.PreparedBatch;
import dev.almadia.client.ProducerOptions;
import dev.almadia.client.Stretch;
import dev.almadia.client.Subscription;
import dev.almadia.v1.Codec;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.Position;
import dev.almadia.v1.Record;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compression as users meet it: the command and the client against three real brokers. */
@Tag("integration")
class CompressedTopicTest {
  @RegisterExtension static final RealCluster CLUSTER = new RealCluster();

  @ParameterizedTest
  @CsvSource({"gzip, lz4", "lz4, zstd", "zstd, gzip"})
  void aTopicThatDemandsACodecTakesItAndIsReadByEverybody(String codec, String other) {
    String topic = "only-" + codec;
    String lines = String.join("\n", IntStream.range(0, 5_000).mapToObj(i -> "line " + i).toList());

    assertThat(
            run(
                    "",
                    "topics",
                    "create",
                    topic,
                    "--partitions",
                    "3",
                    "--config",
                    "compression=" + codec)
                .exitCode())
        .isZero();
    Cli.Run plain = run("x", "produce", topic);
    Cli.Run wrong = run("x", "produce", topic, "--compression", other);
    Cli.Run right = run(lines, "produce", topic, "-p", "1", "--compression", codec);
    Cli.Run routed =
        run("a:1\nb:2\nc:3\nd:4", "produce", topic, "--key-separator", ":", "--compression", codec);
    Cli.Run read = run("", "consume", topic, "-p", "1", "-O", "start:5000", "-f", "%v\\n");
    Cli.Run all = run("", "consume", topic, "-O", "start", "--until-end", "-f", "%k%v\\n");

    assertThat(plain.err()).contains("takes batches with " + codec + " only", "CODEC_NOT_ALLOWED");
    assertThat(plain.exitCode()).isNotZero();
    assertThat(wrong.err()).contains("compressed with " + other);
    assertThat(right.exitCode()).as(right.err()).isZero();
    assertThat(routed.exitCode()).as(routed.err()).isZero();
    assertThat(read.out()).isEqualTo(lines + "\n");
    assertThat(all.out().lines()).hasSize(5_004).contains("a1", "b2", "c3", "d4");
    assertThat(run("", "topics", "describe", topic).out()).containsPattern("compression *" + codec);
    assertThat(run("", "partitions", "verify", topic, "-p", "1").exitCode()).isZero();
    assertThat(run("", "topics", "alter", topic, "--config", "compression=any").exitCode())
        .isZero();
    // The leader hears of it a moment later.
    await().until(() -> run("x", "produce", topic).exitCode() == ExitCode.OK);
  }

  @Test
  void wrongNamesAreOneLine() {
    run("x", "produce", "t", "--compression", "snappy")
        .refuses(ExitCode.USAGE, "'gzip', 'lz4' or 'zstd'", "snappy");
    run("", "topics", "create", "t", "--config", "compression=brotli")
        .refuses(ExitCode.USAGE, "'any', 'none', 'gzip', 'lz4' or 'zstd'", "brotli");
  }

  @Test
  void clientsMixCodecsInOnePartitionAndReadStretchesOfIt() throws Exception {
    assertThat(run("", "topics", "create", "mixed").exitCode()).isZero();
    List<Codec> codecs =
        List.of(Codec.CODEC_ZSTD, Codec.CODEC_UNSPECIFIED, Codec.CODEC_GZIP, Codec.CODEC_LZ4);
    List<String> sent = new ArrayList<>();
    try (AlmadiaClient client = CLUSTER.connect(CLUSTER.servers())) {
      for (Codec codec : codecs) {
        ProducerOptions options =
            ProducerOptions.defaults().withBatchBytes(10_000).withCompression(codec);
        try (var producer = client.producer("mixed", options)) {
          for (int i = 0; i < 2_000; i++) {
            String value = codec + " " + i;
            sent.add(value);
            var unused = producer.send(record(value), 0);
          }
          assertThat(producer.flush(HANG)).isTrue();
          sent.add("made");
          var acknowledged =
              producer
                  .sendBatch(PreparedBatch.of(List.of(record("made")), codec), 0)
                  .get(HANG_SECONDS, TimeUnit.SECONDS);
          assertThat(acknowledged.getResults(0).getFirstOffset()).isEqualTo(sent.size() - 1);
        }
      }
      for (int from : new int[] {0, 1, 1_234, 2_001, 5_555, 8_003}) {
        int to = Math.min(sent.size(), from + 1_700);
        List<String> read = new ArrayList<>();
        for (long at = from; at < to; ) {
          var fetched =
              client
                  .reader()
                  .fetch(
                      FetchRequest.newBuilder()
                          .setTopic("mixed")
                          .setPosition(Position.newBuilder().setOffset(at))
                          .setMaxRecords((int) (to - at))
                          .build());
          fetched.records().forEach(each -> read.add(each.record().getValue().toStringUtf8()));
          at = fetched.nextOffset();
        }
        assertThat(read).isEqualTo(sent.subList(from, to));
        assertThat(subscribed(client, from, to)).isEqualTo(sent.subList(from, to));
      }
    }
  }

  private static List<String> subscribed(AlmadiaClient client, long from, long to) {
    List<String> read = new ArrayList<>();
    try (var subscription = client.subscribe("mixed", List.of(new Stretch(0, from, to)))) {
      while (!subscription.isDone()) {
        Subscription.Chunk chunk = subscription.poll(HANG);
        if (chunk != null) {
          chunk.records().forEach(each -> read.add(each.record().getValue().toStringUtf8()));
        }
      }
    }
    return read;
  }

  private static Record record(String value) {
    return Record.newBuilder().setValue(ByteString.copyFromUtf8(value)).build();
  }

  private static Cli.Run run(String input, String... args) {
    return CLUSTER.run(input, args);
  }
}
