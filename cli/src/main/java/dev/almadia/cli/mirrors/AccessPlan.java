// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.mirrors;

import com.google.common.collect.Lists;
import com.google.protobuf.Message;
import dev.almadia.client.AccessAdmin;
import dev.almadia.kafka.mirror.SourceAccess;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.Acl;
import dev.almadia.v1.Binding;
import dev.almadia.v1.PrincipalQuota;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The calls that give this cluster a source's rights and limits. Limits and denies come first and
 * go last, so a run that stops anywhere has granted no more than the source does.
 */
final class AccessPlan {
  /** Keeps a request with the longest names below 1 MiB. */
  private static final int ACLS_AT_ONCE = 200;

  /**
   * What this cluster has.
   *
   * @param users those with a password
   * @param caller the principals of whoever runs the command, whose roles and password stay
   * @param isAdmin asks about a principal, because no list shows the brokers' setting admins
   */
  record Here(
      List<Acl> acls,
      List<Binding> roles,
      List<PrincipalQuota> quotas,
      Set<String> users,
      Set<String> caller,
      Predicate<String> isAdmin) {}

  /** One call. It returns the brokers that have not confirmed it. */
  record Step(List<String> lines, Function<AccessAdmin, List<Integer>> call) {}

  final List<Step> steps = new ArrayList<>();
  final List<String> leftOut;
  final List<String> onlyHere = new ArrayList<>();
  final List<String> keptPasswords = new ArrayList<>();
  final List<String> withoutPassword;

  private final SourceAccess source;
  private final Here here;
  private final boolean prunes;
  private final Set<String> withOwnRights = new HashSet<>();

  AccessPlan(
      SourceAccess source,
      Here here,
      Map<String, PasswordFile.Entry> passwords,
      boolean prunes,
      boolean replacesPasswords) {
    this.source = source;
    this.here = here;
    this.prunes = prunes;
    leftOut = new ArrayList<>(source.leftOut());
    withoutPassword =
        source.users().stream()
            .filter(user -> !here.users().contains(user) && !passwords.containsKey(user))
            .sorted()
            .toList();
    setQuotas();
    addAcls(true);
    removeAcls(false, prunes);
    removePasswords();
    copyRoles();
    addAcls(false);
    passwords.forEach((user, entry) -> setPassword(user, entry, replacesPasswords));
    // A deny or a quota may stand in for something that is left out.
    boolean mayWiden = prunes && source.leftOut().isEmpty();
    removeAcls(true, mayWiden);
    removeQuotas(mayWiden);
  }

  List<String> changes() {
    return steps.stream().flatMap(step -> step.lines().stream()).toList();
  }

  private void set(List<String> what, Function<AccessAdmin, List<Integer>> call) {
    steps.add(new Step(what.stream().map(one -> "+ " + one).toList(), call));
  }

  private void removeIf(
      boolean removes, List<String> what, Function<AccessAdmin, List<Integer>> call) {
    if (removes) {
      steps.add(new Step(what.stream().map(one -> "- " + one).toList(), call));
    } else {
      onlyHere.addAll(what);
    }
  }

  private void addAcls(boolean denies) {
    for (List<Acl> some : batchesOnlyIn(source.acls(), here.acls(), denies)) {
      set(
          textsOf(some),
          access -> access.changeAcls(some, List.of()).getUnconfirmedBrokerIdsList());
    }
  }

  private void removeAcls(boolean denies, boolean removes) {
    for (List<Acl> some : batchesOnlyIn(here.acls(), source.acls(), denies)) {
      if (!denies && !removes) {
        some.forEach(acl -> withOwnRights.add(SourceAccess.principalOf(acl)));
      }
      removeIf(
          removes,
          textsOf(some),
          access -> access.changeAcls(List.of(), some).getUnconfirmedBrokerIdsList());
    }
  }

  private static List<List<Acl>> batchesOnlyIn(List<Acl> acls, List<Acl> others, boolean denies) {
    Set<Acl> known = others.stream().map(AccessPlan::withHost).collect(Collectors.toSet());
    return Lists.partition(
        acls.stream()
            .filter(acl -> acl.getDeny() == denies && !known.contains(withHost(acl)))
            .sorted(Comparator.comparing(SourceAccess::textOf))
            .toList(),
        ACLS_AT_ONCE);
  }

  /** Brokers take no host and the host * for the same ACL. */
  private static Acl withHost(Acl acl) {
    return acl.getHost().isEmpty() ? acl.toBuilder().setHost("*").build() : acl;
  }

