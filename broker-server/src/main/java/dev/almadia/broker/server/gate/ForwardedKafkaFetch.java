// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server.gate;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.transport.grpc.DataMethods;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;

/**
 * Withholds the response of a forwarded Kafka fetch if a permission was revoked while it waited. It
 * could hold records from after the revocation. One thread at a time.
 */
final class ForwardedKafkaFetch<Q, R> extends SimpleForwardingServerCall<Q, R> {
  private final CallRights sender;
  private boolean isRefused;

  ForwardedKafkaFetch(ServerCall<Q, R> call, CallRights sender) {
    super(call);
    this.sender = sender;
  }

  static boolean isOne(ServerCall<?, ?> call) {
    return call.getMethodDescriptor()
        .getFullMethodName()
        .equals(DataMethods.FETCH_KAFKA.getFullMethodName());
  }

  @Override
  public void sendMessage(R response) {
    Decision<?> verdict = sender.check();
    isRefused = verdict.isRefused();
    if (isRefused) {
      Permit.refuse(delegate(), verdict.error());
    } else {
      super.sendMessage(response);
    }
  }

  @Override
  public void close(Status status, Metadata trailers) {
    if (!isRefused) {
      super.close(status, trailers);
    }
  }
}
