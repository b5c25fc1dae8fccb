// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka;

import dev.almadia.broker.config.KafkaConfig;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.routing.core.LeaderTable;
import dev.almadia.broker.security.tls.WrongClients;
import dev.almadia.broker.server.KafkaModule;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.port.PortHost;
import dev.almadia.kafka.port.Refusal;
import dev.almadia.kafka.port.Session;
import io.grpc.Deadline;
import io.micrometer.core.instrument.Timer;
import io.netty.channel.Channel;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** A running broker as one listener and its handlers see it. Any thread. */
final class BrokerHost implements PortHost, ClusterView.Source {
  private final WrongClients wrongClients = new WrongClients(WrongClients.Protocol.KAFKA);
  private final RunningBroker running;
  private final KafkaConfig.Listener listener;
  private final ListenerAddresses addresses;
  private final String ownEndpoint;
  private final int firstNodeId;
  private final LocalCalls calls;
  private final Map<Outcome, Timer> timers = new ConcurrentHashMap<>();

  private record Outcome(ApiKeys api, Errors error) {}

  /** Creates the host of a bound listener. */
  BrokerHost(KafkaModule.Parts parts, KafkaConfig.Listener listener) {
    KafkaConfig kafka = parts.config().kafka();
    this.listener = listener;
    boolean isFirst = kafka.listeners().get(0).name().equals(listener.name());
    addresses = new ListenerAddresses(listener.name(), isFirst, kafka.hasNames());
    ownEndpoint = listener.advertised().toString();
    running = parts.running();
    firstNodeId = kafka.firstNodeId();
    calls = new LocalCalls(parts.publicApi());
  }

  @Override
  public Session open(Channel channel) {
    channel.pipeline().addFirst(wrongClients.newHandler());
    if (running.tls().isEnabled()) {
      channel.pipeline().addFirst(running.tls().newDetector());
    }
    return new BrokerSession(running, calls, channel, listener);
  }

  @Override
  public Decision<Ok> checkServing() {
    return running.checkServing();
  }

  @Override
  public int featureLevel() {
    return image().featureLevel();
  }

  @Override
  public boolean isCutOff() {
    return running.isCutOff();
  }

  @Override
  public boolean isNode(String clusterId, int nodeId) {
    return clusterId.equals(image().clusterId())
        && nodeId == (listener.isProxy() ? ClusterView.PROXY_ID : brokerId() - 1 + firstNodeId);
  }

  @Override
  public void onAnswered(ApiKeys api, Errors error, long tookNanos) {
    timers
        .computeIfAbsent(
            new Outcome(api, error),
            outcome ->
                Metric.KAFKA_REQUESTS.timer(
                    running.meters(), outcome.api.name, outcome.error.name()))
        .record(tookNanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void onRefused(Refusal.Reason reason) {
    Metric.KAFKA_REFUSED.counter(running.meters(), reason.name()).increment();
  }

  @Override
  public int brokerId() {
    return running.brokerId();
  }

  @Override
  public MetadataImage image() {
    return running.image();
  }

  @Override
  public CompletableFuture<?> metadataBarrier(@Nullable Deadline deadline) {
    return running.metadataBarrier(deadline);
  }

  @Override
  public LeaderTable.Leader leaderOf(long groupId) {
    return running.router().leaderOf(groupId);
  }

  @Override
  public String endpointOf(BrokerImage broker) {
    return broker.brokerId() == brokerId() ? ownEndpoint : addresses.of(broker);
  }

  @Override
  public boolean isReachable(int brokerId) {
    return running.isReachable(brokerId);
  }
}
