// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.HostAndPort;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.GroupSummary;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Connects clients that share credentials but differ in brokers and timeout. */
final class Clients {
  private static final Duration CALL = Duration.ofSeconds(5);

  private Clients() {}

  static AlmadiaClient connect(ClientOptions options, Duration timeout) {
    return AlmadiaClient.connect(options.toBuilder().timeout(timeout).build());
  }

  /** Starts at another broker for each number. */
  static AlmadiaClient connectRotated(ClientOptions options, int number, Duration timeout) {
    List<HostAndPort> rotated = new ArrayList<>(options.servers());
    Collections.rotate(rotated, -number);
    return connect(options.withServers(rotated), timeout);
  }

  static AlmadiaClient connectTo(ClientOptions options, HostAndPort broker, Duration timeout) {
    return connect(options.withServers(List.of(broker)), timeout);
  }

  /** Deletes the groups and topics of a workload, as far as that goes. */
  static void deleteAll(WorkloadContext context) {
    try (AlmadiaClient client = connect(context.options(), CALL)) {
      Admin admin = client.admin();
      for (GroupSummary group : admin.groups().list(context.prefix())) {
        tryTo(() -> admin.groups().delete(group.getGroup()));
      }
      for (Topic topic : admin.listTopics(context.prefix())) {
        tryTo(() -> deleteQueueGroups(admin, topic));
        tryTo(() ->
            admin.deleteTopic(DeleteTopicRequest.newBuilder().setTopic(topic.getTopic()).build()));
      }
    } catch (AlmadiaException e) {
      // Nobody answers; the names are used by nobody else.
      return;
    }
  }

  private static void deleteQueueGroups(Admin admin, Topic topic) {
    for (QueueGroup group : admin.queues().list(topic.getTopic(), /* withStats= */ false)) {
      admin.queues().delete(group.getGroup());
    }
  }

  static void tryTo(Runnable deletion) {
    try {
      deletion.run();
    } catch (AlmadiaException e) {
      // What stays has a name of its own, and disturbs nobody.
      return;
    }
  }
}
