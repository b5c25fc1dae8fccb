// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition;

import static dev.almadia.broker.Waits.HANG_MS;
import static dev.almadia.broker.Waits.await;

import com.google.protobuf.FieldMask;
import dev.almadia.broker.DefectCheck;
import dev.almadia.broker.Tiers;
import dev.almadia.broker.coordinator.GroupCalls;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImages;
import dev.almadia.broker.metadata.core.MetadataResult;
import dev.almadia.broker.metadata.core.topics.TopicCommands;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.partition.produce.DataLimits;
import dev.almadia.internal.v1.BrokerRegistration;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.SetBrokerState;
import dev.almadia.raft.link.PeerBatch;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.ShardLimits;
import dev.almadia.v1.BrokerState;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.UpdateTopicRequest;
import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Some {@link LiveBroker}s in one process. Closing fails if one of them had a defect. */
public final class LiveCluster implements AutoCloseable {
  /** A broker's limits, but a call waits for a leader as long as it takes. */
  public static final DataLimits LIMITS =
      new DataLimits(
          DataLimits.DEFAULT.produceBytesMax(),
          DataLimits.DEFAULT.streamBytesMax(),
          DataLimits.DEFAULT.streamBatchesMax(),
          HANG_MS);

  private final Map<Integer, LiveBroker> brokers = new ConcurrentHashMap<>();
  private final Map<Integer, ManagedChannel> channels = new ConcurrentHashMap<>();
  private final DefectCheck defects = new DefectCheck();
  private final Path directory;
  private final DataLimits limits;
  private ShardLimits shardLimits = ShardLimits.defaults();
  private final @Nullable GroupCalls groups;
  private volatile MetadataImage image = MetadataImage.EMPTY;

  /** The broker that Raft's messages do not reach, 0 for none; calls still do. */
  private volatile int deaf;

  /** The Raft group whose messages are dropped; -1 for none. */
  private volatile long mutedGroup = -1;

  final SharedCalls sharedCalls = new SharedCalls();

  LiveCluster(Path directory, int size, DataLimits limits) throws Exception {
    this(directory, size, limits, null);
  }

  /**
   * Starts them.
   *
   * @param groups coordinators of consumer groups, null if there are none
   */
  public LiveCluster(Path directory, int size, DataLimits limits, @Nullable GroupCalls groups)
      throws Exception {
    Tiers.requireIntegration();
    this.groups = groups;
    this.directory = directory;
    this.limits = limits;
    for (int id = 1; id <= size; id++) {
      apply(
          MetadataCommand.newBuilder()
              .setRegisterBroker(
                  BrokerRegistration.newBuilder()
                      .setBrokerId(id)
                      .setIncarnation("i" + id)
                      .setEndpoint("broker" + id + ":9400"))
              .build());
    }
    for (int id = 1; id <= size; id++) {
      LiveBroker broker = start(id);
      brokers.put(id, broker);
      channels.put(id, LiveBroker.channel(broker.port()));
    }
    brokers.forEach((id, broker) -> {
      for (int other : brokers.keySet()) {
        if (other != id) {
          broker.node().connected(other);
        }
      }
    });
  }

  private LiveBroker start(int id) throws Exception {
    Defects own = new Defects((where, cause) -> defects.addFatal(id, cause));
    defects.watch(id, own);
    Defects.Scope scope = own.attach();
    try (scope) {
      return new LiveBroker(this, id, directory.resolve("b" + id), limits, groups);
    }
  }

  /** Metadata, the same for all. */
  public MetadataImage image() {
    return image;
  }

  /** Way to a broker. */
  public ManagedChannel channelTo(int id) {
    return channels.get(id);
  }

  DefectCheck defects() {
    return defects;
  }

  boolean isUp(int id) {
    return brokers.containsKey(id);
  }

  LiveBroker broker(int id) {
    return brokers.get(id);
  }

  boolean pass(int from, int to, PeerBatch batch) {
    LiveBroker target = brokers.get(to);
    if (target == null || !brokers.containsKey(from) || to == deaf) {
      return false;
    }
    target.node().receive(from, mutedGroup < 0 ? batch : withoutMuted(batch));
    return true;
  }

  private PeerBatch withoutMuted(PeerBatch batch) {
    return new PeerBatch(
        batch.messages().stream().filter(message -> message.groupId() != mutedGroup).toList(),
        batch.leaderships(),
        batch.newer(),
        batch.synced());
  }

  /** From now on only this group's messages are dropped; -1 for none. */
  void setMuted(long groupId) {
    mutedGroup = groupId;
  }

  private synchronized MetadataResult apply(MetadataCommand command) {
    MetadataResult result = MetadataImages.apply(image, image.revision() + 1, command);
    image = result.image();
    return result;
  }

  /** From now on only this broker hears nothing of Raft; 0 for none. */
  void setDeaf(int brokerId) {
    deaf = brokerId;
  }

