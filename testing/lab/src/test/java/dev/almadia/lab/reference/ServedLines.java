// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.reference;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.almadia.broker.config.ConfigLoader;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.server.Broker;
import dev.almadia.client.AlmadiaClient;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Starts a broker as an embedding program does, and lists what its ports answer: HTTP routes, the
 * metrics of its process and the versions of Kafka's APIs.
 */
final class ServedLines {
  /** The broker lists its RPCs, but not these paths. One that it does not serve gives no line. */
  private static final List<String> PAGES =
      List.of(
          "/",
          "/console/api.json",
          "/metrics",
          "/health/live",
          "/health/ready",
          "/health/caught-up");

  private static final String QUEUE = "/v1/topics/TOPIC/queues/GROUP";

  /** The routes that take parameters in the URL. */
  private static final List<String> RECORD_ROUTES =
      List.of(
          "/v1/topics/TOPIC/records",
          "/v1/topics/TOPIC/latest",
          QUEUE + "/receive",
          QUEUE + "/leases/LEASE/accept",
          QUEUE + "/leases/LEASE/release",
          QUEUE + "/leases/LEASE/reject",
          QUEUE + "/leases/LEASE/renew",
          QUEUE + "/leases/LEASE/postpone",
          QUEUE + "/leases/LEASE/return");

  /** Routes of the schema registry. */
  private static final List<String> REGISTRY_ROUTES =
      List.of(
          "/subjects",
          "/subjects/SUBJECT",
          "/subjects/SUBJECT/metadata",
          "/subjects/SUBJECT/versions",
          "/subjects/SUBJECT/versions/VERSION",
          "/subjects/SUBJECT/versions/VERSION/schema",
          "/subjects/SUBJECT/versions/VERSION/referencedby",
          "/schemas",
          "/schemas/types",
          "/schemas/ids/ID",
          "/schemas/ids/ID/schema",
          "/schemas/ids/ID/subjects",
          "/schemas/ids/ID/versions",
          "/schemas/guids/GUID",
          "/schemas/guids/GUID/ids",
          "/compatibility/subjects/SUBJECT/versions",
          "/compatibility/subjects/SUBJECT/versions/VERSION",
          "/config",
          "/config/SUBJECT",
          "/mode",
          "/mode/SUBJECT",
          "/contexts",
          "/v1/metadata/id",
          "/v1/metadata/version");

  /** These refuse other methods without naming their own. */
  private static final List<String> GET_ROUTES =
      List.of(
          "/associations/resources/ID",
          "/associations/resources/NAMESPACE/NAME",
          "/associations/subjects/SUBJECT");

  private static final Pattern PARAMETERS = Pattern.compile("must be one of ([a-z, -]+)");
  private static final Pattern METRIC = Pattern.compile("# TYPE (\\w+) (\\w+)\n(.*)");
  private static final Pattern LABEL = Pattern.compile("(\\w+)=\"");

  /** Metric lists the broker's own. Those of the collector come and go with the JVM and time. */
  private static final Pattern OTHER_METRIC = Pattern.compile("(?!almadia_|jvm_gc_).*");

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final List<String> lines = new ArrayList<>();
  private final Broker broker;

  private ServedLines(Broker broker) {
    this.broker = broker;
  }

  static List<String> of(Path data) throws Exception {
    String any = "127.0.0.1:0";
    Map<String, String> settings =
        Map.of(
            "broker-id", "1",
            "initial-brokers", "1=" + any,
            "data", data.toString(),
            "listen", any,
            "internal-listen", any,
            "http-listen", any,
            "kafka-listen", any);
    Broker broker = Broker.start(ConfigLoader.load(null, settings));
    try {
      awaitReady(broker);
      ServedLines served = new ServedLines(broker);
      served.addPages();
      for (String path : RECORD_ROUTES) {
        served.addRecordRoute(path);
      }
      for (String path : REGISTRY_ROUTES) {
        served.addMethods(path);
      }
      served.addRpcs();
      served.addProcessMetrics();
      served.addKafkaVersions();
      return served.lines;
    } finally {
      broker.stop();
    }
  }

