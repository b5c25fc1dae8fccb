// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.access;

import dev.almadia.broker.core.BucketMap;
import dev.almadia.broker.core.Caller;
import dev.almadia.internal.v1.ChangeAccess;
import dev.almadia.internal.v1.HashedApiKey;
import dev.almadia.internal.v1.StoredPassword;
import dev.almadia.v1.Acl;
import dev.almadia.v1.Binding;
import dev.almadia.v1.Permission;
import dev.almadia.v1.PrincipalQuota;
import dev.almadia.v1.ScramMechanism;
import dev.almadia.v1.SecurityMode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The security part of a metadata image. Immutable; any thread.
 *
 * <p>The checks look at bindings and ACLs only. They ignore the mode and the {@code admins}
 * setting, and they do not validate credentials. The methods that return all items of a kind sort
 * them on each call.
 *
 * <p>Applying a change only stores and removes items. The proposer validates, so that rules and
 * limits can differ in later versions.
 */
public final class AccessImage {
  /** The state of a cluster that has never used security. */
  public static final AccessImage EMPTY = new AccessImage();

  private final long revision;
  private final long lastRevocation;
  private final SecurityMode mode;

  /** By principal; each list is ordered by role. */
  private final BucketMap<List<CompiledBinding>> bindings;

  private final BucketMap<StoredKey> keys;
  private final BucketMap<PrincipalQuota> quotas;
  private final BucketMap<String> refused;
  private final BucketMap<StoredPassword> passwords;

  /** By principal. */
  private final BucketMap<CompiledAcls> acls;

  /** Most clusters have none, and their checks skip the search. */
  private final boolean hasAcls;

  private AccessImage() {
    revision = 0;
    lastRevocation = 0;
    mode = SecurityMode.SECURITY_MODE_OFF;
    bindings = BucketMap.empty();
    keys = BucketMap.empty();
    quotas = BucketMap.empty();
    refused = BucketMap.empty();
    passwords = BucketMap.empty();
    acls = BucketMap.empty();
    hasAcls = false;
  }

  private AccessImage(AccessImage before, long index, ChangeAccess change) {
    revision = index;
    lastRevocation = Revocations.isOne(change, before) ? index : before.lastRevocation;
    mode =
        change.getMode() == SecurityMode.SECURITY_MODE_UNSPECIFIED ? before.mode : change.getMode();
    bindings = changeBindings(before.bindings, change);
    keys =
        before
            .keys
            .withoutAll(change.getRemoveKeyIdsList())
            .withAll(change.getPutKeysList().stream().map(StoredKey::of).toList(), StoredKey::id);
    quotas =
        before
            .quotas
            .withoutAll(change.getRemoveQuotasList())
            .withAll(change.getPutQuotasList(), PrincipalQuota::getPrincipal);
    refused =
        before
            .refused
            .withoutAll(change.getAcceptFingerprintsList())
            .withAll(change.getRefuseFingerprintsList(), fingerprint -> fingerprint);
    passwords =
        before
            .passwords
            .withoutAll(change.getRemovePasswordsList().stream().map(Passwords::keyOf).toList())
            .withAll(change.getPutPasswordsList(), Passwords::keyOf);
    acls = changeAcls(before.acls, change);
    hasAcls =
        change.getPutAclsCount() > 0
            || (change.getRemoveAclsCount() == 0 ? before.hasAcls : acls.sum(held -> 1) > 0);
  }

  /** The image after the change at this metadata index. */
  public AccessImage apply(long index, ChangeAccess change) {
    return new AccessImage(this, index, change);
  }

  /** The change that makes this image from the empty one. */
  public ChangeAccess asChange() {
    return ChangeAccess.newBuilder()
        .setMode(mode)
        .addAllPutBindings(bindings())
        .addAllPutKeys(
            keys().stream()
                .map(key ->
                    HashedApiKey.newBuilder().setKey(key.toProto()).setSha256(key.sha256()).build())
                .toList())
        .addAllPutQuotas(quotas())
        .addAllRefuseFingerprints(refusedFingerprints())
        .addAllPutPasswords(passwords())
        .addAllPutAcls(acls())
        .build();
  }

  private static BucketMap<List<CompiledBinding>> changeBindings(
      BucketMap<List<CompiledBinding>> before, ChangeAccess change) {
    BucketMap<List<CompiledBinding>> after = before;
    for (Binding binding : change.getRemoveBindingsList()) {
      List<CompiledBinding> held = otherRoles(after, binding);
      after =
          held.isEmpty()
              ? after.without(binding.getPrincipal())
              : after.with(binding.getPrincipal(), List.copyOf(held));
    }
    for (Binding binding : change.getPutBindingsList()) {
      List<CompiledBinding> held = otherRoles(after, binding);
      held.add(CompiledBinding.of(binding));
      held.sort(Comparator.comparing(CompiledBinding::role));
      after = after.with(binding.getPrincipal(), List.copyOf(held));
    }
    return after;
  }

