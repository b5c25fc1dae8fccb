// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.transaction;

import dev.almadia.broker.cluster.CoordinatorTopic;
import dev.almadia.broker.coordinator.CoordinatorMachines;
import dev.almadia.broker.partition.log.PartitionTransactions;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Leaders;

/**
 * The parts that decide transactions and deliver the decisions. Writes and consumer groups ask
 * them, so a broker makes them first, and {@link TransactionServices} last.
 */
public final class TransactionDecisions {
  final PartitionTransactions partitions;
  final LocalParticipants participants;
  final DecidingCoordinators coordinators;
  final LocalDecider decider;
  private final DecisionCalls calls;
  private final KafkaTransactionCalls kafka;

  /** Starts to deliver decisions. */
  public TransactionDecisions(
      Leaders leaders,
      PartitionTransactions partitions,
      CoordinatorMachines machines,
      CoordinatorTopic topic,
      int timeoutMsMax) {
    BrokerContext broker = leaders.broker();
    this.partitions = partitions;
    participants = new LocalParticipants(broker, partitions, machines);
    coordinators = new DecidingCoordinators(leaders, machines, participants);
    machines.listenToDecisions(coordinators);
    decider = new LocalDecider(broker, coordinators, new DecidingPartitions(broker, partitions));
    calls = new DecisionCalls(leaders, decider, topic, timeoutMsMax);
    kafka = new KafkaTransactionCalls(broker, calls);
  }

  /** The way to deciding logs. */
  public DecisionCalls calls() {
    return calls;
  }

  /** The way to the coordinators of transactional ids. */
  public KafkaTransactionCalls kafka() {
    return kafka;
  }
}
