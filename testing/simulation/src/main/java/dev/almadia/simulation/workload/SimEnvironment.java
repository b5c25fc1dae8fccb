// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload;

import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.history.PartitionId;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimProcess;
import dev.almadia.v1.Topic;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;

/**
 * The client environment of a simulated cluster. It reads what clients cannot know directly from
 * the brokers, which takes no virtual time and has no side effects.
 */
public final class SimEnvironment implements ClientEnvironment {
  private static final long LATE_MILLIS_MAX = 1_000;

  private final SimCluster cluster;

  public SimEnvironment(SimCluster cluster) {
    this.cluster = cluster;
  }

  @Override
  public SimProcess newClient() {
    return cluster.newClient();
  }

  @Override
  public ManagedChannel channel(SimProcess client, int broker) {
    return cluster.channel(client, broker);
  }

  @Override
  public Deadline.Ticker ticker(SimProcess client) {
    return cluster.world().network().hostOf(client).ticker();
  }

  @Override
  public long nowNanos() {
    return cluster.world().loop().nowNanos();
  }

  @Override
  public List<Integer> brokers() {
    return cluster.deployed();
  }

  @Override
  public boolean isBroker(long id) {
    return id > 0 && id <= cluster.brokers().size();
  }

  @Override
  public int activeBrokers() {
    return (int) cluster.image().brokers().values().stream().filter(BrokerImage::isActive).count();
  }

  @Override
  public long lateMillisMax() {
    return LATE_MILLIS_MAX;
  }

  @Override
  public String prefix() {
    return "";
  }

  @Override
  public OptionalLong topicId(String topic) {
    TopicImage image = cluster.image().topic(topic);
    return OptionalLong.of(image == null ? 0 : image.topicId());
  }

  @Override
  public boolean isKnownEverywhere(Topic made) {
    for (int broker : cluster.deployed()) {
      RunningBroker running = cluster.broker(broker).running();
      TopicImage known = running == null ? null : running.image().topic(made.getTopic());
      if (known == null || known.topicId() != made.getTopicId()) {
        return false;
      }
    }
    return true;
  }

  /** Checked at once if they must be synced. */
  @Override
  public void acknowledged(PartitionId partition, long firstOffset, int records) {
    TopicImage topic = cluster.image().topic(partition.topic());
    if (topic != null
        && topic.topicId() == partition.topicId()
        && TopicConfigs.isSynced(topic.config())) {
      long groupId = topic.partitions().get(partition.partition()).raftGroupId();
      cluster
          .world()
          .invariants()
          .acknowledged(groupId, partition.toString(), firstOffset, records);
    }
  }

  @Override
  public void broken(String guarantee, String rule, String text) {
    cluster.world().violations().add(guarantee, rule, text);
  }

  @Override
  public boolean runUntil(long millisMax, BooleanSupplier holds) {
    return cluster.runUntil(millisMax, holds);
  }
}
