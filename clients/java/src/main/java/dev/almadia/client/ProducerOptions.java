// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.codec.Codecs;
import dev.almadia.v1.Codec;
import java.time.Duration;
import java.util.regex.Pattern;

/**
 * Settings of a {@link Producer}. Immutable.
 *
 * @param batchBytes the size at which a batch is sent; 1 byte to 10 MiB
 * @param linger how long a smaller batch waits for more records; 0 to 1 min. Younger batches leave
 *     with it. It waits longer while earlier partial batches are unacknowledged: at most two rounds
 *     of them are in flight
 * @param bufferBytes limit on unacknowledged bytes, beyond which {@code send} blocks; from
 *     batchBytes to 1 GiB
 * @param ackTimeout how long a sent batch may go unacknowledged before its stream is abandoned;
 *     from 1 ms to below 2 h. An idempotent producer fails over sooner if acknowledgements are
 *     usually fast
 * @param deliveryTimeout how long after the call of {@code send} a record fails if it is not
 *     acknowledged; from 1 ms to below 25 h
 * @param resend whether batches with an unknown outcome are resent, which may duplicate them (at
 *     least once). An idempotent producer ignores this and always resends
 * @param compression the codec, applied by the thread that seals a batch; CODEC_UNSPECIFIED for
 *     none
 * @param listener receives the result of each batch
 * @param direct whether batches go directly to reachable partition leaders instead of through the
 *     current broker. The producer then hashes keys itself
 * @param producerId id of an idempotent producer: 1 to 128 characters of a-z, A-Z, 0-9, dot,
 *     underscore and minus, not starting with a dot. {@code ~} generates a transient id; empty
 *     disables idempotence
 */
