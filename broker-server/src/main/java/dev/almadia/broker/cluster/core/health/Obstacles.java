// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.health;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.metadata.core.features.FeatureLevels;
import dev.almadia.internal.v1.Obstacle;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Finding;
import dev.almadia.v1.Severity;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Says why a broker does not serve, and what the way out is. Each text is true on any broker. Pure.
 */
public final class Obstacles {
  /** The key under which a refusal brings its own way out. */
  public static final String HINT = "hint";

  /** The way out of a state that ends by itself. */
  public static final String WAIT = "wait";

  /** The code of a broker that refuses clients because of its permissions. It has its metadata. */
  public static final String ACCESS_OUTDATED = "ACCESS_OUTDATED";

  private static final String STARTING = "BROKER_STARTING";
  private static final String DISK_MISSING = "DISK_MISSING";

  private Obstacles() {}

  /**
   * What a broker knows of the metadata group, while it has not replayed it.
   *
   * @param problem why its replica is out of service; null if it works
   * @param problemHint the way out of that problem
   * @param isFormerDisk whether another disk has replaced the one that it runs on
   * @param isAlone whether it is the only voter, and so elects itself
   * @param hasLeader whether its replica hears a leader
   * @param leaderOfOthers the leader that other brokers name; 0 for none
   * @param silentVoters voters to which it has no link
   * @param address its internal address
   */
  public record Metadata(
      @Nullable String problem,
      String problemHint,
      boolean isFormerDisk,
      boolean isAlone,
      boolean hasLeader,
      int leaderOfOthers,
      List<Integer> silentVoters,
      String address) {}

  /** The cluster refuses the broker, or cannot be found. */
  public static Obstacle ofRefusal(int brokerId, BrokerError refusal) {
    String why = "is not in the cluster: " + refusal.message();
    String hint = refusal.metadata().get(HINT);
    return switch (refusal.reason()) {
      case ERROR_REASON_DATA_PUT_BACK ->
          of(
              "DATA_PUT_BACK",
              brokerId,
              "is not used, because its data directory was restored to an older state",
              hint != null
                  ? hint
                  : "start the other brokers; if they hold all its data, it is rebuilt from them; otherwise its log says what to do");
      case ERROR_REASON_QUORUM_AT_RISK ->
          of(DISK_MISSING, brokerId, why, hint != null ? hint : missingDiskHint(brokerId));
      default ->
          of(STARTING, brokerId, why, hint != null ? hint : hintOf(brokerId, refusal.reason()));
    };
  }

  private static String hintOf(int brokerId, ErrorReason reason) {
    String broker = "broker " + brokerId;
    return switch (reason) {
      case ERROR_REASON_BROKER_DECOMMISSIONED ->
          "stop " + broker + ", or start it on an empty data directory";
      case ERROR_REASON_BROKER_ID_IN_USE ->
          "stop one of the two, or give the new one another broker-id";
      case ERROR_REASON_VERSION_TOO_OLD -> "upgrade " + broker;
      case ERROR_REASON_WRONG_CLUSTER ->
          "start "
              + broker
              + " on its own data directory, and with the addresses of its own cluster";
      case ERROR_REASON_INVALID_ARGUMENT ->
          "correct the settings of " + broker + ", and start it again";
      default ->
          "start the other brokers, and make sure that they reach each other's internal ports";
    };
  }

  /** The way out when Raft groups need a disk on which the broker does not run. */
  public static String missingDiskHint(int brokerId) {
    return "if broker "
        + brokerId
        + " has the wrong data directory, or its volume is not mounted, start it on the right one;"
        + " if that disk is lost for good: "
        + recover(List.of(brokerId));
  }

  /** The way out when the metadata has no leader. The list is empty if the voters are not known. */
  public static String noLeaderHint(List<Integer> silentVoters) {
    return silentVoters.isEmpty()
        ? "start a majority of the brokers, each on the data directory that it last had; if their disks are lost for good: almadia partitions unsafe-recover --help"
        : "start "
            + lowerCaseNames(silentVoters)
            + " with the right data directory, and check the network;"
            + " if those disks are lost for good: "
            + recover(silentVoters);
  }

  /** The command that plans the loss of these brokers' disks. */
  public static String recover(List<Integer> brokerIds) {
    return "almadia partitions unsafe-recover --lost "
        + brokerIds.stream().map(String::valueOf).collect(Collectors.joining(","))
        + " --dry-run";
  }

