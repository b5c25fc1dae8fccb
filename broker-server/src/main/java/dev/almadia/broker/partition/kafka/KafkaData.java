// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.kafka;

import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.broker.transport.grpc.DataMethods;
import dev.almadia.internal.v1.KafkaDataServiceGrpc;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCalls;

/** The broker's records as the Kafka port uses them. The port checks permissions. Any thread. */
public record KafkaData(
    BrokerContext broker, KafkaAppends appends, KafkaFetches fetches, KafkaOffsets offsets) {
  /** The service for proxies, on the internal port. */
  public ServerServiceDefinition forBrokers() {
    return ServerServiceDefinition.builder(KafkaDataServiceGrpc.SERVICE_NAME)
        .addMethod(DataMethods.APPEND_KAFKA, Answers.unary(appends::appendHere))
        .addMethod(DataMethods.FETCH_KAFKA, ServerCalls.asyncUnaryCall(fetches::fetchHere))
        .addMethod(
            KafkaDataServiceGrpc.getResolveKafkaMethod(), Answers.unary(offsets::resolveHere))
        .build();
  }
}
