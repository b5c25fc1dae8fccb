// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Failure;
import io.grpc.Status;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Builds the errors that originate in the producer. Stateless and thread-safe. */
final class ProducerErrors {
  private static final String OPERATION = "ProduceStream";

  private ProducerErrors() {}

  static AlmadiaException notSent(Status.Code code, String message) {
    return AlmadiaException.local(code, message, Outcome.NOT_APPLIED, OPERATION, "");
  }

  /** A refusal as a broker would give it. */
  static AlmadiaException refusal(
      ErrorReason reason, String message, Map<String, String> metadata) {
    Failure failure =
        Failure.newBuilder()
            .setCode(Reasons.info(reason).getGrpcCode())
            .setReason(Reasons.name(reason))
            .setMessage(message)
            .putAllMetadata(metadata)
            .build();
    return AlmadiaException.ofPart(failure, Outcome.NOT_APPLIED, OPERATION, "");
  }

  static boolean isTopicMissing(AlmadiaException failure) {
    return failure.reason().equals(Reasons.name(ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND));
  }

  static AlmadiaException outOfOrder(long batchId) {
    return AlmadiaException.local(
        Status.Code.INTERNAL,
        "the server acknowledged batch " + batchId + " out of order",
        Outcome.UNKNOWN,
        OPERATION,
        "");
  }

  static AlmadiaException silent(Duration ackTimeout, String where) {
    return AlmadiaException.local(
        Status.Code.DEADLINE_EXCEEDED,
        "no acknowledgement within " + ackTimeout.toMillis() + " ms",
        Outcome.UNKNOWN,
        OPERATION,
        where);
  }

  static AlmadiaException elsewhere(String where) {
    return notSent(Status.Code.UNAVAILABLE, "no broker of this cluster answers at " + where);
  }

  /**
   * The delivery timeout is over.
   *
   * @param last what stood in the way last; null if nothing is known
   */
  static AlmadiaException expired(Duration deliveryTimeout, @Nullable AlmadiaException last) {
    String why =
        last == null
            ? ""
            : "; the last failure"
                + (last.where().isEmpty() ? "" : " at " + last.where())
                + " was: "
                + last.getMessage();
    return AlmadiaException.local(
        Status.Code.DEADLINE_EXCEEDED,
        "not acknowledged within " + deliveryTimeout.toMillis() + " ms" + why,
        Outcome.NOT_APPLIED,
        OPERATION,
        "");
  }

  static AlmadiaException otherPartitions(int before, int now) {
    return notSent(
        Status.Code.FAILED_PRECONDITION,
        "the topic was recreated: it had " + before + " partitions and has " + now);
  }

  static AlmadiaException otherTopic(String topic) {
    return notSent(
        Status.Code.FAILED_PRECONDITION,
        "topic '" + topic + "' was deleted and created again since the producer was opened");
  }

  static AlmadiaException badAnswer(String what) {
    return notSent(Status.Code.INTERNAL, "the response to OpenProducer has " + what);
  }

  static AlmadiaException forgotten(String topic, int partition) {
    return AlmadiaException.local(
        Status.Code.UNKNOWN,
        "partition "
            + partition
            + " of topic '"
            + topic
            + "' may have forgotten this transient producer",
        Outcome.UNKNOWN,
        OPERATION,
        "");
  }

  static AlmadiaException notMade(RuntimeException problem) {
    return notSent(Status.Code.INTERNAL, "the batch could not be encoded: " + problem);
  }
}
