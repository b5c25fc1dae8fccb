// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.admin;

import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.Pace;
import dev.almadia.simulation.workload.Workload;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.SettingSources;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UpdateTopicDefaultsRequest;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Creates topics without a replication factor, while brokers join, leave and are drained. In the
 * healed cluster, each must have as much of the default as the active brokers allow, unless the
 * administrator has chosen its factor or cancelled its raise.
 */
public final class ReplicationGoalsWorkload implements Workload {
  private static final String PREFIX = "goal-";
  private static final int TOPICS_MAX = 12;
  private static final long CALL_MILLIS = 5_000;
  private static final long PAUSE_MILLIS = 2_000;
  private static final long WAIT_MILLIS_MAX = 120_000;

  private final ClientWorld world;
  private final SimCluster cluster;
  private final Caller caller;
  private final int goal;

  private ReplicationGoalsWorkload(ClientWorld world, SimCluster cluster) {
    this.world = world;
    this.cluster = cluster;
    this.caller = world.newCaller();
    this.goal = caller.random().pick(List.of(3, 4, 5, 5));
  }

  /** See {@link Workload.Kind#start}. It needs simulated brokers. */
  public static Workload start(ClientWorld world, @Nullable SimCluster cluster) {
    var workload = new ReplicationGoalsWorkload(world, Objects.requireNonNull(cluster));
    new Pace(workload.caller, PAUSE_MILLIS, workload::step).start();
    return workload;
  }

  private void step() {
    if (cluster.image().topicDefaults().getReplicationFactor() != goal) {
      UpdateTopicDefaultsRequest.Builder request = UpdateTopicDefaultsRequest.newBuilder();
      request.getDefaultsBuilder().setReplicationFactor(goal);
      request.getUpdateMaskBuilder().addPaths("replication_factor");
      call(TopicServiceGrpc.getUpdateTopicDefaultsMethod(), request.build());
    } else {
      CreateTopicRequest.Builder request = CreateTopicRequest.newBuilder();
      request
          .getTopicBuilder()
          .setTopic(PREFIX + caller.random().below(TOPICS_MAX))
          .setPartitions(1);
      call(TopicServiceGrpc.getCreateTopicMethod(), request.build());
    }
  }

  private <Q, R> void call(MethodDescriptor<Q, R> method, Q request) {
    caller.call(
        method,
        request,
        new Caller.Ask(
            String.valueOf(method.getBareMethodName()), caller.anyBroker(), CALL_MILLIS, false),
        _ -> world.counts().add("order", "ok"),
        problem -> world.counts().add("order", problem.isOfLibrary() ? "unknown" : "refused"));
  }

  @Override
  public boolean settle(List<Integer> healthy) {
    if (cluster.runUntil(WAIT_MILLIS_MAX, () -> lacking().isEmpty())) {
      return true;
    }
    world
        .responseChecks()
        .broken("G11", "a topic reaches its default factor", lacking().toString());
    return false;
  }

  private List<String> lacking() {
    MetadataImage image = cluster.image();
    long active = image.brokers().values().stream().filter(BrokerImage::isActive).count();
    // An even number of replicas below the goal is of no use.
    long due = active >= goal ? goal : (active - 1) / 2 * 2 + 1;
    return image.topics().values().stream()
        .filter(topic -> topic.name().startsWith(PREFIX) && !isChosen(topic))
        .filter(topic ->
            Math.max(topic.replicationFactor(), topic.replicationGoal()) != goal
                || (topic.replicationFactor() < due && !isHeldUp(topic, image)))
        .map(topic -> "%s has %s of %s".formatted(topic.name(), topic.replicationFactor(), goal))
        .toList();
  }

  private static boolean isChosen(TopicImage topic) {
    SettingSources sources = topic.sources();
    return sources != null && sources.getOwnList().contains(TopicImage.REPLICATION_FACTOR);
  }

  /** An operation that waits for the administrator holds up the raises of its partitions. */
  private static boolean isHeldUp(TopicImage topic, MetadataImage image) {
    long raftGroupId = topic.partitions().getFirst().raftGroupId();
    return image.runningOperations().stream()
        .flatMap(operation -> operation.moves().stream())
        .anyMatch(move -> move.raftGroupId() == raftGroupId);
  }
}
