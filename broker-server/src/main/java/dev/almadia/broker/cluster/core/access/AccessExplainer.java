// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.access;

import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.access.AclOp;
import dev.almadia.broker.metadata.core.access.Acls;
import dev.almadia.broker.metadata.core.access.Action;
import dev.almadia.broker.metadata.core.access.Actions;
import dev.almadia.broker.metadata.core.access.CallerAcls;
import dev.almadia.broker.metadata.core.access.Principals;
import dev.almadia.broker.metadata.core.access.ResourceKind;
import dev.almadia.broker.metadata.core.access.Roles;
import dev.almadia.broker.metadata.core.topics.NamePattern;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.v1.Acl;
import dev.almadia.v1.Binding;
import dev.almadia.v1.ExplainAccessRequest;
import dev.almadia.v1.ExplainAccessResponse;
import dev.almadia.v1.Permission;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** One question of ExplainAccess. It names the deny, binding or ACL that decides. */
record AccessExplainer(AccessImage access, Caller caller, Action action, String resource) {
  private static final Pattern COMMON_NAME =
      Pattern.compile("(?:^|[,+])CN=((?:\\\\.|[^,+\\\\])++)");

  static Decision<AccessExplainer> of(AccessImage access, ExplainAccessRequest request) {
    Permission permission = request.getPermission();
    if (Roles.having(permission).isEmpty()) {
      return Decision.refuse(
          Errors.invalid(
              "permission",
              String.valueOf(request.getPermissionValue()),
              "must be a known permission"));
    }
    AclOp operation = AclOp.named(request.getOperation());
    if (!request.getOperation().isEmpty()
        && !Actions.operationsOf(permission).contains(operation)) {
      return Decision.refuse(
          Errors.invalid(
              "operation",
              request.getOperation(),
              "must be one of " + Actions.operationsOf(permission) + " for this permission"));
    }
    Action action = operation == null ? Actions.of(permission) : Actions.of(permission, operation);
    return checkName(action.kind(), request.getResource())
        .then(ok -> callerOf(request))
        .map(caller -> new AccessExplainer(access, caller, action, request.getResource()));
  }

  /** Kafka's groups and transactional ids may have any characters. */
  private static Decision<Ok> checkName(ResourceKind kind, String name) {
    return kind == ResourceKind.TOPIC || (kind != ResourceKind.CLUSTER && name.isEmpty())
        ? TopicNames.check("resource", name)
        : Decision.ok();
  }

  /** A subject in place of a principal stands for a certificate without a URI. */
  private static Decision<Caller> callerOf(ExplainAccessRequest request) {
    String name = request.getPrincipal();
    String subject =
        Acls.usualSubject(
            Acls.isSubject(name) ? name.substring(Acls.USER.length()) : request.getSubject());
    String host = Acls.usualHost(request.getHost());
    return principalOf(name)
        .map(full -> Principals.callerOf(List.of(full)).withSubject(subject).at(host));
  }

  /** Takes Kafka's spelling too. A subject stands for its common name. */
  static Decision<String> principalOf(String name) {
    return Principals.parse(
        "principal",
        Acls.isSubject(name)
            ? ownerOf(name)
            : name.startsWith(Acls.USER) ? Acls.principalOf(name) : name);
  }

  /** Whether an ACL names the principal, all users, or a subject with its common name. */
  static boolean concerns(Acl acl, String principal) {
    String named = Acls.principalOf(acl.getPrincipal());
    return named.equals(principal)
        || named.equals(Acls.EVERYONE)
        || (Acls.isSubject(acl.getPrincipal()) && ownerOf(acl.getPrincipal()).equals(principal));
  }

  private static String ownerOf(String user) {
    Matcher name = COMMON_NAME.matcher(user.substring(Acls.USER.length()));
    return name.find() ? "cn:" + name.group(1).replaceAll("\\\\(.)", "$1") : Acls.principalOf(user);
  }

  ExplainAccessResponse answer(Administrators admins) {
    String principal = caller.principal();
    if (admins.configured().contains(principal)) {
      return verdict(true, principal + " is an administrator by the broker setting 'admins'");
    }
    if (access.allows(caller, action, resource)) {
      return verdict(
          true, principal + " has " + allowance() + caveat() + blindness() + misspelling());
    }
    return verdict(
        false,
        principal
            + find(one -> one.denies(action, resource))
                .map(deny -> " is denied by " + textOf(deny) + "; a deny wins over roles and ACLs")
                .orElseGet(this::advice)
            + misspelling());
  }

  /** Most clients describe a topic before they use it. */
  private String blindness() {
    Action describe = Actions.of(Permission.PERMISSION_TOPIC_DESCRIBE);
    return action.kind() != ResourceKind.TOPIC || access.allows(caller, describe, resource)
        ? ""
        : find(one -> one.denies(describe, resource))
            .map(deny -> ". But most clients fail at " + textOf(deny))
            .orElse("");
  }

