// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import dev.almadia.client.AlmadiaException;
import dev.almadia.client.Outcome;
import dev.almadia.codec.text.Excerpts;
import dev.almadia.codec.text.Explanations;
import dev.almadia.v1.RetryClass;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Turns failures into one line and an exit code. */
public final class Errors {
  /** The topic setting that brokers name in RECORD_TOO_LARGE. */
  private static final String MAX_BATCH_BYTES = "max.batch.bytes";

  private static final Set<String> BAD_RECORDS =
      Set.of(
          "RECORD_TOO_LARGE",
          "BATCH_TOO_LARGE",
          "CHECKSUM_MISMATCH",
          "COUNT_MISMATCH",
          "MALFORMED_RECORDS",
          "KEY_REQUIRED",
          "RECORD_IDS_OFF",
          "SCHEMA_MISMATCH");

  /** Clients do not retry these, but the command may succeed later. */
  private static final Set<String> MAY_PASS =
      Set.of("MIRROR_NOT_READY", "MIRROR_SOURCE_UNAVAILABLE");

  /** No topic can allow a larger record. */
  private static final long RECORD_BYTES_MAX = 10 << 20;

  private Errors() {}

  /** Exit code for a failed call. */
  public static int exitCode(AlmadiaException e) {
    if (e.outcome() == Outcome.UNKNOWN) {
      return ExitCode.OUTCOME_UNKNOWN;
    }
    if (MAY_PASS.contains(e.reason())) {
      return ExitCode.UNAVAILABLE;
    }
    return switch (e.code()) {
      case NOT_FOUND -> ExitCode.NOT_FOUND;
      case ALREADY_EXISTS, FAILED_PRECONDITION, ABORTED, OUT_OF_RANGE -> ExitCode.PRECONDITION;
      case UNAUTHENTICATED, PERMISSION_DENIED -> ExitCode.AUTH;
      case UNAVAILABLE, DEADLINE_EXCEEDED -> ExitCode.UNAVAILABLE;
      case RESOURCE_EXHAUSTED ->
          e.retryClass() == RetryClass.RETRY_CLASS_BACKOFF || e.reason().isEmpty()
              ? ExitCode.UNAVAILABLE
              : ExitCode.PRECONDITION;
      case INVALID_ARGUMENT -> BAD_RECORDS.contains(e.reason()) ? ExitCode.FAILED : ExitCode.USAGE;
      default -> ExitCode.FAILED;
    };
  }

  /** The line: what, where, why, what now, then the reason and where to read more. */
  public static String line(String what, AlmadiaException e) {
    StringBuilder line = new StringBuilder("almadia: ").append(what).append(" failed");
    if (!e.where().isEmpty()) {
      line.append(" at ").append(e.where());
    }
    line.append(": ").append(oneLine(why(e)));
    String suggestion = e.metadata().get("did_you_mean");
    if (suggestion != null && !why(e).contains(suggestion)) {
      line.append("; did you mean '").append(suggestion).append("'?");
    }
    String now = whatNow(e);
    if (!why(e).contains(now)) {
      line.append(line.toString().endsWith("?") ? " If not, " : "; ").append(now);
    }
    if (e.outcome() == Outcome.UNKNOWN) {
      append(line, "outcome unknown: the write may have happened");
    }
    if (!e.reason().isEmpty()) {
      append(line, "reason=" + e.reason());
      line.append(" see: almadia explain ").append(e.reason());
    }
    return line.toString();
  }

  private static void append(StringBuilder line, String part) {
    line.append(line.charAt(line.length() - 1) == '?' ? " " : "; ").append(part);
  }

  /** Why it failed, without what to do about it. */
  public static String why(AlmadiaException e) {
    String message = e.getMessage() == null || e.getMessage().isEmpty() ? "" : e.getMessage();
    if (!e.reason().isEmpty() || isAboutCredentials(e)) {
      return message;
    }
    if (e.isStranger()) {
      return "the server is not an Almadia broker, or runs another version ("
          + firstCause(e, message)
          + ")";
    }
    return switch (e.code()) {
      case UNAVAILABLE -> "no broker answers (" + firstCause(e, message) + ")";
      case DEADLINE_EXCEEDED -> "no answer in time";
      default -> message.isEmpty() ? e.code().name() : message;
    };
  }

  /** Why a file or stream cannot be read or written; without the file's name. */
  public static String why(IOException e) {
    if (e instanceof NoSuchFileException) {
      return "no such file or directory";
    }
    if (e instanceof AccessDeniedException) {
      return "permission denied";
    }
    String reason = e instanceof FileSystemException file ? file.getReason() : e.getMessage();
    return oneLine(reason == null || reason.isEmpty() ? e.getClass().getSimpleName() : reason);
  }

  /** Describes an I/O failure, with the file's name if it is known. */
  public static String whereAndWhy(IOException e) {
    String file = e instanceof FileSystemException known ? known.getFile() : null;
    return file == null ? why(e) : "'" + oneLine(file) + "': " + why(e);
  }

