// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.v1.ErrorReason;

/**
 * The heap that one replica holds of one {@link Bound}, and for whom it counts. Any thread.
 *
 * <p>Entries name no principal. So the leader finds the one that has added most of the state, by a
 * majority vote weighted with bytes, and records it in the log. Until then, and without
 * credentials, the state counts for its topic. The topic's creator would be wrong, because one
 * administrator may create the topics of all teams.
 */
final class StateAccount {
  /** A smaller lead replaces no owner, so equal writers do not take turns all the time. */
  private static final long LEAD_BYTES_MIN = 4096;

  private final MemoryBounds memory;
  private final Bound bound;
  private final FairShares.Holding holding;
  private String topic = Caller.NOBODY;
  private String recorded = Caller.NOBODY;
  private String candidate = Caller.NOBODY;
  private long leadBytes;
  private long bytes;

  StateAccount(MemoryBounds memory, Bound bound) {
    this.memory = memory;
    this.bound = bound;
    this.holding = memory.of(bound).open(Caller.NOBODY);
  }

  synchronized void nameTopic(String name) {
    topic = "topic " + name;
    holding.moveTo(owner());
  }

  /** Counts the applied state. It takes the broker's shared lock only for a change. */
  synchronized void count(String recordedOwner, long appliedBytes) {
    if (!recorded.equals(recordedOwner)) {
      recorded = recordedOwner;
      holding.moveTo(owner());
    }
    if (bytes != appliedBytes) {
      bytes = appliedBytes;
      holding.set(bytes);
    }
  }

  synchronized String owner() {
    return recorded.isEmpty() ? topic : recorded;
  }

  synchronized String topic() {
    return topic;
  }

  synchronized long bytes() {
    return bytes;
  }

  /** Both the writer and the owner must have room, or a writer could fill the share of another. */
  Decision<Ok> check(String writer, long more, ErrorReason reason) {
    Decision<Ok> own =
        writer.isEmpty() ? Decision.ok() : memory.checkGrowth(bound, writer, more, reason);
    if (own.isRefused() || !memory.checkGrowth(bound, owner(), more, reason).isRefused()) {
      return own;
    }
    return refuse(reason);
  }

  /** The message leaves out the owner, who may be another principal than the writer. */
  Decision<Ok> refuse(ErrorReason reason) {
    return Decision.refuse(
        BrokerError.of(
            reason,
            ("The writers of this topic have used their share of the memory for " + bound.content())
                + ("; " + bound.remedy() + ", or raise " + memory.raisedBy(bound).key()),
            "resource",
            bound.setting().key(),
            "limit",
            memory.of(bound).limit()));
  }

  /** Counts a drafted entry until the result is closed, and lets its bytes vote for the writer. */
  synchronized FairShares.Holding reserve(String writer, long more) {
    leadBytes = Math.min(leadBytes, bytes) + (writer.equals(candidate) ? more : -more);
    if (leadBytes < 0) {
      candidate = writer;
      leadBytes = -leadBytes;
    }
    FairShares.Holding reserved = memory.of(bound).open(writer.isEmpty() ? owner() : writer);
    reserved.set(more);
    return reserved;
  }

  /** The owner that the log should name. */
  synchronized String elected() {
    return 3 * leadBytes >= bytes && leadBytes > (recorded.isEmpty() ? 0 : LEAD_BYTES_MIN)
        ? candidate
        : recorded;
  }

  synchronized boolean needsOwnerEntry() {
    return !elected().equals(recorded);
  }

  /** Drops the votes of an ended leadership. */
  synchronized void clearVotes() {
    leadBytes = 0;
  }

  /** Whether any broker would refuse the owner so many percent more than it holds here. */
  boolean lacksRoomFor(int percent) {
    String owner = owner();
    long more = 1 + memory.of(bound).heldBy(owner) * percent / 100;
    return memory.checkGrowth(bound, owner, more, ErrorReason.ERROR_REASON_THROTTLED).isRefused();
  }

  void close() {
    holding.close();
  }
}
