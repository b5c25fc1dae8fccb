// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.access;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.access.Acls;
import dev.almadia.broker.metadata.core.access.Passwords;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.internal.v1.ChangeAccess;
import dev.almadia.v1.Acl;
import dev.almadia.v1.ChangeAclsRequest;
import dev.almadia.v1.SaltedPassword;
import dev.almadia.v1.SetPasswordRequest;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Turns requests about passwords and ACLs into metadata commands. A command is empty if nothing
 * changes.
 */
public final class KafkaAccessPlanner {
  /** Each change compiles all ACLs of its principal again, also at every start. */
  private static final int ACLS_OF_PRINCIPAL_MAX = 2_000;

  private static final int ACLS_OF_REQUEST_MAX = 10_000;
  private static final int SALT_BYTES_MAX = 256;
  private static final Pattern USER = Pattern.compile("[^\\p{Cc}\\s:*]{1,255}");

  private KafkaAccessPlanner() {}

  /**
   * Stores salted passwords, and removes others.
   *
   * @param id new and random
   */
  public static Decision<ChangeAccess> setPassword(
      MetadataImage image, SetPasswordRequest request, String id) {
    String name = request.getName();
    if (!USER.matcher(name).matches()) {
      return Decision.refuse(
          Errors.invalid(
              "name", name, "must have 1 to 255 characters, without spaces, colons and *"));
    }
    if (request.getSaltedCount() + request.getRemovedCount() == 0) {
      return Decision.refuse(Errors.invalid("password", "", "must not be empty"));
    }
    if (!Passwords.MECHANISMS.containsAll(request.getRemovedList())
        || request.getSaltedCount() > Passwords.MECHANISMS.size()
        || !request.getSaltedList().stream().allMatch(KafkaAccessPlanner::isValid)) {
      return Decision.refuse(
          Errors.invalid(
              "salted",
              name,
              "must have SHA-256 or SHA-512, a salt, and "
                  + Passwords.ITERATIONS_MIN
                  + " to "
                  + Passwords.ITERATIONS_MAX
                  + " iterations"));
    }
    AccessImage access = image.access();
    ChangeAccess.Builder change = ChangeAccess.newBuilder();
    request
        .getSaltedList()
        .forEach(salted -> change.addPutPasswords(Passwords.store(name, id, salted)));
    request.getRemovedList().stream()
        .distinct()
        .filter(mechanism -> access.password(name, mechanism) != null)
        .forEach(
            mechanism -> change.addRemovePasswordsBuilder().setName(name).setMechanism(mechanism));
    return Features.check(Feature.PASSWORDS, image)
        .then(
            ok ->
                AccessRules.checkLimit(
                    "passwords",
                    access.apply(0, change.build()).passwordCount() / Passwords.MECHANISMS.size(),
                    AccessRules.ITEMS_MAX))
        .map(ok -> change.build());
  }

  private static boolean isValid(SaltedPassword salted) {
    return Passwords.MECHANISMS.contains(salted.getMechanism())
        && !salted.getSalt().isEmpty()
        && salted.getSalt().size() <= SALT_BYTES_MAX
        && salted.getIterations() >= Passwords.ITERATIONS_MIN
        && salted.getIterations() <= Passwords.ITERATIONS_MAX
        && salted.getSaltedPassword().size() * Byte.SIZE == Passwords.bitsOf(salted.getMechanism());
  }

  public static Decision<ChangeAccess> changeAcls(MetadataImage image, ChangeAclsRequest request) {
    Decision<Ok> verdict =
        Features.check(Feature.ACLS, image)
            .then(
                ok ->
                    AccessRules.checkLimit(
                        "ACLs in a request",
                        request.getAddedCount() + request.getRemovedCount(),
                        ACLS_OF_REQUEST_MAX));
    for (Acl acl : request.getAddedList()) {
      verdict =
          verdict.then(ok -> AccessRules.checkKnownFields("acl", acl)).then(ok -> Acls.check(acl));
    }
    return verdict.then(ok -> withinLimits(image.access(), request));
  }

  private static Decision<ChangeAccess> withinLimits(
      AccessImage access, ChangeAclsRequest request) {
    Map<String, Set<Acl>> held = new HashMap<>();
    Function<Acl, Set<Acl>> heldBy =
        acl ->
            held.computeIfAbsent(
                Acls.principalOf(acl.getPrincipal()),
                principal -> new HashSet<>(access.aclsOf(principal)));
    ChangeAccess.Builder change = ChangeAccess.newBuilder();
    request.getRemovedList().stream()
        .filter(acl -> heldBy.apply(acl).remove(acl))
        .forEach(change::addRemoveAcls);
    request.getAddedList().stream()
        .filter(acl -> heldBy.apply(acl).add(acl))
        .forEach(change::addPutAcls);
    return AccessRules.checkLimit(
            "ACLs of one principal",
            held.values().stream().mapToInt(Set::size).max().orElse(0),
            ACLS_OF_PRINCIPAL_MAX)
        .then(
            ok ->
                AccessRules.checkLimit(
                    "patterns",
                    access.patternCount() + change.getPutAclsCount() - change.getRemoveAclsCount(),
                    BindingPlanner.PATTERNS_MAX))
        .map(ok -> change.build());
  }
}
