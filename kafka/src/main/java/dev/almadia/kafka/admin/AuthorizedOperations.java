// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import dev.almadia.kafka.api.RequestContext;
import dev.almadia.v1.Permission;
import java.util.Arrays;
import org.apache.kafka.common.acl.AclOperation;

/** A caller's permissions as the bit sets of Kafka's responses (KIP-430). */
final class AuthorizedOperations {
  private AuthorizedOperations() {}

  static int ofTopic(RequestContext context, String topic) {
    return bits(
            context.shows(Permission.PERMISSION_TOPIC_DESCRIBE, topic),
            AclOperation.DESCRIBE,
            AclOperation.DESCRIBE_CONFIGS)
        | bits(context.shows(Permission.PERMISSION_TOPIC_READ, topic), AclOperation.READ)
        | bits(context.shows(Permission.PERMISSION_TOPIC_WRITE, topic), AclOperation.WRITE)
        | bits(
            context.shows(Permission.PERMISSION_TOPIC_MANAGE, topic),
            AclOperation.CREATE,
            AclOperation.DELETE,
            AclOperation.ALTER,
            AclOperation.ALTER_CONFIGS);
  }

  static int ofCluster(RequestContext context) {
    return bits(
            context.shows(Permission.PERMISSION_CLUSTER_DESCRIBE, ""),
            AclOperation.DESCRIBE,
            AclOperation.DESCRIBE_CONFIGS)
        | bits(
            context.shows(Permission.PERMISSION_CLUSTER_OPERATE, ""),
            AclOperation.ALTER,
            AclOperation.ALTER_CONFIGS)
        | bits(
            context.shows(Permission.PERMISSION_CLUSTER_ADMINISTER, ""),
            AclOperation.CREATE,
            AclOperation.CLUSTER_ACTION,
            AclOperation.IDEMPOTENT_WRITE);
  }

  private static int bits(boolean isAllowed, AclOperation... operations) {
    return isAllowed
        ? Arrays.stream(operations).mapToInt(operation -> 1 << operation.code()).sum()
        : 0;
  }
}
