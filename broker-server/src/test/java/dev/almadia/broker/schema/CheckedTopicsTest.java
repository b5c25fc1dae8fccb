// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.server.TextCall;
import dev.almadia.codec.Codecs;
import dev.almadia.codec.Murmur2;
import dev.almadia.v1.BeginTransactionRequest;
import dev.almadia.v1.Codec;
import dev.almadia.v1.DecodeRequest;
import dev.almadia.v1.EncodeRequest;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.RegisterSchemaRequest;
import dev.almadia.v1.Schema;
import dev.almadia.v1.SchemaServiceGrpc;
import dev.almadia.v1.TransactionServiceGrpc;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Checked topics, Encode and Decode on three brokers. Each test has a topic of its own. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("integration")
class CheckedTopicsTest {
  private static final String BAD = "records {value: 'bad'} ";
  private static final String CONTENT = "schema_value: SCHEMA_CHECK_CONTENT";
  private static final String MISMATCH = "SCHEMA_MISMATCH";

  private static TestCluster cluster;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster = new TestCluster(folder, 3).with("http-api", "on").startAll();
    cluster.awaitSettled();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static String call(int broker, String rpc, String request) {
    return new TextCall(cluster.channel(broker), rpc, request).first();
  }

  private static String ok(String rpc, String request) {
    String answer = call(1, rpc, request);
    assertThat(answer).startsWith("OK");
    return answer;
  }

  private static void create(String topic, int partitions, String config) {
    ok(
        "CreateTopic",
        "topic {topic: '%s' partitions: %d config {%s}}".formatted(topic, partitions, config));
    cluster.awaitSettled();
  }

  private static void checkContent(String topic) {
    ok(
        "UpdateTopic",
        "topic {topic: '%s' config {%s}} update_mask {paths: 'config.schema_value'}"
            .formatted(topic, CONTENT));
    cluster.awaitSettled();
  }

  private static SchemaServiceGrpc.SchemaServiceBlockingStub schemas(int broker) {
    return SchemaServiceGrpc.newBlockingStub(cluster.channel(broker));
  }

  private static int register(String topic, String text) {
    return schemas(1)
        .registerSchema(
            RegisterSchemaRequest.newBuilder()
                .setSubject(topic + "-value")
                .setSchema(Schema.newBuilder().setText(text.replace('\'', '"')))
                .build())
        .getVersion()
        .getSchema()
        .getId();
  }

  /** Registers a new schema whose only field is a long. */
  private static int register(String topic, int variant) {
    return register(
        topic,
        "{'type':'record','name':'R','doc':'%s %d','fields':[{'name':'id','type':'long'}]}"
            .formatted(topic, variant));
  }

  private static ByteString framed(int id, String payloadHex) {
    return ByteString.copyFrom(ByteBuffer.allocate(5).putInt(1, id))
        .concat(ByteString.fromHex(payloadHex));
  }

  private static String quoted(ByteString bytes) {
    return "'" + TextFormat.escapeBytes(bytes) + "'";
  }

  private static String good(int id) {
    return "records {value: " + quoted(framed(id, "0e")) + "} ";
  }

  private static String batch(String records) {
    return "batch {records {" + records + "}} ";
  }

  private static String produce(int broker, String topic, String fields) {
    return call(broker, "Produce", "topic: '" + topic + "' " + fields);
  }

  private static double refusals(int broker) {
    return Metric.PRODUCE_REFUSALS
        .counter(cluster.runningBroker(broker).meters(), MISMATCH)
        .count();
  }

  @Test
  void aSearchDecodesWithASchemaThatWasJustRegistered() {
    create("search", 1, "");
    for (int offset = 0; offset < 6; offset++) {
      int id = register("search", offset);
      assertThat(produce(1, "search", batch(good(id)))).startsWith("OK");
      String from = "topic: 'search' position {offset: " + offset + "} ";
      assertThat(call(1 + offset % 3, "Fetch", from + "filter {where: 'id = 7'}"))
          .contains("batches");
      assertThat(call(1, "Fetch", from + "filter {where: 'id = 7' value_view: VIEW_STORED}"))
          .doesNotContain("batches")
          .contains("not_json_values: 1");
    }
  }

