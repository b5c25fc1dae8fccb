// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka;

import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.coordinator.KafkaGroupCalls;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.mirror.MirrorSource;
import dev.almadia.broker.queue.KafkaQueueCalls;
import dev.almadia.broker.server.KafkaModule;
import dev.almadia.kafka.access.AccessApis;
import dev.almadia.kafka.admin.AdminApis;
import dev.almadia.kafka.admin.UnknownNames;
import dev.almadia.kafka.api.Api;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.data.DataApis;
import dev.almadia.kafka.group.GroupApis;
import dev.almadia.kafka.mirror.KafkaSource;
import dev.almadia.kafka.port.KafkaPort;
import dev.almadia.kafka.port.PortLimits;
import dev.almadia.kafka.transaction.TransactionApis;
import dev.almadia.v1.Mirror;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The Kafka port of one broker: wires port and handlers. The broker finds it with ServiceLoader.
 */
public final class KafkaGateway implements KafkaModule {
  @Override
  public Port open(Endpoint listen, Parts parts) throws IOException {
    BrokerConfig config = parts.config();
    var host = new BrokerHost(parts);
    var port =
        new KafkaPort(
            listen,
            "almadia-" + config.brokerId() + "-kafka",
            host,
            PortLimits.of(config, parts.running().memory()));
    try {
      var cluster =
          new ClusterView(
              host,
              config.kafka().isProxy() ? config.kafka().advertised(port.port()) : null,
              config.kafka().firstNodeId());
      Metric.KAFKA_CONNECTIONS.read(parts.running().meters(), port, KafkaPort::connections);
      Metric.KAFKA_HELD_BYTES.read(parts.running().meters(), port, KafkaPort::heldBytes);
      port.serve(apis(cluster, parts));
      return port;
    } catch (RuntimeException e) {
      port.close();
      throw e;
    }
  }

  @Override
  public MirrorSource openSource(Mirror mirror, BrokerConfig config) {
    return new KafkaSource(mirror, config);
  }

  private static List<Api> apis(ClusterView cluster, Parts parts) {
    List<Api> apis = new ArrayList<>();
    KafkaGroupCalls groups = parts.services().kafkaGroups(true);
    KafkaQueueCalls queues = parts.services().kafkaQueues();
    apis.addAll(
        AdminApis.of(cluster, parts.config(), parts.services().kafkaAdmin(), groups, queues));
    apis.addAll(AccessApis.of(cluster));
    apis.addAll(
        TransactionApis.of(
            cluster,
            parts.services().kafkaData(),
            parts.services().kafkaTransactions(),
            parts.config().kafka().transactionTimeoutMsMax()));
    apis.addAll(
        DataApis.of(
            cluster, parts.services().kafkaData(), queues, parts.config().kafka().usesSendfile()));
    apis.addAll(
        GroupApis.of(
            cluster,
            parts.services().kafkaGroups(cluster.isProxy()),
            queues,
            parts.config().kafka().sessionTimeoutMsMin()));
    return apis.stream().map(api -> UnknownNames.guard(cluster, api)).toList();
  }
}
