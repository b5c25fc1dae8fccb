// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.kafka;

import dev.almadia.simulation.net.SimNetwork;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.simulation.workload.Pace;
import dev.almadia.simulation.workload.WorkloadClient;
import dev.almadia.simulation.workload.kafka.KafkaMemberClient.Style;
import dev.almadia.v1.CommitOffsetsRequest;
import dev.almadia.v1.CommitOffsetsResponse;
import dev.almadia.v1.CommittedOffset;
import dev.almadia.v1.GetCommittedOffsetsRequest;
import dev.almadia.v1.GetCommittedOffsetsResponse;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.PartitionOffset;
import dev.almadia.v1.TopicPartition;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Three Kafka groups: one with changing classic members, one with a single steady member, and one
 * with both protocols. A gRPC client reads their offsets, and tries to commit to the steady group.
 */
public final class KafkaGroupWorkload implements WorkloadClient {
  private static final long PAUSE_MILLIS = 500;
  private static final long CALL_MILLIS = 2_000;

  /** Time for several rebalances that each wait for a dead member. */
  private static final long SETTLE_MILLIS_MAX = 60_000;

  private final Caller caller;
  private final Supplier<Caller> callers;
  private final List<ConsumerClient> consumers = new ArrayList<>();
  private @Nullable KnownTopic consumed;
  private final KafkaLedger changing;
  private final KafkaLedger steady;
  private final KafkaMemberClient steadyMember;
  private final List<KafkaMemberClient> members = new ArrayList<>();

  public KafkaGroupWorkload(Supplier<Caller> callers, SimNetwork network, int memberCount) {
    caller = callers.get();
    this.callers = callers;
    changing = new KafkaLedger(caller.world(), "Kafka: changing");
    steady = new KafkaLedger(caller.world(), "Kafka: steady");
    steadyMember = new KafkaMemberClient(callers.get(), network, steady, Style.STEADY);
    members.add(steadyMember);
    for (int i = 0; i < memberCount; i++) {
      members.add(
          new KafkaMemberClient(
              callers.get(),
              network,
              changing,
              caller.random().chance(0.5) ? Style.STATIC : Style.DYNAMIC));
    }
  }

  @Override
  public void start() {
    members.forEach(KafkaMemberClient::start);
    new Pace(caller, PAUSE_MILLIS, this::inspect).start();
  }

  @Override
  public void stop() {}

  @Override
  public boolean isIdle() {
    return members.stream().allMatch(KafkaMemberClient::isIdle)
        && consumers.stream().allMatch(ConsumerClient::isIdle);
  }

  /** Checks that all members reach a stable generation on a healed cluster. */
  public void settle(List<Integer> healthy) {
    members.forEach(member -> member.settle(healthy));
    consumers.forEach(member -> member.settle(healthy));
    if (!caller
        .world()
        .environment()
        .runUntil(
            SETTLE_MILLIS_MAX,
            () -> members.stream().allMatch(KafkaMemberClient::isSettled) && isDivided())) {
      caller
          .world()
          .responseChecks()
          .broken(
              "G11",
              "a healed Kafka group becomes stable",
              "not after " + SETTLE_MILLIS_MAX + " ms");
    }
  }

  /** Whether each partition has one owner among the members of both protocols. */
  private boolean isDivided() {
    if (consumed == null || !consumed.isOpen()) {
      return true;
    }
    List<Integer> owned = new ArrayList<>();
    for (ConsumerClient member : consumers) {
      Set<Integer> its = member.partitions();
      if (its == null) {
        return false;
      }
      owned.addAll(its);
    }
    return owned.size() == consumed.partitions() && new HashSet<>(owned).size() == owned.size();
  }

  private void inspect() {
    KnownTopic topic = caller.world().topics().pick(caller.random());
    if (topic == null) {
      return;
    }
    if (consumed == null) {
      consumed = topic;
      List<ConsumerClient.Grant> grants = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        consumers.add(new ConsumerClient(callers.get(), topic, grants));
      }
      consumers.forEach(ConsumerClient::start);
    }
    TopicPartition partition = TopicPartition.newBuilder().setTopic(topic.name()).build();
    if (steadyMember.hasJoined() && caller.random().chance(0.1)) {
      intrude(partition);
    } else if (!caller.world().topics().isRecreated(topic)) {
      read(caller.random().chance(0.7) ? changing : steady, topic, partition);
    }
  }

  private void read(KafkaLedger ledger, KnownTopic topic, TopicPartition partition) {
    long sentNanos = caller.world().nowNanos();
    var request =
        GetCommittedOffsetsRequest.newBuilder()
            .setGroup(ledger.group())
            .addSources(partition)
            .build();
    caller.<GroupServiceGrpc.GroupServiceStub, GetCommittedOffsetsResponse>call(
        new Caller.Ask("GetCommittedOffsets", caller.broker(), CALL_MILLIS, false),
        GroupServiceGrpc::newStub,
        (stub, out) -> stub.getCommittedOffsets(request, out),
        response -> {
          if (topic.isOpen() && !response.getOffsets(0).hasFailure()) {
            ledger.read(topic, response.getOffsets(0), sentNanos);
          }
        },
        problem -> {
          if (topic.isOpen() && problem.is("GROUP_NOT_FOUND")) {
            ledger.read(topic, CommittedOffset.getDefaultInstance(), sentNanos);
          }
        });
  }

  private void intrude(TopicPartition partition) {
    var request =
        CommitOffsetsRequest.newBuilder()
            .setGroup(steady.group())
            .addOffsets(PartitionOffset.newBuilder().setSource(partition))
            .build();
    caller.<GroupServiceGrpc.GroupServiceStub, CommitOffsetsResponse>call(
        new Caller.Ask("CommitOffsets", caller.broker(), CALL_MILLIS, false),
        GroupServiceGrpc::newStub,
        (stub, out) -> stub.commitOffsets(request, out),
        response ->
            steady.check(
                response.getResults(0).hasFailure(),
                "only its members commit for a Kafka group",
                "CommitOffsets was accepted"),
        problem -> {});
  }
}