  @Test
  void aSearchDecodesADeadLetterAsARecordOfItsPlainTopic() {
    register("plain-jobs", 0);
    create("plain-jobs", 1, "schema_value: SCHEMA_CHECK_PLAIN");
    create("plain-letters", 1, "");
    String letter =
        "records {value: '\\016' headers {key: '__dlq.errors.topic' value: 'plain-jobs'}} ";
    assertThat(produce(1, "plain-letters", batch(letter + "records {value: '\\016'}")))
        .startsWith("OK");
    assertThat(call(2, "Fetch", "topic: 'plain-letters' filter {where: 'id = 7'}"))
        .contains("record_count: 1", "not_json_values: 1");
  }

  @Test
  void everyBrokerRefusesTheWholeBatchAndNamesItsBadRecords() {
    create("routed", 3, CONTENT);
    int id = register("routed", 0);
    String cut = "records {key: 'a' value: " + quoted(framed(id, "")) + "} ";
    String faked = "records {value: 'bad' headers {key: '__dlq.errors.topic' value: 'x'}} ";

    for (int broker = 1; broker <= 3; broker++) {
      double before = refusals(broker);
      assertThat(produce(broker, "routed", batch(good(id) + cut + good(id) + faked)))
          .startsWith(MISMATCH)
          .contains(
              "path=/id", "record=1,", "records=1,3,", "NOT_APPLIED", "routed-value version 1");
      assertThat(refusals(broker)).isEqualTo(before + 1);
    }

    for (int partition = 0; partition < 3; partition++) {
      String tombstone = "records {key: 'a'}";
      assertThat(
              produce(2, "routed", "partition: " + partition + " " + batch(good(id) + tombstone)))
          .contains("record_count: 2")
          .doesNotContain("first_offset");
    }
  }

  @Test
  void aCompressedBatchIsChecked() {
    create("packed", 2, "schema_value: SCHEMA_CHECK_ID");
    Record good = Record.newBuilder().setValue(framed(register("packed", 0), "0e")).build();
    for (int count : List.of(2, 5_000)) {
      RecordSet.Builder set =
          RecordSet.newBuilder().addAllRecords(Collections.nCopies(count, good));
      assertThat(produce(2, "packed", compressed(set.build()))).startsWith("OK");

      set.addRecords(Record.newBuilder().setValue(ByteString.EMPTY));
      assertThat(produce(2, "packed", compressed(set.build())))
          .contains(MISMATCH, "record=" + count);
    }
  }

  @Test
  void aCheckOfSeveralTurnsVisitsEachRecordOnce() {
    create("slow", 1, "schema_value: SCHEMA_CHECK_PLAIN");
    ok(
        "RegisterSchema",
        "subject: 'slow-value' schema {type: SCHEMA_TYPE_JSON text: '{\"pattern\":\"^([a-z]+ ?)*$\"}'}");
    // Each outlasts a turn, and all together stay far below the time that a batch may take.
    String slow = "records {value: '\"" + "a".repeat(3_000) + ".\"'} ";
    String quick = "records {value: '\"a\"'} ";

    assertThat(produce(1, "slow", batch(slow + quick + slow + slow + quick + slow)))
        .contains(MISMATCH, "records=0,2,3,5,");
  }

  private static String compressed(RecordSet set) {
    byte[] plain = set.toByteArray();
    byte[] data = Codecs.compress(Codec.CODEC_GZIP, plain, 0, plain.length);
    return "batch {compressed {codec: CODEC_GZIP data: %s record_count: %d uncompressed_bytes: %d}}"
        .formatted(quoted(ByteString.copyFrom(data)), set.getRecordsCount(), plain.length);
  }

  @Test
  void everyBrokerKnowsAnIdAsSoonAsItIsRegistered() {
    create("fresh", 1, "schema_value: SCHEMA_CHECK_ID");
    for (int variant = 0; variant < 10; variant++) {
      String record = good(register("fresh", variant));
      int broker = 2 + variant % 2;
      assertThat(produce(broker, "fresh", batch(record))).startsWith("OK");
      assertThat(call(5 - broker, "Decode", record)).contains("json:");
    }
  }

