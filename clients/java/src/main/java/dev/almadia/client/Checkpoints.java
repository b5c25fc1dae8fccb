// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.client.OwnedPartition.Marked;
import dev.almadia.v1.TopicPartition;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Holds offsets back until the output of their records is stored. Under the membership's lock.
 *
 * <p>A checkpoint pairs offsets with a mark of the client's {@link OutputLedger}. Deliveries go on
 * while it waits. Once all records up to the mark are stored, its offsets are <i>safe</i>, and only
 * safe offsets are committed. If a record fails, nobody knows which input it came from, so all
 * waiting checkpoints fail, and the member goes back to its safe offsets.
 */
final class Checkpoints {
  /** Hears how checkpoints end. */
  interface Member {
    /** These partitions may have new safe offsets. */
    void outputStored(Set<OwnedPartition> partitions);

    /**
     * All work beyond the safe offsets must be done again.
     *
     * @param isSuspect whether a partition's work may have sent a failed record
     */
    void outputFailed(AlmadiaException failure, Predicate<OwnedPartition> isSuspect);
  }

  private record Sender(Object member, TopicPartition source) {}

  /** Offsets that wait for their output. */
  static final class Checkpoint {
    /** A seek lowers them while they wait. */
    final Map<OwnedPartition, Long> offsets;

    private final long mark;
    private boolean isStored;
    private @Nullable AlmadiaException failure;

    private Checkpoint(Map<OwnedPartition, Long> offsets, long mark) {
      this.offsets = offsets;
      this.mark = mark;
    }

    boolean isStored() {
      return isStored;
    }

    @Nullable AlmadiaException failure() {
      return failure;
    }
  }

  private final OutputLedger output;
  private final Executor underLock;
  private final Member member;

  /** Stands for the member in the ledger, which must not keep its buffers in memory. */
  private final Object token = new Object();

  /** At most one periodic checkpoint, one for each revocation, and one for each call of commit. */
  private final Set<Checkpoint> waiting = new LinkedHashSet<>();

  /** The output up to this mark is stored, or its work was taken back. */
  private long safeMark;

  /** The executor runs a step later, under the lock. */
  Checkpoints(OutputLedger output, Executor underLock, Member member) {
    this.output = output;
    this.underLock = underLock;
    this.member = member;
    this.safeMark = output.mark();
  }

  /** Begins a checkpoint that waits for all records queued so far. */
  Checkpoint begin(Map<OwnedPartition, Long> offsets) {
    return begin(offsets, output.mark());
  }

  private Checkpoint begin(Map<OwnedPartition, Long> offsets, long mark) {
    Checkpoint checkpoint = new Checkpoint(offsets, mark);
    waiting.add(checkpoint);
    CompletableFuture<Void> stored = output.stored(safeMark, mark);
    if (stored.isDone() && !stored.isCompletedExceptionally()) {
      ended(checkpoint, null);
    } else {
      var unused = stored.whenCompleteAsync((done, why) -> ended(checkpoint, why), underLock);
    }
    return checkpoint;
  }

  /**
   * Begins a checkpoint of the processed records, unless they are all safe. It avoids the output of
   * the records in hand where it can, because the program may yet wait for that and catch a
   * failure.
   *
   * @param isLast whether it must cover every processed record, because no checkpoint follows
   */
  void beginProcessed(Collection<OwnedPartition> partitions, boolean isLast) {
    Map<OwnedPartition, Long> offsets = new HashMap<>();
    long mark = safeMark;
    for (OwnedPartition partition : partitions) {
      long offset = partition.committable(partition.workedOffset);
      long safeOffset = partition.mark.safeOffset();
      if (offset > safeOffset || !partition.mark.isWanted(offset)) {
        Marked marked = partition.marked;
        if (marked == null || marked.offset() < (isLast ? offset : safeOffset + 1)) {
          marked = new Marked(offset, output.mark());
        }
        offsets.put(partition, Math.min(offset, marked.offset()));
        mark = Math.max(mark, marked.outputMark());
      }
    }
    if (!offsets.isEmpty()) {
      var unused = begin(offsets, mark);
    }
  }

  private void ended(Checkpoint checkpoint, @Nullable Throwable why) {
    if (!waiting.remove(checkpoint)) {
      return;
    }
    if (why == null) {
      safeMark = Math.max(safeMark, checkpoint.mark);
      checkpoint.isStored = true;
      checkpoint.offsets.forEach((partition, offset) -> partition.mark.want(offset));
      member.outputStored(checkpoint.offsets.keySet());
      return;
    }
    AlmadiaException failure = (AlmadiaException) why;
    checkpoint.failure = failure;
    waiting.forEach(other -> other.failure = failure);
    waiting.clear();
    long fromMark = safeMark;
    safeMark = output.mark();
    output.repeat(fromMark, safeMark, sender -> sourceOf(sender) != null);
    member.outputFailed(
        failure,
        partition ->
            output.hasFailed(
                fromMark,
                sender -> sourceOf(sender) == null || partition.source.equals(sourceOf(sender))));
  }

  /** The partition whose work has sent a record; null if it is none of this member. */
  @SuppressWarnings("ReferenceEquality")
  private @Nullable TopicPartition sourceOf(@Nullable Object sender) {
    return sender instanceof Sender known && known.member == token ? known.source : null;
  }

  /** Attributes the current thread's records to the work on a partition. */
  void beginTurn(OwnedPartition partition) {
    OutputLedger.setCurrentJob(new Sender(token, partition.source));
  }

  /** Keeps the waiting offsets of a partition from passing the target of its seek. */
  void sought(OwnedPartition partition) {
    waiting.forEach(one -> one.offsets.computeIfPresent(partition, OwnedPartition::committable));
  }

  boolean isWaiting() {
    return !waiting.isEmpty();
  }

  boolean holds(OwnedPartition partition) {
    return waiting.stream().anyMatch(one -> one.offsets.containsKey(partition));
  }
}
