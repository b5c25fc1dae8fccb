// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.schemas;

import static dev.almadia.cli.testing.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.RealCluster;
import dev.almadia.v1.GetSchemaRequest;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The schemas commands, and records in and out as JSON, against real brokers. */
@Tag("integration")
class SchemasCommandTest {
  private static final Path STORE = org.assertj.core.util.Files.newTemporaryFolder().toPath();

  @RegisterExtension
  static final RealCluster CLUSTER =
      new RealCluster().with("object-store", "file:" + STORE).with("object-keep-ms", "10000");

  @Order(0)
  @RegisterExtension
  static final AfterAllCallback CLEANUP = context -> MoreFiles.deleteRecursively(STORE);

  private static final String ID = "{'name':'id','type':'long'}";
  private static final String PROTO =
      "syntax = \"proto3\";\n// Größe\nmessage A { int32 n = 1; }\nmessage B { string s = 1; }\n";

  @TempDir Path folder;

  private static String order(String... fields) {
    return ("{'type':'record','name':'Order','fields':[" + String.join(",", fields) + "]}")
        .replace('\'', '"');
  }

  private static Cli.Run run(String line) {
    return CLUSTER.run(line, "");
  }

  private static int register(String subject, String schema) {
    CLUSTER.run("schemas register --type avro " + subject, schema).succeeds();
    return CLUSTER
        .client()
        .schemas()
        .get(GetSchemaRequest.newBuilder().setSubject(subject).build())
        .getVersion()
        .getSchema()
        .getId();
  }

  /** A topic with one partition, whose values are orders. Returns the schema's id. */
  private static int orders(String topic) {
    run("topics create " + topic + " --partitions 1 --replication-factor 1").succeeds();
    return register(topic + "-value", order(ID));
  }

  private static String read(String topic, String options) {
    return run("consume " + topic + " -O start --until-end " + options).succeeds().out();
  }

  @Test
  void filesOfAnySystemGiveOneVersionThatGetPrintsAgain() throws IOException {
    String windows = "\uFEFF" + PROTO.replace("\n", "\r\n");
    Path first = Files.writeString(folder.resolve("a.PROTO"), windows, StandardCharsets.UTF_16LE);
    assertThat(run("schemas register files " + first).succeeds().err()).isEqualTo("registered\n");
    for (String text : List.of(windows, PROTO)) {
      Path file = Files.writeString(folder.resolve("b.proto"), text);
      assertThat(run("schemas register files " + file).succeeds().err())
          .contains("has this schema as version 1");
    }
    assertThat(run("schemas get files").succeeds().out()).isEqualTo(PROTO);
    assertThat(run("schemas list --prefix files").succeeds().out())
        .containsPattern("files +1 +\\d+ +PROTOBUF +live");
  }

  @Test
  void namesWhatIsWrongWithAFileOrAnOption() throws IOException {
    Path avro = Files.writeString(folder.resolve("order.json"), order(ID));
    run("schemas register bad " + avro).refuses(ExitCode.USAGE, "add --type AVRO");
    run("schemas register bad").refuses(ExitCode.USAGE, "--type AVRO, PROTOBUF or JSON");
    run("schemas register bad --type xml").refuses(ExitCode.USAGE, "not one of AVRO");
    run("schemas register bad --type avro").refuses(ExitCode.USAGE, "reason=INVALID_SCHEMA");
    run("schemas register bad none.avsc").refuses(ExitCode.FAILED, "no such file");
    run("schemas register bad none.avsc --reference a=b")
        .refuses(ExitCode.USAGE, "NAME=SUBJECT:VERSION");
    Path latin = Files.writeString(folder.resolve("a.proto"), PROTO, StandardCharsets.ISO_8859_1);
    run("schemas register bad " + latin).refuses(ExitCode.USAGE, "line 2 of", "not text in UTF-8");
    run("schemas get bad").refuses(ExitCode.NOT_FOUND, "reason=SUBJECT_NOT_FOUND");
    run("schemas describe bad").refuses(ExitCode.NOT_FOUND, "reason=SUBJECT_NOT_FOUND");
    run("schemas get --id 999999").refuses(ExitCode.NOT_FOUND, "reason=SCHEMA_NOT_FOUND");
    run("schemas get bad --id 1").refuses(ExitCode.USAGE, "give one of");
    run("schemas delete bad --version 0 --yes").refuses(ExitCode.USAGE, "'0' is not a version");
    run("schemas alter --mode readonly").refuses(ExitCode.USAGE, "SUBJECT or --global");
    CLUSTER
        .run("", new String[] {"schemas", "alter", "", "--mode", "readonly"})
        .refuses(ExitCode.USAGE, "is empty");
  }

