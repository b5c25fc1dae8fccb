// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.monitor;

import dev.almadia.broker.core.Caller;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;

/**
 * Sends one query to several brokers, and leaves out those that do not answer soon. Any thread;
 * nothing blocks.
 */
public final class BrokerPoll {
  /** An answer about the cluster must not hang because one broker does. */
  private static final long CALL_MS = 500;

  private final BrokerContext context;
  private final Forwarder forwarder;

  public BrokerPoll(BrokerContext context, Forwarder forwarder) {
    this.context = context;
    this.forwarder = forwarder;
  }

  /** Calls an internal method of another broker. */
  public <Q, R> CompletableFuture<R> call(int brokerId, MethodDescriptor<Q, R> method, Q request) {
    return call(Forwarder.Destination.of(brokerId), method, request);
  }

  /** Calls a public method of another broker. */
  public <Q, R> CompletableFuture<R> call(
      int brokerId, Caller caller, MethodDescriptor<Q, R> method, Q request) {
    return call(Forwarder.Destination.of(brokerId).onBehalfOf(caller), method, request);
  }

  private <Q, R> CompletableFuture<R> call(
      Forwarder.Destination to, MethodDescriptor<Q, R> method, Q request) {
    return forwarder.unary(
        to, method, request, Forwarder.Effect.READ, context.deadlineAfter(CALL_MS));
  }

  /** Returns this broker's answer and those of the reachable others, by broker id. Never fails. */
  public <R> CompletableFuture<NavigableMap<Integer, R>> all(
      R own, IntFunction<CompletableFuture<R>> ask) {
    NavigableMap<Integer, R> answers = Collections.synchronizedNavigableMap(new TreeMap<>());
    answers.put(context.brokerId(), own);
    List<CompletableFuture<Void>> calls = new ArrayList<>();
    for (int brokerId : context.image().brokers().keySet()) {
      if (brokerId != context.brokerId() && context.isReachable(brokerId)) {
        calls.add(ask.apply(brokerId).thenAccept(answer -> answers.put(brokerId, answer)));
      }
    }
    return Async.all(calls).handle((done, thrown) -> answers);
  }
}
