// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import dev.almadia.broker.coordinator.KafkaGroupCalls;
import dev.almadia.broker.coordinator.transaction.KafkaTransactionCalls;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.kafka.KafkaData;
import dev.almadia.broker.partition.kafka.KafkaProduceSession;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.server.BrokerServices;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.internal.v1.AppendKafkaRequest;
import dev.almadia.internal.v1.AppendKafkaResponse;
import dev.almadia.internal.v1.CoordinatorServiceGrpc;
import dev.almadia.internal.v1.DecideRequest;
import dev.almadia.internal.v1.DecideResponse;
import dev.almadia.internal.v1.DecisionServiceGrpc;
import dev.almadia.internal.v1.KafkaDataServiceGrpc;
import dev.almadia.internal.v1.KafkaTransactionRequest;
import dev.almadia.simulation.kernel.SimProcess;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCalls;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Stands in for the data and transaction APIs of the Kafka port, whose sockets the simulator lacks.
 * Clients send the messages that proxies use between brokers. A direct call is served as with
 * {@code kafka-route: leaders}, any other as by a proxy.
 */
public final class SimKafkaData {
  /**
   * In place of a participant: the coordinator of the group that is named like the transactional
   * id.
   */
  public static final long OWN_GROUP = -1;

  private final RunningBroker running;
  private final BrokerServices services;
  private final KafkaData data;
  private final Executor executor;

  /** By producer, which stands for its connection. */
  private final SortedMap<Long, KafkaProduceSession> sessions = new TreeMap<>();

  private SimKafkaData(RunningBroker running, BrokerServices services, SimProcess process) {
    this.running = running;
    this.services = services;
    this.data = services.kafkaData();
    this.executor = task -> process.afterMillis(0, task);
  }

  public static String rackOf(int broker) {
    return "rack" + broker;
  }

  /** The services of a broker's public port, and this one. */
  static List<ServerServiceDefinition> besides(
      RunningBroker running, BrokerServices services, SimProcess process) {
    List<ServerServiceDefinition> all = new ArrayList<>(services.forClients());
    SimKafkaData port = new SimKafkaData(running, services, process);
    all.addAll(List.of(port.definition(), port.transactions(), port.groups()));
    return all;
  }

  private ServerServiceDefinition definition() {
    return ServerServiceDefinition.builder(KafkaDataServiceGrpc.SERVICE_NAME)
        .addMethod(KafkaDataServiceGrpc.getAppendKafkaMethod(), Answers.unary(this::append))
        .addMethod(
            KafkaDataServiceGrpc.getFetchKafkaMethod(),
            ServerCalls.asyncUnaryCall(data.fetches()::fetchHere))
        .addMethod(
            KafkaDataServiceGrpc.getResolveKafkaMethod(),
            Answers.unary(data.offsets()::resolveHere))
        .build();
  }

  private ServerServiceDefinition transactions() {
    return ServerServiceDefinition.builder(DecisionServiceGrpc.SERVICE_NAME)
        .addMethod(
            DecisionServiceGrpc.getDecideMethod(),
            Answers.unary((request, call) ->
                Async.ifAccepted(running.checkServing(), ok -> decide(request, call))))
        .build();
  }

  private CompletableFuture<DecideResponse> decide(DecideRequest request, CallContext call) {
    KafkaTransactionCalls calls = services.kafkaTransactions();
    KafkaTransactionRequest.Builder sent =
        request.getKafka().toBuilder().setNextProducerId(data.appends().newProducerId());
    return calls
        .coordinatorOf(sent.getName())
        .thenCompose(coordinator -> {
          if (sent.getAdd().getGroupIdsList().contains(OWN_GROUP)) {
            sent.getAddBuilder().setGroupIds(0, coordinator);
          }
          return calls.send(sent.build(), call);
        })
        .thenApply(response -> DecideResponse.newBuilder().setKafka(response).build());
  }

  private ServerServiceDefinition groups() {
    KafkaGroupCalls calls = services.kafkaGroups(true);
    return ServerServiceDefinition.builder(CoordinatorServiceGrpc.SERVICE_NAME)
        .addMethod(
            CoordinatorServiceGrpc.getKafkaGroupMethod(),
            Answers.unary((request, call) ->
                Async.ifAccepted(running.checkServing(), ok -> calls.send(request))))
        .addMethod(
            CoordinatorServiceGrpc.getReadGroupsMethod(),
            Answers.unary((request, call) ->
                Async.ifAccepted(running.checkServing(), ok -> calls.describe(request.getGroups(0)))
                    .thenApply(SimKafkaGroups::responseOf)))
        .build();
  }

  private CompletableFuture<AppendKafkaResponse> append(
      AppendKafkaRequest request, CallContext call) {
    MetadataImage.PartitionOfTopic known = data.broker().image().partitionOf(request.getGroupId());
    if (known == null) {
      return Async.refused(LeaderReads.noLeader(data.broker(), request.getGroupId()));
    }
    KafkaBatch batch =
        new KafkaBatch(request.getBatches().toByteArray(), 0, request.getBatches().size());
    return sessions
        .computeIfAbsent(batch.producerId(), id -> data.appends().newSession(executor))
        .append(
            known.topic(),
            known.partition().partition(),
            batch,
            new KafkaProduceSession.Transactional(
                request.getTransaction().getName(), request.getTransaction().getAdds()),
            call)
        .thenApply(result -> AppendKafkaResponse.newBuilder().addResults(result.value()).build());
  }
}