  /** A recording runs this class with only the release's jars, so it cannot use Awaitility. */
  private static void awaitReady(Broker broker) throws InterruptedException {
    long startNanos = System.nanoTime();
    while (!broker.isReady()) {
      if (System.nanoTime() - startNanos > Duration.ofMinutes(5).toNanos()) {
        throw new IllegalStateException("the broker is not ready after five minutes");
      }
      Thread.sleep(50);
    }
  }

  private HttpResponse<String> ask(String method, String path) throws Exception {
    URI uri = URI.create("http://127.0.0.1:" + broker.httpPort() + path);
    return http.send(
        HttpRequest.newBuilder(uri).method(method, HttpRequest.BodyPublishers.noBody()).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  /** No route takes PATCH, so the request has no effect, and its refusal names the methods. */
  private List<String> addMethods(String path) throws Exception {
    List<String> methods =
        ask("PATCH", path).headers().firstValue("allow").stream()
            .flatMap(Pattern.compile(", ")::splitAsStream)
            .toList();
    methods.forEach(method -> lines.add("http " + method + " " + path));
    return methods;
  }

  private void addPages() throws Exception {
    for (String path : GET_ROUTES) {
      if (ask("GET", path).statusCode() == 200) {
        lines.add("http GET " + path);
      }
    }
    for (String path : PAGES) {
      if (ask("GET", path).statusCode() != 404) {
        addMethods(path);
      }
    }
  }

  private void addRecordRoute(String path) throws Exception {
    for (String method : addMethods(path)) {
      Matcher known = PARAMETERS.matcher(ask(method, path + "?unknown").body());
      for (String name : known.find() ? List.of(known.group(1).split(", ")) : List.<String>of()) {
        lines.add("http " + method + " " + path + "?" + name);
      }
    }
  }

  private void addRpcs() throws Exception {
    HttpResponse<String> api = ask("GET", "/console/api.json");
    if (api.statusCode() != 200) {
      return;
    }
    for (JsonElement each :
        JsonParser.parseString(api.body()).getAsJsonObject().getAsJsonArray("services")) {
      JsonObject service = each.getAsJsonObject();
      for (JsonElement method : service.getAsJsonArray("methods")) {
        addMethods("/" + nameOf(service) + "/" + nameOf(method));
      }
    }
  }

  private static String nameOf(JsonElement described) {
    return described.getAsJsonObject().get("name").getAsString();
  }

  private void addProcessMetrics() throws Exception {
    for (MatchResult metric : METRIC.matcher(ask("GET", "/metrics").body()).results().toList()) {
      if (OTHER_METRIC.matcher(metric.group(1)).matches()) {
        List<String> labels =
            LABEL.matcher(metric.group(3)).results().map(label -> label.group(1)).toList();
        lines.add(InterfaceLines.metricLine(metric.group(1), metric.group(2), labels));
      }
    }
  }

  /** A line for each version, so a range can only widen. It sends ApiVersions in version 0. */
  private void addKafkaVersions() throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), kafkaPort())) {
      // Size, key, version, correlation id, and an empty client id.
      ByteBuffer request = ByteBuffer.allocate(14).putInt(10).putShort(ApiKeys.API_VERSIONS.id);
      socket.getOutputStream().write(request.array());
      DataInputStream answer = new DataInputStream(socket.getInputStream());
      answer.skipNBytes(10); // size, correlation id and error code
      for (int left = answer.readInt(); left > 0; left--) {
        String api = ApiKeys.forId(answer.readShort()).name;
        int oldest = answer.readShort();
        int newest = answer.readShort();
        for (int version = oldest; version <= newest; version++) {
          lines.add("kafka " + api + " version " + version);
        }
      }
    }
  }

  private int kafkaPort() {
    try (AlmadiaClient client = AlmadiaClient.connect("127.0.0.1:" + broker.publicPort())) {
      return Endpoint.parse(client.admin().listBrokers().get(0).getKafkaEndpoint()).port();
    }
  }
}