  @Test
  void aStreamKeepsItsOrderAndReadsNothingAfterARefusal() {
    create("stream", 1, CONTENT);
    int id = register("stream", 0);
    TextCall stream = new TextCall(cluster.channel(2), "ProduceStream", "open {topic: 'stream'}");
    assertThat(stream.next()).contains("opened");

    for (int number = 1; number <= 8; number++) {
      stream.send(
          "batch {batch_id: %d %s}"
              .formatted(number, batch(number == 6 ? BAD : good(id).repeat(number))));
    }

    for (int number = 1; number <= 5; number++) {
      assertThat(stream.next()).contains("batch_id: " + number, "record_count: " + number);
    }
    assertThat(stream.next()).contains(MISMATCH, "batch_id=6", "later_batches_in_doubt=,");
    assertThat(produce(1, "stream", batch(good(id)))).contains("first_offset: 15");
  }

  @Test
  void aResendIsADuplicateThoughItsVersionIsDeleted() {
    create("resent", 1, CONTENT);
    String records = batch(good(register("resent", 0)));
    String producer = "partition: 0 producer_id: 'p' ";
    assertThat(produce(1, "resent", producer + "first_sequence: 1 " + records)).contains("APPLIED");

    ok("DeleteSchema", "subject: 'resent-value'");

    assertThat(produce(1, "resent", producer + "first_sequence: 2 " + records))
        .startsWith(MISMATCH);
    for (int broker = 1; broker <= 3; broker++) {
      assertThat(produce(broker, "resent", producer + "first_sequence: 1 " + records))
          .contains("DUPLICATE");
    }
  }

  @Test
  void usedSequencesInOnePartitionCarryNoBadRecordIntoAnother() {
    create("partly", 2, "");
    String first = "records {key: '%s' value: 'bad'} ".formatted(keyOf(0));
    String second = "records {key: '%s' value: %%s} ".formatted(keyOf(1));
    String producer = "producer_id: 'p' first_sequence: 1 ";
    assertThat(produce(1, "partly", producer + batch(first))).contains("APPLIED");
    checkContent("partly");
    String good = quoted(framed(register("partly", 0), "0e"));

    assertThat(produce(2, "partly", producer + batch(first + second.formatted("'bad'"))))
        .contains(MISMATCH, "outcome=UNKNOWN", "records=1,");
    assertThat(produce(2, "partly", producer + batch(first + second.formatted(good))))
        .contains("WRITE_OUTCOME_DUPLICATE", "WRITE_OUTCOME_APPLIED");
  }

  private static char keyOf(int partition) {
    return (char)
        IntStream.rangeClosed('a', 'z')
            .filter(key -> Murmur2.partition(new byte[] {(byte) key}, 0, 1, 2) == partition)
            .findFirst()
            .orElseThrow();
  }

  @Test
  void transactionsAreCheckedButARepeatedCommitGetsItsAnswer() {
    create("atomic", 1, "");
    String part = "parts {topic: 'atomic' " + batch(BAD) + "} ";
    String committed = begin();
    String answer = ok("ProduceAtomic", part + committed);

    checkContent("atomic");

    assertThat(call(2, "ProduceAtomic", part)).startsWith(MISMATCH);
    assertThat(call(2, "ProduceAtomic", part + begin())).startsWith(MISMATCH);
    assertThat(produce(2, "atomic", batch(BAD) + begin())).startsWith(MISMATCH);
    assertThat(call(2, "ProduceAtomic", part + part + committed)).startsWith("TRANSACTION_OVER");
    assertThat(call(2, "ProduceAtomic", part + committed))
        .startsWith(answer.substring(0, answer.indexOf("next_transaction")));
    assertThat(produce(1, "atomic", batch("records {key: 'a'}"))).contains("first_offset: 1 ");
  }

  private static String begin() {
    return "transaction: "
        + quoted(
            TransactionServiceGrpc.newBlockingStub(cluster.channel(1))
                .beginTransaction(BeginTransactionRequest.getDefaultInstance())
                .getTransaction());
  }