  private static BucketMap<CompiledAcls> changeAcls(
      BucketMap<CompiledAcls> before, ChangeAccess change) {
    Map<String, Set<Acl>> changed = new HashMap<>();
    Function<Acl, Set<Acl>> held =
        acl ->
            changed.computeIfAbsent(
                Acls.principalOf(acl.getPrincipal()),
                principal ->
                    new LinkedHashSet<>(
                        Objects.requireNonNullElse(before.get(principal), CompiledAcls.NONE)
                            .source()));
    change.getRemoveAclsList().forEach(acl -> held.apply(acl).remove(acl));
    change.getPutAclsList().forEach(acl -> held.apply(acl).add(acl));
    BucketMap<CompiledAcls> after = before;
    for (Map.Entry<String, Set<Acl>> one : changed.entrySet()) {
      after =
          one.getValue().isEmpty()
              ? after.without(one.getKey())
              : after.with(one.getKey(), CompiledAcls.of(one.getValue()));
    }
    return after;
  }

  private static List<CompiledBinding> otherRoles(
      BucketMap<List<CompiledBinding>> all, Binding binding) {
    List<CompiledBinding> held = new ArrayList<>(heldBy(all, binding.getPrincipal()));
    held.removeIf(other -> other.role() == binding.getRole());
    return held;
  }

  private static List<CompiledBinding> heldBy(
      BucketMap<List<CompiledBinding>> all, String principal) {
    return Objects.requireNonNullElse(all.get(principal), List.of());
  }

  /** The metadata index of the last change of access; 0 if there was none. */
  public long revision() {
    return revision;
  }

  /**
   * The last revision that may have taken access from somebody; 0 if none has. An image from {@link
   * #asChange} lacks its history, so it may name a later one.
   */
  public long lastRevocation() {
    return lastRevocation;
  }

  /** The cluster's mode; never unspecified. */
  public SecurityMode mode() {
    return mode;
  }

  /** As {@link #allows(Caller, Action, String)}, for what the permission usually stands for. */
  public boolean allows(Caller caller, Permission permission, String resource) {
    return allows(caller, Actions.of(permission), resource);
  }

  /**
   * Whether a binding or an ACL of the caller allows the action, and no deny refuses it. {@link
   * Caller#SYSTEM} may do everything.
   *
   * @param resource the name of the topic, group or producer; ignored for the cluster
   */
  public boolean allows(Caller caller, Action action, String resource) {
    boolean hasRole = hasRole(caller, action.permission(), Objects.requireNonNull(resource));
    if (!hasAcls || caller.kind() == Caller.Kind.SYSTEM) {
      return hasRole;
    }
    CallerAcls own = aclsFor(caller);
    return ((hasRole || own.allows(action, resource)) && !own.denies(action, resource))
        || own.allowsOnCluster(action);
  }

  /** Whether the caller has the permission on at least one name. */
  public boolean allowsAny(Caller caller, Permission permission) {
    return allowsAny(caller, Actions.of(permission));
  }

  /** Whether the caller may do the action on at least one name. */
  public boolean allowsAny(Caller caller, Action action) {
    if (!hasAcls || caller.kind() == Caller.Kind.SYSTEM) {
      return hasRole(caller, action.permission(), null);
    }
    if (action.kind() == ResourceKind.CLUSTER) {
      return allows(caller, action, "");
    }
    Stream<String> patterns =
        Stream.concat(Stream.of(caller.principal()), caller.groups().stream())
            .flatMap(principal -> heldBy(bindings, principal).stream())
            .filter(binding -> Roles.includes(binding.role(), action.permission()))
            .flatMap(binding ->
                Roles.isClusterWide(binding.role())
                    ? Stream.of("*")
                    : action.kind().patternsOf(binding.source()).stream());
    CallerAcls own = aclsFor(caller);
    return own.allowsAny(action, patterns) || own.allowsOnCluster(action);
  }

  /** Whether a binding gives a permission for topics on a subject. ACLs name no subjects. */
  public boolean allowsOnSubject(Caller caller, Permission permission, String subject) {
    return Stream.concat(Stream.of(caller.principal()), caller.groups().stream())
        .flatMap(principal -> heldBy(bindings, principal).stream())
        .anyMatch(binding -> binding.allowsOnSubject(permission, subject));
  }

