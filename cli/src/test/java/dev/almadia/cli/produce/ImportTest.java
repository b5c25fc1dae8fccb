// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import static dev.almadia.cli.testing.Hang.HANG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.RealCluster;
import dev.almadia.codec.text.RecordJson;
import dev.almadia.codec.text.RecordWriter;
import dev.almadia.v1.DecodedRecord;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Loads files into real brokers: whole or not at all, once, and unchanged. */
@Tag("integration")
class ImportTest {
  @RegisterExtension static final RealCluster CLUSTER = new RealCluster();

  private static final List<String> TEXTS =
      List.of(
          "",
          "null",
          "9007199254740993",
          "{\"id\": 18446744073709551615, \"a\":4.10}",
          "1e400",
          "a\r\nb\0",
          "'=1",
          "Zoë 😀");

  @TempDir private Path folder;

  @Test
  void aFileWithOneBadRecordStoresNothing() throws IOException {
    run("topics create strict --partitions 2 --config compaction=on --config dedup.window=off")
        .succeeds();
    String good = "{\"key\":\"a\",\"value\":\"b\"}\n".repeat(5_000);
    String[][] cases = {
      {"{\"key\":", "the input ends within it"},
      {"{\"value\":\"b\"}", "--key-column (KEY_REQUIRED)"},
      {"{\"key\":\"a\",\"partition\":2}", "PARTITION_NOT_FOUND"},
      {"{\"key\":\"a\",\"recordId\":\"x\"}", "RECORD_IDS_OFF"},
      {"{\"key\":\"a\",\"recordId\":\"" + "x".repeat(129) + "\"}", "RECORD_ID_TOO_LONG"},
      {"{\"key\":\"" + "x".repeat(1 << 20) + "\"}", "RECORD_TOO_LARGE"}
    };
    for (String[] bad : cases) {
      Cli.Run refused = run("produce strict --from-json --file " + write(good + bad[0]));
      assertThat(refused.exitCode()).isEqualTo(ExitCode.FAILED);
      assertThat(refused.err()).contains("line 5001", bad[1], "nothing was sent");
    }
    assertThat(read("strict", "%v")).isEmpty();
  }

  @Test
  void aDryRunCreatesAndStoresNothing() throws IOException {
    run("topics create dry").succeeds();
    Path acks = folder.resolve("acks");
    Cli.Run checked =
        run("produce dry --dry-run --idempotent me --acks " + acks + " --file " + write("a\nb\n"));

    assertThat(checked.succeeds().err()).contains("2 records checked");
    assertThat(acks).doesNotExist();
    assertThat(read("dry", "%v")).isEmpty();
    assertThat(run("producers list dry -o jsonl").succeeds().out()).isEmpty();
  }

  @Test
  void aFileCanBeLoadedTwiceAndSpreadsAndLeavesNoName() throws IOException {
    run("topics create twice --partitions 3").succeeds();
    Path file = write(numbers(1_000));
    run("produce twice --batch-bytes 1KiB --file " + file).succeeds();
    run("produce twice --batch-bytes 1KiB --file " + file).succeeds();

    assertThat(read("twice", "%p")).hasSize(2_000).contains("0", "1", "2");
    assertThat(run("producers list twice -o jsonl").succeeds().out()).isEmpty();
  }

  @Test
  void aSmallFileWithoutKeysKeepsItsOrder() throws IOException {
    run("topics create small --partitions 3").succeeds();
    run("produce small --file " + write(numbers(150))).succeeds();

    assertThat(read("small", "%v")).isEqualTo(numbers(150).lines().toList());
  }

  @Test
  void aRecordThatBreaksTheTopicsSchemaFailsAlone() throws IOException {
    Path schema = Files.writeString(folder.resolve("number.json"), "{\"type\":\"integer\"}");
    run("schemas register typed-value " + schema + " --type json").succeeds();
    run("topics create typed --partitions 3 --set schema.value=plain").succeeds();
    Path file = write("\"text\"\n" + numbers(1_000));

    assertThat(run("produce typed --batch-bytes 1KiB --file " + file).exitCode())
        .isEqualTo(ExitCode.PARTLY_DONE);
    assertThat(read("typed", "%v")).hasSize(1_000);
  }

  @Test
  void aFileThatChangesAfterItsCheckFailsItsSecondPass() throws IOException {
    try (InputBytes bytes = InputBytes.open(write("checked"), null)) {
      bytes.readAllBytes();
      bytes.rewind();
      write("replaced");

      assertThatThrownBy(bytes::readAllBytes).hasMessageContaining("has changed");
    }
  }

  @Test
  void theCommandOfTheMessageFinishesAnImportOnce() throws Exception {
    run("topics create broken --partitions 3").succeeds();
    Path file = write(numbers(1_000));
    String options = interrupt("broken", "--file " + file);

    run("produce broken" + options).refuses(ExitCode.PRECONDITION, "is not the file");
    write("new first line\n" + numbers(1_000));
    run("produce broken --file " + file + options)
        .refuses(ExitCode.PRECONDITION, "is not the file");
    write(numbers(1_000));
    assertThat(run("produce broken --file " + file + options).succeeds().err()).contains("skipped");
    run("produce broken --file " + file + options).refuses(ExitCode.PRECONDITION, "has finished");
    assertThat(read("broken", "%v")).hasSize(1_000).doesNotHaveDuplicates();
  }

