// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.SafeText;
import dev.almadia.v1.Compatibility;
import dev.almadia.v1.ErrorReason;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** The errors of the registry. Each has the error_code of Confluent's API as {@link #CODE}. */
public final class SchemaErrors {
  public static final String CODE = "registry_code";
  public static final int LIMIT_CODE = 42209;

  /** A library's message may quote a whole schema. */
  private static final int PROBLEM_CHARS = 500;

  private static final int CONFLICTS_SHOWN = 3;

  /** The metadata of an error travel in a header, and gRPC's clients take 8 KiB of those. */
  private static final int CONFLICT_BYTES = 1_500;

  private SchemaErrors() {}

  public static BrokerError subjectNotFound(String subject) {
    return subjectGone(40401, subject, "does not exist");
  }

  static BrokerError subjectSoftDeleted(String subject) {
    return subjectGone(40404, subject, "is soft-deleted already; a permanent delete removes it");
  }

  private static BrokerError subjectGone(int code, String subject, String state) {
    return of(
            ErrorReason.ERROR_REASON_SUBJECT_NOT_FOUND,
            code,
            "Subject " + quoted(subject) + " " + state)
        .with("subject", SafeText.of(subject));
  }

  public static BrokerError versionNotFound(String subject, int version) {
    return notFound(40402, "Subject " + quoted(subject) + " has no version " + version);
  }

  /** The name is "with id 7", or the like. */
  public static BrokerError schemaNotFound(String name) {
    return notFound(40403, "The registry has no schema " + name);
  }

  static BrokerError notFound(int code, String message) {
    return of(ErrorReason.ERROR_REASON_SCHEMA_NOT_FOUND, code, message);
  }

  public static BrokerError invalidSchema(String problem) {
    return invalid(42201, "The schema is invalid: " + line(problem));
  }

  static BrokerError invalidVersion(int version) {
    return invalid(
        42202, "The version " + version + " is invalid; use a number from 1, or -1 for the latest");
  }

  static BrokerError invalid(int code, String message) {
    return of(ErrorReason.ERROR_REASON_INVALID_SCHEMA, code, message);
  }

  /** A mode or a taken id forbids the change. */
  static BrokerError notPermitted(String message) {
    return refused(42205, message);
  }

  static BrokerError refused(int code, String message) {
    return of(ErrorReason.ERROR_REASON_SCHEMA_CHANGE_REFUSED, code, message);
  }

  static BrokerError incompatible(String subject, Compatibility level, List<String> conflicts) {
    List<String> shown = new ArrayList<>();
    int bytes = 0;
    for (String conflict : conflicts) {
      bytes += conflict.getBytes(StandardCharsets.UTF_8).length;
      if (bytes <= CONFLICT_BYTES || shown.isEmpty()) {
        shown.add(conflict);
      }
    }
    int named = Math.min(shown.size(), CONFLICTS_SHOWN);
    String more = conflicts.size() > named ? "; and " + (conflicts.size() - named) + " more" : "";
    return of(
            ErrorReason.ERROR_REASON_SCHEMA_INCOMPATIBLE,
            40901,
            "The schema is incompatible with subject "
                + quoted(subject)
                + " at level "
                + level.name().substring("COMPATIBILITY_".length())
                + ": "
                + String.join("; ", shown.subList(0, named))
                + more)
        .with("subject", SafeText.of(subject))
        .with("conflicts", String.join("\n", shown));
  }

  static BrokerError limit(String resource, long limit, String remedy) {
    return of(
            ErrorReason.ERROR_REASON_SCHEMA_LIMIT,
            LIMIT_CODE,
            "The change would exceed the limit of " + limit + " " + resource + "; " + remedy)
        .with("resource", resource)
        .with("limit", limit);
  }

  static String quoted(String name) {
    return "'" + SafeText.of(name) + "'";
  }

  /** Makes a text that may quote users one short line. */
  static String line(String text) {
    String plain =
        text.substring(0, Math.min(text.length(), PROBLEM_CHARS))
            .replaceAll("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}]", " ");
    return text.length() > PROBLEM_CHARS ? plain + "..." : plain;
  }

  private static BrokerError of(ErrorReason reason, int code, String message) {
    return BrokerError.of(reason, message, CODE, code);
  }
}
