// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.concurrent.atomic.AtomicInteger;

/** Counts the calls of internal services, and can refuse them as an older broker would. */
final class InternalCalls implements ServerInterceptor {
  final AtomicInteger count = new AtomicInteger();
  volatile boolean areUnknown;

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    count.incrementAndGet();
    if (!areUnknown) {
      return next.startCall(call, headers);
    }
    call.close(Status.UNIMPLEMENTED, new Metadata());
    return new ServerCall.Listener<>() {};
  }
}
