// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The settings of brokers for development and tests: all ports are open on loopback, and topics are
 * created at their first use.
 */
public final class DevSettings {
  private static final List<Setting> PORTS =
      List.of(Setting.LISTEN, Setting.INTERNAL_LISTEN, Setting.HTTP_LISTEN, Setting.KAFKA_LISTEN);

  private DevSettings() {}

  /** The only broker of a cluster, at the usual ports. */
  public static Map<String, String> atUsualPorts(Path data) {
    Map<String, String> settings = new HashMap<>();
    settings.put(Setting.BROKER_ID.key(), "1");
    settings.put(Setting.DATA.key(), data.toString());
    settings.put(Setting.INTERNAL_LISTEN.key(), Setting.INTERNAL_LISTEN.defaultValue());
    settings.put(Setting.KAFKA_LISTEN.key(), "127.0.0.1:9092");
    settings.put(Setting.AUTO_CREATE_PARTITIONS.key(), "1");
    settings.put(Setting.KAFKA_AUTO_CREATE_PARTITIONS.key(), "1");
    return settings;
  }

  /**
   * The brokers of one cluster, one for each directory, at ports that are free now. They need
   * little memory.
   */
  public static List<Map<String, String>> atFreePorts(List<Path> directories) throws IOException {
    List<Map<String, String>> brokers = new ArrayList<>();
    for (Path data : directories) {
      Map<String, String> settings = atUsualPorts(data);
      brokers.add(settings);
      settings.put(Setting.BROKER_ID.key(), String.valueOf(brokers.size()));
      for (Setting port : PORTS) {
        settings.put(port.key(), FreePorts.reserve().toString());
      }
      Stream.of(
              Setting.TAIL_CACHE_BYTES,
              Setting.INFLIGHT_BYTES,
              Setting.MEMTABLE_BYTES,
              Setting.BLOCK_CACHE_BYTES)
          .forEach(size -> settings.put(size.key(), "32MiB"));
    }
    return brokers;
  }

  /** Makes these brokers one cluster. Call it after the last change of their ids and addresses. */
  public static void formCluster(List<Map<String, String>> brokers) {
    String initial =
        brokers.stream()
            .map(one ->
                one.get(Setting.BROKER_ID.key()) + "=" + one.get(Setting.INTERNAL_LISTEN.key()))
            .collect(Collectors.joining(","));
    brokers.forEach(one -> one.putIfAbsent(Setting.INITIAL_BROKERS.key(), initial));
  }
}
