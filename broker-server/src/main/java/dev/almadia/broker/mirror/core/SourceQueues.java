// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror.core;

import dev.almadia.v1.QueueGroup;

/**
 * A source's own answer about one queue group or share group.
 *
 * @param group has no queues if it does not exist
 * @param hidesSettings the group has defaults in place of its settings
 * @param lacking which of its settings cannot follow, and what to do; empty if all can
 */
public record SourceQueues(QueueGroup group, boolean hidesSettings, String lacking) {
  /** In place of an oldest offset: Kafka has stored none, and would start at the log's end. */
  public static final long LATEST = -1;

  public static final SourceQueues ABSENT =
      new SourceQueues(QueueGroup.getDefaultInstance(), false, "");
}
