// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.mirror;

import dev.almadia.broker.metadata.core.access.Acls;
import dev.almadia.v1.Acl;
import dev.almadia.v1.Binding;
import dev.almadia.v1.PrincipalQuota;
import java.util.List;
import java.util.Set;

/**
 * The rights and limits of a source, as far as they can be copied.
 *
 * @param isWhole whether roles, users and all limits of quotas are known, as only Almadia shows
 *     them
 * @param users those that may log in with a password
 * @param leftOut what cannot be copied, each with its reason
 * @param notes what a person should check
 */
public record SourceAccess(
    boolean isWhole,
    List<Acl> acls,
    List<Binding> roles,
    List<PrincipalQuota> quotas,
    Set<String> users,
    List<String> leftOut,
    List<String> notes) {

  /** The principal of an ACL, as a role would name it. */
  public static String principalOf(Acl acl) {
    return Acls.principalOf(acl.getPrincipal());
  }

  /** An ACL for people. */
  public static String textOf(Acl acl) {
    return (acl.getDeny() ? "deny " : "allow ")
        + (acl.getPrincipal() + " " + acl.getOperation() + " on " + acl.getResourceType())
        + (acl.getPrefixed() ? " prefix '" : " '")
        + (acl.getResourceName() + "'")
        + (Set.of("", "*").contains(acl.getHost()) ? "" : " from " + acl.getHost());
  }
}
