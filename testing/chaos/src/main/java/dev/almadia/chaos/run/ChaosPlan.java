// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import java.util.List;

/**
 * The faults and workloads of a chaos run. Immutable.
 *
 * @param name for people, and for {@code almadia chaos run NAME}
 * @param text one line for people
 * @param brokers how many form the cluster
 * @param faults names of faults; empty for all that this machine supports
 * @param workloads names of workloads; empty: all
 * @param minutes duration of a run with random faults; 0 gives each fault one episode, in order
 * @param episodeSeconds how long an episode keeps injecting faults
 * @param faultsAtOnce maximum of concurrent random faults
 * @param calmShare share of random episodes without faults
 * @param rate records per second of the steady load
 * @param clientRate operations per second of each other workload
 * @param faultsInTurn if above 0 and {@code minutes} is 0, the run is one episode with so many
 *     different faults, one after the other: the first two of {@code faults}, and others that the
 *     seed draws
 */
public record ChaosPlan(
    String name,
    String text,
    int brokers,
    List<String> faults,
    List<String> workloads,
    double minutes,
    int episodeSeconds,
    int faultsAtOnce,
    double calmShare,
    int rate,
    int clientRate,
    int faultsInTurn) {
  static final int EPISODE_SECONDS_MAX = 600;
  static final int RATE_MIN = 20;
  static final int RATE_MAX = 5_000;
  static final int BROKERS_MAX = 9;
  private static final int FAULTS_MAX = 4;

  public ChaosPlan {
    faults = List.copyOf(faults);
    workloads = List.copyOf(workloads);
    demand(!name.isBlank(), "a plan needs a name");
    demand(brokers >= 1 && brokers <= BROKERS_MAX, "brokers must be from 1 to " + BROKERS_MAX);
    demand(minutes >= 0, "minutes must not be negative");
    // The history of an episode is kept in memory until it is judged.
    demand(
        episodeSeconds >= 1 && episodeSeconds <= EPISODE_SECONDS_MAX,
        "episodeSeconds must be from 1 to " + EPISODE_SECONDS_MAX);
    demand(
        faultsAtOnce >= 1 && faultsAtOnce <= FAULTS_MAX,
        "faultsAtOnce must be from 1 to " + FAULTS_MAX);
    demand(faultsInTurn >= 0, "faultsInTurn must not be negative");
    demand(calmShare >= 0 && calmShare <= 1, "calmShare must be from 0 to 1");
    // With fewer nobody could tell when service is as usual again.
    demand(
        rate >= RATE_MIN && rate <= RATE_MAX, "rate must be from " + RATE_MIN + " to " + RATE_MAX);
    demand(clientRate >= 1 && clientRate <= RATE_MAX, "clientRate must be from 1 to " + RATE_MAX);
  }

  private static void demand(boolean isRight, String text) {
    if (!isRight) {
      throw new IllegalArgumentException(text);
    }
  }

  public ChaosPlan withBrokers(int count) {
    return new ChaosPlan(
        name,
        text,
        count,
        faults,
        workloads,
        minutes,
        episodeSeconds,
        faultsAtOnce,
        calmShare,
        rate,
        clientRate,
        faultsInTurn);
  }

  /** Returns a plan of this length, with faults drawn at random. */
  public ChaosPlan withMinutes(double count) {
    return new ChaosPlan(
        name,
        text,
        brokers,
        faults,
        workloads,
        count,
        episodeSeconds,
        faultsAtOnce,
        calmShare,
        rate,
        clientRate,
        faultsInTurn);
  }

  public ChaosPlan withFaults(List<String> names) {
    return new ChaosPlan(
        name,
        text,
        brokers,
        names,
        workloads,
        minutes,
        episodeSeconds,
        faultsAtOnce,
        calmShare,
        rate,
        clientRate,
        faultsInTurn);
  }

  public ChaosPlan withWorkloads(List<String> names) {
    return new ChaosPlan(
        name,
        text,
        brokers,
        faults,
        names,
        minutes,
        episodeSeconds,
        faultsAtOnce,
        calmShare,
        rate,
        clientRate,
        faultsInTurn);
  }
}
