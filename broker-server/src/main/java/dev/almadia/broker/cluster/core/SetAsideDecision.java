// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.broker.cluster.core.health.RepairHints;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.internal.v1.AskClusterResponse;
import dev.almadia.internal.v1.Obstacle;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a broker whose store does not open may set its data aside and start empty. That
 * needs the metadata leader's word that every Raft group has a majority and a readable copy
 * elsewhere, given several times in a row. Pure; one thread.
 */
public final class SetAsideDecision {
  /** A disk that has left so many folders is not trusted with another copy. */
  static final int FOLDERS_MAX = 3;

  private final int brokerId;
  private final String clusterId;
  private final String repair;
  private final int turnsMin;
  private final SortedMap<Integer, String> addresses = new TreeMap<>();
  private int spareTurns;
  private boolean isBeingRead;
  private String forbidden = "";
  private String advice;

  /**
   * Begins without an answer.
   *
   * @param clusterId that the directory belongs to; empty if none
   * @param directory its path, for the advice
   * @param turnsMin turns within which a leader steps down if it has no quorum without this broker
   */
  public SetAsideDecision(int brokerId, String clusterId, String directory, int turnsMin) {
    this.brokerId = brokerId;
    this.clusterId = clusterId;
    this.repair = RepairHints.repair(directory);
    this.turnsMin = turnsMin;
    this.advice = "wait while it asks whether the other brokers have all its data";
  }

  /**
   * Why the directory itself forbids it, with the way out; empty if it does not.
   *
   * @param folders what was set aside before
   * @param holdsObjectStore whether the object store lies in the directory
   */
  public String checkDirectory(long bytes, long freeBytes, int folders, boolean holdsObjectStore) {
    String first = "; to keep what is intact and copy the rest: " + repair;
    if (holdsObjectStore) {
      forbidden = "the object store lies in this directory, so it is not set aside" + first;
    } else if (folders >= FOLDERS_MAX) {
      forbidden =
          "it has "
              + folders
              + " set-aside folders already"
              + first
              + "; or replace the disk, or delete those folders and start again";
    } else if (freeBytes < bytes) {
      forbidden =
          "it is not set aside, because a disk that is more than half full has no room for a second copy"
              + first
              + "; or move the directory away, and start the broker with an empty one";
    } else {
      forbidden = "";
    }
    return forbidden;
  }

  /** Takes the answers to one round of questions. */
  public void hear(Collection<AskClusterResponse> all) {
    List<AskClusterResponse> answers =
        all.stream()
            .filter(answer -> clusterId.isEmpty() || clusterId.equals(answer.getClusterId()))
            .toList();
    answers.stream()
        .flatMap(answer -> answer.getBrokersList().stream())
        .filter(broker -> broker.getBrokerId() != brokerId)
        .forEach(broker -> addresses.put(broker.getBrokerId(), broker.getInternalEndpoint()));
    String neededFor = BootstrapRules.neededFor(answers);
    boolean isGivenUp = answers.stream().anyMatch(AskClusterResponse::getDecommissioned);
    spareTurns = "".equals(neededFor) && !isGivenUp ? spareTurns + 1 : 0;
    isBeingRead = DiskNeed.BEING_READ.equals(neededFor) && !isGivenUp;
    if (isGivenUp) {
      advice = "the cluster has given this disk up: stop the broker, or give it an empty directory";
    } else if (isBeingRead) {
      advice =
          forbidden.isEmpty()
              ? "wait while the other brokers read their copies of its data"
              : forbidden;
    } else if (spareTurns == 0) {
      advice = adviceFor(neededFor, answers);
    } else {
      advice = "wait: the other brokers have all its data, so it starts empty and copies them";
    }
  }

  private String adviceFor(@Nullable String neededFor, List<AskClusterResponse> answers) {
    SortedSet<Integer> silent = new TreeSet<>(addresses.keySet());
    answers.forEach(answer -> silent.remove(answer.getBrokerId()));
    String why = neededFor == null ? "no metadata leader answers" : "it is needed for " + neededFor;
    if (silent.isEmpty() && !answers.isEmpty()) {
      return why + "; to salvage it: " + repair;
    }
    String names =
        silent.isEmpty()
            ? "the other brokers"
            : ClusterErrors.named(List.copyOf(silent)).toLowerCase(Locale.ROOT);
    return why + "; start " + names + ", then this broker again; if that does not help: " + repair;
  }

  /** The internal addresses of the other brokers that any answer has named. */
  public Collection<String> addresses() {
    return List.copyOf(addresses.values());
  }

  /**
   * Whether the last answer allows it or a proof is under way, so that asking on is worth the time.
   */
  public boolean isLikely() {
    return spareTurns > 0 || (isBeingRead && forbidden.isEmpty());
  }

  public boolean maySetAside() {
    return spareTurns > turnsMin;
  }

  /** The state of things, and the way out. */
  public String advice() {
    return advice;
  }

  /**
   * The question's obstacle, for the other brokers' health.
   *
   * @param ofDirectory the result of {@link #checkDirectory}
   */
  public Obstacle obstacle(String damage, String ofDirectory) {
    return Obstacle.newBuilder()
        .setCode("REPLICA_DAMAGED")
        .setMessage("broker " + brokerId + " cannot open its data directory: " + damage)
        .setHint(isLikely() && !ofDirectory.isEmpty() ? ofDirectory : advice)
        .build();
  }
}