  @Test
  void aDryRunNamesEachConflictAndChangesNothing() {
    register("dry", order(ID));
    String[] fields =
        IntStream.range(0, 40)
            .mapToObj(n -> "{'name':'f" + n + "','type':'int'}")
            .toArray(String[]::new);
    Cli.Run refused = CLUSTER.run("schemas register dry --type avro --dry-run", order(fields));
    assertThat(refused.exitCode()).isEqualTo(ExitCode.PRECONDITION);
    assertThat(refused.out().lines()).hasSize(40);
    assertThat(refused.err()).contains("40 conflicts", "reason=SCHEMA_INCOMPATIBLE");

    assertThat(CLUSTER.run("schemas register dry --type avro --dry-run", order()).succeeds().err())
        .contains("it would be version 2");
    assertThat(run("schemas list --prefix dry -o jsonl").out()).contains("\"version\":1");
  }

  @Test
  void warnsOfAChangeThatGivesOldRecordsAnotherMeaning() {
    String time = "{'name':'at','type':{'type':'long','logicalType':'timestamp-millis'}}";
    register("warned", order(time));
    run("schemas alter warned --policy LENIENT");
    assertThat(
            CLUSTER
                .run("schemas register warned --type avro", order(time.replace("millis", "micros")))
                .succeeds()
                .err())
        .contains("almadia: warning: ");
  }

  @Test
  void aResetKeepsTheOtherSettings() {
    run("schemas alter set --compatibility full-transitive --policy lenient").succeeds();
    assertThat(run("schemas alter set --reset compatibility --dry-run").succeeds().out())
        .containsPattern("compatibility +FULL_TRANSITIVE +-");
    assertThat(run("schemas describe set").succeeds().out())
        .containsPattern("FULL_TRANSITIVE +subject");
    assertThat(run("schemas alter set --reset compatibility --mode readonly").succeeds().out())
        .containsPattern("BACKWARD +global\npolicy +LENIENT +subject\nmode +READONLY +subject");
    CLUSTER
        .run("schemas register set --type avro", order())
        .refuses(ExitCode.PRECONDITION, "READONLY");
    assertThat(run("schemas describe").succeeds().out()).containsPattern("BACKWARD +default");
  }

  @Test
  void aSwitchIsSetAndResetAlone() {
    run("schemas alter switch --normalize true --validate-new-schemas false").succeeds();
    assertThat(
            run("schemas alter switch --reset compatibility,validate-new-schemas").succeeds().out())
        .containsPattern("normalize +true +subject")
        .containsPattern("validate-new-schemas +true +global");
    run("schemas alter switch --normalize maybe").refuses(ExitCode.USAGE, "one of true, false");
  }

  @Test
  void aPermanentDeleteNamesTheTopicBeforeItAsks() {
    run("topics create held --partitions 1 --replication-factor 1").succeeds();
    register("held-value", order("{'name':'held','type':'int'}"));
    run("schemas delete held-value --yes").succeeds();
    Cli person = new Cli();
    person.inIsTerminal = true;
    person.input = "held-value\n";
    assertThat(
            person
                .plain(
                    "schemas", "delete", "held-value", "--permanent", "--server", CLUSTER.servers())
                .succeeds()
                .err())
        .containsSubsequence("topic 'held' may still hold", "This deletes")
        .containsOnlyOnce("warning");
  }

