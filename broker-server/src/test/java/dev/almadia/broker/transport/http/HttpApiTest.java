// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import static dev.almadia.broker.Waits.await;
import static dev.almadia.broker.transport.http.RawHttp.JSON;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.transport.http.RawHttp.Response;
import dev.almadia.codec.Murmur2;
import dev.almadia.v1.AccessServiceProto;
import dev.almadia.v1.ClusterServiceProto;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.ConsumerServiceProto;
import dev.almadia.v1.GroupServiceProto;
import dev.almadia.v1.MirrorServiceProto;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProducerServiceProto;
import dev.almadia.v1.QueueServiceProto;
import dev.almadia.v1.SchemaServiceProto;
import dev.almadia.v1.SubscribeRequest;
import dev.almadia.v1.SubscribeResponse;
import dev.almadia.v1.TopicServiceProto;
import dev.almadia.v1.TransactionServiceProto;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The HTTP API of a real broker. */
@Tag("integration")
class HttpApiTest {
  private static final String LINES = "content-type: application/x-ndjson";
  private static final String EVENTS = "accept: text/event-stream";
  private static final String SUBSCRIBE = " /almadia.v1.ConsumerService/Subscribe";

  @TempDir static Path folder;
  private static TestCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    cluster = new TestCluster(folder, 1).startAll();
  }

  /** The last scenario, because it ends the broker that the others share. */
  @AfterAll
  static void aStopEndsStreamsWithAReason() throws Exception {
    int port = cluster.broker(1).httpPort();
    try (TestCluster stopping = cluster;
        RawHttp records = new RawHttp(port);
        RawHttp messages = new RawHttp(port)) {
      records.request("GET" + topic("stop", 1) + "?follow", ByteString.EMPTY, EVENTS).head();
      messages
          .request("GET" + SUBSCRIBE + "?message={\"topic\":\"stop\"}", ByteString.EMPTY)
          .head();

      stopping.stop(1);

      assertThat(records.chunks().toStringUtf8()).contains("event: error", "BROKER_STOPPING");
      assertThat(messages.chunks().toStringUtf8())
          .containsSubsequence("goingAway", "{\"error\":", "BROKER_STOPPING");
    }
  }

  private static Response call(String line, String body, String... headers) throws IOException {
    return call(line, ByteString.copyFromUtf8(body), headers);
  }

  private static Response call(String line, ByteString body, String... headers) throws IOException {
    return RawHttp.call(cluster.broker(1).httpPort(), line, body, headers);
  }

  /** Parses JSON that needs no quotes. */
  private static JsonElement json(String lenient) {
    return JsonParser.parseString(lenient);
  }

  /** Creates a topic, and returns the path of its records after a space. */
  private static String topic(String name, int partitions) throws IOException {
    Response created =
        call(
            "POST /almadia.v1.TopicService/CreateTopic",
            json("{topic:{topic:"
                    + name
                    + ",partitions:"
                    + partitions
                    + ",config:{dedupWindowMs:600000}}}")
                .toString(),
            JSON);
    assertThat(created.status()).as(created.text()).isEqualTo(200);
    return " /v1/topics/" + name + "/records";
  }

  private static List<String> matches(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results().map(match -> match.group(1)).toList();
  }

  private static List<String> values(String text) {
    return matches("\"key\":[^,]*,\"value\":\"([^\"]*)\"(?!}])", text);
  }

  private static List<String> read(String target) throws IOException {
    Response response = call("GET" + target, "");
    assertThat(response.lines()).last().asString().startsWith("{\"end\":");
    return values(response.text());
  }

  @Test
  void anIdempotencyKeyIsObeyedOrRefused() throws Exception {
    String create = "POST /almadia.v1.TopicService/CreateTopic";
    call(create, json("{topic:{topic:paid,partitions:3}}").toString(), JSON);
    call(
        create,
        json("{topic:{topic:unchecked,partitions:1},sources:{own:['dedup.window']}}").toString(),
        JSON);
    String key = "idempotency-key: payment-42";

    assertThat(call("POST /v1/topics/paid/records", "x", key).text()).contains("APPLIED");
    assertThat(call("POST /v1/topics/paid/records", "x", key).text()).contains("DUPLICATE");
    assertThat(call("POST /v1/topics/unchecked/records", "x", key).text())
        .contains("RECORD_IDS_OFF");
  }

  @Test
  void theLatestValueOfAKeyHasARoute() throws Exception {
    call(
        "POST /almadia.v1.TopicService/CreateTopic",
        json("{topic:{topic:table,partitions:3,config:{compaction:COMPACTION_ON}}}").toString(),
        JSON);
    String latest = "GET /v1/topics/table/latest";
    call("POST /v1/topics/table/records?key=a%2F%FF", "old");
    call("POST /v1/topics/table/records?key=a%2F%FF", "new");
    call("POST /v1/topics/table/records?key=", "of the empty key");

    assertThat(call(latest + "?key=a%2F%FF", "").text()).contains("\"value\":\"new\"");
    assertThat(call(latest + "?key=", "").text()).contains("of the empty key");
    assertThat(call(latest + "?key=b", "").status()).isEqualTo(404);
    assertThat(call(latest + "?key=b", "").text()).contains("VALUE_NOT_FOUND");
    assertThat(call(latest + "?key=&partition=hashed", "").text()).contains("of the empty key");
    for (int partition = 0; partition < 3; partition++) {
      call("POST /v1/topics/table/records?key=c&partition=" + partition, "in " + partition);
      assertThat(call(latest + "?key=c", "").text()).contains("in " + partition);
    }
    assertThat(call(latest, "").text()).contains("INVALID_ARGUMENT", "?key=");
    assertThat(call(latest + "?key=b&partition=3", "").text()).contains("PARTITION_NOT_FOUND");
    assertThat(call("POST /v1/topics/table/latest?key=b", "").status()).isEqualTo(405);
    assertThat(call("POST /v1/topics/table/records", "no key").text()).contains("KEY_REQUIRED");
  }

  @Test
  void everyUnaryMethodAnswersAsOverGrpc() throws Exception {
    call("POST" + topic("same", 1), "hello");
    List<String> served = new ArrayList<>();
    for (var file :
        List.of(
            ProducerServiceProto.getDescriptor(),
            ConsumerServiceProto.getDescriptor(),
            TopicServiceProto.getDescriptor(),
            GroupServiceProto.getDescriptor(),
            ClusterServiceProto.getDescriptor(),
            QueueServiceProto.getDescriptor(),
            AccessServiceProto.getDescriptor(),
            SchemaServiceProto.getDescriptor(),
            MirrorServiceProto.getDescriptor(),
            TransactionServiceProto.getDescriptor())) {
      for (var method : file.getServices().get(0).getMethods()) {
        served.add(method.getName());
        if (method.isClientStreaming()) {
          assertThat(call("POST /" + nameOf(method), "", JSON).status()).isEqualTo(501);
        } else if (!method.isServerStreaming()) {
          Message request = harmlessRequest(method);
          // Some answers have figures that change between calls.
          await()
              .untilAsserted(() -> {
                Message expected = overGrpc(method, request);
                assertThat(overHttp(method, request, true))
                    .as(method.getName())
                    .isEqualTo(expected);
                assertThat(overHttp(method, request, false))
                    .as(method.getName())
                    .isEqualTo(expected);
              });
        }
      }
    }
    String api = call("GET /console/api.json", "").text();
    assertThat(matches("(\"readOnly\")", api)).hasSameSizeAs(served);
    assertThat(api)
        .doesNotContain("\"comment\":\"\"")
        .contains("{\"name\":\"topic\",\"comment\":\"Topic name.\",\"type\":\"string\"");
    assertThat(call("GET /metrics", "").text()).contains("port=\"http\"");
  }

  private static String nameOf(Descriptors.MethodDescriptor method) {
    return method.getService().getFullName() + "/" + method.getName();
  }

  /** Reads get a topic that exists. Changes get a dry run or a reason to fail. */
  private static Message harmlessRequest(Descriptors.MethodDescriptor method) {
    boolean isRead = method.getName().matches("(Get|List|Fetch|Resolve|Verify).*");
    Map<String, Object> values =
        Map.of(
            "topic:STRING",
            isRead ? "same" : "sane",
            "producer_id:STRING",
            isRead ? "p" : "not valid",
            "validate_only:BOOL",
            true);
    Message.Builder request = DynamicMessage.newBuilder(method.getInputType());
    for (var field : method.getInputType().getFields()) {
      Optional.ofNullable(values.get(field.getName() + ":" + field.getType()))
          .ifPresent(value -> request.setField(field, value));
    }
    return request.build();
  }

  /** The response, or the status of the error. */
  private static Message overGrpc(Descriptors.MethodDescriptor method, Message request) {
    var grpc =
        MethodDescriptor.<Message, Message>newBuilder(
                ProtoUtils.marshaller(request),
                ProtoUtils.marshaller(DynamicMessage.getDefaultInstance(method.getOutputType())))
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName(nameOf(method))
            .build();
    try {
      return steady(
          ClientCalls.blockingUnaryCall(cluster.channel(1), grpc, CallOptions.DEFAULT, request));
    } catch (StatusRuntimeException e) {
      return StatusProto.fromThrowable(e);
    }
  }

  private static Message overHttp(
      Descriptors.MethodDescriptor method, Message request, boolean isJson) throws IOException {
    String line = "POST /" + nameOf(method);
    Response response =
        isJson
            ? call(line, JsonFormat.printer().print(request), JSON)
            : call(line, request.toByteString(), "content-type: application/proto");
    if (response.status() != 200) {
      return statusOf(response.json());
    }
    Message.Builder message = DynamicMessage.newBuilder(method.getOutputType());
    if (isJson) {
      JsonFormat.parser().merge(response.text(), message);
    } else {
      message.mergeFrom(response.body());
    }
    return steady(message.build());
  }

  /** Clears clock readings, free space and the caller's name. */
  private static Message steady(Message message) {
    Message.Builder copy = message.toBuilder();
    message
        .getAllFields()
        .forEach((field, value) -> {
          if (field
              .getName()
              .matches("(?!append).*(time|age|clock|heard).*_ms|free_bytes|traffic|requested_by")) {
            copy.clearField(field);
          } else if (value instanceof Message inner) {
            copy.setField(field, steady(inner));
          } else if (value instanceof List<?> list) {
            copy.setField(
                field,
                list.stream()
                    .map(item -> item instanceof Message inner ? steady(inner) : item)
                    .toList());
          }
        });
    return copy.build();
  }

  private static Message statusOf(JsonObject error) {
    var status =
        com.google.rpc.Status.newBuilder()
            .setCode(
                io.grpc.Status.Code.valueOf(
                        error.get("code").getAsString().toUpperCase(Locale.ROOT))
                    .value())
            .setMessage(error.get("message").getAsString());
    for (JsonElement item : error.getAsJsonArray("details")) {
      JsonObject detail = item.getAsJsonObject();
      status
          .addDetailsBuilder()
          .setTypeUrl("type.googleapis.com/" + detail.get("type").getAsString())
          .setValue(
              ByteString.copyFrom(Base64.getDecoder().decode(detail.get("value").getAsString())));
    }
    return status.build();
  }

  @Test
  void aStreamHasTheSameMessagesInEveryFormat() throws Exception {
    call("POST" + topic("formats", 1), "hello");
    var request =
        SubscribeRequest.newBuilder()
            .setTopic("formats")
            .setStop(Position.newBuilder().setOffset(1))
            .build();
    var printer = JsonFormat.printer().omittingInsignificantWhitespace();
    List<SubscribeResponse> messages = new ArrayList<>();
    ConsumerServiceGrpc.newBlockingStub(cluster.channel(1))
        .subscribe(request)
        .forEachRemaining(messages::add);
    // Progress may be reported before the records too.
    SubscribeResponse records = messages.get(messages.size() - 2);
    SubscribeResponse done = messages.get(messages.size() - 1);
    String[] lines = {printer.print(records), printer.print(done), "{\"end\":{}}"};
    String asked = printer.print(request);

    assertThat(call("POST" + SUBSCRIBE, asked, JSON).lines()).endsWith(lines);
    assertThat(
            matches("data: (.*)", call("GET" + SUBSCRIBE + "?message=" + asked, "", EVENTS).text()))
        .endsWith(lines);
    assertThat(
            call("GET" + SUBSCRIBE + "?message=" + asked, "", EVENTS, "last-event-id: 0:1").text())
        .contains("id: 0:1\n")
        .doesNotContain("batches");
    assertThat(
            call("POST" + SUBSCRIBE, frame(0, asked), "content-type: application/connect+json")
                .body()
                .toByteArray())
        .endsWith(
            frame(0, lines[0]).concat(frame(0, lines[1])).concat(frame(2, "{}")).toByteArray());
    assertThat(
            call(
                    "POST" + SUBSCRIBE,
                    frame(0, request.toByteString()),
                    "content-type: application/connect+proto")
                .body()
                .toByteArray())
        .endsWith(
            frame(0, records.toByteString())
                .concat(frame(0, done.toByteString()))
                .concat(frame(2, "{}"))
                .toByteArray());
    try (RawHttp watch = new RawHttp(cluster.broker(1).httpPort())) {
      watch
          .request(
              "GET /almadia.v1.ClusterService/WatchCluster?message={\"includePresent\":true}",
              ByteString.EMPTY)
          .head();
      assertThat(watch.until("brokers/1")).endsWith("}\n");
    }
  }

  private static ByteString frame(int flags, String json) {
    return frame(flags, ByteString.copyFromUtf8(json));
  }

  private static ByteString frame(int flags, ByteString message) {
    return ByteString.copyFrom(
            new byte[] {(byte) flags, 0, 0, (byte) (message.size() >> 8), (byte) message.size()})
        .concat(message);
  }

  @Test
  void storesABodyAsItIsAndCopiesATopic() throws Exception {
    String path = topic("plain", 1);
    assertThat(call("POST" + path + "?key=Müller%20x;y&header=a=b=c", "grüß\n<b>").json())
        .isEqualTo(json("{partition:0,offset:0,outcome:APPLIED}"));
    call("POST" + path + "?key=%ff", ByteString.copyFrom(new byte[] {-1, 0}));
    call("POST" + path, "");

    Response all = call("GET" + path, "");
    assertThat(all.lines().stream().map(line -> json(line.replaceFirst("\"topic.*Z\",", ""))))
        .containsExactly(
            json("{key:'Müller x;y',value:'grüß\\n<b>',headers:[{key:a,value:'b=c'}]}"),
            json("{keyBase64:'/w==',valueBase64:'/wA='}"),
            json("{key:null,value:''}"),
            json("{end:{offsets:'0:3'}}"));
    String copy = topic("copy", 1);
    call("POST" + copy, all.body(), LINES);
    assertThat(call("GET" + copy, "").lines().stream().map(line -> line.replace("copy", "plain")))
        .isEqualTo(all.lines());
  }

  @Test
  void readsBatchesAndRecordsThatAreLargerThanAPieceOfAStream() throws Exception {
    String path = topic("large", 1);
    List<String> values =
        new ArrayList<>(IntStream.range(0, 600).mapToObj(i -> i + "x".repeat(1_000)).toList());
    call(
        "POST" + path,
        values.stream()
            .map(value -> "{\"value\":\"" + value + "\"}\n")
            .collect(Collectors.joining()),
        LINES);
    values.add("y".repeat(1_000_000));
    call("POST" + path, values.get(600));

    assertThat(read(path)).isEqualTo(values);
  }

  @Test
  void aRepeatedRequestIsStoredOnce() throws Exception {
    String path = topic("once", 3);
    String body =
        "{\"value\":1}\n{\"value\":2,\"partition\":2}\n{\"value\":3,\"key\":\"k\"}\n{\"value\":4}";
    for (String type : List.of(LINES, JSON)) {
      String first = call("POST" + path, body, type, "idempotency-key: a").text();
      assertThat(call("POST" + path, body, type, "idempotency-key: a").text())
          .contains("DUPLICATE")
          .isEqualTo(first.replace("APPLIED", "DUPLICATE"));
    }
    assertThat(read(path)).hasSize(5).contains("1", "2", "3", "4");
    assertThat(read(path + "?partition=2")).contains("2");
  }

  @Test
  void selectsRecords() throws Exception {
    String path = topic("select", 1);
    call(
        "POST" + path,
        json("[{value:a,timestamp:'2020-01-01T00:00Z'},{key:k1,value:b,timestamp:'2021-01-01T00:00Z'},{value:c,headers:{h:v}},{key:k2,value:d}]")
            .toString(),
        LINES);

    var selections =
        Map.of(
            "from=-2",
            "cd",
            "from=1&to=3",
            "bc",
            "from=end",
            "",
            "from=@2020-06-01",
            "bcd",
            "from=@-1d",
            "cd",
            "key-prefix=k",
            "bd",
            "header=h=v",
            "c",
            "follow&count=3",
            "abc",
            "offsets=0:3",
            "d");
    for (var selection : selections.entrySet()) {
      assertThat(String.join("", read(path + "?" + selection.getKey())))
          .as(selection.getKey())
          .isEqualTo(selection.getValue());
    }
    assertThat(call("GET" + path + "?key-prefix=k&count=1", "").text())
        .contains("\"offset\":1", "\"offsets\":\"0:2\"");

    call("POST" + path, "e");
    call(
        "POST /almadia.v1.TopicService/TrimPartition",
        json("{topic:select,beforeOffset:4}").toString(),
        JSON);
    assertThat(call("GET" + path + "?from=0", "").text()).contains("OFFSET_OUT_OF_RANGE");
    assertThat(call("GET" + path + "?from=0&on-data-loss=skip", "").text())
        .containsSubsequence("\"lostRecords\":4", "\"offset\":4");
  }

  @Test
  void aTimeRangeSelectsByTimestampAtBothEnds() throws Exception {
    String path = topic("times", 1);
    call(
        "POST" + path,
        json("[{value:a,timestamp:'2020-01-01T10:00Z'},{value:b,timestamp:'2020-01-01T11:00Z'},{value:c,timestamp:'2020-01-01T09:00Z'},{value:d,timestamp:'2020-01-01T10:30Z'}]")
            .toString(),
        LINES);
    String hour = path + "?from=@2020-01-01T10:00&to=@2020-01-01T11:00";

    assertThat(read(hour)).containsExactly("a", "d");
    assertThat(read(hour + "&decode&offsets=0:1&max-lateness=1d")).containsExactly("d");
    assertThat(read(hour + "&count=9")).containsExactly("a", "d");
    assertThat(read(hour + "&search=d")).containsExactly("d");
    assertThat(read(hour + "&search=c")).isEmpty();
    assertThat(read(hour + "&time-zone=Europe/Madrid")).containsExactly("c");
    assertThat(read(hour + "&max-lateness=0s")).containsExactly("a");
    for (String paging : List.of("", "&count=9", "&offsets=0:0")) {
      assertThat(call("GET" + hour + paging, "").lines())
          .as("the next range misses nothing after %s", paging)
          .endsWith("{\"end\":{\"offsets\":\"0:1\"}}");
    }
    assertThat(call("GET" + path + "?to=@2020-01-01T11:00", "").lines())
        .as("one time alone is a position, at which a program can continue")
        .hasSize(2)
        .endsWith("{\"end\":{\"offsets\":\"0:1\"}}");
  }

  @Test
  void aRecordOutsideThePartitionOfItsKeyNamesTheNumberOfPartitions() throws Exception {
    String path = topic("placed", 2);
    call("POST" + path, json("[{key:k,partition:0},{key:k,partition:1}]").toString(), LINES);
    int other = 1 - Murmur2.partition(ByteString.copyFromUtf8("k"), 2);

    assertThat(call("GET" + path + "?partition=" + other, "").text()).contains("\"partitions\":2");
    assertThat(call("GET" + path + "?partition=" + (1 - other), "").text())
        .doesNotContain("partitions");
  }

  @Test
  void aSearchEndsWithItsReport() throws Exception {
    String path = topic("search", 1);
    assertThat(call("GET" + path + "?where=total", "").text()).contains("INVALID_ARGUMENT");
    call(
        "POST" + path,
        json("[{key:k,value:Refund},{key:k2,value:{total:5}},{value:{total:50}}]").toString(),
        LINES);

    assertThat(read(path + "?key=k")).containsExactly("Refund");
    assertThat(read(path + "?search=refund")).containsExactly("Refund");
    assertThat(call("GET" + path + "?where=total%3E9", "").lines())
        .hasSize(2)
        .endsWith(
            "{\"end\":{\"offsets\":\"0:3\",\"search\":{\"records\":3,"
                + "\"warnings\":[\"the search skipped 1 value without JSON\"]}}}");
    for (String wrong : List.of("search=", "search=a&time-zone=Mars", "max-lateness=1h")) {
      assertThat(call("GET" + path + "?" + wrong, "").text())
          .as(wrong)
          .contains("INVALID_ARGUMENT");
    }
  }

  @Test
  void eventsResumeAfterAnyRecordAndBeforeTheFirst() throws Exception {
    String path = topic("events", 2);
    String startId;
    try (RawHttp live = new RawHttp(cluster.broker(1).httpPort())) {
      live.request("GET" + path + "?from=end&follow", ByteString.EMPTY, EVENTS).head();
      startId = matches("id: (.*)", live.until("id: ")).get(0);
      call(
          "POST" + path,
          json("[{value:a,partition:0},{value:b,partition:0},{value:c,partition:1},{value:d,partition:1}]")
              .toString(),
          LINES);
      live.until("\"d\"");
    }
    String all = call("GET" + path + "?from=end", "", EVENTS, "last-event-id: " + startId).text();
    assertThat(values(all)).containsExactlyInAnyOrder("a", "b", "c", "d");

    List<String> ids = matches("id: (.*)\ndata", all);
    for (int i = 0; i < 4; i++) {
      assertThat(values(call("GET" + path, "", EVENTS, "last-event-id: " + ids.get(i)).text()))
          .containsExactlyInAnyOrderElementsOf(values(all).subList(i + 1, 4));
    }
    assertThat(call("GET" + path, "", EVENTS, "last-event-id: " + ids.get(4)).status())
        .isEqualTo(204);
  }

  @Test
  void refusesMistakesAndStoresNothing() throws Exception {
    String path = topic("orders", 1);
    Response typo = call("POST /v1/topics/ordes/records", "x");
    assertThat(typo.status()).isEqualTo(404);
    assertThat(typo.text()).contains("\"did_you_mean\":\"orders\"");
    for (String line :
        List.of(
            "{\"vaule\":1}",
            "{\"end\":{\"time\":5}}",
            "{\"value\":",
            "{\"" + "x".repeat(100_000) + "\":1}")) {
      assertThat(call("POST" + path, "{}\n" + line, LINES).text())
          .contains("MALFORMED_RECORDS", "Line 2 of the body");
    }
    for (String query :
        List.of(
            "kye=1",
            "partition=-1",
            "header=x",
            "from=yesterday",
            "from=@soon",
            "count=0",
            "offsets=7:0",
            "offsets=0:1",
            "offsets=0",
            "follow=perhaps",
            "key=a&key=b",
            "partition=0,0")) {
      assertThat(call("GET" + path + "?" + query, "").status()).as(query).isEqualTo(400);
      assertThat(call("POST" + path + "?" + query, "").status()).as(query).isEqualTo(400);
    }
    assertThat(call("GET" + path + "?partition=1", "").status()).isEqualTo(404);
    assertThat(read(path)).isEmpty();
  }
}
