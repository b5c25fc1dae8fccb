// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload;

import dev.almadia.history.PartitionId;
import dev.almadia.simulation.kernel.SimProcess;
import dev.almadia.v1.Topic;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;

/**
 * The environment of workload clients: brokers to call, a clock, and a sink for violations. It is
 * either a simulated cluster or real broker processes in real time.
 *
 * <p>Event loop thread only. Responses arrive on that thread too.
 */
public interface ClientEnvironment {
  /** A process for one more client. Its id is the client's number in the history, negative. */
  SimProcess newClient();

  /** Opens a channel from a client to a broker's public port. */
  ManagedChannel channel(SimProcess client, int broker);

  /** The clock for a client's deadlines. */
  Deadline.Ticker ticker(SimProcess client);

  /** The clock of the history. */
  long nowNanos();

  /** Ids of the current brokers, running or not; ascending. */
  List<Integer> brokers();

  /** Whether there is, or was, such a broker. */
  boolean isBroker(long id);

  /** How many brokers may be given new replicas. */
  int activeBrokers();

  /** How long a call may outlive its deadline, to allow for a slow machine. */
  long lateMillisMax();

  /**
   * Whether a client repeats its pause instead of beginning its next operation. A run on real
   * brokers lowers its load in this way.
   */
  default boolean skipsTurn() {
    return false;
  }

  /** The names of all topics and groups begin with it. */
  String prefix();

  /**
   * The id of a topic whose name was never reused. Empty if only the creation response provides it.
   */
  OptionalLong topicId(String topic);

  /** Whether every broker resolves the name to this incarnation. Polled until true. */
  boolean isKnownEverywhere(Topic made);

  /** A client was told that records are in a partition. */
  void acknowledged(PartitionId partition, long firstOffset, int records);

  void broken(String guarantee, String rule, String text);

  /** Runs until the condition holds. Returns false on timeout. */
  boolean runUntil(long millisMax, BooleanSupplier holds);
}
