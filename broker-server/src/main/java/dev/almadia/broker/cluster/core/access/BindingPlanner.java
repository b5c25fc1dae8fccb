// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.access;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.access.Principals;
import dev.almadia.broker.metadata.core.access.ResourceKind;
import dev.almadia.broker.metadata.core.access.Roles;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.broker.metadata.core.topics.NamePattern;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.metadata.core.topics.TopicSchemas;
import dev.almadia.internal.v1.ChangeAccess;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.Binding;
import dev.almadia.v1.Permission;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Turns grants and revocations into metadata commands. A command is empty if nothing changes. */
public final class BindingPlanner {
  /** Each change logs the whole binding, and the metadata log is never trimmed. */
  static final int PATTERNS_OF_BINDING_MAX = 256;

  /** Every broker holds all patterns in memory. */
  static final int PATTERNS_MAX = 100_000;

  private static final Pattern SUBJECT_PREFIX = Pattern.compile("[^*\\p{Cc}]{1,1000}");

  private BindingPlanner() {}

  private static String nameOf(String pattern) {
    return pattern.endsWith("*") ? pattern.substring(0, pattern.length() - 1) : pattern;
  }

  /** Gives a principal a role, or adds patterns to it. */
  public static Decision<ChangeAccess> grant(AccessImage access, Binding requested) {
    return parse(requested).then(BindingPlanner::checkGrant).then(added -> merge(access, added));
  }

  private static Decision<ChangeAccess> merge(AccessImage access, Binding added) {
    Binding old = find(access, added);
    Binding merged = combine(old == null ? added : old, added, Set::addAll);
    if (merged.equals(old)) {
      return Decision.accept(ChangeAccess.getDefaultInstance());
    }
    int patterns = ResourceKind.patternCount(merged);
    int elsewhere = access.patternCount() - (old == null ? 0 : ResourceKind.patternCount(old));
    int bindings = access.bindingCount() + (old == null ? 1 : 0);
    return AccessRules.checkLimit("patterns in a binding", patterns, PATTERNS_OF_BINDING_MAX)
        .then(ok -> AccessRules.checkLimit("patterns", elsewhere + patterns, PATTERNS_MAX))
        .then(ok -> AccessRules.checkLimit("bindings", bindings, AccessRules.ITEMS_MAX))
        .map(ok -> ChangeAccess.newBuilder().addPutBindings(merged).build());
  }

  /** The stored binding with the principal and role of a requested one; null if there is none. */
  public static @Nullable Binding find(AccessImage access, Binding requested) {
    return access.bindingsOf(Principals.normalize(requested.getPrincipal())).stream()
        .filter(held -> held.getRole() == requested.getRole())
        .findFirst()
        .orElse(null);
  }

  /** Removes patterns, or whole bindings. A binding that loses its last pattern is removed. */
  public static Decision<ChangeAccess> revoke(AccessImage access, Binding requested) {
    return parse(requested).map(removed -> subtract(access, removed));
  }

  private static ChangeAccess subtract(AccessImage access, Binding removed) {
    boolean isEveryRole = removed.getRole() == AccessRole.ACCESS_ROLE_UNSPECIFIED;
    boolean isWhole = ResourceKind.patternCount(removed) == 0;
    ChangeAccess.Builder change = ChangeAccess.newBuilder();
    for (Binding held : access.bindingsOf(removed.getPrincipal())) {
      Binding rest = combine(held, isWhole ? held : removed, Set::removeAll);
      boolean isAffected =
          (isEveryRole || held.getRole() == removed.getRole()) && (isWhole || !rest.equals(held));
      if (isAffected && ResourceKind.patternCount(rest) == 0) {
        change.addRemoveBindings(rest);
      } else if (isAffected) {
        change.addPutBindings(rest);
      }
    }
    return change.build();
  }

  /** The first binding, with its sorted patterns edited by those of the second. */
  private static Binding combine(
      Binding first, Binding second, BiConsumer<Set<String>, List<String>> edit) {
    Function<ResourceKind, Set<String>> edited =
        kind -> {
          Set<String> patterns = new TreeSet<>(kind.patternsOf(first));
          edit.accept(patterns, kind.patternsOf(second));
          return patterns;
        };
    Set<String> subjects = new TreeSet<>(first.getSubjectPatternsList());
    edit.accept(subjects, second.getSubjectPatternsList());
    return Binding.newBuilder()
        .setPrincipal(first.getPrincipal())
        .setRole(first.getRole())
        .addAllTopicPatterns(edited.apply(ResourceKind.TOPIC))
        .addAllGroupPatterns(edited.apply(ResourceKind.GROUP))
        .addAllProducerPatterns(edited.apply(ResourceKind.PRODUCER))
        .addAllSubjectPatterns(subjects)
        .build();
  }

