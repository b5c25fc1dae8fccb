// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload;

import dev.almadia.history.PartitionId;
import dev.almadia.history.Recorder;
import io.grpc.Metadata;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** State shared by the clients of one run. */
public final class ClientWorld {
  private final ClientEnvironment environment;
  private final Recorder recorder;
  private final TopicRegistry topics = new TopicRegistry();
  private final OperationCounts counts = new OperationCounts();
  private final ResponseChecks responseChecks;
  private final SortedMap<PartitionId, Long> acknowledgedEnds = new TreeMap<>();
  private @Nullable Metadata credentials;
  private long sessions;
  private boolean stopping;

  public ClientWorld(ClientEnvironment environment) {
    this.environment = environment;
    this.recorder = new Recorder(environment::nowNanos);
    this.responseChecks = new ResponseChecks(environment::broken);
  }

  public ClientEnvironment environment() {
    return environment;
  }

  public Recorder recorder() {
    return recorder;
  }

  /** The clock of the history. */
  public long nowNanos() {
    return environment.nowNanos();
  }

  public TopicRegistry topics() {
    return topics;
  }

  public OperationCounts counts() {
    return counts;
  }

  public ResponseChecks responseChecks() {
    return responseChecks;
  }

  /** The headers that authenticate these clients; null if they need none. */
  public @Nullable Metadata credentials() {
    return credentials;
  }

  /** Sets the credentials of later calls. */
  public void logIn(Metadata headers) {
    credentials = headers;
  }

  /** How many brokers may be given new replicas; at least 1. */
  public int activeBrokers() {
    return Math.max(1, environment.activeBrokers());
  }

  /** Number of a new session of some client. */
  public long newSession() {
    return ++sessions;
  }

  /** No client begins anything new. */
  public void stop() {
    stopping = true;
  }

  public boolean isStopping() {
    return stopping;
  }

  /** Up to where some client was told that the partition has records. */
  public long acknowledgedEnd(PartitionId partition) {
    return acknowledgedEnds.getOrDefault(partition, 0L);
  }

  /** A client was told that records are in a partition. */
  public void acknowledged(PartitionId partition, long firstOffset, int records) {
    acknowledgedEnds.merge(partition, firstOffset + records, Math::max);
    environment.acknowledged(partition, firstOffset, records);
  }

  /** Returns the id of a topic whose name was never reused. */
  public long topicId(String topic) {
    return environment.topicId(topic).orElseGet(() -> topics.idOf(topic));
  }

  public Caller newCaller() {
    return new Caller(this, environment.newClient());
  }
}
