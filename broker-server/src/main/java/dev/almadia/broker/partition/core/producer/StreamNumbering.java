// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.partition.core.producer.ProducerState.Numbering;
import dev.almadia.v1.ErrorReason;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks and tracks the sequences on one ProduceStream. One thread.
 *
 * <p>If the client names partitions, sequences are consecutive per partition, and only the leader
 * checks the first one. Otherwise they are consecutive over the whole stream. The stream then knows
 * that it has sent each partition all its records since the first sequence, and tells the leaders
 * so. Many batches can be in flight, and none is mistaken for a duplicate because a later one
 * overtook it.
 *
 * <pre>
 * a stream begins with 11: 11..20 has 13 and 15 for partition 0, 21..30 has none, 31..40 has 32.
 * Partition 0 is told "13..15, complete from 11, nothing before", then "32, complete from 11, 15
 * before"
 * </pre>
 */
public final class StreamNumbering {
  /**
   * A stream belongs to one epoch of a producer.
   *
   * @param topic name of the topic
   * @param producerId name of the producer
   * @param epoch its epoch
   */
  public record Owner(String topic, String producerId, long epoch) {}

  private final Owner owner;

  /** Partitions that the stream may write to; empty for all. */
  private final List<Integer> partitions;

  /** The highest sequence with which the stream may begin if the broker routes. */
  private final long firstMax;

  private Numbering numbering = Numbering.NONE;

  /** If routed: the first sequence of the stream. */
  private long completeFrom;

  /** If routed: the first sequence of the next batch. */
  private long next;

  /** First sequence of the batch that was taken last. */
  private long batchFirst;

  /** Last sequence that was sent to a partition. */
  private final Map<Integer, Long> lastSent = new TreeMap<>();

  private StreamNumbering(Owner owner, List<Integer> partitions, long firstMax) {
    this.owner = owner;
    this.partitions = List.copyOf(partitions);
    this.firstMax = firstMax;
  }

  /**
   * Creates the numbering for a stream that opened the producer.
   *
   * @param partitions the partitions in which the producer was opened; empty for all
   * @param lastSequence the highest sequence in those partitions
   */
  public static StreamNumbering opened(Owner owner, List<Integer> partitions, long lastSequence) {
    return new StreamNumbering(owner, partitions, lastSequence + 1);
  }

  /** Creates the numbering for a stream that continues an existing epoch. */
  public static StreamNumbering attached(Owner owner) {
    return new StreamNumbering(owner, List.of(), Long.MAX_VALUE);
  }

  public String producerId() {
    return owner.producerId();
  }

  /** Whether the sequences are consecutive in each partition, because the client names it. */
  public boolean isConsecutive() {
    return numbering == Numbering.NAMED;
  }

  /**
   * Accepts the next batch if it follows the previous one. A refusal changes nothing.
   *
   * @param count number of its records
   * @param partition the partition that the client named, or null
   */
  public Decision<Ok> take(long firstSequence, int count, @Nullable Integer partition) {
    Numbering other = partition == null ? Numbering.NAMED : Numbering.ROUTED;
    Decision<Ok> valid =
        new ProducerClaim(owner.producerId(), owner.epoch(), firstSequence)
            .checkNumbers(count)
            .then(ok -> numbering == other ? Decision.refuse(mixed()) : checkOpened(partition))
            .then(ok ->
                partition == null
                    ? checkRouted(firstSequence)
                    : checkNamed(firstSequence, partition));
    if (valid.isRefused()) {
      return valid;
    }
    if (partition == null && numbering == Numbering.NONE) {
      completeFrom = firstSequence;
    }
    numbering = partition == null ? Numbering.ROUTED : Numbering.NAMED;
    batchFirst = firstSequence;
    next = firstSequence + count;
    return Decision.ok();
  }

  private Decision<Ok> checkOpened(@Nullable Integer partition) {
    return partitions.isEmpty() || (partition != null && partitions.contains(partition))
        ? Decision.ok()
        : Decision.refuse(
            Errors.invalid(
                "batch.partition",
                partition == null ? "" : String.valueOf(partition),
                "must be one of those that the stream was opened for"));
  }

  private Decision<Ok> checkNamed(long firstSequence, int partition) {
    Long last = lastSent.get(partition);
    return last == null ? Decision.ok() : checkFollows(firstSequence, last);
  }

  private Decision<Ok> checkRouted(long firstSequence) {
    if (numbering != Numbering.NONE) {
      return checkFollows(firstSequence, next - 1);
    }
    return firstSequence > firstMax ? checkFollows(firstSequence, firstMax - 1) : Decision.ok();
  }

  private Decision<Ok> checkFollows(long firstSequence, long last) {
    if (firstSequence == last + 1) {
      return Decision.ok();
    }
    boolean isGap = firstSequence > last;
    return Decision.refuse(
        BrokerError.of(
            isGap
                ? ErrorReason.ERROR_REASON_SEQUENCE_GAP
                : ErrorReason.ERROR_REASON_SEQUENCE_REGRESSED,
            "Producer '"
                + owner.producerId()
                + "' of '"
                + owner.topic()
                + "' sent "
                + firstSequence
                + (isGap ? " after only " : " after ")
                + last
                + ": on a stream each batch follows the one before",
            "producer_id",
            owner.producerId(),
            "last_sequence",
            last,
            "got",
            firstSequence,
            "topic",
            owner.topic()));
  }

  private BrokerError mixed() {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_PRODUCER_NUMBERING_MIXED,
        "Producer '"
            + owner.producerId()
            + "' of '"
            + owner.topic()
            + (numbering == Numbering.ROUTED
                ? "' left the partition to the broker before on this stream, and names it now"
                : "' named the partition before on this stream, and does not now"),
        "producer_id",
        owner.producerId(),
        "topic",
        owner.topic());
  }

  /**
   * Returns one partition's part of the last accepted batch. Call it once per part, because it
   * advances that partition's last sequence.
   *
   * @param recordIndexes positions of the records in the batch, ascending; empty for all, if the
   *     client named the partition
   * @param count number of records
   */
  public ProducerWrite.Part part(int partition, int[] recordIndexes, int count) {
    boolean isNamed = numbering == Numbering.NAMED;
    long first = isNamed ? batchFirst : batchFirst + recordIndexes[0];
    long last = isNamed ? batchFirst + count - 1 : batchFirst + recordIndexes[count - 1];
    Long before = lastSent.put(partition, last);
    long previous = isNamed ? first - 1 : before == null ? 0 : before;
    return new ProducerWrite.Part(new SequenceRange(first, last, count), previous);
  }

  /** Parts of one partition, in order, to be written together. */
  public ProducerWrite write(List<ProducerWrite.Part> parts) {
    return new ProducerWrite(
        owner.producerId(), owner.epoch(), numbering == Numbering.ROUTED, completeFrom, parts);
  }
}
