// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.codec.text.RedriveCursor;
import dev.almadia.internal.v1.StoredQueueGroup;
import java.util.Optional;

/**
 * Recognizes the consumer group in which a queue group marks its redriven dead letters. Without the
 * marks, the next redrive would run finished jobs again. So clients cannot delete or reset that
 * group while the queue group has a dead-letter topic, and it does not expire.
 */
public final class RedriveGroups {
  private RedriveGroups() {}

  /** The queue group that owns a consumer group; empty for an ordinary one. */
  public static Optional<String> ownerOf(String group, MetadataImage image) {
    return RedriveCursor.groupOf(group, image.queueGroups().navigableKeySet())
        .map(image.queueGroups()::get)
        .filter(queue -> !queue.getConfig().getDeadLetterTopic().isEmpty())
        .map(StoredQueueGroup::getGroup);
  }

  /** Refuses a deletion or a reset. */
  public static Decision<Ok> checkOrdinary(String group, MetadataImage image) {
    return ownerOf(group, image).isEmpty()
        ? Decision.ok()
        : Decision.refuse(
            Errors.invalid(
                "group",
                group,
                "belongs to a queue group, and stores which of its dead letters were redriven; without it, finished jobs would run again."
                    + " Use 'almadia queues redrive', or first delete the queue group or unset its dead-letter topic"));
  }
}
