// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import static dev.almadia.broker.Waits.HANG_MS;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.broker.config.ConfigLoader;
import dev.almadia.broker.core.StartupException;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.Finding;
import dev.almadia.v1.GetClusterHealthRequest;
import dev.almadia.v1.GetClusterHealthResponse;
import dev.almadia.v1.OpenProducerRequest;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What stands in the way of a start, and what a started broker shows to machines. */
@Order(1)
@Tag("integration")
class BrokerStartTest {
  @TempDir Path folder;

  private static TestCluster cluster(Path directory, int brokers) throws IOException {
    return new TestCluster(directory, brokers).withAllLogFamilies();
  }

  @Test
  void aPortInUseIsNamedWithItsSettingAndNothingIsLeftBehind() throws Exception {
    try (TestCluster cluster = cluster(folder, 1);
        ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      for (String setting : List.of("listen", "internal-listen", "http-listen")) {
        Map<String, String> settings = cluster.settings(1);
        settings.put(setting, "127.0.0.1:" + taken.getLocalPort());
        assertThatThrownBy(() -> Broker.start(ConfigLoader.load(null, settings)))
            .isInstanceOf(StartupException.class)
            .hasMessage(
                "cannot listen on 127.0.0.1:%d (setting %s): port %d is in use by another"
                    + " process; end it or set another port",
                taken.getLocalPort(), setting, taken.getLocalPort());
      }
      cluster.startAll();
      assertThat(cluster.broker(1).isReady()).isTrue();
    }
  }

  @Test
  void aDirectoryInUseOrOfAnotherBrokerIsRefused() throws Exception {
    try (TestCluster cluster = cluster(folder, 1).startAll()) {
      assertThatThrownBy(() -> Broker.start(ConfigLoader.load(null, cluster.settings(1))))
          .isInstanceOf(StartupException.class)
          .hasMessageContaining("is in use by this process");
      cluster.stop(1);
      Map<String, String> other = cluster.settings(1);
      other.put("broker-id", "2");
      other.put("initial-brokers", "2=127.0.0.1:" + cluster.internalPort(1));
      assertThatThrownBy(() -> Broker.start(ConfigLoader.load(null, other)))
          .isInstanceOf(StartupException.class)
          .hasMessageContaining("belongs to broker 1, this is broker 2");
    }
  }

  private static Set<String> ownNames(String metrics) {
    return metrics
        .lines()
        .filter(line -> line.startsWith("# TYPE almadia_"))
        .map(line -> line.split(" ")[2])
        .collect(Collectors.toSet());
  }

  private static Set<String> documentedNames() {
    return Arrays.stream(Metric.values())
        .flatMap(metric -> Stream.of(metric.servedName(), metric.servedName() + "_max"))
        .collect(Collectors.toSet());
  }

  @Test
  void machinesSeeMetricsHealthAndTheSchema() throws Exception {
    try (TestCluster cluster = cluster(folder, 1).startAll()) {
      cluster.createTopic("seen", 1);
      var unused = BrokerClusterTest.produce(cluster.channel(1), "seen", 0, "x");

      // A call is counted after its response has left.
      String metrics =
          await()
              .until(
                  () -> get(cluster, "/metrics").body(),
                  page -> page.contains("ProducerService/Produce"));
      assertThat(metrics)
          .contains("almadia_shard_commits_total{shard=")
          .contains("almadia_log_syncs_total")
          .contains("almadia_store_corrupt_reads_total 0.0")
          .contains("almadia_record_ids 0.0")
          .contains(
              "almadia_grpc_server_calls_seconds_count{"
                  + "method=\"almadia.v1.ProducerService/Produce\",port=\"public\",status=\"OK\"}");
      assertThat(ownNames(metrics)).isNotEmpty().isSubsetOf(documentedNames());
      assertThat(get(cluster, "/health/live").body()).contains("\"UP\"");
      assertThat(get(cluster, "/health/ready").statusCode()).isEqualTo(200);
      assertThat(get(cluster, "/nothing").statusCode()).isEqualTo(404);
      HealthCheckResponse health =
          HealthGrpc.newBlockingStub(cluster.channel(1))
              .check(
                  HealthCheckRequest.newBuilder().setService("almadia.v1.ProducerService").build());
      assertThat(health.getStatus()).isEqualTo(HealthCheckResponse.ServingStatus.SERVING);
      assertThat(services(cluster))
          .contains(
              "almadia.v1.ProducerService",
              "almadia.v1.ConsumerService",
              "almadia.v1.TopicService",
              "almadia.v1.ClusterService",
              "grpc.health.v1.Health")
          .noneMatch(name -> name.startsWith("almadia.internal"));
    }
  }

