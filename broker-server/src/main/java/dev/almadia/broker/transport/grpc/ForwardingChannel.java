// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import java.util.concurrent.TimeUnit;

/** A channel that changes the calls of another one, and shares its state and lifetime. */
public abstract class ForwardingChannel extends ManagedChannel {
  protected final ManagedChannel channel;

  protected ForwardingChannel(ManagedChannel channel) {
    this.channel = channel;
  }

  @Override
  public String authority() {
    return channel.authority();
  }

  @Override
  public ConnectivityState getState(boolean requestConnection) {
    return channel.getState(requestConnection);
  }

  @Override
  public void resetConnectBackoff() {
    channel.resetConnectBackoff();
  }

  @Override
  public ManagedChannel shutdown() {
    var _ = channel.shutdown();
    return this;
  }

  @Override
  public ManagedChannel shutdownNow() {
    var _ = channel.shutdownNow();
    return this;
  }

  @Override
  public boolean isShutdown() {
    return channel.isShutdown();
  }

  @Override
  public boolean isTerminated() {
    return channel.isTerminated();
  }

  @Override
  public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
    return channel.awaitTermination(timeout, unit);
  }
}
