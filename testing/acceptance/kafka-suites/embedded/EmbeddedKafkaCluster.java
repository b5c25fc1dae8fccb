// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.streams.integration.utils;

import java.util.HashSet;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.server.util.MockTime;
import suites.ClassTests;

/** Gives the tests of Kafka Streams a running Almadia cluster. */
public final class EmbeddedKafkaCluster {
  public final MockTime time = new MockTime();

  public EmbeddedKafkaCluster(int brokers, Properties settings) {}

  public void start() {}

  public void stop() {
    ClassTests.deleteAllTopics(bootstrapServers());
  }

  public String bootstrapServers() {
    return ClassTests.CLUSTERS.get(0);
  }

  public void createTopic(String name, int partitions, int replicas) {
    ClassTests.administer(
        bootstrapServers(), admin -> admin.createTopics(List.of(new NewTopic(name, partitions, (short) replicas))).all().get());
  }

  public void createTopics(String... names) {
    List.of(names).forEach(name -> createTopic(name, 1, 1));
  }

  public void deleteTopicsAndWait(long waitMs, String... names) {
    ClassTests.administer(
        bootstrapServers(),
        admin -> {
          Set<String> existing = new HashSet<>(admin.listTopics().names().get());
          existing.retainAll(List.of(names));
          admin.deleteTopics(existing).all().get();
        });
  }
}