  @Test
  void aResumeRefusesOptionsThatMakeOtherRecords() throws Exception {
    run("topics create options --partitions 3").succeeds();
    String file = "--file " + write(numbers(1_000).replace("\n", ":v\n") + ":v");
    String resume =
        interrupt("options", file + " --key-separator : --acks " + folder.resolve("acks"));

    for (String other :
        List.of("", " --key-separator : -p 1", " --key-separator : --from-line 9")) {
      run("produce options " + file + other + resume)
          .refuses(ExitCode.PRECONDITION, "other options");
    }
    run("produce options " + file + " --key-separator : --acks " + folder.resolve("acks") + resume)
        .succeeds();
    assertThat(read("options", "%k")).hasSize(1_000).doesNotHaveDuplicates();
    assertThat(Files.readAllLines(folder.resolve("acks"))).hasSize(1_000);
  }

  @Test
  void anExportResumesAfterPartitionsWereAdded() throws Exception {
    run("topics create widened --partitions 3").succeeds();
    String line = "{\"offset\":0,\"partitions\":3,\"partition\":%d,\"key\":%s,\"value\":\"%d\"}\n";
    String export =
        IntStream.range(0, 1_000)
            .mapToObj(i -> line.formatted(i % 3, i % 5 == 0 ? "null" : i, i))
            .collect(Collectors.joining());
    String options = "--from-json --file " + write(export);
    String resume = interrupt("widened", options);
    run("topics alter widened --partitions 5 --yes").succeeds();

    assertThat(run("produce widened " + options + resume).succeeds().err())
        .doesNotContain("--keep-partitions");
    assertThat(read("widened", "%p:%v"))
        .containsExactlyInAnyOrderElementsOf(
            IntStream.range(0, 1_000).mapToObj(i -> i % 3 + ":" + i).toList());
  }

  @Test
  void aFileThatHasGrownResumesAndItsNewLinesAreOffered() throws Exception {
    run("topics create longer --partitions 3").succeeds();
    String file = "--file " + write(numbers(1_000) + "\n");
    String resume = interrupt("longer", file);
    write(numbers(1_200));

    assertThat(run("produce longer " + file + resume).succeeds().err())
        .contains("has grown")
        .endsWith(" --from-line 1001\n")
        .doesNotContain("--resume");
    run("produce longer " + file + " --from-line 1001").succeeds();
    assertThat(read("longer", "%v")).hasSize(1_200).doesNotHaveDuplicates();
  }

  @Test
  void aLineThatHasGrownSinceTheCheckIsLeftForTheNextRun() throws Exception {
    run("topics create cut --partitions 3").succeeds();
    String file = "--file " + write(numbers(1_000) + "\nhal");
    String resume = interrupt("cut", file);
    write(numbers(1_000) + "\nhalf\n");

    assertThat(run("produce cut " + file + resume).succeeds().err())
        .endsWith(" --from-line 1001\n");
    run("produce cut " + file + " --from-line 1001").succeeds();
    assertThat(read("cut", "%v")).hasSize(1_001).contains("half");
  }

  @Test
  void aPipeWithANameIsToldToGiveTheWholeInputAgain() {
    run("topics create piped").succeeds();
    for (String options : List.of("--idempotent a --resume", "--idempotent b")) {
      assertThat(CLUSTER.run("produce piped --from-json " + options, "{}\nbad\n").err())
          .contains("the whole input again", " --resume\n")
          .doesNotContain("go on at", "--from-line");
    }
  }

  @Test
  void aTopicThatRefusesIdsGivesNoWarningOfThem() {
    run("topics create no-ids --config dedup.window=off").succeeds();
    assertThat(CLUSTER.run("produce no-ids --from-json", "{\"recordId\":\"a\"}").err())
        .contains("RECORD_IDS_OFF")
        .doesNotContain("almadia: warning");
  }

  /** Starts a slow import and fences it. Returns the options that its last message adds. */
  private static String interrupt(String topic, String options) throws InterruptedException {
    Cli.Run[] first = new Cli.Run[1];
    String produce = "produce " + topic + " --rate 200 ";
    Thread loading = Thread.ofPlatform().start(() -> first[0] = run(produce + options));
    await().atMost(HANG).until(() -> !read(topic, "%o").isEmpty());
    String name = run("producers list " + topic).out().lines().toList().getLast().split(" ")[0];
    run("producers fence " + topic + " " + name + " --yes").succeeds();
    loading.join();
    String resume = " --idempotent " + name + " --resume";

    assertThat(first[0].exitCode()).isNotZero();
    assertThat(first[0].err().lines().toList().getLast().replace("'", ""))
        .startsWith("  almadia " + produce + options)
        .endsWith(resume);
    return resume;
  }

