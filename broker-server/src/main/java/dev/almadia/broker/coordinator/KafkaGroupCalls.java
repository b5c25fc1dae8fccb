// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaGroupResponse;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Calls coordinators for Kafka clients. It checks no rights. Any thread; nothing blocks. Calls wait
 * a few seconds for an election. An instance either forwards calls, or fails them with NOT_LEADER
 * if another broker leads.
 */
public interface KafkaGroupCalls {
  /** The id of the broker that coordinates a group. Creates the coordinators on first use. */
  CompletableFuture<Integer> findCoordinator(String group);

  /** Sends a request. A join or sync may wait for a whole rebalance. */
  CompletableFuture<KafkaGroupResponse> send(KafkaGroupRequest request);

  /** A group with its members and the offsets of existing topics; linearizable. */
  CompletableFuture<Optional<GroupRecord>> describe(String group);

  /**
   * Summaries of the groups that this instance serves: all if it forwards, else those coordinated
   * here.
   */
  CompletableFuture<List<GroupRecord>> list();
}