  @Test
  void aDeleteNeedsConfirmationAndIsSoftFirst() {
    int id = register("gone", "{\"type\":\"record\",\"name\":\"Gone\",\"fields\":[]}");
    CLUSTER
        .run(
            "schemas register user --type avro --reference Gone=gone:latest",
            order("{'name':'g','type':'Gone'}"))
        .succeeds();
    assertThat(run("schemas get user").err()).contains("--reference 'Gone=gone:1'");
    run("schemas delete gone").refuses(ExitCode.USAGE, "needs --yes");
    run("schemas delete gone --dry-run").refuses(ExitCode.PRECONDITION, "refers to subject 'gone'");
    run("schemas delete gone --yes").refuses(ExitCode.PRECONDITION, "reason=SCHEMA_CHANGE_REFUSED");
    run("schemas delete user --permanent --dry-run")
        .refuses(ExitCode.PRECONDITION, "needs a soft delete");
    run("schemas delete user --version latest --yes").succeeds();
    run("schemas delete user --permanent --yes").succeeds();

    Cli person = new Cli();
    person.inIsTerminal = true;
    person.input = "gone\n";
    assertThat(
            person
                .plain("schemas", "delete", "gone", "--server", CLUSTER.servers())
                .succeeds()
                .err())
        .contains("This deletes version 1 of subject 'gone'");
    assertThat(run("schemas get --id " + id).succeeds().out()).contains("Gone");
    assertThat(run("schemas list --deleted --id " + id).out()).containsPattern("gone .* deleted");
    assertThat(run("schemas delete gone --permanent --yes -o jsonl").succeeds().out())
        .matches("\\{\"versions\":\\[1],\"warnings\":\\[\"a topic may still hold [^\"]*\"]}\n");
    run("schemas get --id " + id).refuses(ExitCode.NOT_FOUND, "reason=SCHEMA_NOT_FOUND");
  }

  @Test
  void encodedLinesAreReadAgainInEveryForm() {
    int id = orders("forms");
    CLUSTER
        .run("produce forms --encode -k k", "{\"id\": 9007199254740993}\r\n\n{\"id\":-1}\n")
        .succeeds();
    String both = "{\"id\":9007199254740993}\n{\"id\":-1}\n";
    assertThat(read("forms", "--decode -f %v\\n")).isEqualTo(both);
    assertThat(run("consume forms -g g --until-end --decode -f %v{json}\\n").succeeds().out())
        .isEqualTo(both);
    assertThat(run("consume forms -O -1 -n 1 --decode -f %v{hex}").succeeds().out())
        .isEqualTo("00%08x01".formatted(id));
    assertThat(read("forms", "--decode"))
        .contains("\"key\":\"k\",\"value\":{\"id\":9007199254740993}");
    assertThat(read("forms", "--decode -o yaml")).contains("value:\n  id: 9007199254740993\n");
    assertThat(read("forms", "--decode -o table")).endsWith("k  {\"id\":-1}\n");
  }

  @Test
  void aMismatchNamesItsLineAndStoresOnlyWhatCameBefore() {
    int id = orders("strict");
    CLUSTER
        .run("produce strict --encode", "{\"id\":\"x\"}\n")
        .refuses(
            ExitCode.FAILED,
            "SCHEMA_MISMATCH: line 1, /id: expected long",
            "(strict-value version 1, id " + id + ")",
            "nothing was sent");
    CLUSTER
        .run("produce strict --encode --atomic", "{\"id\":1}\n{}\n")
        .refuses(ExitCode.FAILED, "line 2", "nothing was sent");
    CLUSTER
        .run("produce strict --encode", "{\"id\":1}\n".repeat(12_000) + "\n{\n{\"id\":3}\n")
        .refuses(
            ExitCode.PARTLY_DONE,
            "SCHEMA_MISMATCH: line 12002",
            "12,000 records before it acknowledged");
    assertThat(read("strict", "-f x")).hasSize(12_000);
    CLUSTER
        .run("produce strict --encode --subject none", "")
        .refuses(ExitCode.NOT_FOUND, "reason=SUBJECT_NOT_FOUND");
    run("produce strict --subject other").refuses(ExitCode.USAGE, "need --encode");
  }

