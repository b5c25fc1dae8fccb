// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.access;

import dev.almadia.broker.metadata.core.access.Acls;
import dev.almadia.broker.metadata.core.access.Principals;
import dev.almadia.v1.Acl;
import dev.almadia.v1.PrincipalQuota;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/** What Kafka's ACLs and quotas become here, whether a tool sends them or a source has them. */
public final class KafkaForms {
  public static final String IN = "producer_byte_rate";
  public static final String OUT = "consumer_byte_rate";

  private KafkaForms() {}

  public static Acl aclOf(AclCreation creation) {
    return Acl.newBuilder()
        .setPrincipal(creation.principal())
        .setResourceType(ResourceType.fromCode(creation.resourceType()).name())
        .setResourceName(creation.resourceName())
        .setPrefixed(creation.resourcePatternType() == PatternType.PREFIXED.code())
        .setOperation(AclOperation.fromCode(creation.operation()).name())
        .setHost(creation.host())
        .setDeny(creation.permissionType() == AclPermissionType.DENY.code())
        .build();
  }

  /** The holder of a user's quota. The default user is null. */
  public static String principalOf(@Nullable String user) {
    return user == null ? Principals.DEFAULT : Acls.principalOf(Acls.USER + user);
  }

  /** The key is {@link #IN} or {@link #OUT}. */
  public static void setRate(PrincipalQuota.Builder quota, String key, long rate) {
    if (key.equals(IN)) {
      quota.setInBytesPerSecond(rate);
    } else {
      quota.setOutBytesPerSecond(rate);
    }
  }
}
