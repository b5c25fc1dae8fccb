// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.transport.http.RawHttp.Response;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The parameters encode and decode of the record and queue routes. */
@Tag("integration")
class RecordSchemasTest {
  private static final String ORDER = "{type:record,name:Order,fields:[{name:id,type:long}]}";

  private static TestCluster cluster;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster = new TestCluster(folder, 1).startAll();
    cluster.awaitReady();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  /** Parses JSON that needs no quotes. */
  private static JsonElement json(String lenient) {
    return JsonParser.parseString(lenient);
  }

  private static Response call(String line, String body, String... headers) throws IOException {
    return RawHttp.call(cluster.broker(1).httpPort(), line, ByteString.copyFromUtf8(body), headers);
  }

  private static Response done(String line, String body, String... headers) throws IOException {
    Response response = call(line, body, headers);
    assertThat(response.status()).as(response.text()).isEqualTo(200);
    return response;
  }

  private static void rpc(String method, String request) throws IOException {
    done("POST /almadia.v1." + method, json(request).toString(), RawHttp.JSON);
  }

  private static JsonElement register(String subject, String type, String schema)
      throws IOException {
    JsonObject body = new JsonObject();
    body.addProperty("schemaType", type);
    body.addProperty("schema", type.equals("PROTOBUF") ? schema : json(schema).toString());
    return done("POST /subjects/" + subject + "/versions", body.toString()).json().get("id");
  }

  /** Creates a topic with Avro values, and returns the path of its records after a space. */
  private static String topic(String name, String schema) throws IOException {
    cluster.createTopic(name, 1);
    register(name + "-value", "AVRO", schema);
    return " /v1/topics/" + name + "/records";
  }

  /** The records of a read that has its last line. */
  private static List<JsonObject> read(String line) throws IOException {
    List<String> lines = done(line, "").lines();
    assertThat(lines).last().asString().startsWith("{\"end\":");
    return lines.subList(0, lines.size() - 1).stream()
        .map(one -> json(one).getAsJsonObject())
        .toList();
  }

  private static List<JsonElement> column(List<JsonObject> records, String field) {
    return records.stream().map(record -> record.get(field)).toList();
  }

  @Test
  void keysAndValuesAreStoredInTheirSchemasAndComeBackAsJson() throws Exception {
    rpc(
        "TopicService/CreateTopic",
        "{topic:{topic:table,partitions:1,config:{compaction:COMPACTION_ON}}}");
    JsonElement id = register("table-value", "AVRO", ORDER);
    JsonElement keyId = register("table-key", "AVRO", "string");
    String records = " /v1/topics/table/records";

    done("POST" + records + "?encode=key,value&key=ann", "\uFEFF{\"id\":\n9007199254740993}");
    done("POST" + records + "?encode&key=plain", "{\"id\":7}");

    List<JsonObject> decoded = read("GET" + records + "?decode");
    assertThat(column(decoded, "key")).containsExactly(json("ann"), json("plain"));
    assertThat(column(decoded, "keySchemaId")).containsExactly(keyId, null);
    assertThat(column(decoded, "schemaId")).containsOnly(id);
    assertThat(decoded.get(0).get("value")).hasToString("{\"id\":9007199254740993}");
    assertThat(read("GET" + records).get(1).get("value").getAsString()).startsWith("\0").hasSize(6);
    assertThat(done("GET /v1/topics/table/latest?key=plain&decode", "").json())
        .isEqualTo(decoded.get(1));

    register("table-key", "AVRO", "[string,long]");
    String latest = "GET /v1/topics/table/latest?key=ann&decode&encode";
    assertThat(done(latest + "=key&version=1&subject=table-key", "").json())
        .isEqualTo(decoded.get(0));
    assertThat(call(latest + "=key", "").text()).contains("VALUE_NOT_FOUND");
    assertThat(call(latest, "").text()).contains("must be key here");
  }

  @Test
  void aDecodedNullStaysAValueAndATombstoneStaysOne() throws Exception {
    String records = topic("nulls", "['null',long]");
    register("nulls-key", "AVRO", "['null',long]");
    String write = "POST" + records + "?encode=key,value";
    done(write + "&key=null", "null");
    done(write + "&format=records", "{\"key\":null,\"value\":null}");

    done(write + "&format=records", done("GET" + records + "?decode", "").text());

    for (String field : List.of("key", "value")) {
      List<JsonElement> stored = column(read("GET" + records), field);
      assertThat(stored.get(0).getAsString()).hasSize(6);
      assertThat(stored).containsExactly(stored.get(0), json("null"), stored.get(0), json("null"));
    }
  }

