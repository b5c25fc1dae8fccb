// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.netty.handler.ssl.SslContext;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A TLS channel that moves to a new connection when the client's certificate or CAs change. A
 * connection keeps the certificate of its handshake, so it would be refused once that expires.
 * Calls in flight finish on the old connection. Thread-safe.
 */
final class RenewingChannel extends ManagedChannel {
  /** A replaced channel accepts calls this much longer: some were created and not started yet. */
  private static final long RETIRE_SECONDS = 5;

  private final Supplier<SslContext> contexts;
  private final Function<SslContext, ManagedChannel> opener;

  /** The current channel, and earlier ones that may still have calls. */
  private final List<ManagedChannel> channels = new CopyOnWriteArrayList<>();

  private SslContext context;
  private ManagedChannel current;

  RenewingChannel(Supplier<SslContext> contexts, Function<SslContext, ManagedChannel> opener) {
    this.contexts = contexts;
    this.opener = opener;
    this.context = contexts.get();
    this.current = opener.apply(context);
    channels.add(current);
  }

  @Override
  public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
    return renewed().newCall(method, options);
  }

  @SuppressWarnings("ReferenceEquality")
  private synchronized ManagedChannel renewed() {
    SslContext latest = contexts.get();
    if (latest != context && !current.isShutdown()) {
      CompletableFuture.delayedExecutor(RETIRE_SECONDS, TimeUnit.SECONDS)
          .execute(current::shutdown);
      channels.removeIf(ManagedChannel::isTerminated);
      context = latest;
      current = opener.apply(latest);
      channels.add(current);
    }
    return current;
  }

  @Override
  public synchronized String authority() {
    return current.authority();
  }

  @Override
  public synchronized ConnectivityState getState(boolean requestConnection) {
    return current.getState(requestConnection);
  }

  @Override
  public synchronized void resetConnectBackoff() {
    current.resetConnectBackoff();
  }

  @Override
  public synchronized ManagedChannel shutdown() {
    channels.forEach(ManagedChannel::shutdown);
    return this;
  }

  @Override
  public synchronized ManagedChannel shutdownNow() {
    channels.forEach(ManagedChannel::shutdownNow);
    return this;
  }

  @Override
  public synchronized boolean isShutdown() {
    return current.isShutdown();
  }

  @Override
  public synchronized boolean isTerminated() {
    return channels.stream().allMatch(ManagedChannel::isTerminated);
  }

  @Override
  public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
    long endNanos = System.nanoTime() + unit.toNanos(timeout);
    for (ManagedChannel channel : channels) {
      if (!channel.awaitTermination(endNanos - System.nanoTime(), TimeUnit.NANOSECONDS)) {
        return false;
      }
    }
    return true;
  }
}
