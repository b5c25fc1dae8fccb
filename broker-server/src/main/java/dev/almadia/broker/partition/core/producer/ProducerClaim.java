// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import java.util.List;

/**
 * The producer id, epoch and first sequence that a caller sends with a batch.
 *
 * @param producerId empty for an anonymous producer
 * @param epoch the producer's epoch
 * @param firstSequence sequence of the batch's first record
 */
public record ProducerClaim(String producerId, long epoch, long firstSequence) {
  /** Longest name, in characters. */
  public static final int CHARS_MAX = 128;

  /** First character of a transient producer's name. */
  public static final String TRANSIENT = "~";

  private static final String ID_RULE =
      "must be 1 to 128 characters of a-z, A-Z, 0-9, dot, underscore and minus, not starting with a"
          + " dot; ~ before it makes it transient";

  public boolean isNamed() {
    return !producerId.isEmpty();
  }

  /** Checks id, epoch and sequence for a batch of this many records. */
  public Decision<Ok> check(int recordCount) {
    if (!isNamed()) {
      if (firstSequence != 0) {
        return Decision.refuse(invalid("first_sequence", firstSequence, "needs a producer_id"));
      }
      return epoch == 0
          ? Decision.ok()
          : Decision.refuse(invalid("producer_epoch", epoch, "needs a producer_id"));
    }
    return checkId(producerId).then(ok -> checkNumbers(recordCount));
  }

  /** The same without the id, which a stream checks only when it opens. */
  Decision<Ok> checkNumbers(int recordCount) {
    if (epoch < 0) {
      return Decision.refuse(invalid("producer_epoch", epoch, "must not be negative"));
    }
    return firstSequence < 1 || firstSequence > Long.MAX_VALUE - recordCount
        ? Decision.refuse(
            invalid(
                "first_sequence", firstSequence, "must be at least 1 and leave room for the batch"))
        : Decision.ok();
  }

  private static BrokerError invalid(String field, long value, String rule) {
    return Errors.invalid(field, String.valueOf(value), rule);
  }

  /** Checks the syntax of a producer id. */
  public static Decision<Ok> checkId(String id) {
    return isValid(id)
        ? Decision.ok()
        : Decision.refuse(Errors.invalid("producer_id", id, ID_RULE));
  }

  private static boolean isValid(String id) {
    String name = id.startsWith(TRANSIENT) ? id.substring(TRANSIENT.length()) : id;
    if (name.isEmpty() || id.length() > CHARS_MAX || name.charAt(0) == '.') {
      return false;
    }
    return name.chars()
        .allMatch(c ->
            (c >= 'a' && c <= 'z')
                || (c >= 'A' && c <= 'Z')
                || (c >= '0' && c <= '9')
                || c == '.'
                || c == '_'
                || c == '-');
  }

  /** The write to a partition that the caller named. */
  public ProducerWrite named(int recordCount) {
    SequenceRange range =
        new SequenceRange(firstSequence, firstSequence + recordCount - 1, recordCount);
    return ProducerWrite.of(producerId, epoch, false, range, firstSequence - 1);
  }

  /**
   * The write to one partition that the broker chose. It vouches for this batch only.
   *
   * @param recordIndexes positions of the records in the batch, ascending
   */
  public ProducerWrite routed(int[] recordIndexes) {
    SequenceRange range =
        new SequenceRange(
            firstSequence + recordIndexes[0],
            firstSequence + recordIndexes[recordIndexes.length - 1],
            recordIndexes.length);
    return new ProducerWrite(
        producerId, epoch, true, firstSequence, List.of(new ProducerWrite.Part(range, 0)));
  }
}
