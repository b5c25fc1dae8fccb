// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.access;

import com.google.protobuf.Message;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.v1.ErrorReason;
import java.util.Set;

/** Limits and refusals that the planners share. */
final class AccessRules {
  /** The most bindings, API keys, quotas and refused certificates, each. */
  static final int ITEMS_MAX = 10_000;

  private AccessRules() {}

  static Decision<Ok> checkLimit(String items, int count, int limit) {
    return count <= limit
        ? Decision.ok()
        : refuse(
            "limit",
            "The change would exceed the limit of " + limit + " " + items + "; remove some first");
  }

  /** A field of a newer version may be a restriction, so it must not be ignored. */
  static Decision<Ok> checkKnownFields(String field, Message message) {
    Set<Integer> unknown = message.getUnknownFields().asMap().keySet();
    return unknown.isEmpty()
        ? Decision.ok()
        : Decision.refuse(
            Errors.invalid(field, "fields " + unknown, "this version does not know them"));
  }

  static <T> Decision<T> refuse(String cause, String message) {
    return Decision.refuse(
        BrokerError.of(ErrorReason.ERROR_REASON_ACCESS_CHANGE_REFUSED, message, "cause", cause));
  }
}
