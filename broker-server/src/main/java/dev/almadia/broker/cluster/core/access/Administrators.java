// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.access;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.internal.v1.ChangeAccess;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Permission;
import java.util.List;
import java.util.Set;

/**
 * Decides who may change access.
 *
 * <p>A change needs an administrator in every mode. Otherwise a stranger could create a key and a
 * binding while the mode is off, and keep them once it is enforced. The caller must still be an
 * administrator after its change. So one with working credentials always remains, even if two
 * revoke each other at the same time.
 *
 * @param configured the full names of the principals in the {@code admins} setting
 */
public record Administrators(Set<String> configured) {
  private static final Permission ADMINISTER = Permission.PERMISSION_CLUSTER_ADMINISTER;

  /** Checks that the cluster has the feature and that the caller is an administrator. */
  public Decision<Ok> checkCaller(MetadataImage image, Caller caller) {
    return Features.check(Feature.SECURITY, image)
        .then(
            ok ->
                includes(image.access(), caller)
                    ? Decision.ok()
                    : Decision.refuse(refusal(image, caller)));
  }

  /** Refuses a change after which the caller would be no administrator. */
  public Decision<ChangeAccess> checkNoLockout(
      AccessImage access, Caller caller, ChangeAccess change) {
    return includes(access.apply(access.revision(), change), caller)
        ? Decision.accept(change)
        : AccessRules.refuse(
            "lockout",
            "The change would end your own access as an administrator; make it with other credentials");
  }

  private boolean includes(AccessImage access, Caller caller) {
    boolean hasCredentials =
        switch (caller.kind()) {
          case API_KEY -> access.hasCredential(caller);
          case CERTIFICATE -> !access.isRefused(caller.credentialId());
          case JWT -> true;
          case ANONYMOUS, SYSTEM -> false;
        };
    return hasCredentials
        && (configured.contains(caller.principal())
            || caller.groups().stream().anyMatch(configured::contains)
            || access.allows(caller, ADMINISTER, ""));
  }

  private static BrokerError refusal(MetadataImage image, Caller caller) {
    String rule = "Changing access needs an administrator's credentials in every security mode";
    if (caller.kind() == Caller.Kind.ANONYMOUS) {
      List<Integer> plain = image.brokersWithoutTls();
      String remedy =
          plain.isEmpty()
              ? "; use --certs certs/admin"
              : ". " + ClusterErrors.named(plain) + " must first be restarted with 'certs'";
      return BrokerError.of(
          ErrorReason.ERROR_REASON_UNAUTHENTICATED, rule + remedy, "cause", "no_credentials");
    }
    String principal = SafeText.of(caller.principal());
    return BrokerError.of(
        ErrorReason.ERROR_REASON_ACCESS_DENIED,
        rule + "; " + principal + " is not an administrator",
        "principal",
        principal,
        "permission",
        "CLUSTER_ADMINISTER",
        "resource",
        "");
  }
}
