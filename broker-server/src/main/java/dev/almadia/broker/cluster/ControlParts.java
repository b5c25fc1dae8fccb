// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.membership.SecurityState;
import dev.almadia.broker.cluster.monitor.LoadSampler;
import dev.almadia.broker.config.KafkaConfig;
import dev.almadia.broker.config.Setting;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.routing.ImageWaits;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.broker.transport.peer.PeerAddresses;
import dev.almadia.v1.BrokerSetting;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * The dependencies of the control services. Their constructors take what they need.
 *
 * @param context the running broker
 * @param router finds the broker that serves a call
 * @param forwarder sends calls to other brokers
 * @param imageWaits waits a bounded time for the local metadata
 * @param partitions the local replicas of partitions
 * @param disk watches the free disk space
 * @param addresses the addresses of the other brokers
 * @param security the effective security mode and the broker's certificate
 * @param load samples this broker's load
 * @param leaderChanges increases whenever a known leader changes
 * @param facts values that are fixed while the broker runs
 */
public record ControlParts(
    ControlContext context,
    Router router,
    Forwarder forwarder,
    ImageWaits imageWaits,
    LocalPartitions partitions,
    DiskGuard disk,
    PeerAddresses addresses,
    SecurityState security,
    LoadSampler load,
    LongSupplier leaderChanges,
    ServerFacts facts) {
  /**
   * These values do not change while the broker runs.
   *
   * @param version version of the software
   * @param maxBatchBytes the setting max-batch-bytes
   * @param maxPartitions partitions of the cluster
   * @param maxCallsPerConnection calls at once on one connection of a client
   * @param defaultReplicationFactor of topics that do not say; 0 for 3, or the number of brokers if
   *     there are fewer
   * @param rebuildAfterMs the setting rebuild-after-ms
   * @param initialBrokers brokers that form the cluster with this one, itself included; empty if it
   *     was told to join
   * @param settings all settings, for display
   */
  public record ServerFacts(
      String version,
      long maxBatchBytes,
      int maxPartitions,
      int maxCallsPerConnection,
      int defaultReplicationFactor,
      long rebuildAfterMs,
      Set<Integer> initialBrokers,
      List<BrokerSetting> settings) {

    /**
     * The values that must be equal on all brokers. Node ids and the names of listeners matter only
     * where Kafka's clients go to the leaders.
     */
    Map<String, String> sharedSettings(List<KafkaConfig.Listener> listeners) {
      Map<String, String> values = new HashMap<>();
      settings.forEach(setting -> values.put(setting.getName(), setting.getValue().strip()));
      Set<String> shared = new HashSet<>(Set.of(Setting.GROUP_EXPIRY_MS.key()));
      List<String> direct =
          listeners.stream()
              .filter(listener -> !listener.isProxy())
              .map(KafkaConfig.Listener::name)
              .sorted()
              .toList();
      if (!direct.isEmpty()) {
        values.put(Setting.KAFKA_LISTEN.key(), String.join("+", direct));
        shared.addAll(List.of(Setting.KAFKA_LISTEN.key(), Setting.KAFKA_FIRST_NODE_ID.key()));
      }
      values.keySet().retainAll(shared);
      return values;
    }
  }
}
