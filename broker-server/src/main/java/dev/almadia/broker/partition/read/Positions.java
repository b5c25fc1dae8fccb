// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Position;

/** Checks positions and resolves them to offsets in a local replica. Any thread. */
public final class Positions {
  private Positions() {}

  /** Checks a position in a request; the error names the field. */
  public static Decision<Ok> check(String field, Position position) {
    return switch (position.getAtCase()) {
      case OFFSET -> ReadChecks.notNegative(field + ".offset", position.getOffset());
      case TAIL_RECORDS ->
          ReadChecks.notNegative(field + ".tail_records", position.getTailRecords());
      case EARLIEST, LATEST, TIMESTAMP_MS, AT_NOT_SET -> Decision.ok();
    };
  }

  /** Whether the store has to be asked. */
  static boolean needsStore(Position position) {
    return position.hasTimestampMs();
  }

  /** The offset; blocks if it {@link #needsStore}. */
  static long resolve(Position position, GroupView view, LogReader reader) {
    return switch (position.getAtCase()) {
      case OFFSET -> position.getOffset();
      case LATEST -> view.highWatermark();
      case TAIL_RECORDS ->
          Math.max(view.logStartOffset(), view.highWatermark() - position.getTailRecords());
      case TIMESTAMP_MS -> reader.offsetOfTime(view, position.getTimestampMs());
      case EARLIEST, AT_NOT_SET -> view.logStartOffset();
    };
  }

  /**
   * Checks that an offset is between the log start and the high watermark. The error's metadata
   * give the number of lost records, so that a reader can decide to skip them.
   */
  static Decision<Ok> checkRange(String topic, int partition, long offset, GroupView view) {
    long start = view.logStartOffset();
    long end = view.highWatermark();
    return offset >= start && offset <= end
        ? Decision.ok()
        : Decision.refuse(Errors.offsetOutOfRange(topic, partition, offset, start, end));
  }

  /** The client's error for a failed read of the store. */
  public static BrokerError storeFailure(
      StoreException e, String topic, int partition, int brokerId) {
    return switch (e.reason()) {
      case CORRUPT ->
          BrokerError.of(
              ErrorReason.ERROR_REASON_DATA_CORRUPTION,
              "Partition "
                  + partition
                  + " of topic '"
                  + topic
                  + "' is damaged on broker "
                  + brokerId
                  + " and is not served there",
              "topic",
              topic,
              "partition",
              partition,
              "broker_id",
              brokerId);
      // A replica that only a newer version can read stops, and another one leads.
      case NOT_FOUND, NEWER_VERSION -> Errors.noLeader(topic, partition);
      // Other readers free their files soon. A device error that lasts gives up the replica.
      case EXHAUSTED, IO ->
          BrokerError.of(
                  ErrorReason.ERROR_REASON_READ_TIMEOUT,
                  "Broker "
                      + brokerId
                      + (e.reason() == StoreException.Reason.IO
                          ? " cannot read its disk at present"
                          : " has reached its limit of open files"),
                  "broker_id",
                  brokerId,
                  "topic",
                  topic,
                  "partition",
                  partition)
              .retryAfter(Errors.RETRY_AFTER_MS);
      case WRONG_DIRECTORY, LOCKED ->
          BrokerError.of(
              ErrorReason.ERROR_REASON_INTERNAL,
              "Broker " + brokerId + " cannot read its disk",
              "broker_id",
              brokerId,
              "topic",
              topic,
              "partition",
              partition);
    };
  }
}
