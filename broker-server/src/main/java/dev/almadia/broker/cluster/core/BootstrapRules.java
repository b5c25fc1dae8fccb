// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.broker.cluster.core.health.Obstacles;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.internal.v1.AskClusterResponse;
import dev.almadia.internal.v1.PeerHello;
import dev.almadia.v1.ErrorReason;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a broker without metadata on disk forms a cluster with its initial brokers or
 * joins an existing one. Pure.
 *
 * <p>A replaced disk looks like a new one, and its broker must never vote again as its former
 * replica. A broker therefore forms a cluster only if every initial broker reports that it has no
 * cluster, or if one formed a cluster with exactly this disk. Each founder stores the incarnations
 * of all founders. A broker that received this broker's vote had stored its own replica before it
 * asked, so it reports that it has formed a cluster, and with whom.
 */
public final class BootstrapRules {
  public enum Step {
    /** The broker asks the others again. */
    WAIT,
    /** Start the metadata group as one of its first voters. */
    FORM,
    /** Register with the cluster that is there. */
    JOIN,
    /** The broker cannot proceed until its configuration is changed. */
    REFUSED
  }

  /**
   * The rules return the next step with its details.
   *
   * @param step what to do
   * @param formWith if FORM: voters and their incarnations
   * @param through if JOIN: the answer of a broker that knows the cluster
   * @param error if WAIT or REFUSED: why, in one line; null for a short wait
   */
  public record Verdict(
      Step step,
      SortedMap<Integer, String> formWith,
      @Nullable AskClusterResponse through,
      @Nullable BrokerError error) {}

  /**
   * The broker that wants to enter.
   *
   * @param brokerId the broker
   * @param incarnation of its disk
   * @param clusterId that its disk belongs to; empty if none
   * @param initialBrokers brokers that form the cluster; empty if it may only join
   */
  public record Asker(
      int brokerId, String incarnation, String clusterId, SortedSet<Integer> initialBrokers) {}

  private BootstrapRules() {}

  /**
   * Whether an answer counts. A broker may reach itself. Another broker with the same id counts if
   * it is in a cluster, because it can say why this one is not admitted.
   */
  public static boolean counts(Asker asker, AskClusterResponse answer) {
    return answer.getBrokerId() != asker.brokerId()
        || (!answer.getClusterId().isEmpty()
            && !answer.getIncarnation().equals(asker.incarnation()));
  }

  /** Decides by the newest answers, one for each broker that answered. */
  public static Verdict decide(Asker asker, Collection<AskClusterResponse> answers) {
    for (AskClusterResponse answer : answers) {
      String known = answer.getFormedWithMap().get(asker.brokerId());
      if (asker.incarnation().equals(known)) {
        return form(new TreeMap<>(answer.getFormedWithMap()));
      }
    }
    for (AskClusterResponse answer : answers) {
      if (!answer.getClusterId().isEmpty()) {
        return joinThrough(asker, answer);
      }
    }
    return mayForm(asker, answers);
  }

  /**
   * Holds back a verdict to form a cluster. If all founders have lost their disks, they look new to
   * each other. Only the other brokers know that the cluster exists, and they keep calling the
   * founders. One call to any founder is enough, because that founder passes it on in its answers.
   *
   * @param invitation the hello of such a broker; null if none has come
   * @param hasListened whether there has been time for one to come
   */
  public static Verdict holdBack(
      Verdict verdict,
      Asker asker,
      Collection<AskClusterResponse> answers,
      @Nullable PeerHello invitation,
      boolean hasListened) {
    if (verdict.step() != Step.FORM || answers.stream().anyMatch(AskClusterResponse::getFormed)) {
      return verdict;
    }
    PeerHello member =
        answers.stream()
            .filter(answer -> invitation == null && answer.hasInvitation())
            .map(AskClusterResponse::getInvitation)
            .findFirst()
            .orElse(invitation);
    if (member != null) {
      BrokerError error =
          BrokerError.of(
                  ErrorReason.ERROR_REASON_BROKER_STARTING,
                  "its data directory is empty, but broker "
                      + member.getBrokerId()
                      + " knows "
                      + (invitation != null ? "it" : "broker " + member.getToBrokerId())
                      + " as a member of cluster "
                      + member.getClusterId(),
                  "broker_id",
                  asker.brokerId())
              .with(
                  Obstacles.HINT,
                  "start it on the right data directory, or with join set to that broker; for a new cluster, stop that broker and start all initial brokers again");
      return new Verdict(Step.WAIT, Collections.emptySortedMap(), null, error);
    }
    return hasListened ? verdict : new Verdict(Step.WAIT, Collections.emptySortedMap(), null, null);
  }