  @Test
  void aLineIsSentBeforeTheNextIsWholeAndAllHaveOneVersion() throws Exception {
    int id = orders("typed");
    PipedOutputStream typed = new PipedOutputStream();
    PrintStream quiet =
        new PrintStream(OutputStream.nullOutputStream(), true, StandardCharsets.UTF_8);
    Console console =
        new Console(new PipedInputStream(typed), quiet, quiet, Map.of(), true, false, false);
    CompletableFuture<Integer> exitCode =
        CompletableFuture.supplyAsync(
            () -> Cli.call(console, "produce", "typed", "--encode", "--server", CLUSTER.servers()),
            task -> new Thread(task).start());
    try (typed) {
      typed.write("{\"id\":1}\n{\"id\"".getBytes(StandardCharsets.UTF_8));
      typed.flush();
      run("consume typed -O start -n 1").succeeds();
      register("typed-value", order(ID, "{'name':'n','type':'int','default':0}"));
      typed.write(":2}\n".getBytes(StandardCharsets.UTF_8));
    }
    assertThat(exitCode.get()).isZero();
    assertThat(read("typed", "-f %v{hex},")).isEqualTo("00%1$08x02,00%1$08x04,".formatted(id));
  }

  @Test
  void keysAndTombstonesPassThroughJsonAndBack() {
    for (String topic : List.of("table", "copy")) {
      run("topics create "
              + topic
              + " --partitions 1 --replication-factor 1 --config compaction=on")
          .succeeds();
      register(topic + "-key", "\"string\"");
    }
    CLUSTER.run("schemas register messages --type protobuf", PROTO).succeeds();
    String encode = " --from-json --encode-key --encode --subject messages --message B";
    CLUSTER
        .run(
            "produce table" + encode,
            "{\"key\":\"12\",\"value\":{\"s\":\"é\"}}\n{\"key\":\"b\",\"value\":null}\n")
        .succeeds();
    CLUSTER.run("produce copy" + encode, read("table", "--decode")).succeeds();
    assertThat(read("copy", "--decode -f %k=%v\\n")).isEqualTo("\"12\"={\"s\":\"é\"}\n\"b\"=\n");
    assertThat(run("get copy \"12\" --encode-key --decode -f %v").succeeds().out())
        .isEqualTo("{\"s\":\"é\"}");
  }

  @Test
  void aDecodedNullStaysAValueAndATombstoneStaysOne() {
    run("topics create nulls -r 1 --config schema.key=plain").succeeds();
    register("nulls-key", "[\"null\",\"long\"]");
    int id = register("nulls-value", "[\"null\",\"long\"]");
    String encode = "produce nulls --encode --encode-key";
    CLUSTER.run(encode + " -k null", "null\n").succeeds();
    CLUSTER.run(encode + " --from-json", "{\"key\":null,\"value\":null}").succeeds();

    for (String format : List.of("jsonl", "json")) {
      CLUSTER.run(encode + " --from-json", read("nulls", "--decode -n 2 -o " + format)).succeeds();
    }

    assertThat(read("nulls", "-f %k{hex}=%v{hex},"))
        .isEqualTo("00=00%08x00,=,".formatted(id).repeat(3));
  }

  @Test
  void aCopyKeepsItsMessageItsVersionAndItsNumbers() {
    run("topics create kept --partitions 1 -r 1 --config compaction=on").succeeds();
    CLUSTER.run("schemas register --type protobuf kept-key", PROTO).succeeds();
    CLUSTER.run("schemas register --type json kept-value", "{}").succeeds();
    String numbers = "{\"n\":[9007199254740993,-0.0,-0,0.12345678901234567890123,1E400]}";
    CLUSTER.run("produce kept --encode --encode-key --key-message B -k {}", numbers).succeeds();
    CLUSTER.run("schemas register --type protobuf kept-key", PROTO + "message C {}").succeeds();
    String get = "get kept {} --encode-key --key-message B --key-schema-version 1 ";
    String stored = run(get + "-f %k{hex}=%v{hex}").succeeds().out();

    for (String format : List.of("jsonl", "json")) {
      CLUSTER
          .run("produce kept --from-json --encode", run(get + "--decode -o " + format).out())
          .succeeds();
    }

    assertThat(run(get + "-f %o:%k{hex}=%v{hex}").out()).isEqualTo("2:" + stored);
    assertThat(run(get + "--decode -f %v").out()).isEqualTo(numbers);
  }

