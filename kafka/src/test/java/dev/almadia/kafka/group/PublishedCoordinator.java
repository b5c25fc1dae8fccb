// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import dev.almadia.broker.coordinator.core.kafka.KafkaGroup;
import java.lang.reflect.Field;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.coordinator.common.runtime.CoordinatorExecutor;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetadataImage;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.common.runtime.CoordinatorTimer;
import org.apache.kafka.coordinator.group.GroupConfigManager;
import org.apache.kafka.coordinator.group.GroupCoordinatorConfig;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.apache.kafka.coordinator.group.GroupMetadataManager;
import org.apache.kafka.coordinator.group.classic.ClassicGroup;
import org.apache.kafka.coordinator.group.metrics.GroupCoordinatorMetrics;
import org.apache.kafka.coordinator.group.modern.share.ShareGroupConfig;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.timeline.SnapshotRegistry;

/**
 * Runs one group on Apache Kafka's own coordinator, with a virtual clock and a log that commits at
 * once.
 */
final class PublishedCoordinator implements CoordinatorTimer<CoordinatorRecord> {
  static final String GROUP = "billing";
  static final String CLIENT_ID = "app";

  private static final GroupCoordinatorConfig CONFIG =
      GroupCoordinatorConfig.fromProps(
          Map.of(
              "group.initial.rebalance.delay.ms",
              KafkaGroup.GATHER_MS,
              "offsets.retention.check.interval.ms",
              Integer.MAX_VALUE));
  private static final GroupConfigManager GROUP_CONFIGS =
      new GroupConfigManager(
          CONFIG,
          new ShareGroupConfig(
              new AbstractConfig(
                  Utils.mergeConfigs(
                      List.of(ShareGroupConfig.CONFIG_DEF, GroupCoordinatorConfig.CONFIG_DEF)),
                  Map.of(),
                  false)));
  private static final GroupCoordinatorMetrics METRICS = new GroupCoordinatorMetrics();

  private record Timeout(String key, long atMs, TimeoutOperation<CoordinatorRecord> operation) {}

  private final Map<String, Timeout> timeouts = new LinkedHashMap<>();
  private final List<CoordinatorRecord> log = new ArrayList<>();
  private GroupCoordinatorShard shard;
  private long nowMs;

  PublishedCoordinator() {
    failOver();
  }

  /** Replaces the coordinator by one that knows only the log. */
  @SuppressWarnings("unchecked")
  void failOver() {
    if (shard != null) {
      shard.onUnloaded();
    }
    timeouts.clear();
    var builder = new GroupCoordinatorShard.Builder(CONFIG, GROUP_CONFIGS);
    builder.withExecutor(answering(CoordinatorExecutor.class, Map.of()));
    shard =
        builder
            .withAuthorizerPlugin(Optional.empty())
            .withLogContext(new LogContext())
            .withTime(Time.SYSTEM)
            .withTimer(this)
            .withCoordinatorMetrics(METRICS)
            .withTopicPartition(new TopicPartition("offsets", 0))
            .withSnapshotRegistry(new SnapshotRegistry(new LogContext()))
            .build();
    for (int offset = 0; offset < log.size(); offset++) {
      replay(offset);
    }
    shard.onLoaded(CoordinatorMetadataImage.EMPTY);
  }

  private void replay(int offset) {
    shard.replay(offset, -1, (short) -1, log.get(offset));
  }

  GroupCoordinatorShard shard() {
    return shard;
  }

  static AuthorizableRequestContext context(int version) {
    return answering(
        AuthorizableRequestContext.class,
        Map.of(
            "requestVersion",
            version,
            "clientId",
            CLIENT_ID,
            "clientAddress",
            InetAddress.getLoopbackAddress()));
  }

  private static <T> T answering(Class<T> type, Map<String, Object> byMethod) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (self, method, arguments) -> byMethod.get(method.getName())));
  }

  /** Appends the result's records and returns its response. */
  <T> T commit(CoordinatorResult<T, CoordinatorRecord> result) {
    for (CoordinatorRecord record : result.records()) {
      log.add(record);
      if (result.replayRecords()) {
        replay(log.size() - 1);
      }
    }
    if (result.appendFuture() != null) {
      result.appendFuture().complete(null);
    }
    return result.response();
  }

  long offset() {
    return shard
        .fetchOffsets(
            new OffsetFetchRequestGroup().setGroupId(GROUP).setTopics(null), Long.MAX_VALUE)
        .topics()
        .get(0)
        .partitions()
        .get(0)
        .committedOffset();
  }

  DescribedGroup describe() {
    return shard.describeGroups(context(5), List.of(GROUP), Long.MAX_VALUE).get(0);
  }

  /**
   * Kafka picks a new leader by the hash order of random ids. This makes it pick the oldest member
   * instead.
   */
  void orderMembers(List<String> oldestFirst) throws ReflectiveOperationException {
    var group =
        (ClassicGroup)
            ((GroupMetadataManager) field(shard, "groupMetadataManager").get(shard)).group(GROUP);
    Map<String, Object> ordered = new LinkedHashMap<>();
    oldestFirst.stream().filter(group::hasMember).forEach(id -> ordered.put(id, group.member(id)));
    group.allMembers().forEach(member -> ordered.put(member.memberId(), member));
    field(group, "members").set(group, ordered);
  }

  private static Field field(Object owner, String name) throws NoSuchFieldException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }

  /** Runs each timeout up to this time, at its own time. */
  void advanceTo(long untilMs) {
    for (Timeout next = next(); next.atMs() <= untilMs; next = next()) {
      nowMs = next.atMs();
      cancel(next.key());
      commit(next.operation().generateRecords());
    }
    nowMs = untilMs;
  }

  private Timeout next() {
    return Collections.min(timeouts.values(), Comparator.comparingLong(Timeout::atMs));
  }

  @Override
  public void schedule(
      String key,
      long delay,
      TimeUnit unit,
      boolean retry,
      TimeoutOperation<CoordinatorRecord> operation) {
    cancel(key);
    timeouts.put(key, new Timeout(key, nowMs + unit.toMillis(delay), operation));
  }

  @Override
  public void schedule(
      String key,
      long delay,
      TimeUnit unit,
      boolean retry,
      long backoffMs,
      TimeoutOperation<CoordinatorRecord> operation) {
    schedule(key, delay, unit, retry, operation);
  }

  @Override
  public void scheduleIfAbsent(
      String key,
      long delay,
      TimeUnit unit,
      boolean retry,
      TimeoutOperation<CoordinatorRecord> operation) {
    if (!isScheduled(key)) {
      schedule(key, delay, unit, retry, operation);
    }
  }

  @Override
  public void cancel(String key) {
    timeouts.remove(key);
  }

  @Override
  public boolean isScheduled(String key) {
    return timeouts.containsKey(key);
  }
}