  /** A null resource stands for any. */
  private boolean hasRole(Caller caller, Permission permission, @Nullable String resource) {
    if (caller.kind() == Caller.Kind.SYSTEM
        || find(caller.principal(), permission, resource) != null) {
      return true;
    }
    for (String group : caller.groups()) {
      if (find(group, permission, resource) != null) {
        return true;
      }
    }
    return false;
  }

  /** The ACLs that name a caller. */
  public CallerAcls aclsFor(Caller caller) {
    List<CompiledAcls> held = new ArrayList<>();
    for (String principal : Acls.principalsOf(caller)) {
      CompiledAcls own = acls.get(principal);
      if (own != null) {
        held.add(own);
      }
    }
    return new CallerAcls(held, caller.host());
  }

  private CompiledAcls compiledAcls(String principal) {
    return Objects.requireNonNullElse(acls.get(principal), CompiledAcls.NONE);
  }

  public List<Acl> aclsOf(String principal) {
    return compiledAcls(principal).source();
  }

  /** All ACLs, ordered by principal. */
  public List<Acl> acls() {
    return acls.sorted().flatMap(held -> held.source().stream()).toList();
  }

  /** A user's password; null if it has none for this mechanism. */
  public @Nullable StoredPassword password(String name, ScramMechanism mechanism) {
    return passwords.get(Passwords.keyOf(name, mechanism));
  }

  /** All passwords, ordered by name and mechanism. */
  public List<StoredPassword> passwords() {
    return passwords.sorted().toList();
  }

  public int passwordCount() {
    return passwords.sum(one -> 1);
  }

  /** Whether the API key or the password of a caller still exists. */
  public boolean hasCredential(Caller caller) {
    String name = caller.principal().substring(Principals.ofKey("").length());
    return Passwords.isOfPassword(caller)
        ? Passwords.MECHANISMS.stream()
            .map(mechanism -> password(name, mechanism))
            .anyMatch(stored ->
                stored != null
                    && Passwords.callerOf(stored).credentialId().equals(caller.credentialId()))
        : key(caller.credentialId()) != null;
  }

  /** The principal's first binding that gives the permission; null if none does. */
  public @Nullable Binding bindingThatAllows(
      String principal, Permission permission, String resource) {
    return find(principal, permission, resource);
  }

  private @Nullable Binding find(
      String principal, Permission permission, @Nullable String resource) {
    for (CompiledBinding binding : heldBy(bindings, principal)) {
      if (binding.allows(permission, resource)) {
        return binding.source();
      }
    }
    return null;
  }

  /** A principal's bindings, ordered by role. */
  public List<Binding> bindingsOf(String principal) {
    return heldBy(bindings, principal).stream().map(CompiledBinding::source).toList();
  }

  /** All bindings, ordered by principal and role. */
  public List<Binding> bindings() {
    return bindings.sorted().flatMap(List::stream).map(CompiledBinding::source).toList();
  }

  public int bindingCount() {
    return bindings.sum(List::size);
  }

  /** The number of patterns in all bindings and ACLs. */
  public int patternCount() {
    return acls.sum(held -> held.source().size())
        + bindings.sum(
            held -> held.stream().mapToInt(one -> ResourceKind.patternCount(one.source())).sum());
  }

  /** The API key with this id, expired or not; null if there is none. */
  public @Nullable StoredKey key(String id) {
    return keys.get(id);
  }

  /** All API keys, ordered by id. */
  public List<StoredKey> keys() {
    return keys.sorted().toList();
  }

  /**
   * The principal's own quota with what it inherits, else the default one; null if there is
   * neither.
   */
  public @Nullable PrincipalQuota quotaOf(String principal) {
    PrincipalQuota own = ownQuotaOf(principal);
    PrincipalQuota usual =
        own == null || own.getInheritsDefault() ? quotas.get(Principals.DEFAULT) : null;
    if (usual == null) {
      return own;
    }
    return own == null ? usual : usual.toBuilder().mergeFrom(own).build();
  }

  /** The quota that was set for exactly this principal; null if there is none. */
  public @Nullable PrincipalQuota ownQuotaOf(String principal) {
    return quotas.get(principal);
  }

  /** All quotas, ordered by principal. */
  public List<PrincipalQuota> quotas() {
    return quotas.sorted().toList();
  }

  /** Whether the certificate with this SHA-256, in lower-case hexadecimal digits, is refused. */
  public boolean isRefused(String fingerprint) {
    return refused.get(fingerprint) != null;
  }

  /** The fingerprints of all refused certificates, in order. */
  public List<String> refusedFingerprints() {
    return refused.sorted().toList();
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof AccessImage that && parts().equals(that.parts());
  }

  @Override
  public int hashCode() {
    return Long.hashCode(revision);
  }

  private List<Object> parts() {
    return List.of(revision, mode, bindings, keys, quotas, refused, passwords, acls);
  }
}
