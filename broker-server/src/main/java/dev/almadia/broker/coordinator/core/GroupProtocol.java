// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.KafkaGroupChange;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * How the members of a consumer group join and share partitions. A group has members of only one
 * protocol at a time. Its committed offsets are in {@link GroupOffsets}, and outlive all members.
 * Shard thread only.
 */
sealed interface GroupProtocol permits NativeProtocol, ClassicProtocol, ConsumerProtocol {
  int memberCount();

  /** Whether a command of a gRPC client or an operator may change a group with these members. */
  boolean admits(GroupCommand command);

  /** Whether a member of Kafka's classic protocol may join. */
  GroupCode checkClassicJoin();

  /** Whether a Kafka client may commit. */
  GroupCode checkKafkaCommit(KafkaGroupChange change);

  /** Tells which partitions the members read; null if that is unknown. */
  @Nullable Predicate<GroupSource> readPartitions();

  /** An upper bound of its size in a checkpoint. */
  long bytes();
}
