// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload;

import dev.almadia.history.PartitionId;
import dev.almadia.simulation.workload.admin.TopicSlot;
import dev.almadia.v1.Durability;
import dev.almadia.v1.Topic;

/**
 * One incarnation of a topic, as returned by its creation.
 *
 * <p>Calls carry the name, not the incarnation. To keep them unambiguous, a name is reused only
 * when no write to the previous incarnation can be in flight: see {@link TopicSlot#mayCreate}.
 */
public final class KnownTopic {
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
  public KnownTopic(Topic made) {
    this.name = made.getTopic();
    this.topicId = made.getTopicId();
    this.partitions = made.getPartitions();
    this.synced = made.getConfig().getDurability() != Durability.DURABILITY_QUORUM_BUFFERED;
    this.knowsIds = made.getConfig().getDedupWindowMs() > 0;
  }

  public String name() {
    return name;
  }

  public long topicId() {
    return topicId;
  }

  public int partitions() {
    return partitions;
  }

  /** Whether a power loss may take nothing that was acknowledged or read. */
  public boolean isSynced() {
    return synced;
  }

  /** Whether it was made with a window for record ids. */
  public boolean knowsIds() {
    return knowsIds;
  }

  public PartitionId partition(int number) {
    return new PartitionId(name, topicId, number);
  }

  /** Somebody is about to delete it: it is not chosen any more. */
  public void close() {
    closing = true;
  }

  /** It stays after all: the deletion was refused. */
  public void reopen() {
    closing = false;
  }

  public boolean isOpen() {
    return !closing;
  }

  /** Somebody is about to create another topic by this name. */
  public void replace() {
    replaced = true;
  }

  /** Whether a call by its name, begun before now, can only have met this incarnation. */
  public boolean isOnlyOne() {
    return !replaced;
  }

  public void writeBegins() {
    writesUnderWay++;
  }

  public void writeEnds() {
    writesUnderWay--;
  }

  /** A request was given up and may still be on its way to a broker. */
  public void writeIsLoose() {
    looseWrites++;
  }

  public boolean hasWritesUnderWay() {
    return writesUnderWay > 0;
  }

  /** Whether a write that meant this incarnation can reach another one by the same name. */
  public boolean hasLooseWrites() {
    return looseWrites > 0;
  }

  @Override
  public String toString() {
    return name + " (topic id " + topicId + ")";
  }
}
