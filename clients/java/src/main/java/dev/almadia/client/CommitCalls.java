// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.client.Checkpoints.Checkpoint;
import dev.almadia.client.OwnedPartition.Chunk;
import dev.almadia.v1.Failure;
import dev.almadia.v1.TopicPartition;
import io.grpc.Status;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Carries out the application's calls of {@code commit}. What a call covers depends on its caller:
 * a handler, onRevoke, or any other code. Thread-safe.
 */
final class CommitCalls {
  private static final String OPERATION = "Commit";

  private final GroupMembership membership;
  private final ConsumerOptions options;

  /** The partition whose records each handler thread has in hand. */
  private final Map<Thread, OwnedPartition> handled = new ConcurrentHashMap<>();

  /** What was processed when each running onRevoke began. */
  private final Map<Thread, Map<OwnedPartition, Long>> beforeOnRevoke = new ConcurrentHashMap<>();

  CommitCalls(GroupMembership membership, ConsumerOptions options) {
    this.membership = membership;
    this.options = options;
  }

  /** The current thread runs the handler for this partition, until {@link #endTurn}. */
  void beginTurn(OwnedPartition partition) {
    handled.put(Thread.currentThread(), partition);
  }

  void endTurn() {
    handled.remove(Thread.currentThread());
  }

  /** Runs onRevoke. What other handlers finish meanwhile is not part of the work that it stores. */
  void runOnRevoke(Runnable callback) {
    beforeOnRevoke.put(
        Thread.currentThread(), membership.asked(held -> processed(held.unreleased())));
    try {
      callback.run();
    } finally {
      beforeOnRevoke.remove(Thread.currentThread());
    }
  }

  private static Map<OwnedPartition, Long> processed(Collection<OwnedPartition> partitions) {
    Map<OwnedPartition, Long> offsets = new HashMap<>();
    partitions.forEach(one -> offsets.put(one, one.committable(one.workedOffset)));
    return offsets;
  }

  /** Commits the processed records, and those that the caller has in hand. */
  void commit(@Nullable Chunk polled) {
    Map<OwnedPartition, Long> earlier = beforeOnRevoke.get(Thread.currentThread());
    if (earlier != null) {
      commit(held -> {
        Map<OwnedPartition, Long> offsets = processed(held.unreleased());
        offsets.replaceAll((one, offset) -> Math.min(offset, earlier.getOrDefault(one, 0L)));
        return offsets;
      });
      return;
    }
    OwnedPartition own = handled.get(Thread.currentThread());
    Map<OwnedPartition, Long> inHand = new HashMap<>();
    if (own != null) {
      inHand.put(own, own.workedOffset + 1);
    } else if (polled != null) {
      inHand.put(polled.partition(), polled.nextOffset());
    }
    boolean coversOthers = own == null || !options.isManual() || options.threads() == 1;
    Function<AssignedPartitions, List<OwnedPartition>> covered =
        held -> coversOthers ? held.unreleased() : List.copyOf(inHand.keySet());
    membership.locked(held -> inHand.forEach(held::findSeekTarget));
    membership.await(
        held -> covered.apply(held).stream().noneMatch(OwnedPartition::awaitsSeekTarget),
        OPERATION);
    commit(held -> {
      Map<OwnedPartition, Long> offsets = processed(covered.apply(held));
      inHand.forEach((one, end) -> offsets.put(one, one.positionAfter(end)));
      return offsets;
    });
  }

  /** Commits up to these records. A partition that has moved fails only after the others. */
  void commit(Collection<ConsumedRecord> records, @Nullable Chunk polled) {
    Set<TopicPartition> moved = new LinkedHashSet<>();
    commit(held -> {
      Map<OwnedPartition, Long> offsets = new HashMap<>();
      OwnedPartition partition = null;
      for (ConsumedRecord record : records) {
        // Records come in runs of one partition, so the lookup is seldom needed.
        if (partition == null || partition.assignment() != record.assignment()) {
          partition = held.find(record.source());
        }
        if (partition == null || !partition.hasDelivered(record)) {
          moved.add(record.source());
        } else if (partition.assignment() == record.assignment()) {
          offsets.merge(partition, record.offset() + 1, Math::max);
        }
      }
      offsets.replaceAll((one, end) -> one.committable(Math.min(end, limitOf(one, polled))));
      return offsets;
    });
    if (!moved.isEmpty()) {
      throw stale(moved.iterator().next());
    }
  }

  /** A handler cannot vouch for the record of another one. A thread that it gave the record can. */
  private long limitOf(OwnedPartition partition, @Nullable Chunk polled) {
    if (polled != null) {
      return polled.partition() == partition ? polled.nextOffset() : partition.workedOffset;
    }
    OwnedPartition own = handled.get(Thread.currentThread());
    boolean mayVouch =
        own == null ? beforeOnRevoke.get(Thread.currentThread()) == null : own == partition;
    return partition.workedOffset + (partition.isBusy() && mayVouch ? 1 : 0);
  }

  private void commit(Function<AssignedPartitions, Map<OwnedPartition, Long>> offsets) {
    if (options.isAtMostOnce()) {
      return; // The broker has committed the records before it sent them.
    }
    Checkpoint checkpoint =
        membership.changed(held -> {
          held.failures().raiseOutputFailure();
          return held.commit(offsets.apply(held));
        });
    membership.await(held -> isCommitted(held, checkpoint), OPERATION);
  }

  private static boolean isCommitted(AssignedPartitions held, Checkpoint checkpoint) {
    AlmadiaException failure = checkpoint.failure();
    if (failure != null) {
      held.failures().raiseOutputFailure();
      throw failure.withOutcome(failure.outcome());
    }
    if (!checkpoint.isStored()) {
      return false;
    }
    boolean isDone = true;
    for (Map.Entry<OwnedPartition, Long> one : checkpoint.offsets.entrySet()) {
      OwnedPartition partition = one.getKey();
      AlmadiaException refusal = partition.mark.refusal();
      if (refusal != null) {
        throw refusal;
      }
      boolean isCommitted = partition.mark.isCommitted(one.getValue());
      if (!isCommitted && !held.owns(partition)) {
        throw stale(partition.source);
      }
      isDone &= isCommitted;
    }
    return isDone;
  }

  private static AlmadiaException stale(TopicPartition source) {
    Failure failure =
        Failure.newBuilder()
            .setCode(Status.Code.ABORTED.value())
            .setReason("COMMIT_STALE")
            .setMessage(
                "partition "
                    + source.getPartition()
                    + " of '"
                    + source.getTopic()
                    + "' is no longer assigned to this consumer")
            .putMetadata("topic", source.getTopic())
            .putMetadata("partition", String.valueOf(source.getPartition()))
            .build();
    return AlmadiaException.ofPart(failure, Outcome.NOT_APPLIED, OPERATION, "");
  }
}