  @Test
  void aBrokerThatWaitsForTheOthersIsReadyForNobody() throws Exception {
    try (TestCluster cluster = cluster(folder, 3)) {
      cluster.start(1);

      assertThat(get(cluster, "/health/ready").statusCode()).isEqualTo(503);
      assertThat(servingStatus(cluster)).isEqualTo(HealthCheckResponse.ServingStatus.NOT_SERVING);
      GetClusterHealthResponse health = clusterHealth(cluster);
      assertThat(health.getHealthy()).isFalse();
      assertThat(health.getFindingsList())
          .extracting(Finding::getCode)
          .containsExactly("BROKER_STARTING");

      cluster.start(2);
      cluster.start(3);
      cluster.awaitReady();

      assertThat(servingStatus(cluster)).isEqualTo(HealthCheckResponse.ServingStatus.SERVING);
      BrokerClusterTest.awaitHealthy(cluster.channel(1));
    }
  }

  private static HealthCheckResponse.ServingStatus servingStatus(TestCluster cluster) {
    return HealthGrpc.newBlockingStub(cluster.channel(1))
        .check(HealthCheckRequest.getDefaultInstance())
        .getStatus();
  }

  private static GetClusterHealthResponse clusterHealth(TestCluster cluster) {
    return ClusterServiceGrpc.newBlockingStub(cluster.channel(1))
        .getClusterHealth(GetClusterHealthRequest.getDefaultInstance());
  }

  @Test
  void machinesSeeWhatBecomesOfWritesWithNumbers() throws Exception {
    try (TestCluster cluster = cluster(folder, 1).startAll()) {
      cluster.createTopic("seen", 2);
      ProducerServiceGrpc.ProducerServiceBlockingStub stub =
          ProducerServiceGrpc.newBlockingStub(cluster.channel(1));
      long epoch =
          stub.openProducer(
                  OpenProducerRequest.newBuilder().setTopic("seen").setProducerId("p").build())
              .getProducerEpoch();
      ProduceRequest.Builder request =
          ProduceRequest.newBuilder()
              .setTopic("seen")
              .setPartition(0)
              .setBatch(
                  RecordBatch.newBuilder()
                      .setRecords(
                          RecordSet.newBuilder()
                              .addRecords(Record.getDefaultInstance())
                              .addRecords(Record.getDefaultInstance())))
              .setProducerId("p")
              .setProducerEpoch(epoch);
      for (int i = 0; i < 3; i++) {
        var unused = stub.produce(request.setFirstSequence(1).build());
      }
      assertThatThrownBy(() -> stub.produce(request.setFirstSequence(9).build()))
          .hasMessageContaining("FAILED_PRECONDITION");

      assertThat(get(cluster, "/metrics").body())
          .contains("almadia_producers 2.0")
          .contains("almadia_producer_openings_total 1.0")
          .contains("almadia_produce_duplicates_total 4.0")
          .contains("almadia_produce_refusals_total{reason=\"SEQUENCE_GAP\"} 1.0");
    }
  }

  @Test
  void aBrokerIdInUseIsNotTakenOver() throws Exception {
    try (TestCluster cluster = cluster(folder, 3).startAll()) {
      cluster.createTopic("t", 1);
      Map<String, String> settings = cluster.settings(3);
      settings.put("data", folder.resolve("empty").toString());
      settings.put("internal-listen", "127.0.0.1:0");

      Broker stranger = cluster.startOutsider(settings);
      try {
        // Its broker id belongs to one that is alive, so it can neither vote nor serve.
        await()
            .untilAsserted(() ->
                assertThat(stranger.running().checkServing().error().metadata())
                    .containsEntry("problem", "BROKER_ID_IN_USE"));
        assertThat(stranger.isReady()).isFalse();
        assertThat(BrokerClusterTest.produce(cluster.channel(1), "t", 0, "x")).isZero();
      } finally {
        stranger.kill();
      }
    }
  }

  @Test
  void aBrokerOfAnotherClusterIsNotLinked() throws Exception {
    Path otherFolder = folder.resolve("other");
    try (TestCluster mine = cluster(folder.resolve("mine"), 3).startAll();
        TestCluster other = cluster(otherFolder, 1).startAll()) {
      // Broker 1 of the other cluster is told that brokers 2 and 3 of this one are its peers.
      other.stop(1);
      mine.stop(1);
      Map<String, String> settings = other.settings(1);
      settings.put("internal-listen", "127.0.0.1:" + mine.internalPort(1));
      settings.put("initial-brokers", mine.settings(1).get("initial-brokers"));
      Broker foreign = other.startOutsider(settings);
      try {
        mine.createTopic("t", 1);
        assertThat(mine.running()).containsExactly(2, 3);
        await()
            .during(1, TimeUnit.SECONDS)
            .until(() -> !isLinked(foreign, 2) && !isLinked(foreign, 3));
      } finally {
        foreign.kill();
      }
    }
  }

