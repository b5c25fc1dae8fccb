// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.access.Roles;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Permission;

/** The errors of access control. None of them depends on whether a resource exists. */
public final class AccessRefusals {
  private AccessRefusals() {}

  /** A permission as errors and rules name it, such as TOPIC_READ. */
  public static String nameOf(Permission permission) {
    return permission.name().replace("PERMISSION_", "");
  }

  /** The caller lacks a permission; the resource is empty for the cluster or for any name. */
  public static BrokerError denied(Caller caller, Permission permission, String resource) {
    String role = Roles.having(permission).stream().map(Roles::labelOf).findFirst().orElse("admin");
    return lacks(caller, permission, "", resource, "ask an administrator for the role " + role);
  }

  static BrokerError deniedOnSubject(Caller caller, Permission permission, String subject) {
    String role = Roles.labelOf(Roles.having(permission).get(0));
    return lacks(
        caller,
        permission,
        "subject ",
        subject,
        "it belongs to no topic, so ask an administrator for the role " + role + " with --subject");
  }

  static BrokerError deniedByAcl(Caller caller, Permission permission, String resource) {
    return lacks(
        caller,
        permission,
        "",
        resource,
        "an ACL denies it, which an administrator finds with 'almadia access explain'");
  }

  private static BrokerError lacks(
      Caller caller, Permission permission, String kind, String resource, String advice) {
    String principal = SafeText.of(caller.principal());
    String shown = SafeText.of(resource);
    return BrokerError.of(
        ErrorReason.ERROR_REASON_ACCESS_DENIED,
        (principal.isEmpty() ? "A caller without credentials" : principal)
            + " lacks the permission "
            + nameOf(permission)
            + (shown.isEmpty() ? "" : " on " + kind + "'" + shown + "'")
            + "; "
            + advice,
        "principal",
        principal,
        "permission",
        nameOf(permission),
        "resource",
        shown);
  }

  static BrokerError tlsRequired() {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_TLS_REQUIRED,
        "This cluster enforces security; connect with TLS, and send a certificate or a token");
  }

  /** Names the CAs, because many clients silently withhold a certificate of another one. */
  static BrokerError noCredentials(String acceptedCas) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_UNAUTHENTICATED,
        "The call has no credentials; send a bearer token, or a client certificate signed by "
            + SafeText.of(acceptedCas),
        "cause",
        "no_credentials");
  }

  static BrokerError notBroker() {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_UNAUTHENTICATED,
        "The internal port needs a broker's certificate that is not refused; clients use the public port",
        "cause",
        "not_a_broker");
  }

  /** It has the reason of a starting broker, on which clients use another one. */
  static BrokerError outdated(int brokerId) {
    return BrokerError.of(
            ErrorReason.ERROR_REASON_BROKER_STARTING,
            "Broker "
                + brokerId
                + " has lost contact with the cluster, and its permissions may be outdated; use"
                + " another broker, and see 'almadia explain ACCESS_OUTDATED'",
            "broker_id",
            brokerId,
            "cause",
            "access_outdated")
        .retryAfter(Errors.RETRY_AFTER_MS);
  }

  static BrokerError starting(int brokerId) {
    return BrokerError.of(
            ErrorReason.ERROR_REASON_BROKER_STARTING,
            "Broker "
                + brokerId
                + " does not know the current permissions yet; until then it serves only its admins setting",
            "broker_id",
            brokerId)
        .retryAfter(Errors.RETRY_AFTER_MS);
  }
}
