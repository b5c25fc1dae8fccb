// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.admin;

import com.google.protobuf.FieldMask;
import dev.almadia.raft.shard.RaftShard;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.Pace;
import dev.almadia.simulation.workload.Workload;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UpdateTopicRequest;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A topic that nobody writes or reads, so that its Raft groups sleep through the faults. Its labels
 * change often, so that the metadata log is trimmed and brokers that were away need a checkpoint.
 * Short-lived topics come and go meanwhile.
 */
public final class IdleWorkload implements Workload {
  private static final String TOPIC = "idle";
  private static final long CALL_MILLIS = 3_000;
  private static final long WAIT_MILLIS_MAX = 60_000;

  private final ClientWorld world;
  private final SimCluster cluster;
  private final Caller caller;
  private int changes;

  private IdleWorkload(ClientWorld world, SimCluster cluster) {
    this.world = world;
    this.cluster = cluster;
    this.caller = world.newCaller();
  }

  /** See {@link Workload.Kind#start}. It needs simulated brokers. */
  public static Workload start(ClientWorld world, @Nullable SimCluster cluster) {
    IdleWorkload workload = new IdleWorkload(world, Objects.requireNonNull(cluster));
    new Pace(workload.caller, 200, workload::relabel).start();
    new Pace(workload.caller, 700, workload::createOrDelete).start();
    return workload;
  }

  private void relabel() {
    if (cluster.image().topic(TOPIC) == null) {
      create(TOPIC, 6);
      return;
    }
    call(
        TopicServiceGrpc.getUpdateTopicMethod(),
        UpdateTopicRequest.newBuilder()
            .setTopic(Topic.newBuilder().setTopic(TOPIC).putLabels("change", "n" + changes++))
            .setUpdateMask(FieldMask.newBuilder().addPaths("labels"))
            .build());
  }

  private void createOrDelete() {
    String name = TOPIC + "-" + caller.random().below(2);
    if (cluster.image().topic(name) == null) {
      create(name, 1);
    } else {
      call(
          TopicServiceGrpc.getDeleteTopicMethod(),
          DeleteTopicRequest.newBuilder().setTopic(name).build());
    }
  }

  private void create(String name, int partitions) {
    call(
        TopicServiceGrpc.getCreateTopicMethod(),
        CreateTopicRequest.newBuilder()
            .setTopic(Topic.newBuilder().setTopic(name).setPartitions(partitions))
            .build());
  }

  private <Q, R> void call(MethodDescriptor<Q, R> method, Q request) {
    String name = String.valueOf(method.getBareMethodName());
    caller.call(
        method,
        request,
        new Caller.Ask(name, caller.broker(), CALL_MILLIS, false),
        response -> world.counts().addRead("idle " + name, true),
        problem -> world.counts().addRead("idle " + name, false));
  }

  @Override
  public boolean settle(List<Integer> healthy) {
    if (!healthy.containsAll(cluster.deployed())
        || cluster.runUntil(WAIT_MILLIS_MAX, this::isAsleep)) {
      return true;
    }
    world
        .responseChecks()
        .broken("G11", "idle Raft groups fall asleep", "not within " + WAIT_MILLIS_MAX + " ms");
    return false;
  }

  /** Whether no broker has a replica awake, except that of the metadata. */
  private boolean isAsleep() {
    return cluster.deployed().stream()
        .map(id -> cluster.broker(id).running())
        .allMatch(running ->
            running != null
                && running.node().shards().stream()
                        .map(RaftShard::stats)
                        .mapToInt(stats -> stats.groups() - stats.sleepingGroups())
                        .sum()
                    <= 1);
  }
}
