// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.group;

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
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Commits for groups that expire, some of them just when their time ends. No group may go before
 * its time, counted from its last acknowledged commit, and all must go once the cluster has healed.
 */
public final class ExpiringGroupsWorkload implements Workload {
  private static final String TOPIC = "expiring-groups";
  private static final long EXPIRY_MILLIS = 4_000;

  /** The clocks of clients and brokers differ by a few percent. */
  private static final long KEPT_MILLIS = EXPIRY_MILLIS * 8 / 10;

  private static final int GROUPS = 25;
  private static final long CALL_MILLIS = 2_000;
  private static final long WAIT_MILLIS_MAX = 600_000;

  private static final class Group {
    final String name;

    /** When the last acknowledged commit was sent; null before the first one. */
    @Nullable Long committedNanos;

    Group(String name) {
      this.name = name;
    }
  }

  private final SimCluster cluster;
  private final Caller caller;
  private final List<Group> groups = new ArrayList<>();

  private ExpiringGroupsWorkload(SimCluster cluster, Caller caller) {
    this.cluster = cluster;
    this.caller = caller;
    for (int number = 0; number < GROUPS; number++) {
      groups.add(new Group("expiring-" + number));
    }
  }

  /** See {@link Workload.Kind#start}. It needs simulated brokers. */
  public static Workload start(ClientWorld world, @Nullable SimCluster cluster) {
    var workload = new ExpiringGroupsWorkload(Objects.requireNonNull(cluster), world.newCaller());
    boolean _ = cluster.createCoordinators(1, WAIT_MILLIS_MAX);
    cluster.brokers().forEach(broker -> broker.expireGroupsAfter(EXPIRY_MILLIS));
    cluster.brokers().forEach(broker -> broker.keepDownDuring(() -> {}));
    workload.next();
    return workload;
  }

  private void next() {
    if (caller.world().isStopping()) {
      return;
    }
    caller.process().afterMillis(caller.random().between(20, 100), this::next);
    if (cluster.image().topic(TOPIC) == null) {
      Topic.Builder topic = Topic.newBuilder().setTopic(TOPIC).setPartitions(1);
      call(
          TopicServiceGrpc.getCreateTopicMethod(),
          CreateTopicRequest.newBuilder().setTopic(topic).build(),
          created -> {},
          problem -> {});
    } else if (caller.random().chance(0.2)) {
      // So each group commits about every 7 s, which is when it would expire.
      commit(caller.random().pick(groups));
    } else {
      read(caller.random().pick(groups));
    }
  }

  private void commit(Group group) {
    long sentNanos = caller.world().nowNanos();
    CommitOffsetsRequest.Builder request = CommitOffsetsRequest.newBuilder().setGroup(group.name);
    request.addOffsetsBuilder().getSourceBuilder().setTopic(TOPIC);
    call(
        GroupServiceGrpc.getCommitOffsetsMethod(),
        request.build(),
        answer -> {
          if (!answer.getResults(0).hasFailure()) {
            group.committedNanos = sentNanos;
          }
        },
        problem -> {});
  }

  private void read(Group group) {
    Long committedNanos = group.committedNanos;
    if (committedNanos == null) {
      return;
    }
    call(
        GroupServiceGrpc.getGetCommittedOffsetsMethod(),
        GetCommittedOffsetsRequest.newBuilder().setGroup(group.name).build(),
        found -> caller.world().counts().addRead("kept group", true),
        problem -> {
          if (problem.is("GROUP_NOT_FOUND")) {
            caller.world().counts().addRead("expired group", true);
            long idleMillis =
                TimeUnit.NANOSECONDS.toMillis(caller.world().nowNanos() - committedNanos);
            if (idleMillis < KEPT_MILLIS) {
              broken("no group expires early", group.name + " is gone after " + idleMillis + " ms");
            }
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

  private void broken(String rule, String evidence) {
    caller.world().responseChecks().broken("G8", rule, evidence);
  }

  @Override
  public boolean settle(List<Integer> healthy) {
    boolean areGone = cluster.runUntil(WAIT_MILLIS_MAX, () -> groupsLeft(healthy) == 0);
    if (!areGone) {
      broken("idle groups expire", "a replica still has " + groupsLeft(healthy));
    }
    return areGone;
  }

  private int groupsLeft(List<Integer> brokers) {
    return brokers.stream()
        .map(id -> cluster.broker(id).running())
        .filter(Objects::nonNull)
        .map(broker ->
            broker.coordinatorMachines().machineOf(MetadataImage.FIRST_COORDINATOR_RAFT_GROUP))
        .filter(Objects::nonNull)
        .mapToInt(CoordinatorMachine::groupCount)
        .max()
        .orElse(0);
  }
}
