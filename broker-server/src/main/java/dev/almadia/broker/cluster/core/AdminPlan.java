// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.broker.metadata.core.OperationImage.Move;
import dev.almadia.internal.v1.MetadataCommand;
import java.util.List;

/**
 * A validated admin request.
 *
 * @param command the command to propose, unless only the plan was requested
 * @param moves the replica moves, as far as they are known now
 */
public record AdminPlan(MetadataCommand command, List<Move> moves) {
  public AdminPlan {
    moves = List.copyOf(moves);
  }
}
