// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.partition.core.record.RecordFilter;
import dev.almadia.v1.FetchPartitionsRequest;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.OnDataLoss;
import dev.almadia.v1.SubscribeRequest;

/** Validates Fetch and Subscribe requests, as far as that needs no metadata. Any thread. */
final class ReadChecks {
  private static final int WAIT_MS_MAX = 30_000;
  private static final int PARTITIONS_MAX = 1_000;
  private static final int PROGRESS_MS_MAX = 60_000;
  private static final int STALENESS_MS_MIN = 100;
  private static final int STALENESS_MS_MAX = 86_400_000;

  private ReadChecks() {}

  static Decision<Ok> check(FetchRequest request) {
    return notNegative("max_records", request.getMaxRecords())
        .then(ok -> notNegative("max_bytes", request.getMaxBytes()))
        .then(ok -> inRange("max_wait_ms", request.getMaxWaitMs(), 0, WAIT_MS_MAX))
        .then(ok -> notNegative("end_offset", request.getEndOffset()))
        .then(ok -> notNegative("min_offset", request.getMinOffset()))
        .then(ok -> checkStaleness(request))
        .then(ok -> RecordFilter.check(request.getFilter()))
        .then(ok -> Positions.check("position", request.getPosition()));
  }

  /** Each partition is checked when it is read, and fails alone. */
  static Decision<Ok> check(FetchPartitionsRequest request) {
    return inRange("partitions", request.getPartitionsCount(), 1, PARTITIONS_MAX)
        .then(ok -> notNegative("max_bytes", request.getMaxBytes()))
        .then(ok -> inRange("max_wait_ms", request.getMaxWaitMs(), 0, WAIT_MS_MAX));
  }

  /** Checks the fields that Subscribe does not share with Fetch. */
  static Decision<Ok> check(SubscribeRequest request) {
    return inRange("progress_interval_ms", request.getProgressIntervalMs(), 0, PROGRESS_MS_MAX)
        .then(ok ->
            request.getOnDataLoss() == OnDataLoss.UNRECOGNIZED
                ? invalid("on_data_loss", request.getOnDataLossValue(), "must be FAIL or SKIP")
                : Decision.ok())
        .then(ok -> checkOffsets(request))
        .then(ok -> Positions.check("start", request.getStart()))
        .then(ok -> Positions.check("stop", request.getStop()));
  }

  private static Decision<Ok> checkStaleness(FetchRequest request) {
    int stalenessMs = request.getMaxStalenessMs();
    return switch (request.getConsistency()) {
      case READ_CONSISTENCY_BOUNDED_STALENESS ->
          inRange("max_staleness_ms", stalenessMs, STALENESS_MS_MIN, STALENESS_MS_MAX);
      case READ_CONSISTENCY_UNSPECIFIED, READ_CONSISTENCY_LEADER ->
          stalenessMs == 0
              ? Decision.ok()
              : invalid(
                  "max_staleness_ms", stalenessMs, "requires READ_CONSISTENCY_BOUNDED_STALENESS");
      case UNRECOGNIZED ->
          invalid(
              "consistency", request.getConsistencyValue(), "must be LEADER or BOUNDED_STALENESS");
    };
  }

  private static Decision<Ok> checkOffsets(SubscribeRequest request) {
    int starts = request.getStartOffsetsCount();
    int stops = request.getStopOffsetsCount();
    if (starts == 0 && stops == 0) {
      return Decision.ok();
    }
    if (starts != request.getPartitionsCount() || request.hasStart()) {
      return invalid(
          "start_offsets",
          starts + " offsets",
          "must be one per listed partition, with start unset");
    }
    if ((stops != 0 && stops != starts) || request.hasStop()) {
      return invalid(
          "stop_offsets", stops + " offsets", "must be one per listed partition, with stop unset");
    }
    for (long offset : request.getStartOffsetsList()) {
      if (offset < 0) {
        return invalid("start_offsets", offset, "must not be negative");
      }
    }
    for (long offset : request.getStopOffsetsList()) {
      if (offset < -1) {
        return invalid("stop_offsets", offset, "must not be below -1");
      }
    }
    return Decision.ok();
  }

  static Decision<Ok> notNegative(String field, long value) {
    return value >= 0 ? Decision.ok() : invalid(field, value, "must not be negative");
  }

  private static Decision<Ok> inRange(String field, int value, int min, int max) {
    return value >= min && value <= max
        ? Decision.ok()
        : invalid(field, value, "must be from " + min + " to " + max);
  }

  static Decision<Ok> invalid(String field, Object value, String rule) {
    return Decision.refuse(Errors.invalid(field, String.valueOf(value), rule));
  }
}