  @Test
  void theOptionMessageSettlesAnAmbiguousRecord() {
    run("topics create either --partitions 1 -r 1").succeeds();
    run("queues create either --topic either").succeeds();
    String file =
        "syntax='proto3'; message A { map<int32,int32> m = 1; message B {} message C {} }";
    CLUSTER.run("schemas register --type protobuf either-value", file).succeeds();
    byte[] prefix = CLUSTER.client().schemas().encode("either", List.of("{}")).get(0).toByteArray();
    byte[] value = ByteBuffer.allocate(8).put(prefix, 0, 5).put(new byte[] {4, 0, 2}).array();
    CLUSTER
        .run(
            "produce either --from-json",
            "{\"valueBase64\":\"" + Base64.getEncoder().encodeToString(value) + "\"}")
        .succeeds();

    assertThat(read("either", "--decode --message A.B -f %m")).isEqualTo("A.B");
    assertThat(read("either", "--decode --message A.C -f %m")).isEqualTo("A.C");
    run("consume either --message A.B").refuses(ExitCode.USAGE, "needs --decode");
    String work =
        "queues work either either --decode --message A.C --until-empty -o jsonl --server "
            + CLUSTER.servers()
            + " -- sh -c test\t$ALMADIA_JOB_MESSAGE_NAME\t=\tA.C||exit\t65";
    assertThat(new Cli().plain(work.split(" ")).succeeds().out()).contains("\"accepted\":1");
  }

  @Test
  void aKeyThatIsNotFoundGetsAHintAtItsEncoding() {
    register("kv-key", order(ID));
    run("topics create kv -r 1 --config compaction=on --config schema.key=id").succeeds();
    CLUSTER.run("produce kv --encode-key -k {\"id\":1}", "one\n").succeeds();
    run("get kv {\"id\":1}").refuses(ExitCode.NOT_FOUND, "--encode-key");
    assertThat(run("get kv {\"id\":2} --encode-key").err()).doesNotContain("--");

    register("kv-key", order(ID, "{'name':'n','type':'int','default':0}"));

    run("get kv {\"id\":1} --encode-key").refuses(ExitCode.NOT_FOUND, "--key-schema-version");
    run("get kv {\"id\":1} --encode-key --key-schema-version 1").succeeds();
  }

  @Test
  void warnsOfADataRecordAsASchemaAndOfAMistakenSubject() {
    String json = "schemas register sample --type json --dry-run";
    assertThat(CLUSTER.run(json, "{\"id\":7,\"name\":\"x\"}").succeeds().err())
        .contains("accepts everything");
    assertThat(CLUSTER.run(json, "{\"required\":[\"id\"]}").succeeds().err())
        .doesNotContain("warning");

    orders("invoices");
    assertThat(run("schemas alter invoces-value --compatibility FULL").succeeds().err())
        .contains("has no version yet; did you mean 'invoices-value'?");
    assertThat(run("schemas alter invoices-value --compatibility FULL").succeeds().err())
        .isEqualTo("changed\n");
    String bare = "schemas register invoices --type avro";
    assertThat(CLUSTER.run(bare, order(ID)).succeeds().err()).contains("use 'invoices-value'");
    run("topics alter invoices --config schema.value.subject=invoices").succeeds();
    assertThat(CLUSTER.run(bare, order(ID)).succeeds().err()).doesNotContain("warning");
  }

  @Test
  void warnsOfSettingsThatRefuseEverythingOrCheckNothing() {
    assertThat(run("topics create late -r 1 --config schema.value=content").succeeds().err())
        .contains("'late-value' has no version yet", "next: almadia produce late --encode")
        .doesNotContain("echo hello");
    assertThat(run("topics alter late --config schema.key.subject=late.*").succeeds().err())
        .contains("checks no keys")
        .doesNotContain("late-value");
    String file = "topics:\n  late:\n    config: {schema.key: id}";
    assertThat(CLUSTER.run("apply -f - --dry-run", file).succeeds().err())
        .contains("no subject matches 'late.*'", "every record with a key");

    register("late.id", order(ID));
    register("late-value", order(ID));

    assertThat(CLUSTER.run("apply -f -", file).succeeds().err()).doesNotContain("warning");
    assertThat(run("topics alter late --config schema.value=id").succeeds().err())
        .isEqualTo("changed\n");
  }

