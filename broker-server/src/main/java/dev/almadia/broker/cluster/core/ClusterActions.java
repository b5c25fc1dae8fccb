// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.internal.v1.MetadataCommand;
import java.util.List;

/**
 * The output of one controller turn.
 *
 * @param commands to propose in order; refusals can be ignored, because the next turn sees their
 *     effect
 * @param handOvers leader transfers to request from the current leaders
 */
public record ClusterActions(List<MetadataCommand> commands, List<HandOver> handOvers) {
  public ClusterActions {
    commands = List.copyOf(commands);
    handOvers = List.copyOf(handOvers);
  }

  /**
   * A leader transfer.
   *
   * @param raftGroupId the Raft group
   * @param fromBrokerId the current leader
   * @param toBrokerId the new leader
   */
  public record HandOver(long raftGroupId, int fromBrokerId, int toBrokerId) {}
}
