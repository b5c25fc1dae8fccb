// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.access;

import dev.almadia.internal.v1.ChangeAccess;
import dev.almadia.v1.Acl;
import dev.almadia.v1.Binding;
import dev.almadia.v1.SecurityMode;
import java.util.Set;

/** Tells the changes of access that can refuse a request that was allowed before. */
final class Revocations {
  private Revocations() {}

  static boolean isOne(ChangeAccess change, AccessImage before) {
    return (change.getMode() == SecurityMode.SECURITY_MODE_ENFORCED
            && before.mode() != change.getMode())
        || change.getRemoveBindingsCount() > 0
        || change.getPutBindingsList().stream().anyMatch(binding -> dropsPattern(binding, before))
        || change.getRemoveAclsList().stream().anyMatch(acl -> !acl.getDeny())
        || change.getPutAclsList().stream().anyMatch(Acl::getDeny)
        || endsCredentials(change, before);
  }

  private static boolean endsCredentials(ChangeAccess change, AccessImage before) {
    return change.getRemoveKeyIdsCount() > 0
        || change.getRefuseFingerprintsCount() > 0
        || change.getRemovePasswordsCount() > 0
        || change.getPutPasswordsList().stream()
            .anyMatch(next -> before.password(next.getName(), next.getMechanism()) != null);
  }

  private static boolean dropsPattern(Binding next, AccessImage before) {
    return before.bindingsOf(next.getPrincipal()).stream()
        .anyMatch(old -> old.getRole() == next.getRole() && !keepsPatterns(next, old));
  }

  private static boolean keepsPatterns(Binding next, Binding old) {
    return Set.copyOf(next.getSubjectPatternsList()).containsAll(old.getSubjectPatternsList())
        && ResourceKind.NAMED.stream()
            .allMatch(kind -> Set.copyOf(kind.patternsOf(next)).containsAll(kind.patternsOf(old)));
  }
}
