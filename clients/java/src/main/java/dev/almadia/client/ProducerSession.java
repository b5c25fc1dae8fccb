// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.internal.v1.OpaqueProduceStreamOpen;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Failure;
import dev.almadia.v1.OpenProducerRequest;
import dev.almadia.v1.OpenProducerResponse;
import dev.almadia.v1.ProducerPosition;
import io.grpc.Status;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * State machine for an idempotent producer's id, epoch and sequences. Under the producer's lock;
 * uses no clock, randomness, I/O or threads.
 *
 * <p>The producer names each batch's partition and keeps consecutive sequences per partition. A
 * resend is thus independent of other partitions, batches can go directly to leaders, and each
 * leader can check sequences alone. A batch gets its sequences when it is first sent, and keeps
 * them.
 *
 * <pre>
 * NEW      nothing is sent
 *  | begin
 * OPENING  the epoch is being raised    -- refused, or no response --> NEW
 *  | opened
 * OPEN     streams attach to the epoch  -- sequence gap --> NEW
 *
 * ENDED    reachable from every state; nothing is sent any more
 * </pre>
 *
 * <p>If a batch with sequences fails, it leaves a gap, and brokers would refuse all later batches.
 * The next step depends on the id:
 *
 * <ul>
 *   <li>With an id that the caller chose, the producer ends. Each partition thus always holds a
 *       prefix of the records sent to it, and the next instance can continue from the broker's
 *       position.
 *   <li>With a transient id, the producer is reopened. That fences all batches in flight and shows
 *       which are stored. The others get new sequences. The same happens when a partition has
 *       evicted the producer, or the topic was recreated. A batch that is refused for its records
 *       needs no reopening, because it returns its sequences ({@link #maybeTakeBack}).
 * </ul>
 */
final class ProducerSession {
  /** Prefix of transient producer ids. */
  static final String TRANSIENT = "~";

  private static final Set<String> ENDING =
      Set.of(
          Reasons.name(ErrorReason.ERROR_REASON_PRODUCER_FENCED),
          Reasons.name(ErrorReason.ERROR_REASON_UNKNOWN_PRODUCER_EPOCH),
          Reasons.name(ErrorReason.ERROR_REASON_PRODUCER_NUMBERING_MIXED));
  private static final Set<String> ABOUT_NUMBERS =
      Set.of(
          Reasons.name(ErrorReason.ERROR_REASON_SEQUENCE_GAP),
          Reasons.name(ErrorReason.ERROR_REASON_SEQUENCE_REGRESSED),
          Reasons.name(ErrorReason.ERROR_REASON_UNKNOWN_PRODUCER_EPOCH));

  private enum State {
    NEW,
    OPENING,
    OPEN,
    ENDED
  }

  private final String topic;
  private final @Nullable Supplier<String> names;
  private State state = State.NEW;
  private String id;

  /** The epoch of the latest opening; 0 before the first. */
  private long epoch;

  /** Id of the opened topic, used to detect that the topic was recreated. */
  private long topicId;

  private List<ProducerPosition> positions = List.of();

  /** The partitions that the latest opening has skipped, because they had no leader. */
  private List<Integer> skipped = List.of();

  /** Sequence of the next record of each partition. */
  private long[] next = new long[0];

  private boolean wasOpen;

  /** Set on leaving OPEN, and cleared by {@link #takeInterrupt}. */
  private boolean interrupts;

  /** Whether a partition has evicted this transient producer since it was opened. */
  private boolean wasEvicted;

  /** Whether a stream has found the topic deleted since the producer was opened. */
  private boolean missesTopic;

  /** Whether the last opening found another topic than the one before. */
  private boolean isRecreated;

  /** Partitions with a batch that the last opening proved not to be stored. */
  private final Set<Integer> withoutLaterBatches = new HashSet<>();

  private int failuresInRow;

  /** Openings without an answer, which may yet come and raise the epoch above ours. */
  private int openingsInDoubt;

  private @Nullable AlmadiaException lastFailure;
  private @Nullable AlmadiaException end;

  private ProducerSession(String topic, String id, @Nullable Supplier<String> names) {
    this.topic = topic;
    this.id = id;
    this.names = names;
  }

  /** A producer with a name that the caller chose. */
  static ProducerSession named(String topic, String id) {
    return new ProducerSession(topic, id, null);
  }

  /**
   * Creates the session of a transient producer.
   *
   * @param names supplies unique names, without the prefix
   */
  static ProducerSession ofTransient(String topic, Supplier<String> names) {
    return new ProducerSession(topic, TRANSIENT + names.get(), names);
  }

  private void become(State to) {
    if (state == State.ENDED) {
      throw new IllegalStateException("an ended producer cannot become " + to);
    }
    interrupts |= state == State.OPEN;
    state = to;
  }

  /** Its name at present. */
  String id() {
    return id;
  }

  /** Whether it must be opened before anything else. */
  boolean isNew() {
    return state == State.NEW;
  }

  /** Whether batches may be sent. */
  boolean isOpen() {
    return state == State.OPEN;
  }

  /** The error that ended the producer; null while it runs. */
  @Nullable AlmadiaException end() {
    return end;
  }

  /**
   * Whether all streams must be ended now, and what was sent be taken back. True once for each time
   * that it ceased to be open.
   */
  boolean takeInterrupt() {
    boolean taken = interrupts;
    interrupts = false;
    return taken;
  }

  /**
   * Whether the batches in flight should be answered before the streams end. Other partitions may
   * have evicted the producer or be deleted too, and only these answers can say that nothing was
   * stored there.
   */
  boolean awaitsAnswers() {
    return (wasEvicted || missesTopic) && state == State.NEW;
  }

  /** Tries that failed since something succeeded, and the last failure: how long to pause. */
  int failuresInRow() {
    return failuresInRow;
  }

  /** The last of those; null if there is none. */
  @Nullable AlmadiaException lastFailure() {
    return lastFailure;
  }

  /** Where each partition stood at the first opening, ascending; empty before. */
  List<ProducerPosition> positions() {
    return positions;
  }

  /** Number of partitions of the topic; 0 before the first opening. */
  int partitions() {
    return next.length;
  }

  boolean isRecreated() {
    return isRecreated;
  }

  long topicId() {
    return topicId;
  }

  /**
   * Takes up added partitions. The brokers extend the epoch to them, and their sequences start at
   * 1.
   */
  void grow(int count) {
    int before = next.length;
    if (count > before) {
      next = Arrays.copyOf(next, count);
      Arrays.fill(next, before, count, 1);
    }
  }

  /** Opens it; {@link #opened} or {@link #refused} is next. */
  OpenProducerRequest begin() {
    become(State.OPENING);
    return OpenProducerRequest.newBuilder()
        .setTopic(topic)
        .setProducerId(id)
        .setKnowsAddedLater(true)
        .setSkipUnavailable(names != null && !wasOpen)
        .build();
  }

  /** It was opened. */
  void opened(OpenProducerResponse answer) {
    isRecreated = wasOpen && answer.getTopicId() != topicId;
    if (isRecreated && names == null) {
      finish(ProducerErrors.otherTopic(topic));
      return;
    }
    long[] after = new long[answer.getPositionsCount()];
    for (int partition = 0; partition < after.length; partition++) {
      ProducerPosition position = answer.getPositions(partition);
      if (position.getPartition() != partition || position.getLastSequence() < 0) {
        finish(ProducerErrors.badAnswer("invalid positions"));
        return;
      }
      after[partition] = position.getLastSequence() + 1;
    }
    if (after.length == 0 || answer.getProducerEpoch() < 1) {
      finish(ProducerErrors.badAnswer("no position, or no epoch"));
      return;
    }
    if (!wasOpen) {
      positions = List.copyOf(answer.getPositionsList());
    }
    skipped =
        answer.getPositionsList().stream()
            .filter(ProducerPosition::getSkipped)
            .map(ProducerPosition::getPartition)
            .toList();
    wasOpen = true;
    wasEvicted = false;
    missesTopic = false;
    withoutLaterBatches.clear();
    epoch = answer.getProducerEpoch();
    topicId = answer.getTopicId();
    // A broker that lags may not know the added partitions. It can open only while they are unused.
    int known = isRecreated ? 0 : next.length;
    next = after;
    grow(known);
    become(State.OPEN);
  }

  /**
   * It could not be opened.
   *
   * @param mayAskNext whether another broker may know better
   * @return whether another try may help; if not, what waits for it must fail
   */
  boolean refused(AlmadiaException failure, boolean mayAskNext) {
    failed(failure);
    // A transient id is unique, so the conflict was with one of our own calls.
    boolean mayPass = failure.isTransient() || mayAskNext || (names != null && isFencing(failure));
    if (failure.outcome() == Outcome.UNKNOWN) {
      if (names != null && !wasOpen) {
        // The lost call may come late: switch ids, so that it opens an unused producer.
        id = TRANSIENT + names.get();
      } else {
        openingsInDoubt++;
      }
    }
    if (names == null && !mayPass) {
      finish(failure);
    } else {
      become(State.NEW);
    }
    return mayPass;
  }

  private static boolean isFencing(AlmadiaException failure) {
    return failure.reason().equals(Reasons.name(ErrorReason.ERROR_REASON_PRODUCER_FENCED));
  }

  private void failed(AlmadiaException failure) {
    failuresInRow++;
    lastFailure = failure;
  }

  /** The open message that attaches a stream to this epoch. */
  OpaqueProduceStreamOpen.Builder attach() {
    return OpaqueProduceStreamOpen.newBuilder()
        .setProducerId(id)
        .setProducerEpoch(epoch)
        .addAllSkippedPartitions(skipped);
  }

  /** A stream is open, and told which topic it is for. */
  void attached(long attachedTopicId) {
    if (state != State.OPEN || attachedTopicId == topicId) {
      return;
    }
    if (names == null) {
      finish(ProducerErrors.otherTopic(topic));
    } else {
      failed(ProducerErrors.otherTopic(topic));
      become(State.NEW);
    }
  }

  /** Why a batch cannot be sent whatever happens; null if it can. */
  @Nullable AlmadiaException misfit(PendingBatch batch) {
    int partition = partitionOf(batch);
    if (batch.unsettled) {
      return isRecreated
          ? ProducerErrors.otherTopic(topic)
          : ProducerErrors.forgotten(topic, partition);
    }
    if (partition >= 0 && partition < next.length) {
      return null;
    }
    Failure failure =
        Failure.newBuilder()
            .setCode(Status.Code.NOT_FOUND.value())
            .setReason(Reasons.name(ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND))
            .setMessage(
                "Topic '" + topic + "' has no partition " + partition + "; it has " + next.length)
            .putAllMetadata(
                Map.of(
                    "topic", topic,
                    "partition", String.valueOf(partition),
                    "partitions", String.valueOf(next.length)))
            .build();
    return AlmadiaException.ofPart(failure, Outcome.NOT_APPLIED, "ProduceStream", "");
  }

  private static int partitionOf(PendingBatch batch) {
    Integer partition = batch.partition;
    if (partition == null) {
      throw new IllegalStateException("an idempotent producer names the partition");
    }
    return partition;
  }

  /** Gives a batch that is about to be sent its numbers, unless it has them. */
  void number(PendingBatch batch) {
    if (batch.firstSequence == 0) {
      int partition = partitionOf(batch);
      batch.firstSequence = next[partition];
      next[partition] += batch.count();
    }
  }

  /**
   * Takes back the sequences of a batch that a broker has refused, and of the later ones of its
   * partition. A log has no gaps, so none of them is stored. This is safe only if all their
   * attempts were on the stream that the broker has just ended: any other might still arrive, and
   * fit.
   *
   * @param all the unacknowledged batches of its lane, including that one
   */
  boolean maybeTakeBack(PendingBatch refused, List<PendingBatch> all) {
    List<PendingBatch> later =
        all.stream()
            .filter(one ->
                partitionOf(one) == partitionOf(refused)
                    && one.firstSequence >= refused.firstSequence)
            .toList();
    if (names == null || state != State.OPEN || later.stream().anyMatch(one -> one.maybeApplied)) {
      return false;
    }
    next[partitionOf(refused)] = refused.firstSequence;
    later.forEach(one -> one.firstSequence = 0);
    return true;
  }

  /**
   * Reconciles a batch that was sent before the producer was reopened. Call it before sending
   * anything. A stored batch keeps its sequences, and is resent to learn its offsets. Any other
   * batch gets new sequences; the old epoch is fenced, so the earlier attempt cannot be stored any
   * more.
   *
   * <p>A partition without records of a transient producer may have evicted it. A batch that may
   * have been applied is then not resent, unless an earlier one is certainly missing: a log has no
   * gaps.
   */
  void renumber(PendingBatch batch) {
    if (isRecreated) {
      batch.maybeApplied &= !batch.outlivedTopic;
      batch.unsettled = batch.maybeApplied;
      batch.firstSequence = 0;
    }
    if (batch.firstSequence == 0) {
      return;
    }
    int partition = partitionOf(batch);
    long after = next[partition];
    if (batch.firstSequence < after || batch.unsettled) {
      return;
    }
    if (names != null
        && after == 1
        && batch.maybeApplied
        && !withoutLaterBatches.contains(partition)) {
      batch.unsettled = true;
    } else {
      withoutLaterBatches.add(partition);
      batch.firstSequence = 0;
      batch.maybeApplied = false;
    }
  }

  /** Something was acknowledged. */
  void acknowledged() {
    failuresInRow = 0;
    lastFailure = null;
  }

  /**
   * Notes that records have failed.
   *
   * @param areNumbered whether they had numbers
   */
  void gaveUp(boolean areNumbered, AlmadiaException failure) {
    if (state == State.ENDED) {
      return;
    }
    if (names == null) {
      finish(failure);
    } else if (state == State.OPEN && areNumbered) {
      become(State.NEW);
    }
  }

  /** Whether a refusal is about the numbers of a batch, and so not about the batch. */
  boolean isAboutNumbers(AlmadiaException failure) {
    return names != null && ABOUT_NUMBERS.contains(failure.reason());
  }

  /** A stream failed. */
  void streamFailed(AlmadiaException failure) {
    if (state != State.OPEN) {
      return;
    }
    if (isFencing(failure) && names != null && openingsInDoubt > 0) {
      // Nobody else has the name: it was an opening of ours that came late.
      openingsInDoubt--;
      failed(failure);
      become(State.NEW);
    } else if (isAboutNumbers(failure)) {
      wasEvicted = "0".equals(failure.metadata().get("current_epoch"));
      failed(failure);
      become(State.NEW);
    } else if (names != null && ProducerErrors.isTopicMissing(failure)) {
      missesTopic = true;
      failed(failure);
      become(State.NEW);
    } else if (ENDING.contains(failure.reason())) {
      finish(failure);
    }
  }

  private void finish(AlmadiaException failure) {
    become(State.ENDED);
    end = failure;
  }
}