  private static String firstCause(AlmadiaException e, String message) {
    Throwable root = e;
    for (int i = 0; i < 20 && root.getCause() != null; i++) {
      root = root.getCause();
    }
    String text = root.getMessage();
    if (root instanceof java.net.UnknownHostException) {
      return "unknown host " + text;
    }
    return text == null || root instanceof io.grpc.StatusRuntimeException
        ? message
        : text.replaceFirst("^finishConnect\\S* failed with error\\(-?\\d+\\): ", "");
  }

  /** Whether TLS or the token source failed. The client's message then has cause and remedy. */
  private static boolean isAboutCredentials(AlmadiaException e) {
    return String.valueOf(e.getMessage()).matches("(?s)(TLS handshake failed|no token): .*");
  }

  private static String whatNow(AlmadiaException e) {
    if (isAboutCredentials(e) || isMissingBackup(e)) {
      return "";
    }
    if (isRefusedByTopic(e)) {
      long mebibytes =
          -Math.floorDiv(-Long.parseLong(e.metadata().getOrDefault("size", "0")), 1 << 20);
      return "raise it with: almadia topics alter "
          + oneLine(e.metadata().getOrDefault("topic", "TOPIC"))
          + " --config "
          + MAX_BATCH_BYTES
          + ("=" + Math.max(2, mebibytes) + "MiB");
    }
    if (!e.reason().isEmpty()) {
      String now = Explanations.find(e.reason()).map(Explanations.Entry::now).orElse("");
      return withValues(now, e.metadata());
    }
    if (e.isStranger()) {
      return "give --server the public gRPC address of a broker (its listen setting)";
    }
    return switch (e.code()) {
      case UNAVAILABLE -> "check that the broker runs, and that --server names its gRPC port";
      case DEADLINE_EXCEEDED -> "try again, with a longer --timeout or another --server";
      default -> "";
    };
  }

  /** The source of a restore is not in the object store. Creating that topic would not help. */
  private static boolean isMissingBackup(AlmadiaException e) {
    return e.reason().equals("TOPIC_NOT_FOUND") && e.operation().endsWith("CreateTopic");
  }

  /** A record that is too large for its topic alone, and not for every one. */
  private static boolean isRefusedByTopic(AlmadiaException e) {
    String size = e.metadata().getOrDefault("size", "");
    return e.reason().equals("RECORD_TOO_LARGE")
        && MAX_BATCH_BYTES.equals(e.metadata().get("setting"))
        && size.matches("[0-9]{1,18}")
        && Long.parseLong(size) <= RECORD_BYTES_MAX;
  }

  /** Names of metadata that stand in the advice become their values. */
  private static String withValues(String now, Map<String, String> metadata) {
    String text = now;
    for (Map.Entry<String, String> value : metadata.entrySet()) {
      // Names of one word are words of the language too.
      if (value.getKey().contains("_")) {
        text = text.replace(value.getKey(), oneLine(value.getValue()));
      }
    }
    return text;
  }

  /** The server's error details for -v, one per line. */
  public static List<String> details(AlmadiaException e) {
    List<String> lines = new ArrayList<>();
    lines.add("  call: " + e.operation() + "  code: " + e.code() + "  outcome: " + e.outcome());
    Map<String, String> metadata = new TreeMap<>(e.metadata());
    // Stands in the first line, with what this client knows of its tries.
    metadata.remove("outcome");
    metadata.forEach((key, value) -> lines.add("  " + key + ": " + value));
    e.retryDelay().ifPresent(delay -> lines.add("  retry after: " + delay.toMillis() + " ms"));
    e.trailers().ifPresent(trailers -> lines.addAll(trailerLines(trailers)));
    return lines;
  }

  private static List<String> trailerLines(Metadata trailers) {
    List<String> lines = new ArrayList<>();
    for (String key : trailers.keys()) {
      if (key.endsWith(Metadata.BINARY_HEADER_SUFFIX)) {
        byte[] value = trailers.get(Metadata.Key.of(key, Metadata.BINARY_BYTE_MARSHALLER));
        lines.add("  trailer " + key + ": " + (value == null ? 0 : value.length) + " bytes");
      } else {
        String value = trailers.get(Metadata.Key.of(key, Metadata.ASCII_STRING_MARSHALLER));
        lines.add("  trailer " + key + ": " + oneLine(String.valueOf(value)));
      }
    }
    return lines;
  }

  /** The first 1,000 characters of a text, on one line and escaped for a terminal. */
  public static String oneLine(String text) {
    return Excerpts.oneLine(text);
  }

  /** Whether the client has refused a call because the broker is of an older release. */
  public static boolean isBrokerTooOld(AlmadiaException e) {
    return e.reason().equals("VERSION_TOO_OLD");
  }

  /** Whether a failure says that no broker can be reached or none answers in time. */
  public static boolean isUnavailable(AlmadiaException e) {
    return e.code() == Status.Code.UNAVAILABLE || e.code() == Status.Code.DEADLINE_EXCEEDED;
  }
}
