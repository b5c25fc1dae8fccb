// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.core;

import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.ErrorsProto;
import dev.almadia.v1.Failure;
import dev.almadia.v1.ReasonInfo;
import dev.almadia.v1.RetryClass;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Converts errors to and from their wire form, and looks up the gRPC code and retry class that
 * errors.proto declares for each reason. Any thread.
 */
public final class Failures {
  /** Metadata of every error: what to do about it, a {@link RetryClass} without its prefix. */
  public static final String RETRY_CLASS = "retry_class";

  /** Metadata of every error: what is known of a write, NOT_APPLIED or UNKNOWN. */
  public static final String OUTCOME = "outcome";

  private static final String PREFIX = "ERROR_REASON_";
  private static final String RETRY_PREFIX = "RETRY_CLASS_";
  private static final String NOT_APPLIED = "NOT_APPLIED";
  private static final int MESSAGE_CHARS_MAX = 1000;

  /** INTERNAL: for a reason that nothing is declared of. */
  private static final int GRPC_CODE_INTERNAL = 13;

  private static final int GRPC_CODE_MAX = 16;

  /** Reasons with what is known of them; read from the descriptors once. */
  private static final Map<ErrorReason, ReasonInfo> INFOS = infos();

  private Failures() {}

  /** The error of one part of a call. */
  public static Failure of(BrokerError error) {
    return Failure.newBuilder()
        .setCode(codeOf(error))
        .setReason(nameOf(error))
        .setMessage(oneLine(error.message()))
        .putAllMetadata(metadataOf(error))
        .build();
  }

  /**
   * The error's metadata plus retry class and write outcome, for clients that do not know the
   * reason. Values set by another broker are kept.
   */
  public static Map<String, String> metadataOf(BrokerError error) {
    Map<String, String> all = new LinkedHashMap<>();
    ReasonInfo info = INFOS.get(error.reason());
    if (info != null) {
      all.put(RETRY_CLASS, info.getRetry().name().substring(RETRY_PREFIX.length()));
      all.put(OUTCOME, info.getOutcome());
    }
    all.putAll(error.metadata());
    return all;
  }

  /** Whether a write that failed with this error certainly was not applied. */
  public static boolean isNotApplied(BrokerError error) {
    String told = error.metadata().get(OUTCOME);
    return NOT_APPLIED.equals(told == null ? infoOf(error.reason()).getOutcome() : told);
  }

  /** The retry class that another broker set, or else that of the error's reason. */
  public static RetryClass retryClassOf(BrokerError error) {
    String told = error.metadata().get(RETRY_CLASS);
    for (RetryClass known : told == null ? new RetryClass[0] : RetryClass.values()) {
      if (known.name().equals(RETRY_PREFIX + told)) {
        return known;
      }
    }
    ReasonInfo info = INFOS.get(error.reason());
    return info == null ? RetryClass.RETRY_CLASS_UNSPECIFIED : info.getRetry();
  }

  /** gRPC code of an error, 1 to 16. */
  public static int codeOf(BrokerError error) {
    return error.newer() == null ? codeOf(error.reason()) : error.newer().grpcCode();
  }

  /** Name of an error's reason as it travels. */
  public static String nameOf(BrokerError error) {
    return error.newer() == null ? nameOf(error.reason()) : error.newer().name();
  }

  /** gRPC code of a reason, 1 to 16. */
  public static int codeOf(ErrorReason reason) {
    return infoOf(reason).getGrpcCode();
  }

  /** Returns the options that errors.proto declares for a reason. */
  public static ReasonInfo infoOf(ErrorReason reason) {
    ReasonInfo info = INFOS.get(reason);
    return info == null ? ReasonInfo.newBuilder().setGrpcCode(GRPC_CODE_INTERNAL).build() : info;
  }

  /** Name of a reason as it travels. */
  public static String nameOf(ErrorReason reason) {
    return reason == ErrorReason.UNRECOGNIZED
        ? "UNRECOGNIZED"
        : reason.name().substring(PREFIX.length());
  }

  /**
   * An error of another broker.
   *
   * @param name of its reason as it travels; a newer broker has reasons that this version lacks
   * @param grpcCode 1 to 16
   */
  public static BrokerError received(
      String name, int grpcCode, String message, Map<String, String> metadata, long retryAfterMs) {
    ErrorReason reason = name.isEmpty() ? ErrorReason.ERROR_REASON_INTERNAL : reasonOf(name);
    if (reason != null) {
      return new BrokerError(reason, message, metadata, retryAfterMs, null);
    }
    int code = grpcCode < 1 || grpcCode > GRPC_CODE_MAX ? GRPC_CODE_INTERNAL : grpcCode;
    return new BrokerError(
        ErrorReason.UNRECOGNIZED,
        message,
        metadata,
        retryAfterMs,
        new BrokerError.NewerReason(name, code));
  }

  /** The reason of this name, null if there is none. */
  private static @Nullable ErrorReason reasonOf(String name) {
    for (ErrorReason reason : ErrorReason.values()) {
      if (nameOf(reason).equals(name)) {
        return reason;
      }
    }
    return null;
  }

  /** The message without line breaks, and not longer than what trailers can carry. */
  public static String oneLine(String message) {
    String line = message.replaceAll("\\p{Cntrl}+", " ");
    return line.length() <= MESSAGE_CHARS_MAX ? line : line.substring(0, MESSAGE_CHARS_MAX) + "…";
  }

  private static Map<ErrorReason, ReasonInfo> infos() {
    Map<ErrorReason, ReasonInfo> infos = new EnumMap<>(ErrorReason.class);
    for (ErrorReason reason : ErrorReason.values()) {
      if (reason != ErrorReason.UNRECOGNIZED
          && reason.getValueDescriptor().getOptions().hasExtension(ErrorsProto.reason)) {
        infos.put(
            reason, reason.getValueDescriptor().getOptions().getExtension(ErrorsProto.reason));
      }
    }
    return infos;
  }

  /** Converts a failure inside a message to an error. */
  public static BrokerError errorOf(Failure failure) {
    return received(
        failure.getReason(), failure.getCode(), failure.getMessage(), failure.getMetadataMap(), 0);
  }
}
