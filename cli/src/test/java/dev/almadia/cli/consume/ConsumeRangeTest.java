// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.FakeCluster;
import dev.almadia.client.ReadRecord;
import dev.almadia.v1.Record;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks the records that each range of {@code consume} selects. */
class ConsumeRangeTest {
  private FakeCluster cluster;
  private Cli cli;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster();
    cli = new Cli(cluster);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private void produceAt(String... times) {
    cli.run("topics create orders --partitions 1").succeeds();
    StringBuilder lines = new StringBuilder();
    for (String time : times) {
      lines.append(
          "{\"value\":\"%s\",\"timestamp\":\"2026-12-20T%s:00Z\"}\n".formatted(time, time));
    }
    cli.input = lines.toString();
    cli.run("produce orders --from-json").succeeds();
  }

  private List<String> consume(String options) {
    return cli.run("consume orders -f %v\\n " + options).succeeds().out().lines().toList();
  }

  private static String hour(String from, String to) {
    return "-O @2026-12-20T%s:00Z:@2026-12-20T%s:00Z".formatted(from, to);
  }

  @Test
  @Tag("integration")
  void aRangeOfTimesHasAllRecordsOfThatTimeInWhateverOrderTheyCame() {
    produceAt("10:00", "11:01", "09:59", "10:07", "23:00", "10:59", "11:00");
    assertThat(consume(hour("10:00", "11:00"))).containsExactly("10:00", "10:07", "10:59");
    assertThat(consume("-O :@2026-12-20T10:00:00Z")).containsExactly("09:59");
    assertThat(consume("-O @2026-12-20T11:00:00Z:now")).containsExactly("11:01", "23:00", "11:00");
    assertThat(consume("-O @2026-12-20T11:00:00Z --until-end"))
        .as("a place in the log, and all behind it")
        .containsExactly("11:01", "09:59", "10:07", "23:00", "10:59", "11:00");
  }

  @Test
  void aSearchIsRefusedByBrokersThatWouldIgnoreIt() {
    produceAt("10:00");
    cli.run("consume orders --search x").refuses(ExitCode.PRECONDITION, "feature 'search'");
  }

  @Test
  void whoKnowsHowLateRecordsComeReadsNoFurther() {
    produceAt("10:00", "11:01", "10:07", "12:30", "10:59");
    assertThat(consume(hour("10:00", "11:00") + " --max-lateness 1h"))
        .containsExactly("10:00", "10:07");
    cli.run("consume orders -O start --max-lateness 1h").refuses(ExitCode.USAGE, "ends at a time");
  }

  @Test
  void theLastTenAreThoseOfTheTopicWhenTenAreWanted() {
    cli.run("topics create orders --partitions 4").succeeds();
    StringBuilder lines = new StringBuilder();
    for (int i = 0; i < 40; i++) {
      lines.append("{\"value\":\"%d\",\"partition\":%d}\n".formatted(i, i % 4));
    }
    cli.input = lines.toString();
    cli.run("produce orders --from-json").succeeds();
    assertThat(consume("-O -3 -n 3")).hasSize(3);
    assertThat(consume("-O -3 --until-end")).as("of each partition").hasSize(12);
    assertThat(consume("-O -3 -n 2 -p 1")).containsExactly("29", "33");
  }

  private static ReadRecord record(int partition, long offset, long appendTimeMs) {
    Record record = Record.newBuilder().setValue(ByteString.copyFromUtf8("x")).build();
    return new ReadRecord(partition, offset, appendTimeMs, record);
  }

  @Test
  void theNewestAreThoseOfAllRecordsSortedByTime() {
    for (int seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      NewestRecords newest = new NewestRecords(random.nextInt(20));
      List<ReadRecord> all = new ArrayList<>();
      Map<Integer, Long> offsets = new HashMap<>();
      Map<Integer, Long> times = new HashMap<>();
      for (int i = 0; i < 60; i++) {
        int partition = random.nextInt(4);
        long time = times.merge(partition, (long) random.nextInt(5), Long::sum);
        ReadRecord record = record(partition, offsets.merge(partition, 1L, Long::sum), time);
        all.add(record);
        newest.add(record);
      }
      List<ReadRecord> kept = newest.inOrder();
      all.sort(
          Comparator.comparingLong(ReadRecord::appendTimeMs)
              .thenComparingInt(ReadRecord::partition)
              .thenComparingLong(ReadRecord::offset));
      assertThat(kept).as("seed " + seed).isEqualTo(all.subList(60 - kept.size(), 60));
      assertThat(newest.bytes()).isEqualTo(kept.size() * 3L);
    }
  }

  @Test
  void aClockThatWentBackDoesNotTurnRecordsRound() {
    NewestRecords newest = new NewestRecords(2);
    Stream.of(record(0, 1, 50), record(0, 2, 10), record(1, 1, 40)).forEach(newest::add);
    assertThat(newest.inOrder()).extracting(ReadRecord::offset).containsExactly(1L, 2L);
  }

  @Test
  void aPartitionThatEndsBeforeTheRangeHasNoRecordsInIt() {
    cli.run("topics create orders --partitions 2").succeeds();
    cli.input = "a\nb\nc\nd\n";
    cli.run("produce orders -p 1").succeeds();
    assertThat(consume("-O 2:99")).containsExactly("c", "d");
    assertThat(consume("-O 2 -n 2")).containsExactly("c", "d");
    cli.run("consume orders -O 5:99").refuses(ExitCode.PRECONDITION, "OFFSET_OUT_OF_RANGE");
  }

  @Test
  void aReadThatEndsAndNamesNoStartBeginsAtTheStart() {
    produceAt("10:00");
    Cli.Run run = cli.run("consume orders --until-end").succeeds();
    assertThat(run.out()).isNotEmpty().isEqualTo(cli.run("consume orders -O start:end").out());
  }

  @Test
  void theHintAboutNewRecordsFollowsTheRecordsThatExist() {
    produceAt("10:00", "11:00");
    ByteArrayOutputStream screen = new ByteArrayOutputStream();
    PrintStream out =
        new PrintStream(new BufferedOutputStream(screen), false, StandardCharsets.UTF_8);
    PrintStream err = new PrintStream(screen, true, StandardCharsets.UTF_8);
    Console console =
        new Console(InputStream.nullInputStream(), out, err, Map.of(), false, true, true);
    String line = "consume orders --offset start -n 2 -f %v\\n --server " + cluster.address();

    assertThat(Cli.call(console, line.split(" "))).isZero();

    assertThat(screen.toString(StandardCharsets.UTF_8))
        .startsWith("10:00\n11:00\nalmadia: waiting for new records");
  }
}
