// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.core;

import dev.almadia.v1.ErrorReason;
import java.util.Locale;

/** The errors of queue groups. */
public final class QueueErrors {
  /** Why a lease no longer holds its record. */
  public enum Cause {
    EXPIRED(
        "it expired, or its worker or an operator released it, and another worker may have the record. Renew leases in time, or raise lease_ms"),
    FINISHED("the record is finished or dead already. Settle each lease once"),
    HELD("a transaction holds the record. Commit or abort that transaction"),
    RESET("the queue was reset or created again. Drop the record, and receive again");

    private final String text;

    Cause(String text) {
      this.text = text;
    }
  }

  private QueueErrors() {}

  public static BrokerError notFound(String group) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_QUEUE_NOT_FOUND,
        "Queue group '" + SafeText.of(group) + "' does not exist",
        "group",
        group);
  }

  public static BrokerError notFound(String group, String topic) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_QUEUE_NOT_FOUND,
        "Queue group '"
            + SafeText.of(group)
            + "' does not have topic '"
            + topic
            + "'; 'almadia queues alter' adds one",
        "group",
        group,
        "topic",
        topic);
  }

  public static BrokerError exists(String group) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_QUEUE_EXISTS,
        "Queue group '" + SafeText.of(group) + "' exists already",
        "group",
        group);
  }

  public static BrokerError changed(String group, long revision) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_ETAG_MISMATCH,
        "Queue group '" + SafeText.of(group) + "' has changed meanwhile; read it and try again",
        "group",
        group,
        "etag",
        revision);
  }

  public static Decision<Decision.Ok> checkLimit(
      String group, String resource, long count, int limit, String remedy) {
    return count <= limit
        ? Decision.ok()
        : Decision.refuse(
            BrokerError.of(
                ErrorReason.ERROR_REASON_GROUP_LIMIT,
                "Queue group '"
                    + SafeText.of(group)
                    + "' would exceed the limit of "
                    + limit
                    + " "
                    + resource
                    + "; "
                    + remedy,
                "group",
                group,
                "resource",
                resource,
                "limit",
                limit));
  }

  /** The group's creator holds so much of a limit that the rest is kept for others. */
  public static BrokerError beyondShare(
      String group, String resource, long held, long limit, String remedy) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_GROUP_LIMIT,
        "Queue group '%s' would exceed its creator's share of the %s %s, of which it has %s; %s"
            .formatted(SafeText.of(group), limit, resource, held, remedy),
        "group",
        group,
        "resource",
        resource,
        "limit",
        limit);
  }

  /** The text says what state the job is in, and what helps. */
  public static BrokerError unchangeable(long offset, String why) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_JOB_UNCHANGEABLE,
        "The job at offset " + offset + " " + why,
        "offset",
        offset);
  }

  public static BrokerError leaseLost(long offset, Cause cause) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_LEASE_LOST,
        "The lease of offset " + offset + " is over: " + cause.text,
        "offset",
        offset,
        "cause",
        cause.name().toLowerCase(Locale.ROOT));
  }
}
