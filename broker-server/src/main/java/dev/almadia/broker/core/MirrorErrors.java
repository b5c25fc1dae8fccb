// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.core;

import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.MirrorNote;
import dev.almadia.v1.MirrorOrigin;
import java.util.Collection;

/** The errors of mirrors. */
public final class MirrorErrors {
  private static final String CODE = "mirror_code";

  private MirrorErrors() {}

  public static BrokerError notFound(String name, Collection<String> known) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_MIRROR_NOT_FOUND,
        "Mirror '"
            + SafeText.of(name)
            + "' does not exist; this cluster has "
            + (known.isEmpty() ? "none" : String.join(", ", known)),
        "mirror",
        SafeText.of(name));
  }

  public static BrokerError exists(String name) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_MIRROR_EXISTS,
        "Mirror '" + name + "' exists already",
        "mirror",
        name);
  }

  public static BrokerError changed(String what) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_ETAG_MISMATCH,
        "'" + SafeText.of(what) + "' has changed meanwhile; try again");
  }

  /** Refuses an action, such as "be trimmed", on a mirrored topic. */
  public static BrokerError mirrored(String topic, MirrorOrigin origin, String action) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_TOPIC_MIRRORED,
        "Topic '"
            + topic
            + "' is mirrored, so it cannot "
            + action
            + "; do that on the source, or run: almadia mirrors promote "
            + origin.getMirror()
            + " "
            + topic,
        "topic",
        topic);
  }

  public static BrokerError stillMirrored(String mirror, String topic) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_TOPIC_MIRRORED,
        "Mirror '"
            + mirror
            + "' still mirrors topic '"
            + topic
            + "'; promote its topics first, or delete them with --delete-topics",
        "topic",
        topic);
  }

  /**
   * Refuses a write. It may be retried while a promotion runs, or while this broker's metadata
   * lags.
   */
  public static BrokerError notWritable(
      String topic, MirrorOrigin origin, String action, long nowMs) {
    if (origin.getRevision() > 0
        && !origin.getPromoted()
        && nowMs >= origin.getPromotingUntilMs()) {
      return mirrored(topic, origin, action);
    }
    return BrokerError.of(
            ErrorReason.ERROR_REASON_TOPIC_PROMOTING,
            "Topic '" + topic + "' can " + action + " when its promotion has ended; try again",
            "topic",
            topic)
        .retryAfter(Errors.RETRY_AFTER_MS);
  }

  public static BrokerError notReady(String mirror, String obstacle) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_MIRROR_NOT_READY,
        "Nothing was promoted: " + obstacle,
        "mirror",
        mirror);
  }

  /** A failure of the source. {@link #noteOf} returns the note. */
  public static BrokerException ofSource(MirrorNote note) {
    return new BrokerException(
        BrokerError.of(
            ErrorReason.ERROR_REASON_MIRROR_SOURCE_UNAVAILABLE,
            note.getMessage(),
            CODE,
            note.getCode()));
  }

  /** The note for an error; with the given code unless the source has failed. */
  public static MirrorNote noteOf(BrokerError error, MirrorCode otherwise) {
    return MirrorNote.newBuilder()
        .setCode(error.metadata().getOrDefault(CODE, otherwise.name()))
        .setMessage(error.message())
        .build();
  }
}
