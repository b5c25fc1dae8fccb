// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.kafka.KafkaData;
import dev.almadia.broker.partition.kafka.KafkaProduceSession;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.server.BrokerServices;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.internal.v1.AppendKafkaRequest;
import dev.almadia.internal.v1.AppendKafkaResponse;
import dev.almadia.internal.v1.KafkaDataServiceGrpc;
import dev.almadia.simulation.kernel.SimProcess;
import io.grpc.ServerServiceDefinition;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Stands in for the data APIs of the Kafka port, whose sockets the simulator lacks. Clients send
 * the messages that proxies use between brokers. A direct call is served as with {@code
 * kafka-route: leaders}, any other as by a proxy.
 */
final class SimKafkaData {
  private final KafkaData data;
  private final Executor executor;

  /** By producer, which stands for its connection. */
  private final SortedMap<Long, KafkaProduceSession> sessions = new TreeMap<>();

  private SimKafkaData(KafkaData data, SimProcess process) {
    this.data = data;
    this.executor = task -> process.afterMillis(0, task);
  }

  /** The services of a broker's public port, and this one. */
  static List<ServerServiceDefinition> besides(BrokerServices services, SimProcess process) {
    List<ServerServiceDefinition> all = new ArrayList<>(services.forClients());
    all.add(new SimKafkaData(services.kafkaData(), process).definition());
    return all;
  }

  private ServerServiceDefinition definition() {
    return ServerServiceDefinition.builder(KafkaDataServiceGrpc.SERVICE_NAME)
        .addMethod(KafkaDataServiceGrpc.getAppendKafkaMethod(), Answers.unary(this::append))
        .addMethod(
            KafkaDataServiceGrpc.getFetchKafkaMethod(), Answers.unary(data.fetches()::fetchHere))
        .addMethod(
            KafkaDataServiceGrpc.getResolveKafkaMethod(),
            Answers.unary(data.offsets()::resolveHere))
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
        .append(known.topic(), known.partition().partition(), batch, call)
        .thenApply(result -> AppendKafkaResponse.newBuilder().addResults(result.value()).build());
  }
}