  /** The broker is admitted, but does not have the cluster's metadata. */
  public static Obstacle ofMetadata(int brokerId, Metadata metadata) {
    if (metadata.problem() != null) {
      return of(
          STARTING,
          brokerId,
          "has a damaged replica of the metadata: " + metadata.problem(),
          metadata.problemHint());
    }
    if (metadata.hasLeader()) {
      return of(STARTING, brokerId, "has just started and does not know the cluster yet", WAIT);
    }
    if (metadata.isFormerDisk()) {
      return of(
          STARTING,
          brokerId,
          "is back on a disk that was replaced, and only a metadata leader can take that disk back",
          metadata.leaderOfOthers() != 0 ? WAIT : noLeaderHint(List.of()));
    }
    if (metadata.leaderOfOthers() != 0) {
      return of(
          STARTING,
          brokerId,
          "has not heard from the metadata leader, broker "
              + metadata.leaderOfOthers()
              + ", since it started",
          "if this lasts, make sure that the other brokers can connect to it at "
              + metadata.address()
              + " (internal-advertise)");
    }
    return of(
        STARTING,
        brokerId,
        "has found no metadata leader since it started",
        metadata.isAlone() ? WAIT : noLeaderHint(metadata.silentVoters()));
  }

  /** The broker's metadata needs a newer version. */
  public static Obstacle ofNewerMetadata(int brokerId, String why) {
    return of(
        STARTING,
        brokerId,
        "cannot serve clients: " + why,
        "install that version on broker " + brokerId);
  }

  /** The broker refuses these peers, because they are older than the previous release. */
  public static Obstacle ofOldPeers(int brokerId, List<Integer> peers) {
    return of(
        STARTING,
        brokerId,
        "cannot work with "
            + lowerCaseNames(peers)
            + ", whose version is older than "
            + FeatureLevels.firstVersionOf(FeatureLevels.OLDEST),
        "an upgrade from that version does not roll: stop all brokers, copy their data directories,"
            + " and start all with the new version; or start broker "
            + brokerId
            + " with its old version again");
  }

  /** The cluster is below the floor, until these brokers have registered with a newer version. */
  public static Obstacle ofOldCluster(int brokerId, List<Integer> missing) {
    if (missing.isEmpty()) {
      return of(STARTING, brokerId, "waits for the cluster to raise its feature level", WAIT);
    }
    return of(
        STARTING,
        brokerId,
        "has the data of an old release, and waits for " + lowerCaseNames(missing),
        "start every broker with the new version; if one is gone for good,"
            + " start a broker with its id on an empty data directory");
  }

  /** The obstacle and its way out, in one line. */
  public static String withHint(Obstacle obstacle) {
    return obstacle.getMessage()
        + (obstacle.getHint().equals(WAIT) ? "" : "; " + obstacle.getHint());
  }

  private static String lowerCaseNames(List<Integer> brokerIds) {
    return ClusterErrors.named(brokerIds).toLowerCase(Locale.ROOT);
  }

  /** The broker has heard of a change of access, and has not received it in time. */
  public static Obstacle ofMissedAccess(int brokerId) {
    return of(
        ACCESS_OUTDATED,
        brokerId,
        "refuses clients, because it lacks a change of permissions that other brokers have",
        "make sure that the metadata has a leader, and that this leader and broker "
            + brokerId
            + " reach each other's internal ports");
  }

  /** The broker hears none of the others, which may have changed access. */
  public static Obstacle ofIsolation(int brokerId, List<Integer> others) {
    return of(
        ACCESS_OUTDATED,
        brokerId,
        "refuses clients, because it has heard no other broker for a minute, and permissions may have changed",
        noLeaderHint(others));
  }

  /** A partition has no leader, and a replica of it is on a former disk. */
  public static Obstacle ofFormerDisk(int brokerId, String partition) {
    return of(
        DISK_MISSING,
        brokerId,
        "has a replica of " + partition + ", which has no leader, on a disk that it ran on before",
        missingDiskHint(brokerId));
  }

  /** The obstacle as a finding of the cluster's health. */
  public static Finding finding(int brokerId, Obstacle obstacle) {
    return Finding.newBuilder()
        .setCode(obstacle.getCode())
        .setSeverity(Severity.SEVERITY_CRITICAL)
        .setResource("brokers/" + brokerId)
        .setMessage(obstacle.getMessage())
        .setHint(obstacle.getHint())
        .build();
  }

  private static Obstacle of(String code, int brokerId, String what, String hint) {
    return Obstacle.newBuilder()
        .setCode(code)
        .setMessage("broker " + brokerId + " " + what)
        .setHint(hint)
        .build();
  }
}
