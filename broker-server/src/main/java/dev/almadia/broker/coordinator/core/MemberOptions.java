// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.partition.core.record.RecordFilter;
import dev.almadia.internal.v1.JoinGroup;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.DeliveryMode;
import dev.almadia.v1.OnDataLoss;
import dev.almadia.v1.Position;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** On which terms a consumer joins its group: checks of a ConsumeOpen, and its defaults. */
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

  private MemberOptions() {}

  /** The same with all defaults filled in and its topics sorted, or why it is refused. */
  public static Decision<ConsumeOpen> of(ConsumeOpen open) {
    BrokerError refusal = refusalOf(open);
    if (refusal != null) {
      return Decision.refuse(refusal);
    }
    return Decision.accept(
        open.toBuilder()
            .clearTopics()
            .addAllTopics(new TreeSet<>(open.getTopicsList()))
            .setDelivery(
                open.getDelivery() == DeliveryMode.DELIVERY_MODE_UNSPECIFIED
                    ? DeliveryMode.DELIVERY_MODE_AT_LEAST_ONCE
                    : open.getDelivery())
            .setResumeWindowMs(
                open.hasResumeWindowMs() ? open.getResumeWindowMs() : WINDOW_MS_DEFAULT)
            .setRevokeTimeoutMs(orDefault(open.getRevokeTimeoutMs(), REVOKE_MS_DEFAULT))
            .setProgressIntervalMs(orDefault(open.getProgressIntervalMs(), PROGRESS_MS_DEFAULT))
            .build());
  }

  /** What the group keeps of a member with these terms. */
  public static JoinGroup.Builder join(ConsumeOpen terms) {
    return JoinGroup.newBuilder()
        .setMemberId(terms.getMemberId())
        .setMemberName(terms.getMemberName())
        .addAllTopics(terms.getTopicsList())
        .setTopicGlob(terms.getTopicGlob())
        .setZone(terms.getZone())
        .setResumeWindowMs(terms.getResumeWindowMs())
        .setRevokeTimeoutMs(terms.getRevokeTimeoutMs())
        .setDelivery(terms.getDelivery());
  }

  private static int orDefault(int value, int usual) {
    return value == 0 ? usual : value;
  }

  private static @Nullable BrokerError refusalOf(ConsumeOpen open) {
    BrokerError badGroup = TopicNames.refusalOf("open.group", open.getGroup());
    return badGroup != null
        ? badGroup
        : firstOf(
            badText("open.member_id", open.getMemberId()),
            badText("open.member_name", open.getMemberName()),
            badText("open.zone", open.getZone()),
            badTopics(open),
            badPosition(open.getInitialPosition()),
            badChoice(open),
            RecordFilter.refusalOf(open.getFilter()),
            badNumber("open.resume_window_ms", open.getResumeWindowMs(), HOUR_MS),
            badNumber("open.revoke_timeout_ms", open.getRevokeTimeoutMs(), HOUR_MS),
            badNumber("open.stall_limit_ms", open.getStallLimitMs(), Long.MAX_VALUE),
            badNumber("open.progress_interval_ms", open.getProgressIntervalMs(), PROGRESS_MS_MAX));
  }

  private static @Nullable BrokerError firstOf(@Nullable BrokerError... errors) {
    for (BrokerError error : errors) {
      if (error != null) {
        return error;
      }
    }
    return null;
  }

  private static @Nullable BrokerError badText(String field, String text) {
    boolean isPrintable = text.chars().noneMatch(Character::isISOControl);
    return text.length() <= CHARS_MAX && isPrintable
        ? null
        : Errors.invalid(
            field,
            text,
            "must have at most " + CHARS_MAX + " characters, none of them for control");
  }

  private static @Nullable BrokerError badTopics(ConsumeOpen open) {
    List<String> topics = open.getTopicsList();
    String glob = open.getTopicGlob();
    if (topics.isEmpty() == glob.isEmpty()) {
      return Errors.invalid(
          "open.topics",
          topics.size() + " topics, topic_glob '" + glob + "'",
          "needs topics or topic_glob, one of the two");
    }
    if (topics.size() > TOPICS_MAX) {
      return Errors.invalid(
          "open.topics", topics.size() + " topics", "must be at most " + TOPICS_MAX);
    }
    for (String topic : topics) {
      BrokerError badName = TopicNames.refusalOf("open.topics", topic);
      if (badName != null) {
        return badName;
      }
    }
    return glob.isEmpty() || TopicNames.isValid(glob.replace('*', 'x').replace('?', 'x'))
        ? null
        : Errors.invalid(
            "open.topic_glob", glob, "must be a topic's name with * and ? for some of it");
  }

  private static @Nullable BrokerError badPosition(Position position) {
    return switch (position.getAtCase()) {
      case OFFSET ->
          Errors.invalid(
              "open.initial_position.offset",
              String.valueOf(position.getOffset()),
              "must not be an offset, because partitions differ; commit offsets instead");
      case TAIL_RECORDS ->
          badNumber(
              "open.initial_position.tail_records", position.getTailRecords(), Long.MAX_VALUE);
      case EARLIEST, LATEST, TIMESTAMP_MS, AT_NOT_SET -> null;
    };
  }

  private static @Nullable BrokerError badChoice(ConsumeOpen open) {
    if (open.getDelivery() == DeliveryMode.UNRECOGNIZED) {
      return Errors.invalid(
          "open.delivery",
          String.valueOf(open.getDeliveryValue()),
          "must be DELIVERY_MODE_AT_MOST_ONCE or DELIVERY_MODE_AT_LEAST_ONCE");
    }
    return open.getOnDataLoss() == OnDataLoss.UNRECOGNIZED
        ? Errors.invalid(
            "open.on_data_loss",
            String.valueOf(open.getOnDataLossValue()),
            "must be ON_DATA_LOSS_FAIL or ON_DATA_LOSS_SKIP")
        : null;
  }

  private static @Nullable BrokerError badNumber(String field, long value, long max) {
    return value >= 0 && value <= max
        ? null
        : Errors.invalid(
            field,
            String.valueOf(value),
            max == Long.MAX_VALUE ? "must not be negative" : "must be from 0 to " + max);
  }
}
