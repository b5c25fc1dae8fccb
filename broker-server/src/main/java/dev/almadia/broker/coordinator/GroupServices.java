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

  /**
   * What the coordinators use.
   *
   * @param confirmations whom a coordinator asks before it holds the offsets of a Kafka transaction
   */
  public record Parts(
      CoordinatorMachines machines,
      CoordinatorTopic topic,
      PositionLookup offsets,
      KafkaConfirmations confirmations) {}

  /** Begins to look after the groups whose coordinators this broker will lead. */
  public GroupServices(ControlParts control, Parts parts, long groupExpiryMs) {
    local =
        new LocalCoordinators(
            control.context(), parts.machines(), parts.confirmations(), groupExpiryMs);
    lagWatch =
        new LagWatch(control.context(), local, new GroupLags(parts.offsets()), control.load());
    calls = new Coordinators(control, local, lagWatch, parts.topic(), Hop.PROXY);
    localCalls = new Coordinators(control, local, lagWatch, parts.topic(), Hop.DIRECT);
    local.start();
    lagWatch.start();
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
