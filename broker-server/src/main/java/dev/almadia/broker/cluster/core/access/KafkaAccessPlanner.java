// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.access;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.access.Acls;
import dev.almadia.broker.metadata.core.access.Passwords;
import dev.almadia.internal.v1.ChangeAccess;
import dev.almadia.internal.v1.StoredPassword;
import dev.almadia.v1.Acl;
import dev.almadia.v1.ChangeAclsRequest;
import dev.almadia.v1.SaltedPassword;
import dev.almadia.v1.ScramMechanism;
import dev.almadia.v1.SetPasswordRequest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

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
   * Stores salted passwords, and removes others. Connections last as long as their password's id,
   * so a password that is stored already stays as it is. Only an equal salt shows that.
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
    request.getRemovedList().stream()
        .distinct()
        .filter(mechanism -> access.password(name, mechanism) != null)
        .forEach(
            mechanism -> change.addRemovePasswordsBuilder().setName(name).setMechanism(mechanism));
    List<StoredPassword> wanted =
        request.getSaltedList().stream()
            .map(one -> Passwords.store(name, id + "-" + one.getMechanismValue(), one))
            .toList();
    // Versions before 0.6.0 gave both mechanisms one id, so a kept one could keep the other's
    // connections open.
    boolean endsOne =
        change.getRemovePasswordsCount() > 0
            || wanted.stream().anyMatch(next -> replacesAnother(access, next));
    wanted.stream()
        .filter(next -> endsOne || access.password(name, next.getMechanism()) == null)
        .forEach(change::addPutPasswords);
    return AccessRules.checkLimit(
            "passwords",
            access.apply(0, change.build()).passwordCount() / Passwords.MECHANISMS.size(),
            AccessRules.ITEMS_MAX)
        .map(ok -> change.build());
  }

  private static boolean replacesAnother(AccessImage access, StoredPassword next) {
    StoredPassword stored = access.password(next.getName(), next.getMechanism());
    return stored != null && !stored.toBuilder().setId(next.getId()).build().equals(next);
  }

  /**
   * Salts a password that was sent in the clear. If it is the stored one, it gets the stored salt,
   * so that {@link #setPassword} recognizes it. Takes milliseconds of a processor.
   */
  public static SaltedPassword salt(
      AccessImage access, SetPasswordRequest request, ScramMechanism mechanism, byte[] random) {
    String password = request.getPassword();
    StoredPassword stored = access.password(request.getName(), mechanism);
    return stored != null && Passwords.matches(stored, password)
        ? Passwords.salt(password, mechanism, stored.getSalt(), stored.getIterations())
        : Passwords.salt(password, mechanism, Passwords.saltOf(random), Passwords.ITERATIONS_MIN);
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
        AccessRules.checkLimit(
            "ACLs in a request",
            request.getAddedCount() + request.getRemovedCount(),
            ACLS_OF_REQUEST_MAX);
    for (Acl acl : request.getAddedList()) {
      verdict = verdict.then(ok -> checkAcl(acl));
    }
    return verdict.then(ok -> withinLimits(image, request));
  }

  /** Validates an ACL. One with unknown fields is refused, because they could narrow it. */
  public static Decision<Ok> checkAcl(Acl acl) {
    return AccessRules.checkKnownFields("acl", acl).then(ok -> Acls.check(acl));
  }

  /** The host * and no host name the same ACL. The form that was stored first stays. */
  private static Decision<ChangeAccess> withinLimits(
      MetadataImage image, ChangeAclsRequest request) {
    AccessImage access = image.access();
    Map<String, Map<String, Acl>> held = new HashMap<>();
    Function<Acl, Map<String, Acl>> heldBy =
        acl ->
            held.computeIfAbsent(
                Acls.principalOf(acl.getPrincipal()),
                principal ->
                    access.aclsOf(principal).stream()
                        .collect(
                            Collectors.toMap(
                                Acls::keyOf, one -> one, (one, twin) -> one, HashMap::new)));
    ChangeAccess.Builder change = ChangeAccess.newBuilder();
    for (Acl acl : request.getRemovedList()) {
      Acl stored = heldBy.apply(acl).remove(Acls.keyOf(acl));
      if (stored != null) {
        change.addRemoveAcls(stored);
      }
    }
    for (Acl acl : request.getAddedList()) {
      if (heldBy.apply(acl).putIfAbsent(Acls.keyOf(acl), acl) == null) {
        change.addPutAcls(acl);
      }
    }
    return AccessRules.checkLimit(
            "ACLs of one principal",
            held.values().stream().mapToInt(Map::size).max().orElse(0),
            ACLS_OF_PRINCIPAL_MAX)
        .then(ok ->
            AccessRules.checkLimit(
                "patterns",
                access.patternCount() + change.getPutAclsCount() - change.getRemoveAclsCount(),
                BindingPlanner.PATTERNS_MAX))
        .map(ok -> change.build());
  }
}