  @Test
  void aDeadLetterIsStored() {
    create("jobs", 1, "");
    create("dead", 1, CONTENT);
    ok(
        "CreateQueueGroup",
        "group: 'mail' topics: 'jobs' config {scheduled: true dead_letter_topic: 'dead'}");
    produce(
        1, "jobs", batch("records {value: 'bad' headers {key: 'almadia-deliver-at' value: 'x'}}"));
    ok("Receive", "group: 'mail' topic: 'jobs'");

    await().until(() -> call(1, "ListDeadLetters", "group: 'mail'").contains("dead_letters {"));
  }

  @Test
  void httpIsChecked() throws Exception {
    create("hooks", 1, "schema_value: SCHEMA_CHECK_PLAIN");
    ok(
        "RegisterSchema",
        "subject: 'hooks-value' schema {type: SCHEMA_TYPE_JSON text: '{\"required\":[\"id\"]}'}");

    assertThat(post("{\"id\":7}").statusCode()).isEqualTo(200);
    assertThat(post("{}").body()).contains(MISMATCH, "hooks-value version 1");
    assertThat(call(3, "Decode", "topic: 'hooks' records {value: '{\"id\":7}'}")).contains("json:");
  }

  private static HttpResponse<String> post(String json) throws Exception {
    String url = "http://127.0.0.1:" + cluster.broker(2).httpPort() + "/v1/topics/hooks/records";
    return HttpClient.newHttpClient()
        .send(
            HttpRequest.newBuilder(URI.create(url))
                .header("content-type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(json))
                .build(),
            HttpResponse.BodyHandlers.ofString());
  }

  @Test
  void largeResultsComeInSeveralResponses() {
    String field = "f".repeat(1_000);
    String schema =
        "{'type':'record','name':'R','fields':[{'name':'%s','type':'string','default':'%s'}]}";
    int id = register("large", schema.formatted(field, field));
    Record small = Record.newBuilder().setValue(framed(id, "00")).build();

    var decoded =
        schemas(2)
            .decode(
                DecodeRequest.newBuilder()
                    .addAllRecords(Collections.nCopies(10_000, small))
                    .build());
    var encoded =
        schemas(2)
            .encode(
                EncodeRequest.newBuilder()
                    .setTopic("large")
                    .addAllJson(Collections.nCopies(10_000, "{}"))
                    .build());

    assertThat(decoded.getRecordsCount()).isBetween(1, 3_145);
    assertThat(decoded.getRecords(0).getValue().getJson()).contains(field);
    assertThat(encoded.getDataCount()).isBetween(1, 3_145);
    assertThat(call(2, "Decode", "records {}".repeat(10_001))).contains("at most 10000");
  }

  /** It ends two brokers. */
  @Test
  @Order(Integer.MAX_VALUE)
  void withoutTheRegistrysLeaderAnUnknownIdIsRetryable() {
    ok(
        "CreateTopic",
        "topic {topic: 'alone' partitions: 1 config {%s}} assignments {broker_ids: 1}"
            .formatted(CONTENT));
    int id = register("alone", 0);
    cluster.awaitSettled();
    cluster.kill(2);
    cluster.kill(3);

    var unknown =
        List.of(
            new TextCall(cluster.channel(1), "Produce", "topic: 'alone' " + batch(good(id + 1))),
            new TextCall(cluster.channel(1), "Decode", good(id + 1)));

    assertThat(produce(1, "alone", batch(good(id)))).startsWith("OK");
    assertThat(produce(1, "alone", batch(BAD))).startsWith(MISMATCH);
    assertThat(call(1, "Decode", good(id))).contains("json:");
    unknown.forEach(one -> assertThat(one.first()).contains("retry_class=BACKOFF"));
  }

  @Test
  void aPlainTopicKeepsTheOrderOfItsFields() {
    create("swapped", 1, "schema_value: SCHEMA_CHECK_PLAIN");
    String text =
        "{'type':'record','name':'R','fields':[{'name':'%s','type':'long'},{'name':'%s','type':'long'}]}";
    register("swapped", text.formatted("price", "qty"));

    assertThatThrownBy(() -> register("swapped", text.formatted("qty", "price")))
        .hasMessageContaining("R.price has moved");
  }
}
