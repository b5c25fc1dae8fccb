// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition;

import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.OpaqueConsumeResponse;
import dev.almadia.v1.ConsumeRequest;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

/** Accepts Consume streams. Runs on gRPC's event loops and must not block. */
public interface ConsumeHandler {
  /** Starts a stream and returns the observer for the client's messages. */
  StreamObserver<ConsumeRequest> consume(
      CallContext call, ServerCallStreamObserver<OpaqueConsumeResponse> out);
}
