// SPDX-License-Identifier: Apache-2.0

import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import kafka.server.ControllerServer;
import kafka.server.KafkaBroker;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.consumer.GroupProtocol;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.test.ClusterInstance;
import org.apache.kafka.common.test.api.ClusterConfig;
import org.apache.kafka.common.test.api.Type;
import org.apache.kafka.metadata.LeaderAndIsr;
import org.apache.kafka.metadata.MetadataCache;
import org.apache.kafka.server.fault.FaultHandlerException;
import org.apache.kafka.test.TestUtils;

/**
 * Running Almadia brokers as a test's cluster. The property {@code almadia.ports} has their ports.
 *
 * <p>All ids are node ids, which start at 0 as Kafka's tests expect.
 */
record AlmadiaCluster(ClusterConfig config) implements ClusterInstance {
  private static final int WAIT_MS = 150_000;
  private static final List<Integer> PORTS =
      Arrays.stream(System.getProperty("almadia.ports").split(",")).map(Integer::valueOf).toList();
  private static final Set<Integer> STOPPED = ConcurrentHashMap.newKeySet();

  /** Undoes the previous test: starts the stopped brokers, and deletes all groups and topics. */
  void reset() throws InterruptedException {
    if (config.brokerSecurityProtocol() != SecurityProtocol.PLAINTEXT) {
      throw new UnsupportedOperationException("The test needs " + config.brokerSecurityProtocol());
    }
    STOPPED.forEach(this::startBroker);
    waitForReadyBrokers();
    try (Admin admin = admin()) {
      TestUtils.retryOnExceptionWithTimeout(
          WAIT_MS,
          () -> {
            for (GroupListing group : admin.listGroups().all().get()) {
              if (group.groupState().orElseThrow() != GroupState.EMPTY) {
                admin
                    .removeMembersFromConsumerGroup(
                        group.groupId(), new RemoveMembersFromConsumerGroupOptions())
                    .all()
                    .get();
              }
              admin.deleteConsumerGroups(List.of(group.groupId())).all().get();
            }
            admin
                .deleteTopics(
                    admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get())
                .all()
                .get();
          });
    }
  }

  /** Tests wait for a broker's metadata cache. Here its answers come from that broker's port. */
  @Override
  public Map<Integer, KafkaBroker> brokers() {
    Map<Integer, KafkaBroker> brokers = new TreeMap<>();
    for (int id = 0; id < PORTS.size(); id++) {
      brokers.put(id, broker(id));
    }
    return brokers;
  }

  private static KafkaBroker broker(int id) {
    MetadataCache cache =
        partial(
            MetadataCache.class,
            Map.of(
                "numPartitions", args -> partitions(id, (String) args[0]).map(List::size),
                "getLeaderAndIsr",
                    args ->
                        partitions(id, (String) args[0])
                            .map(all -> all.get((int) args[1]))
                            .map(one -> new LeaderAndIsr(one.leaderId(), one.isrNodes()))));
    return partial(
        KafkaBroker.class,
        Map.of("isShutdown", args -> STOPPED.contains(id), "metadataCache", args -> cache));
  }

  /** An object that has only these methods of its interface. The others fail the test. */
  private static <T> T partial(Class<T> type, Map<String, Function<Object[], Object>> methods) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, args) -> {
              if (!methods.containsKey(method.getName())) {
                throw new UnsupportedOperationException(
                    "The test reaches into the broker: " + method);
              }
              return methods.get(method.getName()).apply(args);
            }));
  }

  private static Optional<List<MetadataResponsePartition>> partitions(int id, String topic) {
    return Optional.ofNullable(metadata(id).topics().find(topic)).map(found -> found.partitions());
  }

  /** Uses a socket, because Kafka's clients choose the broker themselves. */
  private static MetadataResponseData metadata(int id) {
    MetadataRequest request = MetadataRequest.Builder.allTopics().build();
    var header = new RequestHeader(request.apiKey(), request.version(), "tools-tests", 1);
    ByteBuffer body = request.serializeWithHeader(header);
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), PORTS.get(id))) {
      socket.setSoTimeout(WAIT_MS);
      socket
          .getOutputStream()
          .write(
              ByteBuffer.allocate(4 + body.remaining()).putInt(body.remaining()).put(body).array());
      var in = new DataInputStream(socket.getInputStream());
      return (MetadataResponseData)
          AbstractResponse.parseResponse(ByteBuffer.wrap(in.readNBytes(in.readInt())), header)
              .data();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void waitForReadyBrokers() throws InterruptedException {
    Set<Integer> alive = aliveBrokers().keySet();
    TestUtils.waitForCondition(
        () -> alive.stream().allMatch(id -> metadata(id).brokers().size() >= alive.size()),
        WAIT_MS,
        "The brokers do not list each other");
  }

  @Override
  public void waitTopicDeletion(String topic) throws InterruptedException {
    TestUtils.waitForCondition(
        () -> aliveBrokers().keySet().stream().allMatch(id -> partitions(id, topic).isEmpty()),
        WAIT_MS,
        topic + " is still listed");
  }

  @Override
  public void shutdownBroker(int id) {
    if (STOPPED.add(id)) {
      ToolsTests.request("stop " + id);
    }
  }

  @Override
  public void startBroker(int id) {
    if (STOPPED.remove(id)) {
      ToolsTests.request("start " + id);
    }
  }

  @Override
  public String bootstrapServers() {
    return PORTS.stream().map(port -> "localhost:" + port).collect(Collectors.joining(","));
  }

  @Override
  public String clusterId() {
    return metadata(aliveBrokers().keySet().iterator().next()).clusterId();
  }

  @Override
  public Set<GroupProtocol> supportedGroupProtocols() {
    return Set.of(GroupProtocol.CLASSIC, GroupProtocol.CONSUMER);
  }

  @Override
  public Type type() {
    return Type.CO_KRAFT;
  }

  @Override
  public ListenerName clientListener() {
    return config.brokerListenerName();
  }

  @Override
  public Map<String, Object> setClientSslConfig(Map<String, Object> configs) {
    return configs;
  }

  @Override
  public Map<Integer, ControllerServer> controllers() {
    return Map.of();
  }

  @Override
  public Set<Integer> controllerIds() {
    return Set.of();
  }

  @Override
  public ListenerName controllerListenerName() {
    throw new UnsupportedOperationException("Almadia has no controller listener");
  }

  @Override
  public String bootstrapControllers() {
    throw new UnsupportedOperationException("Almadia has no controller listener");
  }

  @Override
  public Optional<FaultHandlerException> firstFatalException() {
    return Optional.empty();
  }

  @Override
  public Optional<FaultHandlerException> firstNonFatalException() {
    return Optional.empty();
  }

  @Override
  public boolean started() {
    return true;
  }

  @Override
  public boolean stopped() {
    return false;
  }

  @Override
  public void start() {
    throw new UnsupportedOperationException("The tests share the cluster");
  }

  @Override
  public void stop() {
    throw new UnsupportedOperationException("The tests share the cluster");
  }

  @Override
  public void restartBroker(int id, Map<String, Object> properties) {
    throw new UnsupportedOperationException("The tests share the cluster");
  }

  @Override
  public void restartBrokersWithSwappedClientListenerPorts(int first, int second) {
    throw new UnsupportedOperationException("The tests share the cluster");
  }
}