public record ProducerOptions(
    int batchBytes,
    Duration linger,
    long bufferBytes,
    Duration ackTimeout,
    Duration deliveryTimeout,
    boolean resend,
    Codec compression,
    ProducerListener listener,
    boolean direct,
    String producerId) {
  private static final int BATCH_BYTES_MAX = 10 << 20;
  private static final long BUFFER_BYTES_MAX = 1L << 30;
  private static final Pattern ID = Pattern.compile("[A-Za-z0-9_-][A-Za-z0-9._-]{0,127}");

  /** Checks the values. */
  public ProducerOptions {
    check(batchBytes >= 1 && batchBytes <= BATCH_BYTES_MAX, "batchBytes: 1 byte to 10 MiB");
    check(!linger.isNegative() && linger.toMillis() <= 60_000, "linger: 0 to 1 min");
    check(
        bufferBytes >= batchBytes && bufferBytes <= BUFFER_BYTES_MAX,
        "bufferBytes: batchBytes to 1 GiB");
    check(
        ackTimeout.toMillis() >= 1 && ackTimeout.toHours() < 2,
        "ackTimeout: from 1 ms to below 2 h");
    check(
        deliveryTimeout.toMillis() >= 1 && deliveryTimeout.toHours() < 25,
        "deliveryTimeout: from 1 ms to below 25 h");
    check(
        compression == Codec.CODEC_UNSPECIFIED || Codecs.isKnown(compression),
        "compression: a codec that this version knows");
    check(
        producerId.isEmpty()
            || producerId.equals(ProducerSession.TRANSIENT)
            || ID.matcher(producerId).matches(),
        "producerId: 1 to 128 characters of a-z, A-Z, 0-9, dot, underscore and minus, not starting"
            + " with a dot");
  }

  private static void check(boolean holds, String rule) {
    if (!holds) {
      throw new IllegalArgumentException(rule);
    }
  }

  /**
   * Returns the defaults: 128 KiB batches, 5 ms linger, 32 MiB buffer, 10 s ack timeout, 60 s
   * delivery timeout, no compression, idempotence with a transient id, and direct sends to leaders.
   */
  public static ProducerOptions defaults() {
    return new ProducerOptions(
        128 << 10,
        Duration.ofMillis(5),
        32 << 20,
        Duration.ofSeconds(10),
        Duration.ofSeconds(60),
        false,
        Codec.CODEC_UNSPECIFIED,
        ProducerListener.NONE,
        true,
        ProducerSession.TRANSIENT);
  }

  /** Sets the batch size, and enlarges the buffer if it is smaller. */
  public ProducerOptions withBatchBytes(int bytes) {
    return new ProducerOptions(
        bytes,
        linger,
        Math.max(bufferBytes, bytes),
        ackTimeout,
        deliveryTimeout,
        resend,
        compression,
        listener,
        direct,
        producerId);
  }

  /** Sets how long a partial batch waits for more records. */
  public ProducerOptions withLinger(Duration duration) {
    return new ProducerOptions(
        batchBytes,
        duration,
        bufferBytes,
        ackTimeout,
        deliveryTimeout,
        resend,
        compression,
        listener,
        direct,
        producerId);
  }

  /** Sets the limit on unacknowledged bytes. */
  public ProducerOptions withBufferBytes(long bytes) {
    return new ProducerOptions(
        batchBytes,
        linger,
        bytes,
        ackTimeout,
        deliveryTimeout,
        resend,
        compression,
        listener,
        direct,
        producerId);
  }

  /** Sets {@link #ackTimeout} and {@link #deliveryTimeout}. */
  public ProducerOptions withTimeouts(Duration ack, Duration delivery) {
    return new ProducerOptions(
        batchBytes,
        linger,
        bufferBytes,
        ack,
        delivery,
        resend,
        compression,
        listener,
        direct,
        producerId);
  }

  /** Sets whether a non-idempotent producer resends batches with an unknown outcome. */
  public ProducerOptions withResend(boolean on) {
    return new ProducerOptions(
        batchBytes,
        linger,
        bufferBytes,
        ackTimeout,
        deliveryTimeout,
        on,
        compression,
        listener,
        direct,
        producerId);
  }

  /** Sets the compression codec. */
  public ProducerOptions withCompression(Codec codec) {
    return new ProducerOptions(
        batchBytes,
        linger,
        bufferBytes,
        ackTimeout,
        deliveryTimeout,
        resend,
        codec,
        listener,
        direct,
        producerId);
  }

  /** Sets the listener. */
  public ProducerOptions withListener(ProducerListener hears) {
    return new ProducerOptions(
        batchBytes,
        linger,
        bufferBytes,
        ackTimeout,
        deliveryTimeout,
        resend,
        compression,
        hears,
        direct,
        producerId);
  }

  /** Sets whether batches go directly to partition leaders. */
  public ProducerOptions withDirect(boolean on) {
    return new ProducerOptions(
        batchBytes,
        linger,
        bufferBytes,
        ackTimeout,
        deliveryTimeout,
        resend,
        compression,
        listener,
        on,
        producerId);
  }

  /** Whether each record is stored only once, even if it is resent. */
  public boolean isIdempotent() {
    return !producerId.isEmpty();
  }

  /**
   * Enables idempotence with a stable id. The id must be unique among the topic's running
   * producers, because the one opened last fences the others. The producer continues from the id's
   * last sequences ({@link Producer#positions}). It stops permanently when a record fails.
   */
  public ProducerOptions withProducerId(String id) {
    check(
        !id.isEmpty() && !id.equals(ProducerSession.TRANSIENT),
        "producerId: must not be empty or ~");
    return withId(id);
  }

  /**
   * Disables idempotence and {@code direct}. A batch without a response fails, or may be duplicated
   * with {@code resend}. The current broker hashes the keys, unless {@code direct} is enabled
   * again.
   */
  public ProducerOptions withoutIdempotence() {
    return withId("").withDirect(false);
  }

  private ProducerOptions withId(String id) {
    return new ProducerOptions(
        batchBytes,
        linger,
        bufferBytes,
        ackTimeout,
        deliveryTimeout,
        resend,
        compression,
        listener,
        direct,
        id);
  }
}