  void setState(int brokerId, BrokerState state) {
    apply(
        MetadataCommand.newBuilder()
            .setSetBrokerState(SetBrokerState.newBuilder().setBrokerId(brokerId).setState(state))
            .build());
  }

  /** Creates a topic, and waits until its replicas know their leaders. */
  public void createTopic(String name, int partitions) {
    Decision<MetadataCommand> decision =
        TopicCommands.create(
            image,
            CreateTopicRequest.newBuilder()
                .setTopic(Topic.newBuilder().setTopic(name).setPartitions(partitions))
                .build(),
            new TopicCommands.CreateLimits(1000, id -> true),
            System.currentTimeMillis());
    apply(decision.value());
    for (var partition : image.topic(name).partitions()) {
      MetadataImage.PartitionOfTopic placed = image.partitionOf(partition.raftGroupId());
      brokers.values().forEach(broker -> broker.open(placed));
    }
    for (int partition = 0; partition < partitions; partition++) {
      long group = groupOf(name, partition);
      leaderOf(name, partition);
      await()
          .until(() ->
              brokers.values().stream().allMatch(broker -> knowsLeader(broker.node().view(group))));
    }
  }

  private static boolean knowsLeader(GroupView view) {
    return view != null && view.leaderId() != 0;
  }

  /** Changes the topic's dedup.window. */
  void setDedupWindow(String topic, long windowMs) {
    TopicConfig config = TopicConfig.newBuilder().setDedupWindowMs(windowMs).build();
    Decision<MetadataCommand> decision =
        TopicCommands.update(
            image,
            UpdateTopicRequest.newBuilder()
                .setTopic(Topic.newBuilder().setTopic(topic).setConfig(config))
                .setUpdateMask(FieldMask.newBuilder().addPaths("config.dedup_window_ms"))
                .build(),
            System.currentTimeMillis());
    apply(decision.value());
  }

  /** Shows all brokers the metadata as they were, as if they had not heard of what came since. */
  void show(MetadataImage earlier) {
    image = earlier;
  }

  /** Cuts the log of a partition at its start, so that so many entries are left. */
  public void cutLog(String topic, int partition, int entriesLeft) {
    long group = groupOf(topic, partition);
    LiveBroker leader = leaderOf(topic, partition);
    long index = leader.node().view(group).lastIndex() - entriesLeft;
    leader.node().advanceLogStart(group, index);
    await().until(() -> leader.node().view(group).firstIndex() == index + 1);
  }

  /** A broker says that it is about to stop. */
  public void announceStop(int id) {
    broker(id).announceStop();
  }

  long groupOf(String topic, int partition) {
    return image.topic(topic).partitions().get(partition).raftGroupId();
  }

  /** The confirmed leader; waits for one. */
  LiveBroker leaderOf(String topic, int partition) {
    long group = groupOf(topic, partition);
    return await()
        .until(
            () ->
                brokers.values().stream()
                    .filter(broker -> leads(broker.node().view(group)))
                    .findFirst()
                    .orElse(null),
            leader -> leader != null);
  }

  private static boolean leads(GroupView view) {
    return view != null && view.leads();
  }

  /** How many wait at the partition's leader for news of it. */
  int waitingAtLeader(String topic, int partition) {
    return leaderOf(topic, partition).listenerCount(groupOf(topic, partition));
  }

  /** A broker that does not lead the partition. */
  int otherThanLeader(String topic, int partition) {
    int leader = leaderOf(topic, partition).brokerId();
    return brokers.keySet().stream().filter(id -> id != leader).findFirst().orElseThrow();
  }

  void kill(int id) {
    LiveBroker killed = brokers.remove(id);
    killed.kill();
    brokers.values().forEach(broker -> broker.node().disconnected(id));
  }

  /** Starts a killed one again on its disk. */
  void restart(int id) throws Exception {
    LiveBroker broker = start(id);
    brokers.put(id, broker);
    ManagedChannel before = channels.put(id, LiveBroker.channel(broker.port()));
    before.shutdownNow();
    broker.openRestored();
    for (LiveBroker other : brokers.values()) {
      if (other != broker) {
        other.node().connected(id);
        broker.node().connected(other.brokerId());
      }
    }
  }

  /**
   * Restarts a broker whose reads then all go to the store. A start would refill the tail cache.
   */
  void restartWithoutTailCache(int id) throws Exception {
    ShardLimits usual = ShardLimits.defaults();
    shardLimits =
        new ShardLimits(
            usual.mailboxMessagesMax(),
            usual.mailboxBytesMax(),
            usual.roundBytesMax(),
            1,
            usual.loadsMax(),
            usual.loadBytesMax());
    kill(id);
    restart(id);
  }

  ShardLimits shardLimits() {
    return shardLimits;
  }

  @Override
  public void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
    brokers.values().forEach(LiveBroker::kill);
    brokers.clear();
    defects.finish();
  }
}
