// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.cluster;

import com.google.common.collect.EvictingQueue;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.config.Setting;
import dev.almadia.broker.loopback.LoopbackNetwork;
import dev.almadia.chaos.site.Health;
import dev.almadia.chaos.site.ServerProcess;
import dev.almadia.v1.ListPartitionsRequest;
import dev.almadia.v1.ListPartitionsResponse;
import dev.almadia.v1.TopicServiceGrpc;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** The addresses, settings and process of one broker of a {@link ProcessCluster}. */
final class ClusterBroker {
  private static final int CALL_SECONDS_MAX = 5;
  private static final int LAST_LINES = 5;

  final Endpoint grpcDoor;
  final Endpoint kafkaDoor;
  final Endpoint httpDoor;
  final ServerProcess process;

  private final Map<String, String> settings;

  ClusterBroker(int id, Map<String, String> settings, LoopbackNetwork network, Path directory)
      throws IOException {
    this.settings = new TreeMap<>(settings);
    network.add(id, own(Setting.INTERNAL_LISTEN));
    grpcDoor = network.addClientDoor(id, own(Setting.LISTEN), Writes::ofGrpc);
    kafkaDoor = network.addClientDoor(id, own(Setting.KAFKA_LISTEN), Writes::ofKafka);
    httpDoor = network.addClientDoor(id, own(Setting.HTTP_LISTEN), Writes::ofHttp);
    this.settings.put(Setting.ADVERTISE.key(), grpcDoor.toString());
    this.settings.put(Setting.KAFKA_ADVERTISE.key(), kafkaDoor.toString());
    process = new ServerProcess("broker " + id, directory.resolve("broker-" + id + ".log"));
  }

  /** An address without a door. Checks use it, so that no fault of the network hits them. */
  private Endpoint own(Setting port) {
    return Endpoint.parse(Objects.requireNonNull(settings.get(port.key())));
  }

  /**
   * The caller's variables for Almadia and Java are meant for its application, and are withheld.
   */
  Process launch(List<String> server, Map<String, String> environment) {
    List<String> command = new ArrayList<>(server);
    settings.forEach((key, value) -> command.add("--set=" + key + "=" + value));
    return process.start(
        command,
        environment,
        name -> name.matches("ALMADIA_.*|JAVA_TOOL_OPTIONS|(JDK)?_JAVA_OPTIONS|NOTIFY_SOCKET"));
  }

  boolean listens() {
    return Stream.of(Setting.LISTEN, Setting.KAFKA_LISTEN, Setting.HTTP_LISTEN)
        .allMatch(this::accepts);
  }

  private boolean accepts(Setting port) {
    try (Socket socket = new Socket()) {
      socket.connect(own(port).toSocketAddress(), CALL_SECONDS_MAX * 1_000);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  boolean isReady() {
    return Health.isReady(own(Setting.HTTP_LISTEN).toString());
  }

  /** Whether this broker reports one of the given brokers as the leader of each partition. */
  boolean seesLeadersAmong(List<Integer> brokers) {
    ManagedChannel channel =
        Grpc.newChannelBuilder(own(Setting.LISTEN).toString(), InsecureChannelCredentials.create())
            .build();
    try {
      ListPartitionsRequest.Builder request = ListPartitionsRequest.newBuilder();
      do {
        ListPartitionsResponse page =
            TopicServiceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(CALL_SECONDS_MAX, TimeUnit.SECONDS)
                .listPartitions(request.build());
        if (!page.getPartitionsList().stream()
            .allMatch(partition -> brokers.contains(partition.getLeaderBrokerId()))) {
          return false;
        }
        request.setPageToken(page.getNextPageToken());
      } while (!request.getPageToken().isEmpty());
      return true;
    } catch (StatusRuntimeException e) {
      return false;
    } finally {
      channel.shutdownNow();
    }
  }

  /** The end of the log, without the frames of stack traces. */
  List<String> lastLines() throws IOException {
    Queue<String> last = EvictingQueue.create(LAST_LINES);
    try (BufferedReader log =
        new BufferedReader(
            new InputStreamReader(Files.newInputStream(process.log()), StandardCharsets.UTF_8))) {
      log.lines().filter(line -> !line.startsWith("\t")).forEach(last::add);
    }
    return List.copyOf(last);
  }
}
