// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.v1.Blocker;
import java.util.List;

/**
 * The progress of an operation.
 *
 * @param done completed partitions; for a drain, leaders
 * @param total all partitions or leaders concerned
 * @param doneBytes bytes copied, as far as known
 * @param totalBytes total bytes to copy, as far as known
 * @param isDone nothing is left to do
 * @param blockers what blocks it, at most {@link Blockers#MAX}
 */
public record OperationProgress(
    int done, int total, long doneBytes, long totalBytes, boolean isDone, List<Blocker> blockers) {
  public OperationProgress {
    blockers = List.copyOf(blockers);
  }

  /** Whether a blocker will not clear by itself. */
  public boolean needsOperator() {
    return !Blockers.lineOf(blockers).isEmpty();
  }
}
