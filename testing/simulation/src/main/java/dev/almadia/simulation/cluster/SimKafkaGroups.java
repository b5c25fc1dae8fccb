// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import dev.almadia.broker.coordinator.KafkaGroupCalls;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.server.BrokerServices;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.internal.v1.CoordinatorServiceGrpc;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.internal.v1.ReadGroupsRequest;
import dev.almadia.internal.v1.ReadGroupsResponse;
import dev.almadia.simulation.kernel.SimProcess;
import dev.almadia.simulation.net.SimChannel;
import dev.almadia.simulation.net.SimNetwork;
import dev.almadia.simulation.net.SimServer;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Optional;

/**
 * Stands in for a broker's Kafka port. It passes group requests to the same {@link KafkaGroupCalls}
 * as the real port, but receives them already decoded, over simulated gRPC. Brokers with an odd id
 * act as proxies.
 */
public final class SimKafkaGroups {
  private static final String PORT = "kafka-groups";

  private SimKafkaGroups() {}

  /** Listens until the broker's process ends. */
  static void open(
      SimNetwork network, SimProcess process, RunningBroker running, BrokerServices services) {
    KafkaGroupCalls calls = services.kafkaGroups(process.id() % 2 == 1);
    var service =
        new CoordinatorServiceGrpc.CoordinatorServiceImplBase() {
          @Override
          public void kafkaGroup(
              KafkaGroupRequest request, StreamObserver<KafkaGroupResponse> out) {
            Answers.sendWhenDone(
                out, Async.ifAccepted(running.checkServing(), serving -> calls.send(request)));
          }

          // Reads one group, as OffsetFetch does.
          @Override
          public void readGroups(
              ReadGroupsRequest request, StreamObserver<ReadGroupsResponse> out) {
            Answers.sendWhenDone(
                out,
                Async.ifAccepted(
                        running.checkServing(), serving -> calls.describe(request.getGroups(0)))
                    .thenApply(SimKafkaGroups::responseOf));
          }
        };
    var _ = new SimServer(network, process, PORT, List.of(service.bindService())).start();
  }

  static ReadGroupsResponse responseOf(Optional<GroupRecord> group) {
    return ReadGroupsResponse.newBuilder()
        .addGroups(group.orElse(GroupRecord.getDefaultInstance()))
        .build();
  }

  /** Connects a client to a broker's Kafka port. */
  public static ManagedChannel connect(SimNetwork network, SimProcess client, int broker) {
    return new SimChannel(network, client, broker, PORT);
  }
}