  @Test
  void aRecordThatCannotBeDecodedStopsNoReadAndIsCopiedAsItIs() throws Exception {
    String records = topic("mixed", "string");
    String copy = topic("copy", "string");
    done("POST" + records + "?encode&format=records", "{\"value\":\"12\"}\n{\"key\":\"gone\"}");
    done("POST" + records, "\0\177\177\177\177unknown id");
    done("POST" + records + "?encode", "\"last\"");

    List<JsonObject> decoded = read("GET" + records + "?decode");
    done("POST" + copy + "?encode&format=records", done("GET" + records + "?decode", "").text());

    assertThat(column(decoded, "value"))
        .containsExactly(json("'12'"), json("null"), null, json("last"));
    assertThat(decoded.get(2).keySet()).contains("valueBase64", "decodeError");
    assertThat(column(read("GET" + copy), "value"))
        .isEqualTo(column(read("GET" + records), "value"));
  }

  private static Response copy(String from, String to, String query) throws IOException {
    return call(
        "POST" + to + "?format=records&" + query, done("GET" + from + "?decode", "").text());
  }

  private static void assertSameRecords(String first, String second) throws IOException {
    for (String field : List.of("key", "keyBase64", "value", "valueBase64", "headers")) {
      assertThat(column(read("GET" + second), field))
          .as(field)
          .isEqualTo(column(read("GET" + first), field));
    }
  }

  /** Creates a topic whose keys and values have these versions. */
  private static String keyed(String name, String type, String... versions) throws IOException {
    cluster.createTopic(name, 1);
    for (String version : versions) {
      register(name + "-key", type, version);
      register(name + "-value", type, version);
    }
    return " /v1/topics/" + name + "/records";
  }

  @Test
  void aCopyKeepsItsMessagesOrIsRefused() throws Exception {
    String file = "syntax='proto3'; package bank; message In { int32 n = 1; }";
    String from = keyed("moves", "PROTOBUF", file + " message Out { int32 n = 1; }");
    String to = keyed("moved", "PROTOBUF", file + " message Out { int32 n = 1; }");
    done("POST" + from + "?encode", "{\"n\":1}");
    done("POST" + from + "?encode&message=Out", "{\"n\":1}");
    done("POST" + from + "?encode=key&message=Out&format=records", "{\"key\":{}}");

    assertThat(copy(from, to, "encode&message=In").text()).contains("Line 2 ", "bank.Out, not In");
    assertThat(copy(from, keyed("ins", "PROTOBUF", file), "encode&key-version=1").text())
        .contains("Line 3 ", "no message");
    rpc("QueueService/CreateQueueGroup", "{group:moves,topics:[moves]}");
    String receive =
        "POST /v1/topics/moves/queues/moves/receive?decode&message=In&wait=20s&count=3";
    done("POST" + to + "?encode&format=records", done(receive, "").text());

    assertSameRecords(from, to);
  }

  @Test
  void aCopyKeepsItsVersionAndAKeyIsConvertedOnlyOnRequest() throws Exception {
    String from = keyed("old", "AVRO", "int", "long");
    String to = keyed("both", "AVRO", "int", "long");
    String newer = keyed("newer", "AVRO", "long");
    done("POST" + from + "?encode=key,value&key=1&version=1&key-version=1", "1");
    done("POST" + from + "?encode&key=plain", "9007199254740993");

    assertThat(copy(from, to, "encode").status()).isEqualTo(200);
    assertSameRecords(from, to);
    assertThat(copy(from, newer, "encode").text()).contains("Line 1 ", "may change its partition");
    assertThat(copy(from, newer, "encode&key-version=latest").status()).isEqualTo(200);
    assertThat(copy(from, to, "encode&version=2").status()).isEqualTo(200);
    List<JsonElement> ids = column(read("GET" + to + "?decode"), "schemaId");
    assertThat(ids.get(2)).isEqualTo(ids.get(1)).isNotEqualTo(ids.get(0));
    done(
        "POST" + to + "?encode&format=records",
        "{\"value\":5000000000,\"schemaId\":" + ids.get(0) + "}");
  }

