// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.transaction;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import java.util.HexFormat;

/**
 * The id of a transaction: 44 bits of deadline, 36 bits of deciding log and 48 random bits. So an
 * id alone says whom to ask, and ids sort by deadline, also as text.
 */
public record TransactionId(long high, long low) implements Comparable<TransactionId> {
  /** Number of random bits. */
  public static final int RANDOM_BITS = 48;

  private static final int LOG_BITS_IN_HIGH = 20;
  private static final int LOG_BITS_IN_LOW = Long.SIZE - RANDOM_BITS;
  private static final int DIGITS = 32;

  /** The highest bit of the deciding log, which no Raft group reaches. */
  private static final long KAFKA = 1L << 35;

  /** A new id; {@code random} is below 2 to the power of {@link #RANDOM_BITS}. */
  public static TransactionId of(long deadlineMs, long log, long random) {
    return new TransactionId(
        (deadlineMs << LOG_BITS_IN_HIGH) | (log >>> LOG_BITS_IN_LOW),
        (log << RANDOM_BITS) | random);
  }

  /** The id of the Kafka transaction that this entry of a coordinator opens. */
  public static TransactionId ofKafka(long deadlineMs, long log, long index) {
    return of(deadlineMs, log | KAFKA, index & ((1L << RANDOM_BITS) - 1));
  }

  /** Reads an id that a broker wrote or checked. */
  public static TransactionId of(String text) {
    return new TransactionId(
        HexFormat.fromHexDigitsToLong(text, 0, DIGITS / 2),
        HexFormat.fromHexDigitsToLong(text, DIGITS / 2, DIGITS));
  }

  /** Reads an id that a caller sent. */
  public static Decision<TransactionId> parse(String field, String text) {
    boolean isValid =
        text.length() == DIGITS
            && text.chars().allMatch(HexFormat::isHexDigit)
            && of(text).log() >= MetadataImage.FIRST_COORDINATOR_RAFT_GROUP;
    return isValid
        ? Decision.accept(of(text))
        : Decision.refuse(
            Errors.invalid(field, text, "must be the id of a transaction, 32 hexadecimal digits"));
  }

  /** The deadline in milliseconds since 1970, by the time of the deciding log. */
  public long deadlineMs() {
    return high >>> LOG_BITS_IN_HIGH;
  }

  /** The Raft group whose log decides: a coordinator, or the transaction's only partition. */
  public long log() {
    return logBits() & ~KAFKA;
  }

  /** Whether it is a Kafka producer's. */
  public boolean isKafka() {
    return (logBits() & KAFKA) != 0;
  }

  private long logBits() {
    return ((high & ((1L << LOG_BITS_IN_HIGH) - 1)) << LOG_BITS_IN_LOW) | (low >>> RANDOM_BITS);
  }

  @Override
  public int compareTo(TransactionId other) {
    return high == other.high
        ? Long.compareUnsigned(low, other.low)
        : Long.compareUnsigned(high, other.high);
  }

  @Override
  public String toString() {
    return HexFormat.of().toHexDigits(high) + HexFormat.of().toHexDigits(low);
  }
}
