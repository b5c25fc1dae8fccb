// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.v1.ErrorReason;

/** Errors for refused writes and openings of producers. */
public final class ProducerErrors {
  private ProducerErrors() {}

  /**
   * Why a write was refused.
   *
   * @param producersMax how many producers a partition may have
   */
  public static BrokerError of(
      Verdict.Refused refused, ProducerWrite write, String topic, int partition, int producersMax) {
    String id = write.producerId();
    ProducerState state = refused.state();
    String producer = "Producer '" + id + "' of partition " + partition + " of '" + topic + "' ";
    return switch (refused.refusal()) {
      case FENCED ->
          epoch(
              ErrorReason.ERROR_REASON_PRODUCER_FENCED,
              producer
                  + "was opened again with epoch "
                  + state.epoch()
                  + "; this instance is fenced",
              write,
              state);
      case UNKNOWN_EPOCH ->
          epoch(
              ErrorReason.ERROR_REASON_UNKNOWN_PRODUCER_EPOCH,
              producer
                  + (ProducerTable.isTransient(id) && state.epoch() == 0
                      ? "was evicted by newer transient producers or for lack of memory, or never opened; open it again"
                      : "has epoch " + state.epoch() + "; open it first"),
              write,
              state);
      case NUMBERING_MIXED ->
          BrokerError.of(
              ErrorReason.ERROR_REASON_PRODUCER_NUMBERING_MIXED,
              producer
                  + (write.routed()
                      ? "named the partition before, and does not now"
                      : "left the partition to the broker before, and names it now"),
              "producer_id",
              id);
      case REGRESSED ->
          sequence(
              ErrorReason.ERROR_REASON_SEQUENCE_REGRESSED,
              producer
                  + ("is at sequence "
                      + state.lastSequence()
                      + ": a resend must use the same batches"),
              write,
              state);
      case GAP ->
          sequence(
              ErrorReason.ERROR_REASON_SEQUENCE_GAP,
              producer
                  + "is only at sequence "
                  + state.lastSequence()
                  + ": records before these are missing",
              write,
              state);
      case LIMIT -> limit(id, topic, partition, producersMax);
    };
  }

  /** Whether a write was refused for a gap by a partition that has no records of its producer. */
  public static boolean isGapAtStart(BrokerError error) {
    return error.reason() == ErrorReason.ERROR_REASON_SEQUENCE_GAP
        && "0".equals(error.metadata().get("last_sequence"));
  }

  /** Whether a partition does not know a transient producer. */
  public static boolean isEviction(BrokerError error) {
    return error.reason() == ErrorReason.ERROR_REASON_UNKNOWN_PRODUCER_EPOCH
        && ProducerTable.isTransient(error.metadata().getOrDefault("producer_id", ""))
        && "0".equals(error.metadata().get("current_epoch"));
  }

  /** A partition of a grown topic cannot tell what a transient producer wrote there. */
  public static BrokerError evicted(ProducerClaim claim, String topic) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_UNKNOWN_PRODUCER_EPOCH,
        "Producer '"
            + claim.producerId()
            + "' of '"
            + topic
            + "' was evicted from a partition; open a new one",
        "producer_id",
        claim.producerId(),
        "your_epoch",
        claim.epoch(),
        "current_epoch",
        0);
  }

  /** A partition has as many producers as it may. */
  public static BrokerError limit(
      String producerId, String topic, int partition, int producersMax) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_PRODUCER_LIMIT,
        "Producer '"
            + producerId
            + "' of partition "
            + partition
            + " of '"
            + topic
            + "' is new, and the partition has "
            + producersMax
            + " producers already; delete idle names with 'almadia producers prune'",
        "producer_id",
        producerId,
        "limit",
        producersMax,
        "setting",
        "max-producers-per-partition");
  }

  /** Others opened the producer again and again while this call tried to. */
  public static BrokerError openedByOthers(
      ProducerEpochEntry tried, long currentEpoch, String topic) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_PRODUCER_FENCED,
        "Producer '"
            + tried.producerId()
            + "' of '"
            + topic
            + "' is being opened by other instances; it has epoch "
            + currentEpoch,
        "producer_id",
        tried.producerId(),
        "your_epoch",
        tried.epoch(),
        "current_epoch",
        currentEpoch,
        "topic",
        topic);
  }

  private static BrokerError epoch(
      ErrorReason reason, String message, ProducerWrite write, ProducerState state) {
    return BrokerError.of(
        reason,
        message,
        "producer_id",
        write.producerId(),
        "your_epoch",
        write.epoch(),
        "current_epoch",
        state.epoch());
  }

  private static BrokerError sequence(
      ErrorReason reason, String message, ProducerWrite write, ProducerState state) {
    return BrokerError.of(
        reason,
        message,
        "producer_id",
        write.producerId(),
        "last_sequence",
        state.lastSequence(),
        "got",
        write.parts().get(0).range().firstSequence());
  }

  /** The partition's next offset is another one than the caller expected. */
  public static BrokerError offsetMismatch(long expected, long actual) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_EXPECTED_OFFSET_MISMATCH,
        "The next offset is " + actual + ", not " + expected,
        "expected",
        expected,
        "actual",
        actual);
  }
}