  /** Validates a requested binding, and returns it with the principal's full name. */
  private static Decision<Binding> parse(Binding binding) {
    if (binding.getRole() == AccessRole.UNRECOGNIZED) {
      return badRole(binding);
    }
    return AccessRules.checkKnownFields("binding", binding)
        .then(ok ->
            AccessRules.checkLimit(
                "patterns in a binding",
                ResourceKind.patternCount(binding),
                PATTERNS_OF_BINDING_MAX))
        .then(ok -> checkPatterns(binding))
        .then(ok -> checkSubjectPatterns(binding))
        .then(ok -> Principals.parse("binding.principal", binding.getPrincipal()))
        .map(principal -> binding.toBuilder().setPrincipal(principal).build());
  }

  /**
   * Refuses patterns without effect too: nobody must believe that they restrict an administrator.
   */
  private static Decision<Ok> checkPatterns(Binding binding) {
    AccessRole role = binding.getRole();
    for (ResourceKind kind : ResourceKind.NAMED) {
      String field = "binding." + kind.label() + "_patterns";
      for (String pattern : kind.patternsOf(binding)) {
        if (!pattern.equals("*") && !isName(kind, nameOf(pattern))) {
          return Decision.refuse(
              Errors.invalid(field, pattern, "must be a name, a prefix followed by *, or * alone"));
        }
        if (role != AccessRole.ACCESS_ROLE_UNSPECIFIED && !Roles.takesPatterns(role, kind)) {
          String rule =
              "the role " + Roles.labelOf(role) + " takes no " + kind.label() + " patterns";
          return Decision.refuse(Errors.invalid(field, pattern, rule));
        }
      }
    }
    return Decision.ok();
  }

  private static Decision<Ok> checkSubjectPatterns(Binding binding) {
    AccessRole role = binding.getRole();
    boolean takesThem =
        role == AccessRole.ACCESS_ROLE_WRITER
            || role == AccessRole.ACCESS_ROLE_OWNER
            || role == AccessRole.ACCESS_ROLE_UNSPECIFIED;
    for (String pattern : binding.getSubjectPatternsList()) {
      String name = nameOf(pattern);
      String rule = "";
      if (!takesThem) {
        rule =
            "only the roles writer and owner take subject patterns; everybody reads these subjects";
      } else if (!pattern.equals("*") && !SUBJECT_PREFIX.matcher(name).matches()) {
        rule = "must be a name, a prefix followed by *, or * alone";
      } else if (TopicSchemas.ownerOf(pattern) != null) {
        rule = "this subject has the permissions of its topic; name the topic instead";
      }
      if (!rule.isEmpty()) {
        return Decision.refuse(Errors.invalid("binding.subject_patterns", pattern, rule));
      }
    }
    return Decision.ok();
  }

  /** A group's name may contain * and ?, but in a pattern they would be mistaken for wildcards. */
  private static boolean isName(ResourceKind kind, String name) {
    return kind == ResourceKind.GROUP
        ? GroupNames.isValid(name) && !NamePattern.isPattern(name)
        : TopicNames.isValid(
            name, kind == ResourceKind.TOPIC ? TopicNames.CHARS_MAX : GroupNames.BYTES_MAX);
  }

  private static Decision<Binding> checkGrant(Binding binding) {
    AccessRole role = binding.getRole();
    if (role == AccessRole.ACCESS_ROLE_UNSPECIFIED) {
      return badRole(binding);
    }
    return ResourceKind.patternCount(binding) > 0
            || Roles.includes(role, Permission.PERMISSION_CLUSTER_DESCRIBE)
        ? Decision.accept(binding)
        : Decision.refuse(
            Errors.invalid(
                "binding.topic_patterns",
                "",
                "the role " + Roles.labelOf(role) + " needs a pattern; * covers all names"));
  }

  private static Decision<Binding> badRole(Binding binding) {
    return Decision.refuse(
        Errors.invalid(
            "binding.role",
            String.valueOf(binding.getRoleValue()),
            "must be viewer, reader, writer, owner, operator or admin"));
  }
}
