// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import dev.almadia.broker.transport.grpc.ForwardingChannel;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import java.util.concurrent.Executor;

/** A channel whose listeners run on the workload's thread. */
final class OnWorkloadThread extends ForwardingChannel {
  private final Executor thread;

  OnWorkloadThread(ManagedChannel channel, Executor thread) {
    super(channel);
    this.thread = thread;
  }

  @Override
  public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
    return channel.newCall(method, options.withExecutor(thread));
  }
}
