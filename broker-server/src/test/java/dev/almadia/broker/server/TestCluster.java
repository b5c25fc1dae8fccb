// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import static dev.almadia.broker.Waits.HANG_MS;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import dev.almadia.broker.DefectCheck;
import dev.almadia.broker.Tiers;
import dev.almadia.broker.config.ConfigException;
import dev.almadia.broker.config.ConfigLoader;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.StartupException;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.partition.core.segment.SegmentLimits;
import dev.almadia.broker.security.tls.TestCertificates;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.storage.StoreOptions;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/**
 * Brokers in this process, on loopback, each with its own directory. Closing fails if one of them
 * had an incident or a fatal error.
 */
public final class TestCluster implements AutoCloseable {
  /** A real broker has 64, and RocksDB takes time to create each. */
  private static final int LOG_FAMILIES = 4;

  private final Path folder;
  private final Map<Integer, Integer> internalPorts = new TreeMap<>();
  private final Map<Integer, Broker> brokers = new ConcurrentHashMap<>();
  private final Map<Integer, ManagedChannel> channels = new ConcurrentHashMap<>();
  private final Map<String, String> more = new TreeMap<>();
  private final Map<Integer, Map<String, String>> moreOfOne = new TreeMap<>();
  private final List<ManagedChannel> allChannels = new CopyOnWriteArrayList<>();
  private final DefectCheck defects = new DefectCheck();
  private TestCertificates certificates;
  private int logFamilies = LOG_FAMILIES;
  private SegmentLimits segmentLimits = SegmentLimits.DEFAULT;
  private boolean isForSmokeTest;

  public TestCluster(Path folder, int count) throws IOException {
    this.folder = folder;
    List<Integer> ports = FreePorts.choose(count);
    for (int id = 1; id <= count; id++) {
      internalPorts.put(id, ports.get(id - 1));
    }
  }

  public Map<String, String> settings(int id) {
    Map<String, String> settings = new HashMap<>();
    settings.put("broker-id", String.valueOf(id));
    settings.put("data", folder.resolve("broker-" + id).toString());
    settings.put("listen", "127.0.0.1:0");
    settings.put("internal-listen", "127.0.0.1:" + internalPorts.get(id));
    settings.put("http-listen", "127.0.0.1:0");
    List<String> initial = new ArrayList<>();
    internalPorts.forEach((other, port) -> initial.add(other + "=127.0.0.1:" + port));
    settings.put("initial-brokers", String.join(",", initial));
    settings.put("tick-ms", "20");
    settings.put("heartbeat-ms", "100");
    settings.put("election-timeout-ms", "1500");
    settings.put("tail-cache-bytes", "8MiB");
    settings.put("memtable-bytes", "4MiB");
    settings.put("block-cache-bytes", "8MiB");
    settings.put("disk-reserve-bytes", "0");
    if (certificates != null) {
      settings.put("certs", certsOf(id).toString());
    }
    settings.putAll(more);
    settings.putAll(moreOfOne.getOrDefault(id, Map.of()));
    return settings;
  }

  /**
   * Brokers get certificates when they start, and {@link #channel(int)} is then the
   * administrator's.
   */
  public TestCluster secured() {
    certificates = new TestCertificates(folder);
    return this;
  }

  /** New directories get as many log families as those of a real broker. */
  public TestCluster withAllLogFamilies() {
    logFamilies = StoreOptions.defaults().logs();
    return this;
  }

  /** Brokers get these sizes and times of segments when they start. */
  public TestCluster withSegments(SegmentLimits limits) {
    segmentLimits = limits;
    return this;
  }

  /** Lets {@link ClusterSmokeTest} start brokers among the unit tests. */
  TestCluster forSmokeTest() {
    isForSmokeTest = true;
    return this;
  }

  public TestCertificates certificates() {
    return certificates;
  }

  public Path certsOf(int id) {
    Path directory = folder.resolve("certs-of-" + id);
    return Files.exists(directory) ? directory : certificates.requestBroker(id).write(directory);
  }