  @Test
  void fieldsGiveKeysAndTimestampsAndTheValueKeepsItsBytes() throws IOException {
    run("topics create fields").succeeds();
    String line =
        "{\"who\": {\"id\": 1234567890123456789}, \"at\":\"2026-12-23T10:00:00Z\", \"n\":10.10}";
    run("produce fields --key-field who.id --timestamp-field at --file " + write(line + "\n\n"))
        .succeeds();
    run("produce fields --key-field who.id --file " + write(line + "\n{}"))
        .refuses(ExitCode.FAILED, "line 2", "'who.id' is missing");
    run("produce fields --key-field n --file " + write(line + line))
        .refuses(ExitCode.FAILED, "not one JSON object");

    assertThat(read("fields", "%k|%v")).containsExactly("1234567890123456789|" + line);
    assertThat(export("fields")).contains("\"timestamp\":\"2026-12-23T10:00:00Z\"");
  }

  @Test
  void aTableMayHaveAnotherEncodingAndAColumnOfTimestamps() throws IOException {
    run("topics create table").succeeds();
    Path file = write("");
    Files.writeString(
        file, "name,at\nMüller,2026-12-23 11:00 +01:00\n", Charset.forName("windows-1252"));
    String produce =
        "produce table --from-csv --key-column name --timestamp-column at --file " + file;

    assertThat(run(produce).err()).contains("--encoding windows-1252", "nothing was sent");
    run(produce + " --encoding nonsense").refuses(ExitCode.USAGE, "is unknown");
    run(produce + " --encoding windows-1252").succeeds();
    assertThat(export("table"))
        .contains("\"timestamp\":\"2026-12-23T10:00:00Z\",\"key\":\"Müller\"");
  }

  @Test
  void onlyTheNamedValueIsATombstone() throws IOException {
    run("topics create deletes").succeeds();
    run("produce deletes --key-separator : --tombstone NULL --file " + write("a:NULL\nb:\n"))
        .succeeds();

    assertThat(export("deletes")).contains("\"a\",\"value\":null", "\"b\",\"value\":\"\"");
  }

  @Test
  void anExportLoadsAsTheRecordsThatItWasMadeOf() throws IOException {
    Random random = new Random(1);
    List<String> lines = new ArrayList<>();
    long[] offsets = new long[3];
    for (int i = 0; i < 2_000; i++) {
      int partition = random.nextInt(offsets.length);
      RecordJson.Source source = new RecordJson.Source("", partition, offsets[partition]++, 0, "");
      lines.add(
          RecordWriter.plain()
              .begin(source, recordOf(random), 0, DecodedRecord.getDefaultInstance())
              .endAsText());
    }
    run("topics create original --partitions 3").succeeds();
    run("topics create copy --partitions 3").succeeds();
    run("produce original --from-json --keep-partitions --file " + write(String.join("\n", lines)))
        .succeeds();
    run("produce copy --from-json --file " + write(export("original"))).succeeds();
    run("topics create table-copy --partitions 3").succeeds();
    Path table = write(run("consume original --until-end -o csv").succeeds().out());
    run("produce table-copy --from-csv --file " + table).succeeds();

    List<String> expected = comparable(String.join("\n", lines));
    assertThat(comparable(export("copy"))).isEqualTo(expected);
    assertThat(comparable(export("table-copy"))).isEqualTo(expected);
  }

  private static List<String> comparable(String export) {
    return export
        .lines()
        .map(line -> {
          JsonObject object = JsonParser.parseString(line).getAsJsonObject();
          object.remove("topic");
          object.remove("partitions");
          return object.toString();
        })
        .sorted()
        .toList();
  }

  private static Record recordOf(Random random) {
    Record.Builder record = Record.newBuilder().setTimestampMs(random.nextLong(1, 1L << 42));
    if (random.nextInt(4) > 0) {
      record.setKey(bytesOf(random));
    }
    if (random.nextInt(4) > 0) {
      record.setValue(bytesOf(random));
    }
    for (int left = random.nextInt(3); left > 0; left--) {
      Header.Builder header = Header.newBuilder().setKey("h;" + random.nextInt(2));
      record.addHeaders(
          random.nextInt(4) == 0 ? header.setValueIsNull(true) : header.setValue(bytesOf(random)));
    }
    return record.build();
  }

  private static ByteString bytesOf(Random random) {
    byte[] bytes = new byte[random.nextInt(12)];
    random.nextBytes(bytes);
    return random.nextBoolean()
        ? ByteString.copyFrom(bytes)
        : ByteString.copyFromUtf8(TEXTS.get(random.nextInt(TEXTS.size())));
  }

  /** The last line has no end, which must not hold it back. */
  private static String numbers(int count) {
    return IntStream.range(0, count).mapToObj(String::valueOf).collect(Collectors.joining("\n"));
  }

  private Path write(String text) throws IOException {
    return Files.writeString(folder.resolve("input"), text);
  }

  private static String export(String topic) {
    return run("consume " + topic + " -O start --until-end").succeeds().out();
  }

  private static List<String> read(String topic, String format) {
    return run("consume " + topic + " -O start --until-end -f " + format + "\\n")
        .succeeds()
        .out()
        .lines()
        .toList();
  }

  private static Cli.Run run(String line) {
    return CLUSTER.run("", line.split(" "));
  }
}
