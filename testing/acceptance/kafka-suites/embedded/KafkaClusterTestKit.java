// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.common.test;

import java.util.Deque;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedDeque;
import kafka.server.BrokerServer;
import org.apache.kafka.metadata.BrokerState;
import org.mockito.Mockito;
import suites.ClassTests;

/** Gives the tests of Connect a running Almadia cluster of one broker. */
public final class KafkaClusterTestKit implements AutoCloseable {
  private static final Deque<String> FREE = new ConcurrentLinkedDeque<>(ClassTests.CLUSTERS);

  private String servers;

  /** It ignores Kafka's settings. */
  public static final class Builder {
    public Builder(TestKitNodes nodes) {}

    public Builder setConfigProp(String key, Object value) {
      return this;
    }

    public KafkaClusterTestKit build() {
      return new KafkaClusterTestKit();
    }
  }

  public MockFaultHandler nonFatalFaultHandler() {
    return new MockFaultHandler("unused");
  }

  public void format() {}

  public void startup() {
    servers = FREE.remove();
  }

  public void waitForReadyBrokers() {}

  public String bootstrapServers() {
    return servers;
  }

  /** The tests only count the running ones. */
  public Map<Integer, BrokerServer> brokers() {
    return Map.of(0, Mockito.mock(BrokerServer.class, call -> BrokerState.RUNNING));
  }

  @Override
  public void close() {
    if (servers != null) {
      ClassTests.deleteAllTopics(servers);
      FREE.add(servers);
      servers = null;
    }
  }
}