  /** All brokers get this setting when they start. */
  public TestCluster with(String key, String value) {
    more.put(key, value);
    return this;
  }

  /** One broker gets this setting when it starts. */
  public TestCluster with(int id, String key, String value) {
    moreOfOne.computeIfAbsent(id, absent -> new TreeMap<>()).put(key, value);
    return this;
  }

  /** Starts a broker that none of the others was told of; it joins through broker 1. */
  public Broker join(int id, Map<String, String> more) throws Exception {
    Map<String, String> settings = settings(id);
    settings.put("internal-listen", "127.0.0.1:0");
    settings.remove("initial-brokers");
    settings.put("join", "127.0.0.1:" + internalPorts.get(1));
    settings.putAll(more);
    return start(id, settings);
  }

  /** Its disk is lost. */
  public void wipe(int id) throws IOException {
    try (Stream<Path> files = Files.walk(folder.resolve("broker-" + id))) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  /** From their next start on, all brokers are at other addresses. */
  public void move() throws IOException {
    List<Integer> ports = new ArrayList<>(FreePorts.choose(internalPorts.size()));
    internalPorts.replaceAll((id, old) -> ports.remove(0));
  }

  public int internalPort(int id) {
    return internalPorts.get(id);
  }

  public Broker start(int id) throws ConfigException, StartupException {
    return start(id, settings(id));
  }

  private Broker start(int id, Map<String, String> settings)
      throws ConfigException, StartupException {
    Broker broker = startOutsider(settings);
    brokers.put(id, broker);
    return broker;
  }

  /** Starts a broker that is checked for defects, but is no member here. The caller ends it. */
  public Broker startOutsider(Map<String, String> settings)
      throws ConfigException, StartupException {
    if (!isForSmokeTest) {
      Tiers.requireIntegration();
    }
    Broker broker =
        Broker.start(
            ConfigLoader.load(null, settings),
            (failed, cause) -> defects.addFatal(failed.config().brokerId(), cause),
            StartOptions.of(logFamilies, segmentLimits));
    defects.watch(broker.config().brokerId(), BrokerDefects.of(broker));
    return broker;
  }

  public TestCluster startAll() throws ConfigException, StartupException {
    for (int id : internalPorts.keySet()) {
      start(id);
    }
    awaitSettled();
    return this;
  }

  public void awaitReady() {
    await().untilAsserted(() -> brokers.values().forEach(one -> assertReady(one.running())));
  }

  /** The failure is one line, because the summary of a build shows no more. */
  private void assertReady(RunningBroker one) {
    if (!one.isReady()) {
      throw new AssertionError(
          "broker %d is not ready: %s; the metadata: %s"
              .formatted(
                  one.brokerId(),
                  whyNotReady(one),
                  brokers.values().stream().map(other -> metadataOf(other.running())).toList()));
    }
  }

  private static String whyNotReady(RunningBroker one) {
    Decision<Ok> serving = one.checkServing();
    if (serving.isRefused()) {
      return serving.error().message();
    }
    return one.isShuttingDown() ? "it shuts down" : "its metadata lacks its registration";
  }

  private static String metadataOf(RunningBroker one) {
    MetadataImage image = one.image();
    return "broker %d has revision %d, target %s, links to %s, problem %s, and %s"
        .formatted(
            one.brokerId(),
            image.revision(),
            image.metadataGroup(),
            image.brokers().keySet().stream().filter(one::isReachable).toList(),
            one.raft().problem(MetadataImage.METADATA_GROUP),
            one.raft().view(MetadataImage.METADATA_GROUP));
  }

  /**
   * Waits until the running brokers are ready and agree on links, metadata and leaders. A broker
   * waits for these only briefly within a call, so call this after a start, a kill or a change.
   */
  public void awaitSettled() {
    await().untilAsserted(() -> brokers.values().forEach(one -> assertSettled(one.running())));
  }

  private void assertSettled(RunningBroker one) {
    assertReady(one);
    assertThat(one.isCutOff()).as("broker %d is cut off", one.brokerId()).isFalse();
    MetadataImage image = one.image();
    for (int id : image.brokers().keySet()) {
      boolean isRunning = brokers.containsKey(id);
      assertThat(one.isReachable(id)).as("%d reaches %d", one.brokerId(), id).isEqualTo(isRunning);
    }
    for (Broker other : brokers.values()) {
      assertThat(image.revision()).as("revision").isEqualTo(other.running().image().revision());
    }
    assertLed(one, MetadataImage.METADATA_GROUP);
    for (MetadataImage.PartitionOfTopic placed : image.partitionsByRaftGroup().values()) {
      List<Integer> holders = PartitionImage.brokersOf(placed.partition().replicas());
      if (holders.stream().filter(brokers::containsKey).count() > holders.size() / 2) {
        assertLed(one, placed.partition().raftGroupId());
      }
    }
  }

  private void assertLed(RunningBroker asked, long groupId) {
    Broker leader = brokers.get(asked.router().leaderOf(groupId).brokerId());
    GroupView view = leader == null ? null : leader.running().raft().view(groupId);
    assertThat(view != null && view.leads())
        .as("broker %d knows the leader of group %d", asked.brokerId(), groupId)
        .isTrue();
  }

  /** Returns the response to a change of rights when all brokers have the change. */
  public <R extends Message> R confirmed(R response) {
    var unconfirmed = response.getDescriptorForType().findFieldByName("unconfirmed_broker_ids");
    if (response.getRepeatedFieldCount(unconfirmed) > 0) {
      awaitSettled();
    }
    return response;
  }

  /** Creates a topic, and waits until every broker knows it and its leaders. */
  public void createTopic(String name, int partitions) {
    awaitSettled();
    BrokerClusterTest.createTopic(channel(running().get(0)), name, partitions);
    awaitSettled();
  }

  /** A stop hands over all leaderships, however long that takes. */
  public TestCluster withCompleteHandOvers() {
    return with("stop-ms", String.valueOf(HANG_MS));
  }

  /** Names the place of an incident that the test provokes. Closing fails if there was none. */
  public void expectIncident(String where) {
    defects.expectIncident(where);
  }

  public Broker broker(int id) {
    return brokers.get(id);
  }

  public void reloadCertificates(int id) {
    broker(id).reloadCertificates();
  }

  public RunningBroker runningBroker(int id) {
    return broker(id).running();
  }

  /** Stops a broker's work on segments until the future completes. */
  public void holdSegments(int id, CompletableFuture<?> until) {
    runningBroker(id).segmentThread().execute(until::join);
  }

  public ManagedChannel channel(int id) {
    return channels.computeIfAbsent(
        id,
        unused ->
            channel(
                id,
                broker(id).config().security().certs() == null
                    ? InsecureChannelCredentials.create()
                    : certificates.client("admin")));
  }

  /** A new channel to the public port; it is closed with the cluster. */
  public ManagedChannel channel(int id, ChannelCredentials credentials) {
    return channelToPort(broker(id).publicPort(), credentials);
  }

  public ManagedChannel channelToPort(int port, ChannelCredentials credentials) {
    ManagedChannel channel = NettyChannelBuilder.forAddress("127.0.0.1", port, credentials).build();
    allChannels.add(channel);
    return channel;
  }

  public void kill(int id) {
    closeChannel(id);
    brokers.remove(id).kill();
  }

  public void stop(int id) {
    closeChannel(id);
    brokers.remove(id).stop();
  }

  private void closeChannel(int id) {
    ManagedChannel channel = channels.remove(id);
    if (channel != null) {
      channel.shutdownNow();
    }
  }

  public List<Integer> running() {
    return brokers.keySet().stream().sorted().toList();
  }

  @Override
  public void close() {
    allChannels.forEach(ManagedChannel::shutdownNow);
    brokers.values().forEach(Broker::kill);
    defects.finish();
  }
}
