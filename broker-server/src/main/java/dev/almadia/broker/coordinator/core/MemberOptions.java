// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.partition.core.record.RecordFilter;
import dev.almadia.internal.v1.JoinGroup;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.DeliveryMode;
import dev.almadia.v1.OnDataLoss;
import dev.almadia.v1.Position;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Validates a ConsumeOpen and fills in its defaults. */
public final class MemberOptions {
  /** Most topics that a member may name; a pattern has no such limit. */
  public static final int TOPICS_MAX = 1_000;

  /** Longest name or id of a member, pattern or zone, in characters. */
  public static final int CHARS_MAX = 200;

  private static final int WINDOW_MS_DEFAULT = 3_000;
  private static final int REVOKE_MS_DEFAULT = 30_000;
  private static final int PROGRESS_MS_DEFAULT = 5_000;
  private static final int HOUR_MS = 3_600_000;
  private static final int PROGRESS_MS_MAX = 60_000;
  private static final int SESSION_MS_MIN = 1_000;

  private MemberOptions() {}

  /** Checks the request, fills in all defaults and sorts its topics. */
  public static Decision<ConsumeOpen> of(ConsumeOpen open) {
    return check(open).map(ok -> withDefaults(open));
  }

  private static ConsumeOpen withDefaults(ConsumeOpen open) {
    return open.toBuilder()
        .clearTopics()
        .addAllTopics(new TreeSet<>(open.getTopicsList()))
        .setDelivery(
            open.getDelivery() == DeliveryMode.DELIVERY_MODE_UNSPECIFIED
                ? DeliveryMode.DELIVERY_MODE_AT_LEAST_ONCE
                : open.getDelivery())
        .setResumeWindowMs(open.hasResumeWindowMs() ? open.getResumeWindowMs() : WINDOW_MS_DEFAULT)
        .setRevokeTimeoutMs(orDefault(open.getRevokeTimeoutMs(), REVOKE_MS_DEFAULT))
        .setProgressIntervalMs(orDefault(open.getProgressIntervalMs(), PROGRESS_MS_DEFAULT))
        .build();
  }

  /** The options that the group stores for the member. */
  public static JoinGroup.Builder join(ConsumeOpen options) {
    return JoinGroup.newBuilder()
        .setMemberId(options.getMemberId())
        .setMemberName(options.getMemberName())
        .addAllTopics(options.getTopicsList())
        .setTopicGlob(options.getTopicGlob())
        .setZone(options.getZone())
        .setResumeWindowMs(options.getResumeWindowMs())
        .setRevokeTimeoutMs(options.getRevokeTimeoutMs())
        .setDelivery(options.getDelivery());
  }

  private static int orDefault(int value, int usual) {
    return value == 0 ? usual : value;
  }

  private static Decision<Ok> check(ConsumeOpen open) {
    Decision<Ok> name = GroupNames.check("open.group", open.getGroup());
    if (name.isRefused()) {
      return name;
    }
    return Stream.of(
            checkText("open.member_id", open.getMemberId()),
            checkText("open.member_name", open.getMemberName()),
            checkText("open.zone", open.getZone()),
            checkTopics(open),
            checkPosition(open.getInitialPosition()),
            checkEnums(open),
            RecordFilter.check(open.getFilter()),
            checkRange("open.resume_window_ms", open.getResumeWindowMs(), HOUR_MS),
            checkRange("open.revoke_timeout_ms", open.getRevokeTimeoutMs(), HOUR_MS),
            checkSessionTimeout(open.getSessionTimeoutMs()),
            checkRange(
                "open.partition_credit_bytes", open.getPartitionCreditBytes(), Long.MAX_VALUE),
            checkRange("open.stall_limit_ms", open.getStallLimitMs(), Long.MAX_VALUE),
            checkRange("open.progress_interval_ms", open.getProgressIntervalMs(), PROGRESS_MS_MAX))
        .filter(Decision::isRefused)
        .findFirst()
        .orElse(Decision.ok());
  }

  private static Decision<Ok> checkSessionTimeout(int timeoutMs) {
    return timeoutMs == 0 || (timeoutMs >= SESSION_MS_MIN && timeoutMs <= HOUR_MS)
        ? Decision.ok()
        : Decision.refuse(
            Errors.invalid(
                "open.session_timeout_ms",
                String.valueOf(timeoutMs),
                "must be 0, or from " + SESSION_MS_MIN + " to " + HOUR_MS));
  }

  private static Decision<Ok> checkText(String field, String text) {
    boolean isPrintable = text.chars().noneMatch(Character::isISOControl);
    return text.length() <= CHARS_MAX && isPrintable
        ? Decision.ok()
        : Decision.refuse(
            Errors.invalid(
                field,
                text,
                "must have at most " + CHARS_MAX + " characters and no control characters"));
  }

  private static Decision<Ok> checkTopics(ConsumeOpen open) {
    List<String> topics = open.getTopicsList();
    String glob = open.getTopicGlob();
    if (topics.isEmpty() == glob.isEmpty()) {
      return Decision.refuse(
          Errors.invalid(
              "open.topics",
              topics.size() + " topics, topic_glob '" + glob + "'",
              "needs exactly one of topics and topic_glob"));
    }
    if (topics.size() > TOPICS_MAX) {
      return Decision.refuse(
          Errors.invalid(
              "open.topics", topics.size() + " topics", "must be at most " + TOPICS_MAX));
    }
    for (String topic : topics) {
      Decision<Ok> name = TopicNames.check("open.topics", topic);
      if (name.isRefused()) {
        return name;
      }
    }
    return glob.isEmpty() || TopicNames.isValid(glob.replace('*', 'x').replace('?', 'x'))
        ? Decision.ok()
        : Decision.refuse(
            Errors.invalid(
                "open.topic_glob", glob, "must be a topic name, with * and ? as wildcards"));
  }

  private static Decision<Ok> checkPosition(Position position) {
    return switch (position.getAtCase()) {
      case OFFSET ->
          Decision.refuse(
              Errors.invalid(
                  "open.initial_position.offset",
                  String.valueOf(position.getOffset()),
                  "must not be an offset, because partitions differ; commit offsets instead"));
      case TAIL_RECORDS ->
          checkRange(
              "open.initial_position.tail_records", position.getTailRecords(), Long.MAX_VALUE);
      case EARLIEST, LATEST, TIMESTAMP_MS, AT_NOT_SET -> Decision.ok();
    };
  }

  private static Decision<Ok> checkEnums(ConsumeOpen open) {
    if (open.getDelivery() == DeliveryMode.UNRECOGNIZED) {
      return Decision.refuse(
          Errors.invalid(
              "open.delivery",
              String.valueOf(open.getDeliveryValue()),
              "must be DELIVERY_MODE_AT_MOST_ONCE, _AT_LEAST_ONCE or _EXACTLY_ONCE"));
    }
    return open.getOnDataLoss() == OnDataLoss.UNRECOGNIZED
        ? Decision.refuse(
            Errors.invalid(
                "open.on_data_loss",
                String.valueOf(open.getOnDataLossValue()),
                "must be ON_DATA_LOSS_FAIL or ON_DATA_LOSS_SKIP"))
        : Decision.ok();
  }

  private static Decision<Ok> checkRange(String field, long value, long max) {
    return value >= 0 && value <= max
        ? Decision.ok()
        : Decision.refuse(
            Errors.invalid(
                field,
                String.valueOf(value),
                max == Long.MAX_VALUE ? "must not be negative" : "must be from 0 to " + max));
  }
}