  @Test
  void base64StaysAsItIsAndAnEncodedValueLosesItsOldSchemaHeader() {
    int id = orders("copied");
    String lines =
        "{'valueBase64':'AQI='}\n{'value':{'id':1},'headers':{'__value_schema_id':'old','h':'1'}}";
    CLUSTER.run("produce copied --from-json --encode", lines.replace('\'', '"')).succeeds();
    assertThat(read("copied", "-f %v{hex}:%h,")).isEqualTo("0102:,00%08x02:h=1,".formatted(id));
  }

  @Test
  void aCheckedTopicRefusesALineAsABadRecord() {
    orders("checked");
    run("topics alter checked --config schema.value=plain").succeeds();
    Cli.Run refused = CLUSTER.run("produce checked", "{\"id\":1}\n");
    assertThat(refused.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(refused.err()).contains("(line 1)", "reason=SCHEMA_MISMATCH");
    CLUSTER.run("produce checked --encode", "{\"id\":1}\n").succeeds();
    assertThat(read("checked", "--decode -f %v{hex}=%v")).isEqualTo("02={\"id\":1}");
  }

  @Test
  void aResumedRunWaitsForTheRestOfTheLastLine() throws IOException {
    orders("grown");
    Path file = Files.writeString(folder.resolve("day.jsonl"), "{\"id\":1}\n{\"id");
    String line = "produce grown --encode --idempotent day --resume --file " + file;
    assertThat(run(line).err()).contains("line 2 has no line end yet");
    Files.writeString(file, "{\"id\":1}\n{\"id\":2}\n");
    run(line).succeeds();
    assertThat(read("grown", "--decode -f %v")).isEqualTo("{\"id\":1}{\"id\":2}");
  }

  @Test
  void uploadedRecordsAreDecodedWithoutABroker() {
    register("saved-value", order(ID));
    run("topics create saved --partitions 1 --config tiering=on --config tiering.lag=1s --config schema.value=plain")
        .succeeds();
    CLUSTER.run("produce saved --encode", "{\"id\":1}\n{\"id\":2}\n").succeeds();
    String[] read = {"consume", "saved", "--from-store", "file:" + STORE, "--decode", "-f", "%v"};
    await().until(() -> new Cli().plain(read).out().equals("{\"id\":1}{\"id\":2}"));
  }

  @Test
  void aWorkerGetsJsonAndRejectsWhatCannotBeDecoded() {
    orders("jobs");
    run("queues create work --topic jobs").succeeds();
    CLUSTER.run("produce jobs --from-json", "{\"valueBase64\":\"AAEAAAD/\"}").succeeds();
    CLUSTER.run("produce jobs --encode", "{\"id\":7}").succeeds();
    Cli.Run run =
        new Cli()
            .plain(
                "queues",
                "work",
                "work",
                "jobs",
                "--decode",
                "--until-empty",
                "-o",
                "jsonl",
                "--server",
                CLUSTER.servers(),
                "--",
                "grep",
                "-qxF",
                "{\"id\":7}");
    assertThat(run.succeeds().out()).contains("\"accepted\":1", "\"rejected\":1");
  }

  @Test
  void aRecordThatCannotBeDecodedIsReportedAndTheReadGoesOn() {
    orders("mixed");
    CLUSTER
        .run(
            "produce mixed --from-json",
            "{\"valueBase64\":\"AAEAAAD/\"}\n".repeat(12) + "{\"value\":\"text\"}")
        .succeeds();
    CLUSTER.run("produce mixed --encode", "{\"id\":7}").succeeds();
    Cli.Run run = run("consume mixed -O start --until-end --decode").succeeds();
    assertThat(run.out().lines())
        .hasSize(14)
        .first()
        .asString()
        .contains("\"valueBase64\":\"AAEAAAD/\"", "\"decodeError\":");
    assertThat(run.out()).contains("\"value\":\"text\"", "\"value\":{\"id\":7}");
    assertThat(run.err().lines())
        .hasSize(12)
        .first()
        .asString()
        .contains("the value at mixed/0 offset 0 is not decoded: ");
    assertThat(run.err()).endsWith("12 records could not be decoded\n");
  }
}
