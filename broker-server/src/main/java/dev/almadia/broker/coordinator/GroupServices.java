// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.cluster.ControlParts;
import dev.almadia.broker.cluster.CoordinatorTopic;
import dev.almadia.broker.partition.produce.KafkaConfirmations;
import dev.almadia.broker.partition.read.PositionLookup;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.internal.v1.ChangeGroupRequest;
import dev.almadia.internal.v1.ChangeGroupResponse;
import dev.almadia.internal.v1.CoordinatorServiceGrpc;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.internal.v1.ReadGroupsRequest;
import dev.almadia.internal.v1.ReadGroupsResponse;
import dev.almadia.internal.v1.WatchMemberRequest;
import dev.almadia.internal.v1.WatchMemberResponse;
import io.grpc.BindableService;
import io.grpc.stub.StreamObserver;

/** Wires up a broker's consumer group services. Created once, before the broker starts. */
public final class GroupServices {
  private final LocalCoordinators local;
  private final LagWatch lagWatch;
  private final Coordinators calls;
  private final Coordinators localCalls;

  /** Begins to look after the groups whose coordinators this broker will lead. */
  public GroupServices(
      ControlParts parts,
      CoordinatorMachines machines,
      CoordinatorTopic topic,
      PositionLookup offsets,
      long groupExpiryMs) {
    local = new LocalCoordinators(parts.context(), machines, groupExpiryMs);
    lagWatch = new LagWatch(parts.context(), local, new GroupLags(offsets), parts.load());
    calls = new Coordinators(parts, local, lagWatch, topic, Hop.PROXY);
    localCalls = new Coordinators(parts, local, lagWatch, topic, Hop.DIRECT);
    local.start();
    lagWatch.start();
  }

  /** Sets whom a coordinator asks before it holds the offsets of a Kafka transaction. */
  public void confirmWith(KafkaConfirmations confirmations) {
    local.confirmWith(confirmations);
  }

  public GroupCalls calls() {
    return calls;
  }

  /** The calls of Kafka clients. Only a proxy forwards them. */
  public KafkaGroupCalls kafkaCalls(boolean isProxy) {
    return isProxy ? calls : localCalls;
  }

  /** For brokers: internal port only. */
  public BindableService forBrokers() {
    return new CoordinatorServiceImpl();
  }

  /** Serves other brokers' calls to the coordinators led here. Internal port only. */
  private final class CoordinatorServiceImpl
      extends CoordinatorServiceGrpc.CoordinatorServiceImplBase {

    @Override
    public void changeGroup(ChangeGroupRequest request, StreamObserver<ChangeGroupResponse> out) {
      Answers.sendWhenDone(out, local.change(request));
    }

    @Override
    public void watchMember(WatchMemberRequest request, StreamObserver<WatchMemberResponse> out) {
      Answers.sendWhenDone(out, local.watch(request));
    }

    @Override
    public void kafkaGroup(KafkaGroupRequest request, StreamObserver<KafkaGroupResponse> out) {
      Answers.sendWhenDone(out, local.kafka(request));
    }

    @Override
    public void readGroups(ReadGroupsRequest request, StreamObserver<ReadGroupsResponse> out) {
      Answers.sendWhenDone(out, lagWatch.read(request));
    }
  }
}
