// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.access;

import dev.almadia.v1.Acl;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The ACLs of all principals that one caller has, and the caller's host. Immutable.
 *
 * <p>In all methods, the name of a resource is ignored for the cluster.
 */
public final class CallerAcls {
  private final List<CompiledAcls> held;
  private final String host;

  CallerAcls(List<CompiledAcls> held, String host) {
    this.held = held;
    this.host = host;
  }

  /** Whether the ACLs on the cluster allow the action on every name. */
  public boolean allowsOnCluster(Action action) {
    if (action.onCluster() == null) {
      return false;
    }
    Action whole = Action.ofAcl(ResourceKind.CLUSTER, action.onCluster());
    return allows(whole, "") && !denies(whole, "");
  }

  /** Whether an ACL allows the action. A deny may still refuse it. */
  public boolean allows(Action action, String resource) {
    return covers(allowed(action), action, resource);
  }

  /** Whether a deny refuses the action. The empty name of a topic asks about all topics at once. */
  public boolean denies(Action action, String resource) {
    List<NameSet> denied = denied(action);
    return (action.kind() == ResourceKind.TOPIC && resource.isEmpty())
        ? !denied.isEmpty()
        : covers(denied, action, resource);
  }

  private static boolean covers(List<NameSet> sets, Action action, String resource) {
    for (NameSet names : sets) {
      if (names.covers(action.kind() == ResourceKind.CLUSTER ? Acls.CLUSTER_NAME : resource)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether the action is allowed on at least one name that is not denied.
   *
   * @param patterns those on which roles allow it
   */
  boolean allowsAny(Action action, Stream<String> patterns) {
    List<NameSet> denied = denied(action);
    return patterns.anyMatch(pattern ->
        pattern.endsWith("*")
            ? isOpenPrefix(denied, pattern.substring(0, pattern.length() - 1))
            : !covers(denied, action, pattern))
        || allowed(action).stream()
            .anyMatch(set ->
                set.prefixes().stream().anyMatch(prefix -> isOpenPrefix(denied, prefix))
                    || set.names().stream().anyMatch(name -> !covers(denied, action, name)));
  }

  private static boolean isOpenPrefix(List<NameSet> denied, String prefix) {
    return denied.stream().noneMatch(names -> names.coversPrefix(prefix));
  }

  private List<NameSet> allowed(Action action) {
    List<NameSet> found = with(action.kind(), action.allowedBy(), false);
    held.forEach(acls -> acls.collectOld(action, found));
    return found;
  }

  private List<NameSet> denied(Action action) {
    return with(action.kind(), action.deniedBy(), true);
  }

  private List<NameSet> with(ResourceKind kind, @Nullable AclOp operation, boolean isDeny) {
    List<NameSet> found = new ArrayList<>();
    if (operation != null) {
      var effect = new CompiledAcls.Effect(kind, operation, isDeny);
      held.forEach(acls -> acls.collect(effect, host, found));
    }
    return found;
  }

  /** All of the ACLs, for whichever host. */
  public Stream<Acl> stream() {
    return held.stream().flatMap(acls -> acls.source().stream());
  }

  /** One ACL alone, for a caller at this host. It serves to find the ACL behind a decision. */
  public static CallerAcls of(Acl acl, String host) {
    return new CallerAcls(List.of(CompiledAcls.of(List.of(acl))), host);
  }
}
