// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.GetBrokerStatusRequest;
import dev.almadia.internal.v1.GetBrokerStatusResponse;
import dev.almadia.raft.store.StoreSpace;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Collects the disk status of all brokers. Any thread; nothing blocks. */
public final class BrokerStatuses {
  /** A list of brokers must not hang because one of them does. */
  private static final long CALL_MS = 500;

  private final BrokerContext context;
  private final Forwarder forwarder;
  private final DiskGuard disk;

  /** Creates the collector. */
  public BrokerStatuses(ControlParts parts) {
    this.context = parts.context();
    this.forwarder = parts.forwarder();
    this.disk = parts.disk();
  }

  /** This broker's own status. */
  GetBrokerStatusResponse here() {
    StoreSpace space = disk.space();
    return GetBrokerStatusResponse.newBuilder()
        .setFreeBytes(space.freeBytes())
        .setDiskBytes(space.deviceBytes())
        .setLogBytes(space.logBytes())
        .setReserveBytes(disk.reserveBytes())
        .setClockMs(context.machineMillis())
        .build();
  }

  /** The statuses by broker id, without brokers that did not respond. Never fails. */
  public CompletableFuture<NavigableMap<Integer, GetBrokerStatusResponse>> ask() {
    NavigableMap<Integer, GetBrokerStatusResponse> answers = new TreeMap<>();
    answers.put(context.brokerId(), here());
    CompletableFuture<?>[] calls =
        context.image().brokers().keySet().stream()
            .filter(broker -> broker != context.brokerId() && context.isReachable(broker))
            .map(
                broker ->
                    forwarder
                        .unary(
                            Forwarder.Destination.of(broker),
                            BrokerServiceGrpc.getGetBrokerStatusMethod(),
                            GetBrokerStatusRequest.getDefaultInstance(),
                            Forwarder.Effect.READ,
                            context.deadlineAfter(CALL_MS))
                        .handle(
                            (answer, thrown) -> {
                              if (thrown == null) {
                                synchronized (answers) {
                                  answers.put(broker, answer);
                                }
                              }
                              return null;
                            }))
            .toArray(CompletableFuture<?>[]::new);
    return CompletableFuture.allOf(calls)
        .thenApply(
            done -> {
              synchronized (answers) {
                return Collections.unmodifiableNavigableMap(answers);
              }
            });
  }
}
