// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.QueueConfig;
import java.util.List;

/**
 * A bean that creates a queue group when the application starts, after each {@link NewTopic}. An
 * existing group stays as it is.
 *
 * @param request its name, topics and settings
 */
public record NewQueue(CreateQueueGroupRequest request) {
  /** Describes a group with the default settings, which starts at the earliest records. */
  public NewQueue(String group, String... topics) {
    this(group, QueueConfig.getDefaultInstance(), topics);
  }

  /** Describes a group that starts at the earliest records. */
  public NewQueue(String group, QueueConfig config, String... topics) {
    this(
        CreateQueueGroupRequest.newBuilder()
            .setGroup(group)
            .setConfig(config)
            .addAllTopics(List.of(topics))
            .build());
  }
}
