// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition;

import dev.almadia.internal.v1.OpaqueFetchPartitionsResponse;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.concurrent.atomic.AtomicInteger;

/** Counts the calls of FetchPartitions that return records, or lets all fail and counts those. */
final class SharedCalls implements ServerInterceptor {
  final AtomicInteger count = new AtomicInteger();
  volatile boolean fail;

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (!call.getMethodDescriptor().getFullMethodName().endsWith("/FetchPartitions")) {
      return next.startCall(call, headers);
    }
    if (!fail) {
      return next.startCall(
          new SimpleForwardingServerCall<>(call) {
            @Override
            public void sendMessage(R response) {
              if (((OpaqueFetchPartitionsResponse) response)
                  .getPartitionsList().stream()
                      .anyMatch(read -> read.getResponse().getBatchesCount() > 0)) {
                count.incrementAndGet();
              }
              super.sendMessage(response);
            }
          },
          headers);
    }
    count.incrementAndGet();
    call.close(Status.PERMISSION_DENIED, new Metadata());
    return new ServerCall.Listener<>() {};
  }
}
