// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.session;

import dev.almadia.broker.coordinator.GroupCalls;
import dev.almadia.broker.coordinator.transaction.DecisionCalls;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.ConsumeHandler;
import dev.almadia.broker.partition.read.PartitionReads;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Loop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.OpaqueConsumeResponse;
import dev.almadia.v1.ConsumeRequest;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.micrometer.core.instrument.Counter;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Consume: the sessions of all members that are connected to this broker. Any thread may call;
 * nothing blocks. Closed when the broker stops, after its ports.
 */
public final class ConsumeSessions implements ConsumeHandler, AutoCloseable {
  private static final long TICK_MS = 100;

  private final ConsumeSession.Services services;
  private final Queue<ConsumeSession> sessions = new ConcurrentLinkedQueue<>();
  private final Loop ticker;

  public ConsumeSessions(
      BrokerContext broker, PartitionReads reads, GroupCalls calls, DecisionCalls decisions) {
    Counter delivered = Metric.GROUP_DELIVERED_RECORDS.counter(broker.meters());
    services = new ConsumeSession.Services(broker, reads, calls, decisions, delivered);
    ticker = Loop.every("the tick of the groups' sessions", broker.timers(), TICK_MS, this::tick);
    ticker.start();
    Metric.GROUP_SESSIONS.read(broker.meters(), sessions, Queue::size);
    Metric.GROUP_STALLED_MEMBERS.read(broker.meters(), this, ConsumeSessions::stalledCount);
  }

  @Override
  public StreamObserver<ConsumeRequest> consume(
      CallContext call, ServerCallStreamObserver<OpaqueConsumeResponse> out) {
    ConsumeSession session = new ConsumeSession(services, call, out);
    session.begin();
    sessions.add(session);
    return session;
  }

  private void tick() {
    sessions.forEach(ConsumeSession::tick);
    sessions.removeIf(ConsumeSession::ended);
  }

  private long stalledCount() {
    return sessions.stream().filter(ConsumeSession::isStalled).count();
  }

  @Override
  public void close() {
    ticker.close();
  }
}
