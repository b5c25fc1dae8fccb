// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import static dev.almadia.v1.Permission.PERMISSION_GROUP_DESCRIBE;
import static dev.almadia.v1.Permission.PERMISSION_GROUP_MANAGE;

import com.google.common.primitives.Ints;
import dev.almadia.broker.coordinator.KafkaGroupCalls;
import dev.almadia.broker.coordinator.core.kafka.ConsumerConfigs;
import dev.almadia.broker.coordinator.core.kafka.KafkaGroup;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.internal.v1.ConsumerGroupConfig;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.v1.Permission;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/** The two configs that a group has under the consumer protocol. Any broker serves them. */
record GroupConfigs(KafkaGroupCalls calls, int sessionTimeoutMsMin) {
  private static final String SESSION = "consumer.session.timeout.ms";
  private static final String HEARTBEAT = "consumer.heartbeat.interval.ms";
  private static final int HEARTBEAT_MS_MIN = 100;

  CompletableFuture<List<ConfigRow>> describe(RequestContext context, String group) {
    require(context, PERMISSION_GROUP_DESCRIBE, group);
    return calls
        .describe(group)
        .thenApply(
            found -> {
              ConsumerGroupConfig config =
                  found.orElse(GroupRecord.getDefaultInstance()).getConfig();
              return List.of(
                  row(
                      HEARTBEAT,
                      ConsumerConfigs.heartbeatIntervalMs(config),
                      config.hasHeartbeatIntervalMs(),
                      "How often members send heartbeats."),
                  row(
                      SESSION,
                      ConsumerConfigs.sessionTimeoutMs(config),
                      config.hasSessionTimeoutMs(),
                      "A member is removed after this much silence."));
            });
  }

  private static ConfigRow row(String name, int value, boolean isSet, String documentation) {
    return new ConfigRow(
        name,
        Integer.toString(value),
        ConfigDef.Type.INT,
        isSet ? ConfigSource.GROUP_CONFIG : ConfigSource.DEFAULT_CONFIG,
        documentation);
  }

  CompletableFuture<?> change(
      RequestContext context,
      String group,
      Collection<AlterableConfig> edits,
      boolean validateOnly) {
    require(context, PERMISSION_GROUP_MANAGE, group);
    ConsumerGroupConfig.Builder change = ConsumerGroupConfig.newBuilder();
    for (AlterableConfig edit : edits) {
      switch (edit.name()) {
        case SESSION -> change.setSessionTimeoutMs(valueOf(edit, Math.max(1, sessionTimeoutMsMin)));
        case HEARTBEAT -> change.setHeartbeatIntervalMs(valueOf(edit, HEARTBEAT_MS_MIN));
        default ->
            throw Errors.INVALID_CONFIG.exception(
                "A group has only the configs " + SESSION + " and " + HEARTBEAT);
      }
    }
    if (validateOnly) {
      return CompletableFuture.completedFuture(change);
    }
    return calls
        .send(KafkaGroupRequest.newBuilder().setGroup(group).setConfigure(change).build())
        .thenAccept(
            response -> {
              Errors error = Errors.forCode((short) response.getError());
              if (error != Errors.NONE) {
                throw error.exception(
                    error == Errors.INVALID_CONFIG
                        ? HEARTBEAT + " must be below " + SESSION
                        : null);
              }
              context.auditChange("groups/" + group);
            });
  }

  /** 0 for a config that returns to its default. */
  private static int valueOf(AlterableConfig edit, int min) {
    if (edit.configOperation() == OpType.DELETE.id()) {
      return 0;
    }
    Integer value =
        edit.configOperation() == OpType.SET.id() && edit.value() != null
            ? Ints.tryParse(edit.value().strip())
            : null;
    if (value == null || value < min || value > KafkaGroup.SESSION_TIMEOUT_MS_MAX) {
      throw Errors.INVALID_CONFIG.exception(
          edit.name()
              + " must be set to a number from "
              + min
              + " to "
              + KafkaGroup.SESSION_TIMEOUT_MS_MAX);
    }
    return value;
  }

  private static void require(RequestContext context, Permission permission, String group) {
    if (!context.allows(permission, group)) {
      throw Errors.GROUP_AUTHORIZATION_FAILED.exception();
    }
    if (!GroupNames.isValid(group)) {
      throw Errors.INVALID_REQUEST.exception("The group's name is invalid.");
    }
  }
}
