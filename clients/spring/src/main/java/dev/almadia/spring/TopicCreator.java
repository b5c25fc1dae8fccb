// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.CreateTopicRequest;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;

/** Creates the missing topics and queue groups, before the web server and the listeners start. */
final class TopicCreator implements SmartInitializingSingleton {
  private static final Logger LOG = LoggerFactory.getLogger(TopicCreator.class);

  private final AlmadiaClient client;
  private final ObjectProvider<NewTopic> topics;
  private final ObjectProvider<NewQueue> queues;

  TopicCreator(
      AlmadiaClient client, ObjectProvider<NewTopic> topics, ObjectProvider<NewQueue> queues) {
    this.client = client;
    this.topics = topics;
    this.queues = queues;
  }

  @Override
  public void afterSingletonsInstantiated() {
    for (NewTopic wanted : topics) {
      String name = wanted.topic().getTopic();
      createIfMissing(
          "topic '" + name + "'",
          () -> client.admin().getTopic(name),
          () ->
              client
                  .admin()
                  .createTopic(CreateTopicRequest.newBuilder().setTopic(wanted.topic()).build()));
    }
    for (NewQueue wanted : queues) {
      String name = wanted.request().getGroup();
      createIfMissing(
          "queue group '" + name + "'",
          () -> client.admin().queues().get(name),
          () -> client.admin().queues().create(wanted.request()));
    }
  }

  /** It looks first, so that a service needs no permission to create what exists. */
  private static void createIfMissing(String what, Runnable describe, Runnable create) {
    try {
      if (!succeeds(describe, Set.of("TOPIC_NOT_FOUND", "QUEUE_NOT_FOUND"))
          // Another copy of the service may start at the same time.
          && succeeds(create, Set.of("TOPIC_EXISTS", "QUEUE_EXISTS"))) {
        LOG.info("created {}", what);
      }
    } catch (AlmadiaException e) {
      throw new IllegalStateException("cannot find or create " + what + ": " + e.getMessage(), e);
    }
  }

  private static boolean succeeds(Runnable call, Set<String> expectedReasons) {
    try {
      call.run();
      return true;
    } catch (AlmadiaException e) {
      if (expectedReasons.contains(e.reason())) {
        return false;
      }
      throw e;
    }
  }
}