  private void setQuotas() {
    Map<String, PrincipalQuota> held = index(here.quotas(), PrincipalQuota::getPrincipal);
    for (PrincipalQuota quota : source.quotas()) {
      // Limits that Kafka does not set stay as they are.
      PrincipalQuota wanted =
          source.isWhole()
              ? quota
              : held.getOrDefault(quota.getPrincipal(), quota).toBuilder().mergeFrom(quota).build();
      if (!wanted.equals(held.get(quota.getPrincipal()))) {
        set(textOf(wanted), access -> access.setQuota(wanted).getUnconfirmedBrokerIdsList());
      }
    }
  }

  private void removeQuotas(boolean removes) {
    Map<String, PrincipalQuota> surplus = index(here.quotas(), PrincipalQuota::getPrincipal);
    source.quotas().forEach(quota -> surplus.remove(quota.getPrincipal()));
    surplus.forEach((principal, quota) ->
        removeIf(
            removes,
            textOf(quota),
            access -> access.deleteQuota(principal).getUnconfirmedBrokerIdsList()));
  }

  private void copyRoles() {
    Map<String, Binding> wanted = index(source.roles(), AccessPlan::nameOf);
    for (Binding held : here.roles()) {
      Binding theirs = wanted.get(nameOf(held));
      Binding surplus = theirs == null ? held : without(held, theirs);
      if (theirs == null || hasPatterns(surplus)) {
        boolean removes =
            prunes && source.isWhole() && !here.caller().contains(held.getPrincipal());
        removeIf(
            removes,
            textOf(surplus),
            access -> access.revoke(surplus).getUnconfirmedBrokerIdsList());
        if (removes) {
          // A role ends with its last pattern, so the source's is granted again.
          continue;
        }
        withOwnRights.add(held.getPrincipal());
      }
      if (theirs != null && !hasPatterns(without(theirs, held))) {
        wanted.remove(nameOf(held));
      }
    }
    wanted
        .values()
        .forEach(
            role -> set(textOf(role), access -> access.grant(role).getUnconfirmedBrokerIdsList()));
  }

  private static Binding without(Binding role, Binding other) {
    Binding.Builder rest = role.toBuilder();
    for (var field : Binding.getDescriptor().getFields()) {
      if (role.getField(field) instanceof List<?> patterns
          && other.getField(field) instanceof List<?> known) {
        rest.setField(field, patterns.stream().filter(one -> !known.contains(one)).toList());
      }
    }
    return rest.build();
  }

  private static boolean hasPatterns(Binding role) {
    return !role.equals(without(role, role));
  }

  private void setPassword(String user, PasswordFile.Entry entry, boolean replaces) {
    if (!source.users().contains(user)) {
      leftOut.add(
          entry + ": the source names no such user; correct it, or use 'almadia keys password'");
    } else if (here.users().contains(user) && !replaces) {
      keptPasswords.add(user);
    } else if (hasOwnRights("key:" + user)) {
      leftOut.add(
          "the password of "
              + user
              + ": this name has permissions of its own here; if it is the same user, use 'almadia keys password'");
    } else {
      set(
          List.of("password of " + user),
          access -> access.setPassword(user, entry.password()).getUnconfirmedBrokerIdsList());
    }
  }

  /** Whether a password would open more here than on the source. */
  private boolean hasOwnRights(String principal) {
    var admin = Binding.newBuilder().setPrincipal(principal).setRole(AccessRole.ACCESS_ROLE_ADMIN);
    return withOwnRights.contains(principal)
        || here.caller().contains(principal)
        || (!source.roles().contains(admin.build()) && here.isAdmin().test(principal));
  }

  private void removePasswords() {
    for (String user : here.users()) {
      if (!source.users().contains(user)) {
        removeIf(
            prunes && source.isWhole() && !here.caller().contains("key:" + user),
            List.of("password of " + user),
            access -> access.removePassword(user).getUnconfirmedBrokerIdsList());
      }
    }
  }

  private static <T> Map<String, T> index(List<T> items, Function<T, String> keyOf) {
    return items.stream()
        .collect(Collectors.toMap(keyOf, one -> one, (one, twin) -> one, TreeMap::new));
  }

  private static String nameOf(Binding role) {
    return role.getRole().name().replace("ACCESS_ROLE_", "role ").toLowerCase(Locale.ROOT)
        + " of "
        + role.getPrincipal();
  }

  private static List<String> textsOf(List<Acl> acls) {
    return acls.stream().map(SourceAccess::textOf).toList();
  }

  private static List<String> textOf(Binding role) {
    return List.of(nameOf(role) + fieldsOf(role.toBuilder().clearPrincipal().clearRole()));
  }

  private static List<String> textOf(PrincipalQuota quota) {
    return List.of(
        "quota of " + quota.getPrincipal() + fieldsOf(quota.toBuilder().clearPrincipal()));
  }

  private static String fieldsOf(Message.Builder message) {
    return message.getAllFields().entrySet().stream()
        .map(field -> " " + field.getKey().getName() + "=" + field.getValue())
        .collect(Collectors.joining());
  }
}