  @Test
  void aPeerThatIsNoBrokerIsTriedAgainUntilItIsOne() throws Exception {
    try (TestCluster cluster = cluster(folder, 2)) {
      ServerSocket stranger =
          new ServerSocket(cluster.internalPort(2), 10, InetAddress.getLoopbackAddress());
      Thread answering = new Thread(() -> answerLikeAWebServer(stranger));
      answering.start();
      Broker first = cluster.start(1);
      await().until(() -> scrape(first).contains("peer=\"2\""));
      assertThat(first.isReady()).isFalse();
      stranger.close();
      answering.join();

      cluster.start(2);
      cluster.awaitReady();
    }
  }

  private static boolean isLinked(Broker broker, int peer) throws Exception {
    return scrape(broker).contains("almadia_peer_connected{peer=\"" + peer + "\"} 1.0");
  }

  private static void answerLikeAWebServer(ServerSocket server) {
    while (!server.isClosed()) {
      try (Socket socket = server.accept();
          OutputStream out = socket.getOutputStream()) {
        out.write("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      } catch (java.io.IOException e) {
        continue; // closed by the test, or by the broker
      }
    }
  }

  private static String scrape(Broker broker) throws Exception {
    return get(broker.httpPort(), "/metrics").body();
  }

  private static HttpResponse<String> get(TestCluster cluster, String path) throws Exception {
    return get(cluster.broker(1).httpPort(), path);
  }

  private static HttpResponse<String> get(int port, String path) throws Exception {
    return HttpClient.newHttpClient()
        .send(
            HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path)).build(),
            HttpResponse.BodyHandlers.ofString());
  }

  @Test
  void reflectionCanBeTurnedOff() throws Exception {
    try (TestCluster cluster = cluster(folder, 1).with("grpc-reflection", "off").startAll()) {
      assertThatThrownBy(() -> services(cluster))
          .hasMessageContaining("has no method grpc.reflection");
      assertThat(BrokerClusterTest.topicNames(cluster.channel(1))).isEmpty();
    }
  }

  @Test
  void reflectionDescribesTheDetailsOfErrors() throws Exception {
    try (TestCluster cluster = cluster(folder, 1).startAll()) {
      for (String symbol :
          List.of(
              "google.rpc.ErrorInfo", "google.rpc.RetryInfo", ServerReflectionGrpc.SERVICE_NAME)) {
        var request = ServerReflectionRequest.newBuilder().setFileContainingSymbol(symbol);
        assertThat(reflect(cluster, request).hasFileDescriptorResponse()).as(symbol).isTrue();
      }
    }
  }

  private static List<String> services(TestCluster cluster) throws Exception {
    return reflect(cluster, ServerReflectionRequest.newBuilder().setListServices(""))
        .getListServicesResponse()
        .getServiceList()
        .stream()
        .map(service -> service.getName())
        .toList();
  }

  private static ServerReflectionResponse reflect(
      TestCluster cluster, ServerReflectionRequest.Builder request) throws Exception {
    CompletableFuture<ServerReflectionResponse> answer = new CompletableFuture<>();
    StreamObserver<ServerReflectionRequest> ask =
        ServerReflectionGrpc.newStub(cluster.channel(1))
            .serverReflectionInfo(
                new StreamObserver<>() {
                  @Override
                  public void onNext(ServerReflectionResponse response) {
                    answer.complete(response);
                  }

                  @Override
                  public void onError(Throwable thrown) {
                    answer.completeExceptionally(thrown);
                  }

                  @Override
                  public void onCompleted() {}
                });
    ask.onNext(request.build());
    ServerReflectionResponse found = answer.get(HANG_MS, TimeUnit.MILLISECONDS);
    ask.onCompleted();
    return found;
  }

  @Test
  void aKafkaPortNeedsItsModule() throws Exception {
    try (TestCluster cluster = cluster(folder, 1).with("kafka-listen", "127.0.0.1:0")) {
      assertThatThrownBy(() -> cluster.start(1))
          .isInstanceOf(StartupException.class)
          .hasMessageContainingAll("setting kafka-listen", "lacks almadia-kafka");
    }
  }
}
