// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import static org.apache.kafka.common.config.ConfigDef.Type.BOOLEAN;
import static org.apache.kafka.common.config.ConfigDef.Type.INT;
import static org.apache.kafka.common.config.ConfigDef.Type.LIST;
import static org.apache.kafka.common.config.ConfigDef.Type.STRING;

import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.metadata.core.topics.TopicCommands;
import dev.almadia.kafka.api.ClusterView;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/** The broker configs of Kafka that tools read, with the values that describe this broker. */
final class BrokerConfigRows {
  private BrokerConfigRows() {}

  static List<ConfigRow> of(BrokerConfig config, ClusterView cluster) {
    int factor = config.limits().defaultReplicationFactor();
    int brokers = cluster.image().brokers().size();
    return List.of(
        row("auto.create.topics.enable", BOOLEAN, config.kafka().autoCreatePartitions() > 0),
        row("broker.id", INT, cluster.nodeId()),
        row("broker.rack", STRING, config.zone()),
        row(
            "default.replication.factor",
            INT,
            Math.min(brokers, factor == 0 ? TopicCommands.REPLICATION_FACTOR_DEFAULT : factor)),
        row("delete.topic.enable", BOOLEAN, true),
        row("inter.broker.protocol.version", STRING, "4.0-IV3"),
        row("log.dirs", LIST, config.data().toAbsolutePath()),
        row("node.id", INT, cluster.nodeId()),
        row("num.partitions", INT, config.kafka().defaultPartitions()),
        row("transaction.max.timeout.ms", INT, config.kafka().transactionTimeoutMsMax()),
        topicDefault("compression.type", "compression.type"),
        topicDefault("log.cleanup.policy", TopicConfigKeys.CLEANUP_POLICY),
        topicDefault("log.message.timestamp.type", "message.timestamp.type"),
        topicDefault("log.retention.bytes", TopicConfigKeys.RETENTION_BYTES),
        topicDefault("log.retention.ms", TopicConfigKeys.RETENTION_MS),
        topicDefault("log.segment.bytes", "segment.bytes"),
        topicDefault("message.max.bytes", TopicConfigKeys.MAX_MESSAGE_BYTES),
        topicDefault("min.insync.replicas", "min.insync.replicas"));
  }

  private static ConfigRow row(String name, ConfigDef.Type type, Object value) {
    return new ConfigRow(
        name,
        value.toString(),
        type,
        ConfigSource.STATIC_BROKER_CONFIG,
        "Follows from the broker's settings.");
  }

  private static ConfigRow topicDefault(String name, String topicKey) {
    return new ConfigRow(
        name,
        TopicConfigKeys.valueOf(Map.of(), topicKey),
        TopicConfigKeys.get(topicKey).type,
        ConfigSource.DEFAULT_CONFIG,
        "The default of " + topicKey + ".");
  }
}
