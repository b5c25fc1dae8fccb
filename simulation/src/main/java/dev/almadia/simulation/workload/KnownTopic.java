// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload;

import dev.almadia.history.PartitionId;
import dev.almadia.v1.Durability;
import dev.almadia.v1.Topic;

/**
 * One incarnation of a topic, as returned by its creation.
 *
 * <p>Calls carry the name, not the incarnation. To keep them unambiguous, a name is reused only
 * when no write to the previous incarnation can be in flight: see {@link TopicSlot#mayCreate}.
 */
final class KnownTopic {
  private final String name;
  private final long topicId;
  private final int partitions;
  private final boolean synced;
  private final boolean knowsIds;
  private boolean closing;
  private boolean replaced;
  private int writesUnderWay;
  private int looseWrites;

  /** A topic as its creation was answered. */
  KnownTopic(Topic made) {
    this.name = made.getTopic();
    this.topicId = made.getTopicId();
    this.partitions = made.getPartitions();
    this.synced = made.getConfig().getDurability() != Durability.DURABILITY_QUORUM_BUFFERED;
    this.knowsIds = made.getConfig().getDedupWindowMs() > 0;
  }

  String name() {
    return name;
  }

  long topicId() {
    return topicId;
  }

  int partitions() {
    return partitions;
  }

  /** Whether a power loss may take nothing that was acknowledged or read. */
  boolean isSynced() {
    return synced;
  }

  /** Whether it was made with a window for record ids. */
  boolean knowsIds() {
    return knowsIds;
  }

  PartitionId partition(int number) {
    return new PartitionId(name, topicId, number);
  }

  /** Somebody is about to delete it: it is not chosen any more. */
  void close() {
    closing = true;
  }

  /** It stays after all: the deletion was refused. */
  void reopen() {
    closing = false;
  }

  boolean isOpen() {
    return !closing;
  }

  /** Somebody is about to create another topic by this name. */
  void replace() {
    replaced = true;
  }

  /** Whether a call by its name, begun before now, can only have met this incarnation. */
  boolean isOnlyOne() {
    return !replaced;
  }

  void writeBegins() {
    writesUnderWay++;
  }

  void writeEnds() {
    writesUnderWay--;
  }

  /** A request was given up and may still be on its way to a broker. */
  void writeIsLoose() {
    looseWrites++;
  }

  boolean hasWritesUnderWay() {
    return writesUnderWay > 0;
  }

  /** Whether a write that meant this incarnation can reach another one by the same name. */
  boolean hasLooseWrites() {
    return looseWrites > 0;
  }

  @Override
  public String toString() {
    return name + " (topic id " + topicId + ")";
  }
}