  private static Verdict joinThrough(Asker asker, AskClusterResponse answer) {
    Decision<Ok> admission = checkAdmission(asker, answer);
    return admission.isRefused()
        ? new Verdict(Step.REFUSED, Collections.emptySortedMap(), answer, admission.error())
        : new Verdict(Step.JOIN, Collections.emptySortedMap(), answer, null);
  }

  /**
   * Refuses if the answer shows a problem that keeps this broker out until an operator acts. Also
   * applies to a broker with metadata on disk.
   */
  public static Decision<Ok> checkAdmission(Asker asker, AskClusterResponse answer) {
    if (answer.getDecommissioned()) {
      return Decision.refuse(ClusterErrors.brokerDecommissioned(asker.brokerId()));
    }
    if (answer.getForgottenRound() > 0) {
      return Decision.refuse(
          ClusterErrors.dataPutBack(asker.brokerId(), answer.getForgottenRound()));
    }
    if (asker.clusterId().isEmpty()
        || answer.getClusterId().isEmpty()
        || asker.clusterId().equals(answer.getClusterId())) {
      return Decision.ok();
    }
    return Decision.refuse(
        BrokerError.of(
            ErrorReason.ERROR_REASON_WRONG_CLUSTER,
            "The data directory belongs to cluster "
                + asker.clusterId()
                + ", broker "
                + answer.getBrokerId()
                + " to cluster "
                + answer.getClusterId()
                + "; correct join or initial-brokers, or give an empty data directory",
            "cluster_id",
            asker.clusterId(),
            "peer_cluster_id",
            answer.getClusterId()));
  }

  /**
   * Returns why the cluster still needs this rolled-back disk, according to the metadata leader. It
   * is empty if the disk is not needed, and null if the leader has not answered.
   */
  public static @Nullable String neededFor(Collection<AskClusterResponse> answers) {
    for (AskClusterResponse answer : answers) {
      boolean leads = answer.getMetadataLeaderBrokerId() == answer.getBrokerId();
      if (answer.hasNeededFor() && leads) {
        return answer.getNeededFor();
      }
    }
    return null;
  }

  private static Verdict mayForm(Asker asker, Collection<AskClusterResponse> answers) {
    if (asker.initialBrokers().isEmpty()) {
      return wait(
          asker,
          answers.isEmpty()
              ? "none of the brokers to join answers (a secured cluster answers only brokers with certs of its CA)"
              : "none of the brokers to join has a cluster yet");
    }
    SortedMap<Integer, String> with = new TreeMap<>();
    with.put(asker.brokerId(), asker.incarnation());
    for (AskClusterResponse answer : answers) {
      if (answer.getFormed()) {
        return wait(
            asker,
            "broker "
                + answer.getBrokerId()
                + " has begun a cluster without this disk, which has no leader yet");
      }
      if (answer.getInitialBrokerIdsCount() == 0
          && !asker.initialBrokers().contains(answer.getBrokerId())) {
        // It waits to join.
        continue;
      }
      if (!new TreeSet<>(answer.getInitialBrokerIdsList()).equals(asker.initialBrokers())) {
        return refused(
            "broker "
                + answer.getBrokerId()
                + " has other initial-brokers "
                + answer.getInitialBrokerIdsList()
                + " than broker "
                + asker.brokerId()
                + " "
                + asker.initialBrokers()
                + "; give all of them the same");
      }
      if (asker.initialBrokers().contains(answer.getBrokerId())) {
        with.put(answer.getBrokerId(), answer.getIncarnation());
      }
    }
    SortedSet<Integer> silent = new TreeSet<>(asker.initialBrokers());
    silent.removeAll(with.keySet());
    if (!silent.isEmpty()) {
      List<String> names = new ArrayList<>();
      silent.forEach(broker -> names.add(String.valueOf(broker)));
      return wait(
          asker,
          "no answer from broker "
              + String.join(", ", names)
              + " (the very first start needs all of initial-brokers)");
    }
    return form(with);
  }

  private static Verdict form(SortedMap<Integer, String> with) {
    return new Verdict(Step.FORM, Collections.unmodifiableSortedMap(with), null, null);
  }

  private static Verdict refused(String why) {
    return new Verdict(
        Step.REFUSED,
        Collections.emptySortedMap(),
        null,
        Errors.invalid("initial-brokers", "", why));
  }

  private static Verdict wait(Asker asker, String why) {
    return new Verdict(
        Step.WAIT,
        Collections.emptySortedMap(),
        null,
        BrokerError.of(
            ErrorReason.ERROR_REASON_BROKER_STARTING, why, "broker_id", asker.brokerId()));
  }
}
