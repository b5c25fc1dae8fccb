// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.core;

import dev.almadia.v1.ErrorReason;
import java.util.Collection;
import java.util.stream.Collectors;

/** Errors of admin requests about brokers, replicas and operations. */
public final class ClusterErrors {
  private ClusterErrors() {}

  public static BrokerError brokerNotFound(int brokerId, Collection<Integer> known) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_BROKER_NOT_FOUND,
        "There is no broker " + brokerId + "; known are " + SafeText.of(known.toString()),
        "broker_id",
        brokerId);
  }

  /** The broker is draining, so it gets no new leaderships or replicas. */
  public static BrokerError brokerDraining(int brokerId, String state) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_BROKER_DRAINING,
        "Broker " + brokerId + " is " + state + " and accepts no new replicas or leaders",
        "broker_id",
        brokerId,
        "state",
        state);
  }

  /** The broker returned with a disk that was decommissioned or given up. */
  public static BrokerError brokerDecommissioned(int brokerId) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_BROKER_DECOMMISSIONED,
        "Broker "
            + brokerId
            + " was decommissioned, or given up as lost, with the data directory that it has; stop"
            + " it; to join again, start it on its newer directory if it has one, or else on an empty one",
        "broker_id",
        brokerId);
  }

  /**
   * Its disk was put back to an older state.
   *
   * @param round that it had confirmed, and does not hold any more
   */
  public static BrokerError dataPutBack(int brokerId, long round) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_DATA_PUT_BACK,
        "The data directory of broker "
            + brokerId
            + " was restored to an older state (a backup, a snapshot): it has forgotten votes and"
            + " records that it confirmed, up to round "
            + round
            + ", and is not used",
        "broker_id",
        brokerId,
        "round",
        round);
  }

  /**
   * Brokers run an older version than the cluster uses, or is to use.
   *
   * @param needsVersion first version that will do
   */
  public static BrokerError versionTooOld(Collection<Integer> brokerIds, String needsVersion) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_VERSION_TOO_OLD,
        named(brokerIds)
            + (brokerIds.size() == 1 ? " runs" : " run")
            + " an older version: install "
            + needsVersion
            + " or later there",
        "broker_ids",
        SafeText.of(numbers(brokerIds)),
        "needs_version",
        needsVersion);
  }

  /** Such as "Broker 3" or "Brokers 1, 3". */
  public static String named(Collection<Integer> brokerIds) {
    return (brokerIds.size() == 1 ? "Broker " : "Brokers ") + SafeText.of(numbers(brokerIds));
  }

  private static String numbers(Collection<Integer> brokerIds) {
    return brokerIds.stream().map(String::valueOf).collect(Collectors.joining(", "));
  }

  /** The request would leave partitions or the metadata without a majority. */
  public static BrokerError quorumAtRisk(String message, String resource, int affected) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_QUORUM_AT_RISK,
        message,
        "resource",
        resource,
        "affected",
        affected);
  }

  public static BrokerError operationNotFound(String name) {
    String shown = SafeText.of(name);
    return BrokerError.of(
        ErrorReason.ERROR_REASON_OPERATION_NOT_FOUND,
        "There is no operation '" + shown + "', or it ended long ago",
        "operation",
        shown);
  }

  /** Another operation is running on the same resource. */
  public static BrokerError operationInProgress(String resource, String operation) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_OPERATION_IN_PROGRESS,
        operation + " is in progress on " + resource + "; wait for it or cancel it",
        "resource",
        resource,
        "operation",
        operation);
  }

  /** The placement has changed since the request was planned. */
  public static BrokerError placementChanged(String resource) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_ETAG_MISMATCH,
        "The replicas of " + resource + " have moved since this was planned; plan anew",
        "resource",
        resource);
  }

  /** The disks are no longer those that the plan of an unsafe recovery saw. */
  public static BrokerError recoveryOutdated() {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_CONFIRMATION_NEEDED,
        "A disk has come or gone since the plan was made, or replicas have moved, so no disk was"
            + " given up; review the plan again",
        "field",
        "confirm");
  }

  /** A topic has grown or was deleted since the request was planned. */
  public static BrokerError partitionsChanged() {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_ETAG_MISMATCH,
        "Partitions were added or deleted since this was planned; plan anew");
  }
}
