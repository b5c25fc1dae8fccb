// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload;

import dev.almadia.history.PartitionId;
import dev.almadia.history.Recorder;
import io.grpc.Metadata;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** State shared by the clients of one run. */
final class ClientWorld {
  private final ClientEnvironment environment;
  private final Recorder recorder;
  private final TopicRegistry topics = new TopicRegistry();
  private final OperationCounts counts = new OperationCounts();
  private final ResponseChecks responseChecks;
  private final SortedMap<PartitionId, Long> acknowledgedEnds = new TreeMap<>();
  private @Nullable Metadata credentials;
  private long sessions;
  private boolean stopping;

  ClientWorld(ClientEnvironment environment) {
    this.environment = environment;
    this.recorder = new Recorder(environment::nowNanos);
    this.responseChecks = new ResponseChecks(environment::broken);
  }

  ClientEnvironment environment() {
    return environment;
  }

  Recorder recorder() {
    return recorder;
  }

  /** The clock of the history. */
  long nowNanos() {
    return environment.nowNanos();
  }

  TopicRegistry topics() {
    return topics;
  }

  OperationCounts counts() {
    return counts;
  }

  ResponseChecks responseChecks() {
    return responseChecks;
  }

  /** The headers that authenticate these clients; null if they need none. */
  @Nullable Metadata credentials() {
    return credentials;
  }

  /** Sets the credentials of later calls. */
  void logIn(Metadata headers) {
    credentials = headers;
  }

  /** How many brokers may be given new replicas; at least 1. */
  int activeBrokers() {
    return Math.max(1, environment.activeBrokers());
  }

  /** Number of a new session of some client. */
  long newSession() {
    return ++sessions;
  }

  /** No client begins anything new. */
  void stop() {
    stopping = true;
  }

  boolean isStopping() {
    return stopping;
  }

  /** Up to where some client was told that the partition has records. */
  long acknowledgedEnd(PartitionId partition) {
    return acknowledgedEnds.getOrDefault(partition, 0L);
  }

  /** A client was told that records are in a partition. */
  void acknowledged(PartitionId partition, long firstOffset, int records) {
    acknowledgedEnds.merge(partition, firstOffset + records, Math::max);
    environment.acknowledged(partition, firstOffset, records);
  }

  /** Of a name that was never used for another topic. */
  long topicId(String topic) {
    return environment.topicId(topic).orElseGet(() -> topics.idOf(topic));
  }
}
