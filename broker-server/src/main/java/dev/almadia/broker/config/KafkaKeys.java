// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** What a former Kafka operator may write into a broker's file. */
final class KafkaKeys {
  /** They size threads and buffers of Kafka's, so no value changes a result. */
  private static final Set<String> TUNING =
      Set.of(
          "background.threads",
          "log.cleaner.threads",
          "num.io.threads",
          "num.network.threads",
          "num.recovery.threads.per.data.dir",
          "num.replica.fetchers",
          "queued.max.requests",
          "socket.receive.buffer.bytes",
          "socket.send.buffer.bytes");

  /** With these values, they ask for what a broker always does. */
  private static final Map<String, String> FIXED =
      Map.of(
          "controlled.shutdown.enable", "true",
          "delete.topic.enable", "true",
          "log.cleaner.enable", "true",
          "unclean.leader.election.enable", "false");

  private static final Map<String, Setting> OURS =
      Map.of(
          "advertised.listeners", Setting.KAFKA_ADVERTISE,
          "auto.create.topics.enable", Setting.KAFKA_AUTO_CREATE_PARTITIONS,
          "broker.rack", Setting.ZONE,
          "listeners", Setting.KAFKA_LISTEN,
          "log.dir", Setting.DATA,
          "log.dirs", Setting.DATA,
          "node.id", Setting.BROKER_ID);

  private KafkaKeys() {}

  static boolean changesNoResult(String key, String value) {
    return TUNING.contains(key) || value.strip().equalsIgnoreCase(FIXED.get(key));
  }

  /** How to get what a key asks for, if it has a counterpart. */
  static Optional<String> advice(String key) {
    Setting ours = key.matches("(tls|ssl)\\..*") ? Setting.CERTS : OURS.get(key);
    if (ours != null) {
      return Optional.of("use the setting " + ours.key());
    }
    return key.matches(
            "log\\.(retention|cleanup)\\..*|num\\.partitions|message\\.max\\.bytes|compression\\.type")
        ? Optional.of(
            "the cluster keeps the defaults of topics: see almadia topics defaults --help")
        : Optional.empty();
  }
}