  @Test
  void onlyAnUnchangedKeyKeepsItsBytesAndItsHeader() throws Exception {
    String records = keyed("headed", "JSON", "{type:array}");
    String id =
        "_schema_id=%00%00%00%00%"
            + "%02x".formatted(register("headed-key", "JSON", "{type:array}").getAsInt());
    done("POST" + records + "?key=%5B1,%202%5D&header=__key" + id + "&header=__value" + id, "[]");
    String line = read("GET" + records + "?decode").get(0).toString();

    done("POST" + records + "?encode&format=records", line + line.replace("[1,2]", "[3]"));

    List<JsonObject> decoded = read("GET" + records + "?decode");
    assertThat(column(decoded, "key")).hasToString("[[1,2], [1,2], [3]]");
    assertThat(column(decoded, "value")).containsOnly(json("[]"));
    assertThat(read("GET" + records).get(1).get("key").getAsString()).isEqualTo("[1, 2]");
  }

  @Test
  void theParameterMessageSettlesAnAmbiguousKeyAndItsCopyKeepsItsBytes() throws Exception {
    String file =
        "syntax='proto3'; message A { map<int32,int32> m = 1; message B {} message C {} }";
    String from = keyed("either", "PROTOBUF", file);
    String to = keyed("settled", "PROTOBUF", file);
    String id = "%02x".formatted(register("either-key", "PROTOBUF", file).getAsInt());
    done("POST" + from + "?encode&key=%00%00%00%00%" + id + "%04%00%02", "{}");

    JsonObject line = read("GET" + from + "?decode&message=A.B").get(0);
    done("POST" + to + "?encode&format=records", line.toString());

    assertThat(line.get("keyMessageName")).isEqualTo(json("A.B"));
    assertSameRecords(from, to);
    assertThat(call("GET" + from + "?message=A.B", "").text())
        .contains("needs the parameter decode");
  }

  @Test
  void aMismatchNamesItsLineAndStoresNothing() throws Exception {
    String records = topic("strict", ORDER);
    String good = "{\"id\":1}\n".repeat(10_002);

    Response refused = call("POST" + records + "?encode&format=values", good + "\n{\"id\":\"x\"}");

    assertThat(refused.status()).isEqualTo(400);
    assertThat(refused.text()).contains("SCHEMA_MISMATCH", "Line 10004 ", "/id");
    assertThat(call("POST" + records + "?encode=key&key=k", "").text())
        .contains("SUBJECT_NOT_FOUND");
    assertThat(call("POST" + records + "?encode=both", "").text()).contains("key,value");
    assertThat(call("POST" + records + "?version=1", "").text())
        .contains("needs the parameter encode");
    assertThat(read("GET" + records)).isEmpty();
  }

  @Test
  void parametersChooseSubjectVersionAndMessage() throws Exception {
    String records = topic("chosen", ORDER);
    String file = "syntax='proto3'; message A {} message B { string text = 1; }";
    JsonElement first = register("events", "PROTOBUF", file);
    register("events", "PROTOBUF", file + " message C {}");

    done("POST" + records + "?encode&subject=events&version=1&message=B", "{\"text\":\"hi\"}");

    JsonObject decoded = read("GET" + records + "?decode").get(0);
    assertThat(decoded.get("schemaId")).isEqualTo(first);
    assertThat(decoded.get("value")).isEqualTo(json("{text:hi}"));
  }

  @Test
  void recordsWhoseJsonNeedsSeveralCallsKeepTheirOrderInReadsAndReceives() throws Exception {
    String name = "n".repeat(1_000);
    String records =
        topic("wide", "{type:array,items:" + ORDER.replace("name:id", "name:" + name) + "}");
    done(
        "POST" + records + "?encode&format=values",
        IntStream.range(0, 600)
            .mapToObj(n -> Collections.nCopies(10, "{\"" + name + "\":" + n + "}") + "\n")
            .collect(Collectors.joining()));
    rpc("QueueService/CreateQueueGroup", "{group:wide,topics:[wide]}");

    for (String line :
        List.of(
            "GET" + records + "?decode&follow&count=550",
            "POST /v1/topics/wide/queues/wide/receive?decode&wait=20s&count=550")) {
      assertThat(read(line))
          .extracting(record ->
              record.getAsJsonArray("value").get(9).getAsJsonObject().get(name).getAsInt())
          .isEqualTo(IntStream.range(0, 550).boxed().toList());
    }
  }

  @Test
  void eachDecodedEventHasItsOwnPosition() throws Exception {
    String records = topic("live", ORDER);
    try (RawHttp events = new RawHttp(cluster.broker(1).httpPort())) {
      events.request(
          "GET" + records + "?decode&follow", ByteString.EMPTY, "accept: text/event-stream");

      done("POST" + records + "?encode&format=values", "{\"id\":1}\n{\"id\":2}");

      events.head();
      assertThat(events.until("{\"id\":2}"))
          .containsSubsequence("id: 0:1\n", "{\"id\":1}", "id: 0:2\n", "{\"id\":2}");
    }
  }
}
