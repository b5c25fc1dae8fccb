// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.core.log.Checkpoint;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a running replica knows without its store.
 *
 * @param state of its machine; null if that is unusable, or has no checkpoints
 * @param startIndex the index before the first entry
 * @param startOffset the offset after that index
 * @param terms by index, of those entries that were asked for and are in the log
 */
public record ReplicaMemory(
    @Nullable Checkpoint state, long startIndex, long startOffset, Map<Long, Long> terms) {}
