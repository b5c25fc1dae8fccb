// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.group;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.coordinator.core.CoordinatorMachine;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.Workload;
import dev.almadia.v1.CommitOffsetsRequest;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.GetCommittedOffsetsRequest;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Creates groups on brokers with small and different bounds of memory. An acknowledged group exists
 * and can commit under every leader, and a refused one does not exist.
 */
public final class FullGroupsWorkload implements Workload {
  private static final String TOPIC = "full-groups";
  private static final long CALL_MILLIS = 2_000;
  private static final long WAIT_MILLIS_MAX = 120_000;

  private final SimCluster cluster;
  private final Caller caller;
  private final List<String> stored = new ArrayList<>();
  private final List<String> refused = new ArrayList<>();
  private int names;

  private FullGroupsWorkload(SimCluster cluster, Caller caller) {
    this.cluster = cluster;
    this.caller = caller;
  }

  /** See {@link Workload.Kind#start}. It needs simulated brokers. */
  public static Workload start(ClientWorld world, @Nullable SimCluster cluster) {
    var workload = new FullGroupsWorkload(Objects.requireNonNull(cluster), world.newCaller());
    boolean _ = cluster.createCoordinators(1, WAIT_MILLIS_MAX);
    // A bound counts from the next start, so a broker may find more state than it allows.
    cluster
        .brokers()
        .forEach(broker ->
            broker.limitMemory(
                Bound.GROUPS, workload.caller.random().between(2L << 10, 20L << 10)));
    cluster.broker(workload.caller.anyBroker()).keepDownDuring(() -> {});
    workload.next();
    return workload;
  }

  private void next() {
    if (caller.world().isStopping()) {
      return;
    }
    caller.process().afterMillis(caller.random().between(20, 200), this::next);
    if (cluster.image().topic(TOPIC) == null) {
      Topic.Builder topic = Topic.newBuilder().setTopic(TOPIC).setPartitions(1);
      call(
          TopicServiceGrpc.getCreateTopicMethod(),
          CreateTopicRequest.newBuilder().setTopic(topic).build(),
          created -> {},
          problem -> {});
      return;
    }
    String fresh = "full-" + ++names;
    commit(fresh, () -> stored.add(fresh), () -> refused.add(fresh));
    if (!stored.isEmpty()) {
      String known = caller.random().pick(stored);
      commit(known, () -> {}, () -> broken("an existing group can commit", known));
      read(caller.random().pick(stored), true);
    }
    if (!refused.isEmpty()) {
      read(caller.random().pick(refused), false);
    }
  }

  private void commit(String group, Runnable done, Runnable full) {
    CommitOffsetsRequest.Builder request = CommitOffsetsRequest.newBuilder().setGroup(group);
    request.addOffsetsBuilder().getSourceBuilder().setTopic(TOPIC);
    call(
        GroupServiceGrpc.getCommitOffsetsMethod(),
        request.build(),
        answer -> {
          if (!answer.getResults(0).hasFailure()) {
            caller.world().counts().add(TOPIC, "ok");
            done.run();
          }
        },
        problem -> {
          if (problem.is("GROUP_LIMIT")) {
            caller.world().counts().add(TOPIC, problem.cause());
            full.run();
          }
        });
  }

  private void read(String group, boolean exists) {
    call(
        GroupServiceGrpc.getGetCommittedOffsetsMethod(),
        GetCommittedOffsetsRequest.newBuilder().setGroup(group).build(),
        found -> {
          if (!exists) {
            broken("a refused commit creates no group", group);
          }
        },
        problem -> {
          if (exists && problem.is("GROUP_NOT_FOUND")) {
            broken("commits are kept", group);
          }
        });
  }

  private <Q, R> void call(
      MethodDescriptor<Q, R> method, Q request, Consumer<R> got, Consumer<CallError> failed) {
    caller.call(
        method,
        request,
        new Caller.Ask(method.getFullMethodName(), caller.anyBroker(), CALL_MILLIS, false),
        got,
        failed);
  }

  private void broken(String rule, String group) {
    caller.world().responseChecks().broken("G8", rule, "group " + group);
  }

  @Override
  public boolean settle(List<Integer> healthy) {
    boolean agree = cluster.runUntil(WAIT_MILLIS_MAX, () -> groupCounts(healthy).size() <= 1);
    if (!agree) {
      broken(
          "replicas with different bounds hold the same groups", "counts " + groupCounts(healthy));
    }
    return agree;
  }

  private List<Integer> groupCounts(List<Integer> brokers) {
    return brokers.stream()
        .map(id -> cluster.broker(id).running())
        .filter(Objects::nonNull)
        .map(broker ->
            broker.coordinatorMachines().machineOf(MetadataImage.FIRST_COORDINATOR_RAFT_GROUP))
        .filter(Objects::nonNull)
        .map(CoordinatorMachine::groupCount)
        .distinct()
        .toList();
  }
}