  /** Names an ACL that was meant for this question, and never matches. */
  private String misspelling() {
    for (Acl acl : access.acls()) {
      if (concerns(acl, caller.principal())) {
        Acl meant = Acls.inUsualSpelling(acl);
        CallerAcls one = atAnyHost(meant);
        if (!meant.equals(acl) && (one.allows(action, resource) || one.denies(action, resource))) {
          return (". Note that " + textOf(acl) + " never matches; write it for ")
              + (meant.getPrincipal() + " from " + Acls.hostOf(meant));
        }
      }
    }
    return "";
  }

  private String allowance() {
    Binding binding = access.bindingThatAllows(caller.principal(), action.permission(), resource);
    boolean isDenied = access.aclsFor(caller).denies(action, resource);
    if (binding == null || isDenied) {
      return textOf(
          find(one -> !isDenied && one.allows(action, resource))
              .or(() -> find(one -> one.allowsOnCluster(action)))
              .orElseThrow());
    }
    return "the role "
        + Roles.labelOf(binding.getRole())
        + action.kind().patternsOf(binding).stream()
            .filter(pattern -> NamePattern.matches(pattern, resource))
            .findFirst()
            .map(pattern -> " on the " + action.kind().label() + " pattern '" + pattern + "'")
            .orElse("");
  }

  /** Names a deny for a host, subject or operation that the question has left open. */
  private String caveat() {
    List<Action> parts =
        action.equals(Actions.of(action.permission())) && action.allowedBy() != action.deniedBy()
            ? Actions.operationsOf(action.permission()).stream()
                .map(one -> Action.of(action.permission(), one))
                .toList()
            : List.of(action);
    return candidates()
        .filter(acl -> acl.getDeny() && acl.equals(Acls.inUsualSpelling(acl)))
        .filter(acl -> parts.stream().anyMatch(part -> atAnyHost(acl).denies(part, resource)))
        .findFirst()
        .map(deny -> ", except where " + textOf(deny) + " applies")
        .orElse("");
  }

  private String advice() {
    String principal = caller.principal();
    String groups = principal.startsWith("jwt:") ? ", but a group in its JWT may have one" : "";
    String elsewhere =
        candidates()
            .filter(acl -> acl.equals(Acls.inUsualSpelling(acl)))
            .filter(acl -> atAnyHost(acl).allows(action, resource))
            .findFirst()
            .map(acl -> ", except where " + textOf(acl) + " applies")
            .orElse("");
    String role = Roles.labelOf(Roles.having(action.permission()).get(0));
    String scope =
        action.kind() == ResourceKind.CLUSTER
            ? ""
            : " --"
                + action.kind().label()
                + " "
                + (TopicNames.isValid(resource) ? resource : quoted(resource));
    return (" has no binding that allows it" + groups + elsewhere)
        + ("; to allow it: almadia access grant " + quoted(principal) + " " + role + scope);
  }

  /** A subject such as auth0|42 must survive a shell. */
  private static String quoted(String word) {
    return "'" + word.replace("'", "'\\''") + "'";
  }

  private Optional<Acl> find(Predicate<CallerAcls> decides) {
    return access.aclsFor(caller).stream()
        .filter(acl -> decides.test(CallerAcls.of(acl, caller.host())))
        .findFirst();
  }

  /** The caller's ACLs. If its subject is unknown, also those for subjects with its common name. */
  private Stream<Acl> candidates() {
    Stream<Acl> own = access.aclsFor(caller).stream();
    return caller.subject().isEmpty() && caller.principal().startsWith("cn:")
        ? Stream.concat(
            own,
            access.acls().stream()
                .filter(acl ->
                    Acls.isSubject(acl.getPrincipal())
                        && ownerOf(acl.getPrincipal()).equals(caller.principal())))
        : own;
  }

  /** An ACL as it applies if the caller's host is unknown, and so may be the ACL's. */
  private CallerAcls atAnyHost(Acl acl) {
    return CallerAcls.of(
        caller.host().isEmpty() && !acl.getHost().isEmpty()
            ? acl.toBuilder().setHost(Acls.ANY).build()
            : acl,
        caller.host());
  }

  private static String textOf(Acl acl) {
    return ("the ACL " + (acl.getDeny() ? "DENY " : "") + acl.getOperation())
        + (" on " + acl.getResourceType() + " '" + acl.getResourceName())
        + ((acl.getPrefixed() ? "*" : "") + "' for " + acl.getPrincipal())
        + (Acls.hostOf(acl).equals(Acls.ANY) ? "" : " from " + acl.getHost());
  }

  private static ExplainAccessResponse verdict(boolean isAllowed, String explanation) {
    return ExplainAccessResponse.newBuilder()
        .setAllowed(isAllowed)
        .setExplanation(explanation)
        .build();
  }
}
