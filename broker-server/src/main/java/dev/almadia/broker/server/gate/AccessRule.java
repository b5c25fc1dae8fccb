// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server.gate;

import com.google.protobuf.DescriptorProtos;
import com.google.protobuf.Descriptors;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import dev.almadia.broker.metadata.core.access.Roles;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.DeleteTransactionalProducersRequest;
import dev.almadia.v1.Permission;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The "Access:" lines in the comment of one RPC; proto/README.md has their syntax. A call needs a
 * valid principal and must pass all clauses. Immutable.
 */
record AccessRule(Descriptors.MethodDescriptor method, List<Clause> clauses) {
  private static final Pattern NAME_FIELD = Pattern.compile("topic|group|producer|transaction");

  /** Their bytes are the user's data. */
  private static final Set<String> PAYLOADS = Set.of("almadia.v1.RecordBatch", "almadia.v1.Filter");

  /** The forms of a line. %p stands for permissions joined by "or", and %f for a field path. */
  enum Kind {
    ANY_PRINCIPAL("any principal"),
    ALWAYS("%p"),
    IF_NOTHING_NAMED("%p if nothing is named"),
    NAME("%p on %f"),
    OPTIONAL_NAME("%p on %f if set"),
    NAME_OR_PATTERN("%p on %f unless it is a pattern"),
    HANDLE("the rights of the handle in %f"),
    RECEIPTS("%p on the topics of %f"),
    BY_SERVICE("the service checks %f"),
    FREE("nothing on %f");

    private final Pattern syntax;

    Kind(String form) {
      // Every form has both groups; an unused one is empty.
      syntax =
          Pattern.compile(
              form.replace("%p", "(?<needs>[A-Z_]+(?: or [A-Z_]+)*)")
                      .replace("%f", "(?<field>[a-z_.]+)")
                  + (form.contains("%p") ? "" : "(?<needs>)")
                  + (form.contains("%f") ? "" : "(?<field>)"));
    }
  }

  /**
   * A rule has one clause for each line.
   *
   * @param needs one of them is enough
   */
  record Clause(String text, Kind kind, List<Permission> needs, FieldPath field) {}

  /**
   * Parses the lines of an RPC.
   *
   * @throws IllegalStateException if there are none, one is invalid, or they miss a name in the
   *     request
   */
  static AccessRule parse(Descriptors.MethodDescriptor method, List<String> lines) {
    if (lines.isEmpty()) {
      throw invalid(method, "has no access rule");
    }
    AccessRule rule =
        new AccessRule(method, lines.stream().map(line -> clauseOf(method, line)).toList());
    if (rule.clauses.stream().noneMatch(AccessRule::alwaysApplies)) {
      throw invalid(method, "has no access rule for a request that names nothing");
    }
    if (rule.clauses.stream().noneMatch(AccessRule::coversAllNames)) {
      rule.checkCovered(method.getInputType(), "");
    }
    return rule;
  }

  private static Clause clauseOf(Descriptors.MethodDescriptor method, String line) {
    for (Kind kind : Kind.values()) {
      Matcher matcher = kind.syntax.matcher(line);
      if (matcher.matches()) {
        try {
          List<Permission> needs =
              Stream.of(matcher.group("needs").split(" or "))
                  .filter(name -> !name.isEmpty())
                  .map(name -> Permission.valueOf("PERMISSION_" + name))
                  .toList();
          return new Clause(
              line, kind, needs, FieldPath.of(method.getInputType(), matcher.group("field")));
        } catch (IllegalArgumentException e) {
          throw invalid(method, "has the invalid access rule '" + line + "': " + e.getMessage());
        }
      }
    }
    throw invalid(method, "has the invalid access rule '" + line + "'");
  }

  private static boolean alwaysApplies(Clause clause) {
    return EnumSet.of(Kind.ANY_PRINCIPAL, Kind.ALWAYS, Kind.IF_NOTHING_NAMED, Kind.NAME)
        .contains(clause.kind);
  }

  /** Operators and administrators have no patterns. */
  private static boolean coversAllNames(Clause clause) {
    return clause.kind == Kind.ALWAYS
        && clause.needs.stream()
            .flatMap(need -> Roles.having(need).stream())
            .allMatch(Roles::isClusterWide);
  }

  /** Bytes count as names, because they may be a handle. */
  private void checkCovered(Descriptor message, String prefix) {
    for (FieldDescriptor field : message.getFields()) {
      String path = prefix + field.getName();
      boolean isText = field.getType() == FieldDescriptor.Type.STRING || field.isMapField();
      boolean isName =
          field.getType() == FieldDescriptor.Type.BYTES
              || (isText && NAME_FIELD.matcher(field.getName()).find());
      String wanted = field.isMapField() ? path + ".key" : path;
      if (isName && clauses.stream().noneMatch(clause -> clause.field.text().equals(wanted))) {
        throw invalid(method, "has no access rule for its field " + wanted);
      }
      if (field.getType() == FieldDescriptor.Type.MESSAGE
          && !PAYLOADS.contains(field.getMessageType().getFullName())) {
        checkCovered(field.getMessageType(), path + ".");
      }
    }
  }

  private static IllegalStateException invalid(
      Descriptors.MethodDescriptor method, String problem) {
    return new IllegalStateException(
        method.getFullName() + " " + problem + "; see 'Access rules' in proto/README.md");
  }

  boolean isReadOnly() {
    return method.getOptions().getIdempotencyLevel()
        == DescriptorProtos.MethodOptions.IdempotencyLevel.NO_SIDE_EFFECTS;
  }

  /** Whether the client chooses how long the call waits. */
  boolean isLongPoll() {
    return method.getInputType().getFields().stream()
        .anyMatch(field -> field.getName().contains("wait"));
  }

  /** Whether the call only reads, or waits for jobs. Its client can repeat it without harm. */
  boolean isRepeatable() {
    return isReadOnly() || (isLongPoll() && !isManagement());
  }

  /** Whether the RPC manages something, as opposed to using it. Such calls are audited. */
  boolean isManagement() {
    return !isReadOnly()
        && (needs(Permission.PERMISSION_TOPIC_MANAGE)
            || needs(Permission.PERMISSION_GROUP_MANAGE)
            || method.getInputType().equals(DeleteTransactionalProducersRequest.getDescriptor())
            || needs(Permission.PERMISSION_CLUSTER_OPERATE)
            || needs(Permission.PERMISSION_CLUSTER_ADMINISTER));
  }

  /** Whether the RPC belongs to AccessService, which needs its callers in every mode. */
  boolean isAboutAccess() {
    return method.getService().getFullName().equals(AccessServiceGrpc.SERVICE_NAME);
  }

  boolean needs(Permission permission) {
    for (Clause clause : clauses) {
      if (clause.needs.contains(permission)) {
        return true;
      }
    }
    return false;
  }
}
