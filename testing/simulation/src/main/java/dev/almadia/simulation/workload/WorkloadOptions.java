// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload;

import dev.almadia.simulation.kernel.SimRandom;
import java.util.List;

/**
 * The topics and plain clients of a run. Whoever builds the run sets the fields once, before the
 * clients exist.
 */
public final class WorkloadOptions {
  private static final double PRODUCE_SHARE = 0.45;
  private static final double STREAM_SHARE = 0.2;
  private static final double FETCH_SHARE = 0.25;
  private static final double RESOLVE_SHARE = 0.08;
  private static final double ADMIN_SHARE = 0.02;

  public final Clients clients;

  /** About so many operations are done in {@link #millis}, while the cluster is available. */
  private final int operations;

  private final long millis;

  public int topics = 1;
  public int partitionsMax = 6;

  /** A topic has at least so many replicas, if there are enough brokers. */
  public int replicasWanted = 3;

  /** The share of topics whose acknowledgements do not wait for a sync. */
  public double bufferedShare;

  /** Whether topics are deleted and created again under the same name. */
  public boolean recreates;

  /** The interval between broker and replica operations; 0 for none. */
  public long orderPauseMillis;

  /** Whether all of these operations are moves, so that no broker leaves. */
  public boolean onlyMoves;

  /** The interval between log trims; 0 for none. */
  public long trimPauseMillis;

  public Resenders resenders = Resenders.NONE;
  public Consumers consumers = Consumers.NONE;

  /** The retention of topics, far longer than a run; 0 for the default. */
  public long retentionMillis;

  public WorkloadOptions(Clients clients, int operations, long millis) {
    this.clients = clients;
    this.operations = operations;
    this.millis = millis;
  }

  /** Draws the usual load of a run that takes so long. */
  public static WorkloadOptions draw(SimRandom random, long millis) {
    int perMinute = random.pick(List.of(700, 1_000, 1_000, 1_500, 2_500));
    int topics = random.between(1, 3);
    int partitionsMax = random.between(1, 6);
    int replicas = random.pick(List.of(1, 3, 3));
    boolean recreates = random.chance(0.5);
    var options =
        new WorkloadOptions(
            Clients.draw(random), (int) Math.max(1, perMinute * millis / 60_000), millis);
    options.topics = topics;
    options.partitionsMax = partitionsMax;
    options.replicasWanted = replicas;
    options.recreates = recreates;
    return options;
  }

  /** Draws a light load, for a run whose other workloads matter more. */
  public static WorkloadOptions drawLight(SimRandom random, long millis) {
    int replicas = random.pick(List.of(1, 3, 3));
    boolean recreates = random.chance(0.5);
    var options =
        new WorkloadOptions(
            new Clients(1, random.between(0, 1), 1, random.between(0, 1), 1), 120, millis);
    options.partitionsMax = 2;
    options.replicasWanted = replicas;
    options.recreates = recreates;
    return options;
  }

  /**
   * How many clients of each kind; beside them there is one administrator.
   *
   * @param producers with unary calls, at least 1
   * @param streams with ProduceStream
   * @param fetchers with Fetch, at least 1
   * @param subscribers with Subscribe
   * @param resolvers with ResolveOffsets, at least 1
   */
  public record Clients(int producers, int streams, int fetchers, int subscribers, int resolvers) {
    static Clients draw(SimRandom random) {
      return new Clients(
          random.between(1, 4),
          random.between(0, 2),
          random.between(1, 3),
          random.between(0, 3),
          random.between(1, 2));
    }
  }

  /** The fewest replicas that a topic has, with so many brokers. */
  public int replicasMin(int brokers) {
    return Math.min(replicasWanted, brokers);
  }

  /** How many clients there are in all. */
  public int clientCount() {
    return 1
        + (orderPauseMillis == 0 ? 0 : 1)
        + (trimPauseMillis == 0 ? 0 : 1)
        + clients.producers()
        + clients.streams()
        + clients.fetchers()
        + clients.subscribers()
        + clients.resolvers()
        + (hasKafkaData() ? 2 : 0)
        + resenders.numbered()
        + resenders.identified()
        + consumers.clients();
  }

  /** Whether a Kafka producer and a Kafka consumer take part. */
  public boolean hasKafkaData() {
    return resenders.numbered() > 0 || consumers.groups() > 0;
  }

  public long producePauseMillis() {
    double share = clients.streams() == 0 ? PRODUCE_SHARE + STREAM_SHARE : PRODUCE_SHARE;
    return pauseMillis(share, clients.producers());
  }

  public long streamPauseMillis() {
    return pauseMillis(STREAM_SHARE, clients.streams());
  }

  /** Each kind writes as much as if it were the other producers. */
  public long resenderPauseMillis(int many) {
    return pauseMillis(PRODUCE_SHARE, many);
  }

  public long fetchPauseMillis() {
    return pauseMillis(FETCH_SHARE, clients.fetchers());
  }

  public long resolvePauseMillis() {
    return pauseMillis(RESOLVE_SHARE, clients.resolvers());
  }

  public long adminPauseMillis() {
    return pauseMillis(ADMIN_SHARE, 1);
  }

  private long pauseMillis(double share, int many) {
    return Math.max(1, (long) (millis * many / (operations * share)));
  }

  @Override
  public String toString() {
    return "topics="
        + topics
        + " partitions<="
        + partitionsMax
        + " replicas>="
        + replicasWanted
        + " buffered="
        + bufferedShare
        + (recreates ? " recreated" : "")
        + " clients="
        + clients.producers()
        + "p+"
        + clients.streams()
        + "s+"
        + clients.fetchers()
        + "f+"
        + clients.subscribers()
        + "u+"
        + clients.resolvers()
        + "r"
        + (resenders.numbered() == 0 ? "" : "+" + resenders.numbered() + "n")
        + (resenders.identified() == 0 ? "" : "+" + resenders.identified() + "i")
        + (consumers.groups() == 0
            ? ""
            : "+" + consumers.groups() + "x" + consumers.members() + "g")
        + " operations~"
        + operations
        + (orderPauseMillis == 0
            ? ""
            : (onlyMoves ? " move/" : " order/") + orderPauseMillis + "ms")
        + (trimPauseMillis == 0 ? "" : " trim/" + trimPauseMillis + "ms")
        + (retentionMillis == 0 ? "" : " kept " + retentionMillis + "ms");
  }
}
