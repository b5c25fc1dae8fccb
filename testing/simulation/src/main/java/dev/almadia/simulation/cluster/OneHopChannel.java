// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import dev.almadia.broker.transport.grpc.ForwardingChannel;
import dev.almadia.simulation.check.Violations;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;

/** A channel between brokers that detects a call being forwarded twice. */
final class OneHopChannel extends ForwardingChannel {
  private final Violations violations;

  OneHopChannel(ManagedChannel channel, Violations violations) {
    super(channel);
    this.violations = violations;
  }

  @Override
  public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
    if (ForwardedMark.isSet()) {
      violations.add(
          "G12", "a call is forwarded once", method.getFullMethodName() + " was forwarded again");
    }
    return channel.newCall(method, options);
  }
}
