// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.access;

import static dev.almadia.v1.AccessRole.ACCESS_ROLE_ADMIN;
import static dev.almadia.v1.AccessRole.ACCESS_ROLE_OPERATOR;
import static dev.almadia.v1.AccessRole.ACCESS_ROLE_OWNER;
import static dev.almadia.v1.AccessRole.ACCESS_ROLE_READER;
import static dev.almadia.v1.AccessRole.ACCESS_ROLE_VIEWER;
import static dev.almadia.v1.AccessRole.ACCESS_ROLE_WRITER;

import dev.almadia.v1.AccessRole;
import dev.almadia.v1.Permission;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** The permissions of each role. */
public final class Roles {
  private static final Map<AccessRole, Set<Permission>> PERMISSIONS =
      new EnumMap<>(AccessRole.class);

  static {
    for (Permission permission : Permission.values()) {
      for (AccessRole role : having(permission)) {
        PERMISSIONS.computeIfAbsent(role, _ -> EnumSet.noneOf(Permission.class)).add(permission);
      }
    }
  }

  private Roles() {}

  /** The roles that include a permission, weakest first. */
  public static List<AccessRole> having(Permission permission) {
    return switch (permission) {
      case PERMISSION_TOPIC_DESCRIBE ->
          List.of(
              ACCESS_ROLE_VIEWER,
              ACCESS_ROLE_READER,
              ACCESS_ROLE_WRITER,
              ACCESS_ROLE_OWNER,
              ACCESS_ROLE_OPERATOR,
              ACCESS_ROLE_ADMIN);
      case PERMISSION_GROUP_DESCRIBE ->
          List.of(
              ACCESS_ROLE_VIEWER,
              ACCESS_ROLE_READER,
              ACCESS_ROLE_OWNER,
              ACCESS_ROLE_OPERATOR,
              ACCESS_ROLE_ADMIN);
      case PERMISSION_PRODUCER_DESCRIBE ->
          List.of(
              ACCESS_ROLE_VIEWER,
              ACCESS_ROLE_WRITER,
              ACCESS_ROLE_OWNER,
              ACCESS_ROLE_OPERATOR,
              ACCESS_ROLE_ADMIN);
      case PERMISSION_TOPIC_READ, PERMISSION_GROUP_USE ->
          List.of(ACCESS_ROLE_READER, ACCESS_ROLE_OWNER, ACCESS_ROLE_ADMIN);
      case PERMISSION_TOPIC_WRITE, PERMISSION_PRODUCER_USE ->
          List.of(ACCESS_ROLE_WRITER, ACCESS_ROLE_OWNER, ACCESS_ROLE_ADMIN);
      case PERMISSION_TOPIC_MANAGE, PERMISSION_GROUP_MANAGE, PERMISSION_PRODUCER_MANAGE ->
          List.of(ACCESS_ROLE_OWNER, ACCESS_ROLE_ADMIN);
      case PERMISSION_CLUSTER_DESCRIBE ->
          List.of(ACCESS_ROLE_VIEWER, ACCESS_ROLE_OPERATOR, ACCESS_ROLE_ADMIN);
      case PERMISSION_CLUSTER_OPERATE -> List.of(ACCESS_ROLE_OPERATOR, ACCESS_ROLE_ADMIN);
      case PERMISSION_CLUSTER_ADMINISTER -> List.of(ACCESS_ROLE_ADMIN);
      case PERMISSION_UNSPECIFIED, UNRECOGNIZED -> List.of();
    };
  }

  public static boolean includes(AccessRole role, Permission permission) {
    return PERMISSIONS.getOrDefault(role, Set.of()).contains(permission);
  }

  /** Whether the role covers all names, and so takes no patterns. */
  public static boolean isClusterWide(AccessRole role) {
    return role == ACCESS_ROLE_OPERATOR || role == ACCESS_ROLE_ADMIN;
  }

  /** Whether patterns of this kind have an effect in a binding of the role. */
  public static boolean takesPatterns(AccessRole role, ResourceKind kind) {
    return !isClusterWide(role)
        && kind != ResourceKind.CLUSTER
        && PERMISSIONS.getOrDefault(role, Set.of()).stream()
            .map(ResourceKind::of)
            .anyMatch(kind::equals);
  }

  /** The role's name in messages and commands, such as {@code reader}. */
  public static String labelOf(AccessRole role) {
    return role.name().replace("ACCESS_ROLE_", "").toLowerCase(Locale.ROOT);
  }
}
