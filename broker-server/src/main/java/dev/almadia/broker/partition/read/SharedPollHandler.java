// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.internal.v1.OpaqueFetchResponse;
import dev.almadia.internal.v1.PollPartitionsRequest;
import dev.almadia.internal.v1.PollPartitionsResponse;
import dev.almadia.internal.v1.SharedPollServiceGrpc;
import io.grpc.ServerServiceDefinition;
import java.util.concurrent.CompletableFuture;

/**
 * Answers PollPartitions, which only brokers of 0.6.0 call, with empty reads, so that they fetch
 * each partition alone.
 */
public final class SharedPollHandler {
  private SharedPollHandler() {}

  public static ServerServiceDefinition definition() {
    return ServerServiceDefinition.builder(SharedPollServiceGrpc.getServiceDescriptor())
        .addMethod(
            SharedPollServiceGrpc.getPollPartitionsMethod(),
            Answers.unary((request, _) -> CompletableFuture.completedFuture(emptyReads(request))))
        .build();
  }

  private static PollPartitionsResponse emptyReads(PollPartitionsRequest request) {
    PollPartitionsResponse.Builder response = PollPartitionsResponse.newBuilder();
    for (int index = 0; index < request.getPollsCount(); index++) {
      response.putReads(index, OpaqueFetchResponse.getDefaultInstance());
    }
    return response.build();
  }
}
