// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.produce;

import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.v1.ProducerPosition;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * An idempotent producer's sequence numbers and unacknowledged batches in one topic. It also checks
 * the response to opening the producer, which settles the outcome of all earlier batches.
 */
final class SequenceTracker {
  private final Caller caller;
  private final KnownTopic topic;
  private final String producerId;
  private final InFlightBatch.Choice choice;
  private final SortedMap<Integer, Long> acknowledged = new TreeMap<>();
  private final SortedMap<Integer, Long> sent = new TreeMap<>();

  /** By partition if it names them; else the one number of all records has key 0. */
  private final SortedMap<Integer, Long> next = new TreeMap<>();

  /** In order: from the first that was sent and is not known to be applied. */
  private final Deque<InFlightBatch> open = new ArrayDeque<>();

  private long epoch;
  private boolean openingLost;
  private boolean mustOpen;

  /**
   * Nothing was sent yet.
   *
   * @param choice who chooses partitions: the numbering differs
   */
  SequenceTracker(Caller caller, KnownTopic topic, String producerId, InFlightBatch.Choice choice) {
    this.caller = caller;
    this.topic = topic;
    this.producerId = producerId;
    this.choice = choice;
  }

  KnownTopic topic() {
    return topic;
  }

  /** Copies the sequences for a stream that was replaced. */
  SequenceTracker copy() {
    SequenceTracker copy = new SequenceTracker(caller, topic, producerId, choice);
    copy.next.putAll(next);
    return copy;
  }

  /** An opening has no answer: it may raise the epoch at any time. */
  void openingLost() {
    openingLost = true;
  }

  /** The newest epoch that an opening gave, 0 before the first. */
  long epoch() {
    return epoch;
  }

  /** Whether something was sent and is in doubt. */
  boolean isInDoubt() {
    forgetDone();
    return !open.isEmpty();
  }

  /** A batch with the next numbers, which begins now. */
  InFlightBatch begin(RecordMaker maker, String kind, int partition, long session) {
    boolean named = choice == InFlightBatch.Choice.NAMED;
    long first = next.getOrDefault(named ? partition : 0, 1L);
    InFlightBatch batch =
        InFlightBatch.begin(
            caller,
            maker,
            topic,
            new InFlightBatch.Plan(
                kind,
                choice,
                partition,
                session,
                true,
                new InFlightBatch.Numbers(producerId, first)));
    next.put(named ? partition : 0, batch.lastSequence() + 1);
    return batch;
  }

  /** A batch is about to be sent; it counts as open until it is known to be applied. */
  void sending(InFlightBatch batch) {
    forgetDone();
    batch.lastSequences().forEach((partition, last) -> sent.merge(partition, last, Math::max));
    if (!batch.isDone() && !open.contains(batch)) {
      open.add(batch);
    }
  }

  /** A finished batch after an unfinished one is kept, because a stream may leave no gap. */
  private void forgetDone() {
    for (InFlightBatch batch : open) {
      if (batch.isDone()) {
        batch
            .lastSequences()
            .forEach((partition, last) -> acknowledged.merge(partition, last, Math::max));
      }
    }
    while (!open.isEmpty() && open.element().isDone()) {
      open.remove();
    }
  }

  /** Nothing more is sent of what is open; what becomes of it stays unknown. */
  void abandon() {
    forgetDone();
    mustOpen |= !open.isEmpty();
    open.forEach(InFlightBatch::close);
    open.clear();
  }

  /** A batch was given up: it is not known any more which number comes next. */
  void lose() {
    mustOpen = true;
  }

  /** Whether the next numbers are not known: only an opening tells them. */
  boolean mustOpen() {
    return mustOpen;
  }

  /**
   * The producer was opened.
   *
   * @param givesUp what is not in the log yet is given up, and its numbers are used again
   * @return what is to be sent again, in order
   */
  List<InFlightBatch> opened(
      long newEpoch, List<ProducerPosition> positions, boolean givesUp, String where) {
    forgetDone();
    SortedMap<Integer, Long> last = new TreeMap<>();
    positions.forEach(one -> last.put(one.getPartition(), one.getLastSequence()));
    judge(newEpoch, positions, last, where);
    epoch = newEpoch;
    open.forEach(batch -> batch.settled(last, where));
    if (givesUp || open.stream().allMatch(InFlightBatch::isDone)) {
      abandon();
      mustOpen = false;
      acknowledged.clear();
      acknowledged.putAll(last);
      sent.clear();
      sent.putAll(last);
      startBehind(last);
      return List.of();
    }
    return sentAgain();
  }

  /** From the first that is not there on; sometimes also some before it, to be told so. */
  private List<InFlightBatch> sentAgain() {
    List<InFlightBatch> again = new ArrayList<>(open);
    while (!again.isEmpty() && again.get(0).isDone() && !caller.random().chance(0.3)) {
      again.remove(0);
    }
    return again;
  }

  private void startBehind(SortedMap<Integer, Long> last) {
    next.clear();
    if (choice == InFlightBatch.Choice.NAMED) {
      last.forEach((partition, sequence) -> next.put(partition, sequence + 1));
    } else {
      next.put(0, last.values().stream().mapToLong(Long::longValue).max().orElse(0) + 1);
    }
  }

  private void judge(
      long newEpoch,
      List<ProducerPosition> positions,
      SortedMap<Integer, Long> last,
      String where) {
    if (last.size() != topic.partitions() || positions.size() != last.size()) {
      caller
          .world()
          .responseChecks()
          .wrong("an opening tells of each partition", where + ": " + positions.size());
    }
    if (newEpoch <= epoch) {
      broken("an opening raises the epoch", where + ": " + newEpoch + " after " + epoch);
    }
    acknowledged.forEach((partition, sequence) -> {
      if (last.getOrDefault(partition, 0L) < sequence) {
        broken(
            "an opening tells what was acknowledged",
            where + ": " + last.get(partition) + " instead of " + sequence + ", " + partition);
      }
    });
    last.forEach((partition, sequence) -> {
      if (sequence > sent.getOrDefault(partition, 0L)) {
        broken(
            "an opening tells only what was sent",
            where + ": " + sequence + " instead of " + sent.get(partition) + ", " + partition);
      }
    });
  }

  /** Sequences are not judged on buffered topics, which may lose acknowledged records. */
  private boolean isJudged() {
    return topic.isOnlyOne() && topic.isSynced();
  }

  private void broken(String rule, String text) {
    if (isJudged()) {
      caller.world().responseChecks().broken("G6", rule, text);
    }
  }

  /** Reports errors that a producer which follows the rules must never get. */
  void check(CallError problem, boolean mayBeFenced, String where) {
    String cause = problem.cause();
    boolean isWrongNumber =
        cause.equals("SEQUENCE_GAP")
            || cause.equals("SEQUENCE_REGRESSED")
            || cause.equals("UNKNOWN_PRODUCER_EPOCH")
            || cause.equals("PRODUCER_NUMBERING_MIXED");
    boolean isWronglyFenced = cause.equals("PRODUCER_FENCED") && !mayBeFenced && !openingLost;
    if (isWrongNumber || isWronglyFenced) {
      broken("a producer that keeps to the rules is served", where + ": " + problem);
    }
  }

  int anyPartition() {
    return caller.random().below(topic.partitions());
  }
}
