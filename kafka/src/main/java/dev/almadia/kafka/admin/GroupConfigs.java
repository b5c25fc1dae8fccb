// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import static dev.almadia.v1.Permission.PERMISSION_GROUP_DESCRIBE;
import static dev.almadia.v1.Permission.PERMISSION_GROUP_MANAGE;

import com.google.common.collect.Lists;
import com.google.common.primitives.Ints;
import dev.almadia.broker.coordinator.KafkaGroupCalls;
import dev.almadia.broker.coordinator.core.kafka.ConsumerConfigs;
import dev.almadia.broker.coordinator.core.kafka.KafkaGroup;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.access.Actions;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.metadata.core.topics.UnmetConfigs;
import dev.almadia.broker.queue.KafkaQueueCalls;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.ConsumerGroupConfig;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.KafkaErrors;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Permission;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.UpdateQueueGroupRequest;
import dev.almadia.v1.UpdateQueueGroupResponse;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.jspecify.annotations.Nullable;

/**
 * The configs of a group: two of the consumer protocol, and those of share groups. Any broker
 * serves them.
 */
record GroupConfigs(
    ClusterView cluster, KafkaGroupCalls calls, KafkaQueueCalls queues, int sessionTimeoutMsMin) {
  private static final String SESSION = "consumer.session.timeout.ms";
  private static final String HEARTBEAT = "consumer.heartbeat.interval.ms";
  private static final int HEARTBEAT_MS_MIN = 100;
  private static final Map<String, String> DEFAULTS = defaults();

  /** Consumers that start together may all set their group's configs. Each race has a winner. */
  private static final int RACES_MAX = 50;

  CompletableFuture<List<ConfigRow>> describe(RequestContext context, String group) {
    require(context, PERMISSION_GROUP_DESCRIBE, group);
    return rowsOf(context, group);
  }

  /** The groups that have a config set. */
  CompletableFuture<Set<String>> configured() {
    return calls
        .list()
        .thenApply(all -> {
          Set<String> names = new TreeSet<>();
          all.stream()
              .filter(one -> one.getConfig().getSerializedSize() > 0)
              .forEach(one -> names.add(one.getGroup()));
          cluster.image().queueGroups().keySet().stream()
              .filter(name ->
                  ShareConfigs.describe(queueConfigOf(name)).stream().anyMatch(GroupConfigs::isSet))
              .forEach(names::add);
          return names;
        });
  }

  private static boolean isSet(ConfigRow row) {
    return row.source() == ConfigSource.GROUP_CONFIG;
  }

  private CompletableFuture<List<ConfigRow>> rowsOf(RequestContext context, String group) {
    return calls
        .describe(group)
        .thenApply(found -> {
          ConsumerGroupConfig config = found.orElse(GroupRecord.getDefaultInstance()).getConfig();
          List<ConfigRow> rows =
              Lists.newArrayList(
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
          rows.addAll(ShareConfigs.describe(shownTo(context, queueConfigOf(group))));
          return rows.stream().map(GroupConfigs::withFallback).toList();
        });
  }

  private static QueueConfig shownTo(RequestContext context, QueueConfig config) {
    String target = config.getDeadLetterTopic();
    return target.isEmpty()
            || context.shows(Actions.of(Permission.PERMISSION_TOPIC_DESCRIBE), target)
        ? config
        : config.toBuilder().setDeadLetterTopic(TopicNames.HIDDEN).build();
  }

  /** Kafka has a broker config for the default of each number. */
  private static ConfigRow withFallback(ConfigRow row) {
    String name = (row.type() == ConfigDef.Type.INT ? "group." : "") + row.name();
    var fallback = new ConfigRow.Fallback(name, Objects.requireNonNull(DEFAULTS.get(row.name())));
    return new ConfigRow(
        row.name(), row.value(), row.type(), row.source(), row.documentation(), fallback);
  }

  private static Map<String, String> defaults() {
    ConsumerGroupConfig none = ConsumerGroupConfig.getDefaultInstance();
    Map<String, String> values = new HashMap<>();
    values.put(SESSION, Integer.toString(ConsumerConfigs.sessionTimeoutMs(none)));
    values.put(HEARTBEAT, Integer.toString(ConsumerConfigs.heartbeatIntervalMs(none)));
    ShareConfigs.describe(ShareConfigs.DEFAULTS)
        .forEach(row -> values.put(row.name(), row.value()));
    return Map.copyOf(values);
  }

  private QueueConfig queueConfigOf(String group) {
    return queues.find(group).map(QueueGroup::getConfig).orElse(ShareConfigs.DEFAULTS);
  }

  private static ConfigRow row(String name, int value, boolean isSet, String documentation) {
    return new ConfigRow(
        name,
        Integer.toString(value),
        ConfigDef.Type.INT,
        isSet ? ConfigSource.GROUP_CONFIG : ConfigSource.DEFAULT_CONFIG,
        documentation);
  }

  /** If it replaces, the configs that it does not name return to their defaults. */
  CompletableFuture<?> change(
      RequestContext context,
      String group,
      Collection<AlterableConfig> edits,
      boolean replaces,
      boolean validateOnly) {
    require(context, PERMISSION_GROUP_MANAGE, group);
    List<AlterableConfig> all = new ArrayList<>(edits);
    // As in Kafka, deleting a config that does not exist changes nothing.
    all.removeIf(
        edit -> edit.configOperation() == OpType.DELETE.id() && !DEFAULTS.containsKey(edit.name()));
    if (!replaces && !validateOnly) {
      return apply(context, group, all, false);
    }
    return rowsOf(context, group)
        .thenComposeAsync(
            rows -> {
              for (ConfigRow row : rows) {
                if (replaces
                    && isSet(row)
                    && edits.stream().noneMatch(edit -> edit.name().equals(row.name()))) {
                  all.add(
                      new AlterableConfig()
                          .setName(row.name())
                          .setConfigOperation(OpType.DELETE.id()));
                }
              }
              if (numberAfter(HEARTBEAT, rows, all) >= numberAfter(SESSION, rows, all)) {
                throw Errors.INVALID_CONFIG.exception(HEARTBEAT + " must be below " + SESSION);
              }
              return apply(context, group, all, validateOnly);
            },
            context.executor());
  }

  private static int numberAfter(String name, List<ConfigRow> rows, List<AlterableConfig> edits) {
    for (AlterableConfig edit : edits) {
      if (edit.name().equals(name)) {
        int value = valueOf(edit, 1);
        return value == 0 ? Integer.parseInt(DEFAULTS.get(name)) : value;
      }
    }
    return Integer.parseInt(
        rows.stream().filter(row -> row.name().equals(name)).findAny().orElseThrow().value());
  }

  private CompletableFuture<?> apply(
      RequestContext context, String group, List<AlterableConfig> edits, boolean validateOnly) {
    ConsumerGroupConfig.Builder change = ConsumerGroupConfig.newBuilder();
    List<AlterableConfig> ofShares = new ArrayList<>();
    for (AlterableConfig edit : edits) {
      switch (edit.name()) {
        case SESSION -> change.setSessionTimeoutMs(valueOf(edit, Math.max(1, sessionTimeoutMsMin)));
        case HEARTBEAT -> change.setHeartbeatIntervalMs(valueOf(edit, HEARTBEAT_MS_MIN));
        default -> ofShares.add(edit);
      }
    }
    QueueConfig before = queueConfigOf(group);
    QueueConfig settings = ShareConfigs.changeOf(before, ofShares);
    Decision<?> obeyed =
        UnmetConfigs.check(group, before, before.toBuilder().mergeFrom(settings).build());
    if (obeyed.isRefused()) {
      throw Errors.INVALID_CONFIG.exception(obeyed.error().message());
    }
    String target = settings.getDeadLetterTopic();
    if (!target.isEmpty()) {
      AdminRequests.requireAccess(context, Permission.PERMISSION_TOPIC_WRITE, target);
      if (cluster.topic(target) == null) {
        throw Errors.INVALID_CONFIG.exception("Create the dead-letter topic first.");
      }
    }
    if (validateOnly) {
      return CompletableFuture.completedFuture(change);
    }
    CompletableFuture<?> first =
        ofShares.size() == edits.size()
            ? CompletableFuture.completedFuture(null)
            : changeConsumers(context, group, change.build());
    return ofShares.isEmpty()
        ? first
        : first.thenCompose(done -> changeQueues(context, group, settings));
  }

  /** A missing queue group is created without topics, unless the change only deletes configs. */
  private CompletableFuture<?> changeQueues(
      RequestContext context, String group, QueueConfig settings) {
    boolean isMissing = queues.find(group).isEmpty();
    boolean onlyDeletes = settings.getKafkaConfigsMap().values().stream().allMatch(String::isEmpty);
    var update = UpdateQueueGroupRequest.newBuilder().setGroup(group).setConfig(settings).build();
    var create =
        CreateQueueGroupRequest.newBuilder()
            .setGroup(group)
            .setConfig(ShareConfigs.DEFAULTS)
            .mergeConfig(settings);
    CompletableFuture<UpdateQueueGroupResponse> done =
        isMissing && !onlyDeletes
            ? context
                .invoke(QueueServiceGrpc.getCreateQueueGroupMethod(), create.build())
                .thenApply(created -> UpdateQueueGroupResponse.getDefaultInstance())
            : context.invoke(QueueServiceGrpc.getUpdateQueueGroupMethod(), update);
    for (int race = 0; race < RACES_MAX; race++) {
      done =
          done.exceptionallyCompose(thrown ->
              isRace(Statuses.errorOf(thrown))
                  ? context.invoke(QueueServiceGrpc.getUpdateQueueGroupMethod(), update)
                  : CompletableFuture.failedFuture(thrown));
    }
    // Only the metadata leader knows that a group is missing, and so has nothing to delete.
    return done.exceptionallyCompose(thrown ->
        onlyDeletes && KafkaErrors.of(thrown).is(Errors.GROUP_ID_NOT_FOUND)
            ? CompletableFuture.completedFuture(UpdateQueueGroupResponse.getDefaultInstance())
            : CompletableFuture.failedFuture(thrown));
  }

  private static boolean isRace(@Nullable BrokerError error) {
    return error != null
        && (error.reason() == ErrorReason.ERROR_REASON_QUEUE_EXISTS
            || error.reason() == ErrorReason.ERROR_REASON_ETAG_MISMATCH);
  }

  private CompletableFuture<?> changeConsumers(
      RequestContext context, String group, ConsumerGroupConfig change) {
    var request =
        KafkaGroupRequest.newBuilder()
            .setGroup(group)
            .setPrincipal(context.caller().principal())
            .setConfigure(change)
            .build();
    return CallRights.within(context.call().context(), () -> calls.send(request))
        .thenAccept(response -> {
          Errors error = Errors.forCode((short) response.getError());
          if (error != Errors.NONE) {
            throw error.exception(
                error == Errors.INVALID_CONFIG ? HEARTBEAT + " must be below " + SESSION : null);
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

  private void require(RequestContext context, Permission permission, String group) {
    if (!context.allows(permission, group)) {
      throw Errors.GROUP_AUTHORIZATION_FAILED.exception();
    }
    if (!GroupNames.isValid(group)) {
      throw Errors.INVALID_REQUEST.exception("The group's name is invalid.");
    }
  }
}
