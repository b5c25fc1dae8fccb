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
import dev.almadia.broker.metadata.core.access.Acls;
import dev.almadia.broker.metadata.core.access.Action;
import dev.almadia.broker.metadata.core.access.Actions;
import dev.almadia.broker.metadata.core.access.CallerAcls;
import dev.almadia.broker.metadata.core.access.Principals;
import dev.almadia.broker.metadata.core.access.Roles;
import dev.almadia.broker.metadata.core.access.StoredKey;
import dev.almadia.internal.v1.ChangeAccess;
import dev.almadia.internal.v1.StoredPassword;
import dev.almadia.v1.Acl;
import dev.almadia.v1.Binding;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Permission;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides who may change access.
 *
 * <p>A change needs an administrator in every mode. Otherwise a stranger could create a key and a
 * binding while the mode is off, and keep them once it is enforced. The caller must still be an
 * administrator after its change. So one with working credentials always remains, even if two
 * revoke each other at the same time.
 *
 * <p>As in Kafka, ACLs on the cluster let others change ACLs, passwords and quotas. Those callers
 * can neither take over an administrator's name nor deny the last administrator.
 *
 * @param configured the full names of the principals in the {@code admins} setting
 */
public record Administrators(Set<String> configured) {
  private static final Permission ADMINISTER = Permission.PERMISSION_CLUSTER_ADMINISTER;

  /** Checks that the caller is an administrator. */
  public Decision<Ok> checkCaller(MetadataImage image, Caller caller) {
    return checkCaller(image, caller, "");
  }

  /** As above, but an ACL that allows this RPC is enough. */
  public Decision<Ok> checkCaller(MetadataImage image, Caller caller, String method) {
    return allows(image.access(), caller, Actions.of(ADMINISTER, method))
        ? Decision.ok()
        : Decision.refuse(refusal(image, caller));
  }

  /** Refuses a change that could leave the cluster without an administrator. */
  public Decision<ChangeAccess> checkNoLockout(
      AccessImage access, Caller caller, ChangeAccess change) {
    AccessImage after = access.apply(access.revision(), change);
    if (allows(access, caller, Actions.of(ADMINISTER))) {
      return allows(after, caller, Actions.of(ADMINISTER))
          ? Decision.accept(change)
          : AccessRules.refuse(
              "lockout",
              "The change would end your own access as an administrator; make it with other credentials");
    }
    if (Stream.concat(
            change.getPutPasswordsList().stream(), change.getRemovePasswordsList().stream())
        .map(password -> Principals.ofKey(password.getName()))
        .anyMatch(user ->
            configured.contains(user) || access.bindingThatAllows(user, ADMINISTER, "") != null)) {
      return AccessRules.refuse(
          "lockout", "Only an administrator can change the password of an administrator");
    }
    return change.getPutAclsList().stream().noneMatch(Administrators::deniesAdministering)
            || keepsOne(after)
        ? Decision.accept(change)
        : AccessRules.refuse(
            "lockout",
            "The deny could lock out the last administrator; let an administrator add it");
  }

  /** Whether an administrator is certain to remain, whatever its host, subject and groups are. */
  private boolean keepsOne(AccessImage access) {
    if (!configured.isEmpty()) {
      return true;
    }
    List<String> users =
        access.acls().stream()
            .filter(Administrators::deniesAdministering)
            .map(Acl::getPrincipal)
            .toList();
    Set<String> denied = users.stream().map(Acls::principalOf).collect(Collectors.toSet());
    boolean deniesSubject = users.stream().anyMatch(Acls::isSubject);
    boolean deniesJwt = denied.stream().anyMatch(Administrators::isOfJwt);
    Set<String> withSecret =
        Stream.concat(
                access.keys().stream().map(StoredKey::name),
                access.passwords().stream().map(StoredPassword::getName))
            .map(Principals::ofKey)
            .collect(Collectors.toSet());
    return !denied.contains(Acls.EVERYONE)
        && access.bindings().stream()
            .filter(binding -> Roles.includes(binding.getRole(), ADMINISTER))
            .map(Binding::getPrincipal)
            .filter(admin -> !denied.contains(admin))
            .anyMatch(admin ->
                admin.startsWith("key:")
                    ? withSecret.contains(admin)
                    : !(isOfJwt(admin) ? deniesJwt : deniesSubject));
  }

  private static boolean isOfJwt(String principal) {
    return principal.startsWith("jwt:") || principal.startsWith("group:");
  }

  private static boolean deniesAdministering(Acl acl) {
    return CallerAcls.of(acl.toBuilder().setHost(Acls.ANY).build(), "")
        .denies(Actions.of(ADMINISTER), "");
  }

  private boolean allows(AccessImage access, Caller caller, Action action) {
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
            || access.allows(caller, action, ""));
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
