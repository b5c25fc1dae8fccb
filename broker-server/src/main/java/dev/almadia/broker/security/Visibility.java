// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security;

import dev.almadia.broker.core.Caller;
import dev.almadia.v1.Permission;

/** The names that a caller may see in responses. It follows changes of rights. Any thread. */
public record Visibility(AccessControl access, Caller caller) {
  /** Whether it may describe this topic. */
  public boolean seesTopic(String topic) {
    return access.allows(caller, Permission.PERMISSION_TOPIC_DESCRIBE, topic);
  }

  /** Whether it may describe every topic. */
  public boolean seesAllTopics() {
    return seesTopic("");
  }

  /** Whether it may describe this consumer group. */
  public boolean seesGroup(String group) {
    return access.allows(caller, Permission.PERMISSION_GROUP_DESCRIBE, group);
  }

  /** Whether it may describe this producer's transactions. */
  public boolean seesProducer(String producerId) {
    return access.allows(caller, Permission.PERMISSION_PRODUCER_DESCRIBE, producerId);
  }
}
