// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.mirrors;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Hang;
import dev.almadia.client.PreparedBatch;
import dev.almadia.client.QueueClient;
import dev.almadia.v1.PromoteTopicsRequest;
import dev.almadia.v1.Record;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One real broker mirrors another. Each test has its own topic and mirror. */
@Order(1)
@Tag("integration")
class MirrorsCommandTest {
  /** Above any int. */
  private static final long SKIP = 5_000_000_000L;

  private static Site source;
  private static Site target;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    source = new Site(folder.resolve("source"));
    target = new Site(folder.resolve("target"));
  }

  @AfterAll
  static void stop() {
    target.close();
    source.close();
  }

  private static void mirrorTwoRecords(String topic) {
    source.out("topics create " + topic + " --partitions 1");
    source.write(topic, "k:a", "k:b");
    target.mirror(topic, source);
  }

  @Test
  void aTopicMovesWithItsGroupAndGoesBack() {
    mirrorTwoRecords("orders");
    source.read("orders --group billing --from start");
    source.write("orders", "k:c");
    source.out("topics alter orders --config retention.time=30d");

    assertThat(target.out("mirrors promote orders --all --wait-at-most 2m"))
        .contains("'orders' is writable", "1 group");
    target.write("orders", "k:d");

    assertThat(target.read("orders --group billing")).containsExactly("2=c", "3=d");
    assertThat(target.out("topics describe orders")).contains("30d", "orders (promoted)");
    assertThat(target.out("mirrors verify orders")).containsPattern("orders +3 +equal");

    String back = "mirrors copy-back orders orders --to ";
    target.run(back + target.kafka).refuses(ExitCode.UNAVAILABLE, "another cluster");
    target.out(back + source.kafka);
    target.write("orders", "k:e");
    target.out(back + source.kafka);
    assertThat(source.read("orders --group billing")).containsExactly("4=e");

    source.write("orders", "k:stray");
    target.write("orders", "k:f", "k:g");
    target.run(back + source.kafka).refuses(ExitCode.PRECONDITION, "other records on Kafka");
    Hang.await()
        .until(() ->
            target.run("doctor -o json").out().contains("taken the offsets 3:6 of partition 0"));
  }

  @Test
  void producersThatMoveDuringThePromotionLoseNothing() throws Exception {
    mirrorTwoRecords("moving");
    // Neither a taken name, a misspelt one nor a group that has moved holds the topic back.
    List.of(source, target).forEach(site -> site.out("topics create taken --partitions 1"));
    target.out("mirrors alter moving --topics moving,taken,misspelt");
    List.of(target, source).forEach(site -> site.read("moving --group early --from start"));
    var promotion =
        new FutureTask<>(() -> target.run("mirrors promote moving --all --wait-at-most 2m"));
    new Thread(promotion).start();
    Hang.await().until(() -> target.out("mirrors describe moving moving").contains("promot"));

    List<String> values = IntStream.range(0, 50).mapToObj(number -> "kafka-" + number).toList();
    try (var producer =
        new KafkaProducer<>(
            Map.<String, Object>of("bootstrap.servers", target.kafka, "batch.size", 100),
            new StringSerializer(),
            new StringSerializer())) {
      values.forEach(value -> producer.send(new ProducerRecord<>("moving", value)));
      target.write("moving", "k:grpc");
    }

    assertThat(promotion.get().exitCode()).isEqualTo(ExitCode.PARTLY_DONE);
    assertThat(promotion.get().out())
        .contains("'moving' is writable", "taken: NAME_TAKEN", "misspelt: NO_TOPICS")
        .doesNotContain("GROUPS_NOT_COPIED");
    assertThat(target.read("moving --offset start"))
        .map(line -> line.split("=")[1])
        .startsWith("a", "b")
        .containsSubsequence(values)
        .contains("grpc")
        .hasSize(53);
  }

  @Test
  void aPromotionGivesUpOnAnOpenTransactionAndMovedProducersKeepTheirRecords() throws Exception {
    mirrorTwoRecords("undecided");
    try (var transaction = source.client.transaction();
        var producer =
            new KafkaProducer<>(
                Map.<String, Object>of("bootstrap.servers", target.kafka),
                new StringSerializer(),
                new StringSerializer())) {
      transaction.sendBatch("undecided", PreparedBatch.of(List.of(Record.getDefaultInstance())), 0);
      Hang.await().until(() -> source.out("transactions list -o json").contains("undecided"));
      target
          .run("mirrors promote undecided --all --wait-at-most 6s")
          .refuses(ExitCode.UNAVAILABLE, "has staged records");

      var held = producer.send(new ProducerRecord<>("undecided", "held"));
      Hang.await()
          .until(() ->
              held.isDone()
                  || producer.metrics().values().stream()
                      .anyMatch(one ->
                          one.metricName().name().equals("record-retry-total")
                              && (double) one.metricValue() > 0));
      target.out("mirrors promote undecided --all --force --yes");
      assertThat(held.get().offset()).isEqualTo(2);
    }
  }

  @Test
  void aMirroredTopicRefusesWhatWouldPartItFromItsSource() {
    mirrorTwoRecords("fixed");

    assertThat(target.run("produce fixed", "x\n").err()).contains("TOPIC_MIRRORED");
    for (String line :
        List.of(
            "topics alter fixed --partitions 2 --yes",
            "topics alter fixed --config retention.time=30d",
            "topics alter fixed --config dedup.window=1m",
            "topics trim fixed/0 --before-offset 1 --yes",
            "mirrors delete fixed")) {
      assertThat(target.run(line))
          .as(line)
          .matches(run ->
              run.exitCode() == ExitCode.PRECONDITION && run.err().contains("TOPIC_MIRRORED"));
    }

    target.out("topics alter fixed --config durability=buffered");

    target.out("mirrors delete fixed --delete-topics --yes");
    target.run("topics describe fixed").refuses(ExitCode.NOT_FOUND, "fixed");
  }

  @Test
  void settingsFollowButCopiedRecordsAreNotChecked() {
    source.out(
        "topics create held --partitions 1 --label team=billing --label kafka.cleanup.policy=compact --config dedup.window=1m");
    source.write("held", "k:unchecked");
    source.out(
        "topics alter held --yes --config schema.value=id --config retention.group=billing --config retention.group.max.bytes=1GiB");

    target.mirror("held", source);

    var original = source.client.admin().getTopic("held");
    var copy = target.client.admin().getTopic("held");
    assertThat(copy.getConfig().toBuilder().clearMirroredFrom().build())
        .isEqualTo(original.getConfig());
    assertThat(copy.getLabelsMap()).isEqualTo(original.getLabelsMap());
    assertThat(target.read("held --offset start")).containsExactly("0=unchecked");
  }

  @Test
  void aCopyThatMayLackTombstonesIsCompleteOnceItIsVerified() {
    adoptAfterCompaction("doubt", "{\"key\": \"c\", \"value\": \"gone\"}");
    assertThat(target.out("mirrors verify doubt")).doesNotContain("TOMBSTONES_AT_RISK");
    target.catchUp("doubt");
  }

  @Test
  void aCopyThatKeepsADeletedKeyIsNotPromotedAsPlanned() {
    adoptAfterCompaction("undead", "{\"key\": \"a\", \"value\": null}");
    assertThat(target.run("mirrors verify undead").out()).contains("DIFFERENT");

    var request = PromoteTopicsRequest.newBuilder().setMirror("undead").setAll(true).build();
    assertThatThrownBy(() -> target.client.mirrors().promote(request))
        .hasMessageContaining("mirrors verify");
  }

  /** The source takes a record at offset 2, and removes it while no mirror follows. */
  private static void adoptAfterCompaction(String topic, String removed) {
    source.out(
        "topics create "
            + topic
            + " --partitions 1 --config compaction=on --config compaction.min.age=0s --config compaction.deletes=0s");
    source.write(topic, "a:1", "b:1");
    target.mirror(topic, source);
    target.out("mirrors promote " + topic + " --all --force --yes");
    target.out("mirrors delete " + topic);
    source.run("produce " + topic + " --from-json", removed + "\n").succeeds();
    source.write(topic, "c:1");
    Hang.await()
        .until(() -> {
          source.out("partitions compact " + topic);
          return source.read(topic + " --offset start").stream()
              .noneMatch(one -> one.startsWith("2="));
        });
    target.out(
        "mirrors create " + topic + " --adopt --topics " + topic + " --from " + source.kafka);
    Hang.await()
        .until(
            () -> target.out("mirrors describe " + topic),
            described ->
                described.contains("until you act") && described.contains("mirrors verify"));
  }

  @Test
  void aLogThatEndsInSkippedOffsetsIsAdopted() {
    mirrorTwoRecords("idle");
    target.out("mirrors promote idle --all --force --skip 100 --yes");
    target.out("mirrors delete idle");
    source.out("mirrors create idle --adopt --topics idle --from " + target.kafka);
    source.catchUp("idle");
    source.out("mirrors promote idle --all --force --yes");
    source.write("idle", "k:c");

    assertThat(target.out("mirrors create idle --adopt --topics idle --from " + source.kafka))
        .doesNotContain("skipped");
    target.catchUp("idle");
    assertThat(target.read("idle --offset start")).containsExactly("0=a", "1=b", "102=c");
  }

  @Test
  void anApplicationGoesBackWholeOrKeepsItsOffsets() {
    List<String> topics = List.of("app-in", "app-state");
    topics.forEach(topic -> source.out("topics create " + topic + " --partitions 1"));
    target.out("mirrors create app --topics app-* --from " + source.kafka);
    assertThat(target.out("mirrors promote app app-in --force --yes -o json"))
        .contains("stored again", "a transaction incomplete");
    target.out("mirrors promote app app-state --force --skip 1 --yes");
    for (String topic : topics) {
      target.write(topic, "k:new");
      target.read(topic + " --group app --from start");
    }

    String back = "mirrors copy-back app --to " + source.kafka + " app-in";
    target.run(back + " app-state").refuses(ExitCode.PRECONDITION, "app-state/0");
    assertThat(source.read("app-in --offset start")).isEmpty();

    assertThat(target.run(back).succeeds().err()).contains("also reads app-state");
    assertThat(source.read("app-in --group app --from start")).containsExactly("0=new");
  }

  @Test
  void aDryRunNamesWhatWouldBeSkippedAndChangesNothing() {
    source.out("topics create dry-new --partitions 3");
    List.of(source, target).forEach(site -> site.out("topics create dry-taken --partitions 1"));
    source.out("queues create dry-jobs --topic dry-new");

    assertThat(
            target.out("mirrors create dry --dry-run --topics dry-*,typo --from " + source.kafka))
        .containsPattern("dry-new +following +3")
        .contains("dry-taken: NAME_TAKEN", "NO_TOPICS: 'typo'", "mirrors copy-access")
        .doesNotContain("are not mirrored: dry-jobs");
    target.run("mirrors describe dry").refuses(ExitCode.NOT_FOUND, "MIRROR_NOT_FOUND");
    target.run("topics describe dry-new").refuses(ExitCode.NOT_FOUND, "dry-new");
    target
        .run("mirrors create loop --from " + target.kafka)
        .refuses(ExitCode.USAGE, "this cluster itself");
  }

  @Test
  void anAdoptionNamesTheRecordsThatOnlyThisSideHas() {
    mirrorTwoRecords("forked");
    assertThat(target.run("mirrors promote forked forked --force --yes").succeeds().err())
        .contains("a resend across the move is stored again");
    source.write("forked", "k:c", "k:d");
    target.write("forked", "k:x", "k:y", "k:z");

    assertThat(source.out("mirrors create forked --adopt --topics forked --from " + target.kafka))
        .contains("NOT_ADOPTED", "records 2:4");
    assertThat(source.run("mirrors describe forked --until-caught-up").exitCode())
        .isEqualTo(ExitCode.UNAVAILABLE);
    assertThat(source.run("mirrors verify forked").exitCode()).isEqualTo(ExitCode.PROVES_NOTHING);
    Hang.await().until(() -> source.run("doctor -o json").out().contains("has not begun"));
    source.write("forked", "k:e");
    assertThat(source.read("forked --offset 3")).containsExactly("3=d", "4=e");

    source.out("topics alter forked --config tiering=on");
    source.out("queues create forked-jobs --topic forked");
    source.run("mirrors alter forked --copy-anew forked").refuses(ExitCode.USAGE, "--yes");
    source.out("mirrors alter forked --copy-anew forked --yes");
    source.catchUp("forked");
    assertThat(source.read("forked --offset 1")).containsExactly("1=b", "2=x", "3=y", "4=z");
    assertThat(source.out("topics describe forked -o json")).contains("TIERING_ON");
    assertThat(source.out("queues describe forked-jobs -o json")).contains("\"forked\"");
  }

  @Test
  void aTopicNeverFollowsItsOwnCopy() {
    mirrorTwoRecords("ring");
    assertThat(source.out("mirrors create ring --adopt --topics ring --from " + target.kafka))
        .contains("NOT_ADOPTED", "circle");
    source.run("mirrors alter ring --copy-anew ring --yes").refuses(ExitCode.USAGE, "circle");
    source.write("ring", "k:c");
  }

  @Test
  void skippedOffsetsDoNotCountForRetention() {
    source.out("topics create few --partitions 1 --config retention.records=3");
    // Retention removes whole batches, so these two must share one.
    source.run("produce few --key-separator : --atomic", "k:a\nk:b\n").succeeds();
    target.mirror("few", source);
    assertThat(target.run("mirrors promote few --all --force --skip 100 --yes").succeeds().err())
        .contains("few: retention.records");
    target.write("few", "k:c");
    // Without --yes, a limit that would remove records is refused.
    target.out("topics alter few --config retention.records=2");
    assertThat(target.read("few --offset start")).containsExactly("0=a", "1=b", "102=c");

    target.write("few", "k:d");
    Hang.await()
        .until(() -> target.client.admin().getPartition("few", 0).getLogStartOffset() == 102);
  }

  @Test
  void aReadToTheEndSaysThatAnOpenTransactionHoldsRecordsBack() {
    source.out("topics create late --partitions 1");
    try (var producer =
        new KafkaProducer<>(
            Map.<String, Object>of("bootstrap.servers", source.kafka, "transactional.id", "late"),
            new StringSerializer(),
            new StringSerializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("late", "open"));
      producer.flush();
      assertThat(source.run("consume late --search open").succeeds().err()).contains("held back");
      producer.abortTransaction();
    }
  }

  /**
   * The topic gets gaps inside a batch, an aborted transaction and a huge gap, and is then adopted.
   */
  @Test
  void everyReaderPassesGapsInTheLogInSegmentsAndAfterARestore() {
    source.out(
        "topics create gaps --partitions 1 --config compaction=on --config compaction.min.age=0s");
    try (var producer =
        new KafkaProducer<>(
            Map.<String, Object>of(
                "bootstrap.servers", source.kafka, "transactional.id", "gaps", "linger.ms", 60_000),
            new StringSerializer(),
            new StringSerializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      for (int offset = 0; offset < 5; offset++) {
        producer.send(
            new ProducerRecord<>(
                "gaps", 0, 1_000L * (offset + 1), offset == 1 ? "once" : "often", "v" + offset));
      }
      producer.commitTransaction();
      source.out("partitions compact gaps");
      source.out("topics alter gaps --config compaction.min.age=1d");
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("gaps", "often", "aborted"));
      producer.flush();
      producer.abortTransaction();
    }
    target.mirror("gaps", source);
    assertThat(target.out("mirrors verify gaps")).containsPattern("gaps +2 +equal");
    assertThat(target.out("mirrors promote gaps gaps --force --yes --skip " + SKIP))
        .contains("Writes go on at " + (SKIP + 8));
    target.write("gaps", "last:own");
    assertReadersAgree(target, "gaps", "in-log");

    source.out("mirrors create gaps --adopt --topics gaps --from " + target.kafka);
    source.catchUp("gaps");
    source.out(
        "topics alter gaps --config tiering=on --config tiering.lag=1s --config local.retention.time=1ms");
    String restore = "topics create restored --restore-from gaps";
    // Two markers, the aborted record and the filler count too.
    Hang.await()
        .untilAsserted(() ->
            assertThat(source.run(restore + " --dry-run -o json").out())
                .containsPattern("\"records\": ?\"?7\\b"));
    Hang.await()
        .until(
            () -> source.client.admin().getPartition("gaps", 0),
            one -> one.getUploadedBytes() > 0 && one.getUploadedLocalBytes() == 0);
    assertReadersAgree(source, "gaps", "in-segments");

    source.out(restore);
    assertReadersAgree(source, "restored", "in-restore");
    source.write("restored", "last:writable");
  }

  private static void assertReadersAgree(Site site, String topic, String queue) {
    List<String> all = List.of("1=v1", "4=v4", (SKIP + 8) + "=own");
    assertThat(site.read(topic + " --offset start")).isEqualTo(all);
    assertThat(site.read(topic + " --offset 2:4")).isEmpty();
    assertThat(site.read(topic + " --offset 1000")).isEqualTo(all.subList(2, 3));
    assertThat(site.read(topic + " --offset @1970-01-01T00:00:03Z")).isEqualTo(all.subList(1, 3));
    assertThat(site.client.reader().latest(topic, "often").orElseThrow().valueText())
        .isEqualTo("v4");
    assertThat(readWithKafka(site, topic)).isEqualTo(all);

    site.out("queues create " + queue + " --topic " + topic + " --from start");
    QueueClient jobs = site.client.queue(queue, topic);
    List<Long> leased = new ArrayList<>();
    Hang.await()
        .until(() -> {
          for (var job : jobs.receive(10, Duration.ofSeconds(1)).getRecordsList()) {
            leased.add(job.getOffset());
            jobs.accept(job.getLease());
          }
          return leased.contains(SKIP + 8);
        });
    assertThat(leased).containsExactly(1L, 4L, SKIP + 8);
    site.out("queues delete " + queue + " --yes");
  }

  private static List<String> readWithKafka(Site site, String topic) {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers",
            site.kafka,
            "isolation.level",
            "read_committed",
            "auto.offset.reset",
            "earliest",
            "fetch.max.wait.ms",
            20);
    TopicPartition partition = new TopicPartition(topic, 0);
    List<String> read = new ArrayList<>();
    try (var consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(partition));
      Hang.await()
          .until(() -> {
            consumer
                .poll(Duration.ofMillis(100))
                .forEach(one -> read.add(one.offset() + "=" + one.value()));
            return consumer.position(partition) == SKIP + 9;
          });
    }
    return read;
  }
}
