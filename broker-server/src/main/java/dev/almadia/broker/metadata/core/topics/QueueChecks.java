// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.NewerFields;
import dev.almadia.broker.core.QueueErrors;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.internal.v1.StoredQueue;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.v1.ChangeJobRequest;
import dev.almadia.v1.JobChange;
import dev.almadia.v1.JobState;
import dev.almadia.v1.ListJobsRequest;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.RedriveRequest;
import dev.almadia.v1.SettleAction;
import dev.almadia.v1.SettleRequest;
import dev.almadia.v1.Settlement;
import java.util.Collections;
import java.util.concurrent.TimeUnit;

/** Validates the requests of QueueService. Stateless. */
public final class QueueChecks {
  public static final int TOPICS_MAX = 100;

  /** As for consumer groups. It keeps the group's command and description within one message. */
  public static final int PARTITIONS_MAX = 20_000;

  private static final int CONFIG_BYTES_MAX = 2_560;
  private static final int RECORDS_MAX = 1_000;
  private static final int WAIT_MS_MAX = 30_000;
  private static final int LEASE_MS_MIN = 1_000;
  private static final int LEASE_MS_MAX = 3_600_000;
  private static final long DELAY_MS_MAX = TimeUnit.DAYS.toMillis(7);

  private QueueChecks() {}

  public static Decision<Ok> check(ReceiveRequest request) {
    return inRange("max_records", request.getMaxRecords(), 0, RECORDS_MAX)
        .then(ok -> inRange("max_bytes", request.getMaxBytes(), 0, Long.MAX_VALUE))
        .then(ok -> inRange("max_wait_ms", request.getMaxWaitMs(), 0, WAIT_MS_MAX));
  }

  public static Decision<Ok> check(SettleRequest request) {
    Decision<Ok> verdict = inRange("settlements", request.getSettlementsCount(), 1, RECORDS_MAX);
    for (int i = 0; i < request.getSettlementsCount() && !verdict.isRefused(); i++) {
      verdict = check(request.getSettlements(i), !request.getTransaction().isEmpty());
    }
    return verdict;
  }

  private static Decision<Ok> check(Settlement settlement, boolean hasTransaction) {
    SettleAction action = settlement.getAction();
    if (action == SettleAction.SETTLE_ACTION_UNSPECIFIED || action == SettleAction.UNRECOGNIZED) {
      return invalid(
          "action",
          settlement.getActionValue(),
          "must be ACCEPT, RELEASE, REJECT, RENEW, RETURN or POSTPONE");
    }
    if (hasTransaction && action != SettleAction.SETTLE_ACTION_ACCEPT) {
      return invalid(
          "action",
          action,
          "must be ACCEPT in a transaction; send the others in a call without it");
    }
    boolean postpones = action == SettleAction.SETTLE_ACTION_POSTPONE;
    if (postpones && !settlement.hasDelayMs()) {
      return invalid("delay_ms", "", "must be set for POSTPONE");
    }
    return settlement.hasDelayMs() && action != SettleAction.SETTLE_ACTION_RELEASE && !postpones
        ? invalid("delay_ms", settlement.getDelayMs(), "is only for RELEASE and POSTPONE")
        : inRange("delay_ms", settlement.getDelayMs(), 0, DELAY_MS_MAX);
  }

  public static Decision<Ok> check(RedriveRequest request) {
    return inRange("offsets", request.getOffsetsCount(), 1, RECORDS_MAX)
        .then(
            ok -> inRange("offsets", Collections.min(request.getOffsetsList()), 0, Long.MAX_VALUE));
  }

  public static Decision<Ok> check(ListJobsRequest request) {
    return request.getState() == JobState.UNRECOGNIZED
        ? invalid("state", request.getStateValue(), "is not known to this version")
        : inRange("page_size", request.getPageSize(), 0, Long.MAX_VALUE);
  }

  public static Decision<Ok> check(ChangeJobRequest request) {
    if (!request.hasPartition() || !request.hasOffset()) {
      return invalid("partition, offset", "", "must both be set, also if they are 0");
    }
    return request.getChange() == JobChange.JOB_CHANGE_RELEASE
            || request.getChange() == JobChange.JOB_CHANGE_REJECT
        ? inRange("offset", request.getOffset(), 0, Long.MAX_VALUE)
        : invalid(
            "change", request.getChangeValue(), "must be JOB_CHANGE_RELEASE or JOB_CHANGE_REJECT");
  }

  /** Checks a group as it would be stored. */
  public static Decision<Ok> check(StoredQueueGroup group) {
    QueueConfig config = QueueImage.withDefaults(group.getConfig());
    if (NewerFields.hasAny(config)) {
      return invalid("config", "unknown settings", "this version does not have them");
    }
    if (QueueImage.queueOf(group, config.getDeadLetterTopic()) != null) {
      return invalid(
          "dead_letter_topic",
          config.getDeadLetterTopic(),
          "must not be a topic of the group, or dead records would circle for ever; create a topic for them");
    }
    int partitions = group.getQueuesList().stream().mapToInt(StoredQueue::getStartsCount).sum();
    return inRange("lease_ms", config.getLeaseMs(), LEASE_MS_MIN, LEASE_MS_MAX)
        .then(ok -> inRange("bytes of config", config.getSerializedSize(), 0, CONFIG_BYTES_MAX))
        .then(ok -> inRange("max_deliveries", config.getMaxDeliveries(), 0, Long.MAX_VALUE))
        .then(ok -> inRange("backoff_min_ms", group.getConfig().getBackoffMinMs(), 0, DELAY_MS_MAX))
        .then(ok ->
            inRange(
                "backoff_max_ms",
                config.getBackoffMaxMs(),
                Math.max(0, config.getBackoffMinMs()),
                DELAY_MS_MAX))
        .then(ok -> inRange("max_open", config.getMaxOpen(), 1, QueueImage.OPEN_MAX))
        .then(ok -> checkTopics(group.getGroup(), group.getQueuesCount()))
        .then(ok ->
            QueueErrors.checkLimit(
                group.getGroup(), "partitions", partitions, PARTITIONS_MAX, "use several groups"));
  }

  public static Decision<Ok> checkTopics(String group, int count) {
    return QueueErrors.checkLimit(group, "topics", count, TOPICS_MAX, "use several groups");
  }

  private static Decision<Ok> inRange(String field, long value, long min, long max) {
    return value >= min && value <= max
        ? Decision.ok()
        : invalid(
            field,
            value,
            max == Long.MAX_VALUE ? "must not be negative" : "must be from " + min + " to " + max);
  }

  public static Decision<Ok> invalid(String field, Object value, String rule) {
    return Decision.refuse(Errors.invalid(field, String.valueOf(value), rule));
  }
}
